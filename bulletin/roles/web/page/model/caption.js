// @ts-check
// Separates the author's text from the fallback lines that are added for clients without attachment support.

/**
 * Returns a post's text without its fallback lines. They come last, at most one per file, so an author's own line that names the file is kept.
 * @param {Pick<Post, 'message' | 'arquivos'>} post
 */
export function captionOf({ message, arquivos: files = [] }) {
  if (!files.length) return message;
  const lines = message.split('\n');
  const unseen = [...files].reverse();
  while (lines.length) {
    const index = unseen.findIndex((file) => standsFor(lines[lines.length - 1], file));
    if (index < 0) break;
    unseen.splice(index, 1);
    lines.pop();
  }
  return lines.join('\n');
}

/**
 * Whether a line is the file's name, alone or followed by its address.
 * @param {string} line
 * @param {Attachment} file
 */
function standsFor(line, { id, nome }) {
  const rest = line.slice(nome.length);
  return line.startsWith(nome) && (!rest || (/^ \S+$/.test(rest) && rest.includes(`/api/file/${id}/`)));
}
