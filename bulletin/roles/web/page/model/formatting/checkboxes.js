// @ts-check
// List items that begin with [ ] or [x].

const BOX = /^\[[ xX]\] +(?=\S)/;
/** What looks like a checkbox in a post's source. It may turn out to be code, or a part of a quote. */
const CANDIDATE = /\S +\[(?=[ xX]\] )/g;

/**
 * @typedef {object} Block
 * @property {string} kind
 * @property {string} text
 * @property {any} [masked]
 * @property {{index: number, isTicked: boolean, typed: string}} [box] `index` counts the boxes before it.
 */

/**
 * Moves each item's checkbox from its text into the property `box`.
 * @param {Block[]} blocks
 * @returns {Block[]}
 */
export function withCheckboxes(blocks) {
  let index = 0;
  return blocks.map((block) => {
    const typed = block.kind === 'item' && block.text.match(BOX)?.[0];
    if (!typed) return block;
    const box = { index: index++, isTicked: typed[1] !== ' ', typed };
    return { ...block, box, text: block.text.slice(typed.length), masked: block.masked?.slice(typed.length) };
  });
}

/**
 * Returns a post's source with one checkbox ticked or cleared. If that changes nothing, it is the same source.
 * A parsed block doesn't know its place in the source. So this changes one `CANDIDATE` after another, until
 * parsing the result shows that the right box has changed.
 * @param {string} source
 * @param {{index: number, isTicked: boolean}} wanted
 * @param {(source: string) => Block[]} blocksOf Returns the blocks that the page shows for a source.
 */
export function withTick(source, { index, isTicked }, blocksOf) {
  /** @param {string} text */
  const stateIn = (text) => withCheckboxes(blocksOf(text)).find(({ box }) => box?.index === index)?.box?.isTicked;
  if (stateIn(source) !== !isTicked) return source;
  // Each earlier box has a candidate of its own, so the first `index` candidates can be skipped.
  for (const candidate of [...source.matchAll(CANDIDATE)].slice(index)) {
    const at = candidate.index + candidate[0].length;
    const changed = `${source.slice(0, at)}${isTicked ? 'x' : ' '}${source.slice(at + 1)}`;
    if (changed !== source && stateIn(changed) === isTicked) return changed;
  }
  return source;
}

/**
 * Applies a tick to a post's newest source, which another device may have edited meanwhile.
 * Returns null if the item was reworded or removed there, or can't be told from another.
 * @param {string} old The source in which the user ticked.
 * @param {string} ticked The result of that tick.
 * @param {string} newest
 */
export function mergeTick(old, ticked, newest) {
  if (newest === old || newest === ticked) return ticked;
  const [before, after, lines] = [old, ticked, newest].map((source) => source.split('\n'));
  const at = before.findIndex((line, index) => line !== after[index]);
  /** @param {string} line */
  const isItem = (line) => line === before[at] || line === after[at];
  if ([before, lines].some((each) => each.filter(isItem).length !== 1)) return null;
  return lines.map((line) => (isItem(line) ? after[at] : line)).join('\n');
}
