// @ts-check
// Shows formulas as MathML and colors code. Both begin as their source.

import { renderings } from '../../api/renderings.js';
import { element } from '../../basics/dom.js';
import { splitFormulas } from '../../model/formatting/formulas.js';

// The web role has filtered the names and values. The names are checked again where elements are built.
const ELEMENT = /^m(ath|[ino]|text|row|style|sqrt|root|frac|phantom|padded|(multi|pre)scripts|space|t(able|r|d)|su(b|p|bsup)|under|(under)?over)$/;
const ATTRIBUTES = ('accent accentunder class depth display displaystyle form height largeop linethickness '
  + 'lspace mathvariant maxsize minsize movablelimits rspace scriptlevel stretchy symmetric width').split(' ');

/** @type {(tree: any) => Element | string} */
const build = (tree) => {
  if (typeof tree === 'string') return tree;
  const [name, attributes, ...children] = tree;
  const node = document.createElementNS('http://www.w3.org/1998/Math/MathML', ELEMENT.test(name) ? name : 'mrow');
  for (const key of ATTRIBUTES) if (key in attributes) node.setAttribute(key, attributes[key]);
  if (attributes.style) node.style.cssText = attributes.style; // the page's policy forbids the attribute
  node.append(...children.map(build));
  return node;
};

/** @type {ResizeObserver | undefined} */
let sizes;

/**
 * Fades the sides at which a formula is cut off, and lets the keyboard scroll it. Phones show no scrollbar.
 * @param {Element} node
 */
function showOverflow(node) {
  const hidden = node.scrollWidth - node.clientWidth;
  node.classList.toggle('cut-left', node.scrollLeft > 2);
  node.classList.toggle('cut-right', node.scrollLeft < hidden - 2);
  if (hidden > 2 && !node.closest('a, button')) node.setAttribute('tabindex', '0');
  else node.removeAttribute('tabindex');
}

/** @param {ResizeObserverEntry[]} entries Of formulas, and of their `math` elements. */
function fit(entries) {
  for (const { target } of entries) if (!target.isConnected) sizes?.unobserve(target);
  const nodes = /** @type {HTMLElement[]} */ (entries.flatMap(({ target }) => target.closest('.formula') ?? []));
  // Firefox and WebKit leave stretched operators out of a formula's width, which would clip its end.
  const widths = nodes.map((node) => node.scrollWidth > node.clientWidth && node.scrollWidth);
  nodes.forEach((node, index) => widths[index] && node.style.setProperty('--width', `${widths[index]}px`));
  nodes.forEach(showOverflow);
}

/** @param {string} source With its delimiters. */
export const formula = (source) => element('span', { className: 'formula', dir: 'ltr' }, source);

/**
 * @param {string} text One without other markup, such as a poll's option.
 * @param {(source: string) => boolean} [isWanted]
 */
export const withFormulas = (text, isWanted) => render(element('bdi', {},
  ...splitFormulas(text, isWanted).map((piece, index) => (index % 2 ? formula(piece) : piece))));

/**
 * Splits the text of a code block into colored tokens. Its links stay as they are.
 * @param {Element} code
 * @param {[length: number, name: string][]} tokens
 */
function color(code, tokens) {
  let [next, left, name] = [0, 0, ''];
  for (const child of [...code.childNodes]) {
    // The host after a link, and the blank before it, are no part of the code.
    if ([child, child.nextSibling].some((node) => node?.nodeName === 'BDI')) continue;
    const pieces = new DocumentFragment();
    for (let text = child.textContent ?? ''; text; ) {
      if (left <= 0) [left, name] = tokens[next++] ?? [Infinity, ''];
      const piece = text.slice(0, left);
      pieces.append(name ? element('span', { className: `token-${name}` }, piece) : piece);
      text = text.slice(piece.length);
      left -= piece.length;
    }
    if (child instanceof Text) child.replaceWith(pieces);
  }
}

/**
 * Requests the renderings of the formulas and code blocks in a new element, and returns it.
 * @param {HTMLElement} root A `pre` in it has the properties `language` and `source`.
 */
export function render(root) {
  for (const node of /** @type {NodeListOf<any>} */ (root.querySelectorAll('.formula, pre'))) {
    if (node.language) renderings.want(node.language, node.source, node, (tokens) => color(node, tokens));
    if (!node.matches('.formula') || !window.MathMLElement) continue;
    const source = node.textContent;
    renderings.want('', source, node, (tree) => {
      if (tree.problem) return;
      node.classList.add(tree[1].display ? 'tex-display' : 'tex-inline');
      node.title = source;
      node.replaceChildren(build(tree));
      // In the description of a post or the name of a link, ¼ would otherwise become "1 4".
      node.firstChild.setAttribute('aria-label', source.replace(/^\$+|\$+$/g, ''));
      document.addEventListener('copy', copySources);
      sizes ??= new ResizeObserver((entries) => requestAnimationFrame(() => fit(entries)));
      for (const each of [node, node.firstChild]) sizes.observe(each); // the font may come later
      node.onscroll = () => showOverflow(node);
    });
  }
  return root;
}

/** @param {ClipboardEvent} event */
function copySources(event) {
  const selection = getSelection();
  if (event.defaultPrevented || !selection || selection.isCollapsed) return;
  const range = selection.getRangeAt(0).cloneRange();
  const all = /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll('.formula[title]'));
  const selected = [...all].filter((node) => range.intersectsNode(node));
  if (!selected.length) return;
  for (const node of selected) {
    if (node.contains(range.startContainer)) range.setStartBefore(node);
    if (node.contains(range.endContainer)) range.setEndAfter(node);
  }
  // Only a selection in the document gives the line breaks that the reader sees.
  renderings.keepPlace(() => {
    const trees = selected.map((node) => node.children[0]);
    for (const node of selected) node.replaceChildren(node.title);
    selection.removeAllRanges();
    selection.addRange(range);
    event.clipboardData?.setData('text/plain', selection.toString());
    selected.forEach((node, index) => node.replaceChildren(trees[index]));
  });
  event.preventDefault();
}
