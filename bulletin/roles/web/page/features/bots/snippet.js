// @ts-check

/**
 * Returns a new bot's first program. `cli/bot_program.txt` is the same.
 * @param {string} address
 * @param {string} token
 */
export const snippet = (address, token) => [
  'import asyncio',
  'from bulletin.client import connect',
  '',
  'async def main():',
  `    async with connect(${JSON.stringify(address)}, token="${token}") as board:`,
  '        print(board.user, "is ready")',
  '        async def handle(post):',
  '            if post.text == "!ping":',
  '                await board.reply(post, "pong")',
  '        name = globals().get("__file__", board.user)',
  '        await board.serve(handle, cursor_file=name + ".cursor")',
  '',
  'asyncio.run(main())',
].join('\n');
