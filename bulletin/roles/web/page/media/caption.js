// @ts-check
// Separates what somebody wrote from the lines that clients add for readers who know no attachments.

/**
 * The text of a post without those lines. They come last, and each file has at most one, so a line of the author's own that names the file stays.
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
