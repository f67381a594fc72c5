// @ts-check
// Sets of post numbers, as sorted and disjoint pairs of a first and a last number.

/** @typedef {number[][]} Ranges */

/** @type {(bounds?: number[]) => Ranges} The board sends the pairs as one flat list. */
export const fromBounds = (bounds = []) =>
  bounds.flatMap((first, index) => (index % 2 ? [] : [[first, bounds[index + 1]]]));

/** @type {(ranges: Ranges) => number} */
export const sizeOf = (ranges) => ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0);

/** @type {(first: Ranges, second: Ranges) => number} Counts the numbers that are in both. */
export const sizeOfOverlap = (first, second) => {
  let [size, i, j] = [0, 0, 0];
  while (i < first.length && j < second.length) {
    size += Math.max(0, Math.min(first[i][1], second[j][1]) - Math.max(first[i][0], second[j][0]) + 1);
    if (first[i][1] < second[j][1]) i += 1;
    else j += 1;
  }
  return size;
};

/** @type {(ranges: Ranges, from: number, to?: number) => boolean} */
export const overlaps = (ranges, from, to = from) =>
  ranges.some(([first, last]) => first <= to && from <= last);

/** @type {(ranges: Ranges, from: number, to?: number) => Ranges} */
export const without = (ranges, from, to = from) => {
  if (!overlaps(ranges, from, to)) return ranges;
  return ranges
    .flatMap(([first, last]) => [[first, Math.min(last, from - 1)], [Math.max(first, to + 1), last]])
    .filter(([first, last]) => first <= last);
};

/** @type {(ranges: Ranges, number: number) => Ranges} */
export const withNumber = (ranges, number) => {
  const touching = ranges.filter(([first, last]) => first <= number + 1 && number - 1 <= last);
  const bounds = [number, ...touching.flat()];
  const others = ranges.filter((range) => !touching.includes(range));
  return [...others, [Math.min(...bounds), Math.max(...bounds)]].sort(([a], [b]) => a - b);
};
