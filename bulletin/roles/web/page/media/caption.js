// @ts-check
// Separates what somebody wrote from the lines that clients add for readers who know no attachments.

/**
 * The text of a post without those lines. Each file has at most one, so a line of the author's own that names the file stays.
 * @param {Pick<Post, 'message' | 'arquivos'>} post
 */
export function captionOf({ message, arquivos: files = [] }) {
  if (!files.length) return message;
  const lines = message.split('\n');
  for (const file of files) {
    const index = lines.map((line) => standsFor(line, file)).lastIndexOf(true);
    if (index >= 0) lines.splice(index, 1);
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
