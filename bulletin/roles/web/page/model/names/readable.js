// @ts-check
// File names, and other names from earlier versions, may have characters that show `gpj.exe` as `exe.jpg`.

/**
 * Returns a name without the characters that would reorder it, or break its line.
 * @param {string} [name]
 */
export const readable = (name = '') => name.replace(/[\u2028-\u202e\u2066-\u2069]/g, '');
