// @ts-check
// The letters that stand for a name in its avatar.

const segmenter = Intl.Segmenter && new Intl.Segmenter(); // Firefox before 125 has none
const SIGNIFICANT = /[\p{L}\p{N}\p{RI}\p{Extended_Pictographic}]/u;
/** Other scripts are too wide for two characters, or join them into a word. */
const NARROW = /^[\p{Script=Latin}\p{Script=Greek}\p{Script=Cyrillic}\d]/u;

/** @param {string} text */
const characters = (text) => (segmenter ? Array.from(segmenter.segment(text), ({ segment }) => segment) : [...text]);

/**
 * Returns the initials of the first and the last word ("AS" for "Ana da Silva"), or the first two letters of a single word ("An").
 * @param {string} name
 */
export function initials(name) {
  const words = name.split(/[\s._-]+/).map((word) => characters(word).filter((each) => SIGNIFICANT.test(each))).filter((word) => word.length);
  if (!words.length) return characters(name)[0] ?? '';
  const first = words[0][0].toUpperCase();
  const second = words.length > 1 ? words[words.length - 1][0].toUpperCase() : (words[0][1] ?? '').toLowerCase();
  return NARROW.test(first) && NARROW.test(second) ? first + second : first;
}
