// @ts-check
// Moves through a menu or a row of tabs with the keyboard.

/**
 * Returns the item to which an arrow key, Home or End leads, or undefined for any other key. The arrows wrap around.
 * @template Item
 * @param {string} key
 * @param {Item[]} items
 * @param {number} index Of the current item, or -1 if there is none.
 * @param {'vertical' | 'horizontal'} [direction]
 */
export function itemForKey(key, items, index, direction = 'vertical') {
  const [previous, next] = direction === 'vertical' ? ['ArrowUp', 'ArrowDown'] : ['ArrowLeft', 'ArrowRight'];
  const target = { [next]: (index + 1) % items.length, [previous]: Math.max(index, 0) - 1, Home: 0, End: -1 }[key];
  return target === undefined ? undefined : items.at(target);
}
