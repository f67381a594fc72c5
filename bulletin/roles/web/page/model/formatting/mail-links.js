// @ts-check
// Turns e-mail addresses in a post's text into links.

/**
 * Every repetition is bounded, so a long text takes linear time. `git@host.org:path` is no e-mail address.
 * An apostrophe after a letter belongs to the address, as in `d'avila@`. Exports have the same rule.
 */
const ADDRESS =
  /((?:^|[\s([{<"“«,;:])['‘]?)([\w+-][\w.+'’-]{0,63}@(?:[a-z\d-]{1,63}\.){1,8}[a-z]{2,24})(?![\p{L}\p{N}@/_-]|[.:][\p{L}\p{N}/~])/giu;

/** @type {(part: import('./channel-links.js').Part) => import('./channel-links.js').Part[]} */
export const linkMailAddresses = (part) => {
  if (part.href || part.code || part.mention || !part.text.includes('@')) return [part];
  const pieces = part.text.split(ADDRESS);
  return pieces
    .map((text, index) => ({ ...part, text, ...(index % 3 === 2 && { href: `mailto:${text.replaceAll('’', "'")}` }) }))
    .filter(({ text }) => text);
};
