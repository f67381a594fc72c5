// @ts-check
// Stops an animated picture. Browsers can't pause one, so a canvas with its first frame takes its place.

import { element, icon } from '../../basics/dom.js';
import { sentenceTable } from '../../basics/sentence-table.js';

const say = sentenceTable(
  { play: 'Play the animation', stop: 'Stop the animation' },
  { play: 'Reproduzir a animação', stop: 'Parar a animação' },
);
const ICONS = { play: 'M7 4.5v11l8.5-5.5z', stop: 'M6 6h8v8H6z' };
const SIDE_MAX = 960; // pixels of the canvas

/** @param {HTMLImageElement} image */
function firstFrame(image) {
  const scale = Math.min(1, SIDE_MAX / Math.max(image.naturalWidth, image.naturalHeight));
  const [width, height] = [image.naturalWidth, image.naturalHeight].map((side) => Math.ceil(side * scale));
  const canvas = element('canvas', { width, height, 'aria-hidden': 'true' });
  canvas.getContext('2d').drawImage(image, 0, 0, width, height);
  return canvas;
}

/**
 * Returns the element to show for a picture. With reduced motion, the picture moves only when it is opened.
 * Only a GIF gets a button, because most pictures of the other types are photos.
 * @param {HTMLElement} link Its first child is the picture.
 * @param {string} type
 */
export function stoppable(link, type) {
  if (!/gif|webp|avif/.test(type)) return link;
  const image = /** @type {HTMLImageElement} */ (link.firstChild);
  const button = element('button', { type: 'button', className: 'icon', hidden: true });
  let isStopped = matchMedia('(prefers-reduced-motion: reduce)').matches;
  const show = () => {
    if (image.src.startsWith('data:')) return; // the placeholder
    link.querySelector('canvas')?.remove();
    if (isStopped) link.append(firstFrame(image));
    link.classList.toggle('still', isStopped);
    const action = isStopped ? 'play' : 'stop';
    Object.assign(button, { title: say(action), hidden: false }).replaceChildren(icon(ICONS[action]));
  };
  image.addEventListener('load', show);
  button.onclick = () => {
    isStopped = !isStopped;
    show();
  };
  return type === 'image/gif' ? element('div', { className: 'animation' }, link, button) : link;
}
