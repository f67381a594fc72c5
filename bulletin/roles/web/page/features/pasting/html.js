// @ts-check
// Converts the clipboard's HTML to a post's markup, if its plain text would lose meaning.

import { splitFormulas } from '../../model/formatting/formulas.js';
import { parts } from '../../model/formatting/markup.js';
import { formula, script } from '../../model/pasting/math.js';
import { fromSymbolFont } from '../../model/pasting/repair.js';

const BLOCKS = 'p, div, h1, h2, h3, h4, h5, h6, ul, ol, li, dt, dd, hr, tr, td, th, pre, blockquote, '
  + 'section, article, figcaption';
/** KaTeX and MathJax have a formula twice: drawn, and as MathML. Calc has cells' notes in `comment`. */
const SKIPPED = 'script, noscript, noframes, title, iframe, svg, select, comment, [hidden], '
  + '.katex-mathml + .katex-html, mjx-math, .MathJax > nobr';
/** Moodle and Wikipedia have the TeX in a picture's alternative text. */
const FORMULAS = 'math, img.texrender, img.latex, img[class*=mwe-math]';
const MONOSPACE = /mono\b|monospace|courier|consol|menlo|monaco| code\b/;
/** The labels of the links that sites add to their headings. */
const PERMALINK = /^[¶#§\u200b]$/;
/** Word processors raise these endings by themselves. */
const ORDINAL = /1st|2nd|3rd|\dth/;
const ROMAN_UNITS = ['', 'i', 'ii', 'iii', 'iv', 'v', 'vi', 'vii', 'viii', 'ix'];

// Placeholders in the converted text. They are noncharacters, which no document contains.
const BLOCK_EDGE = '\ufdd0';
const KEPT_SPACE = '\ufdd1';

/**
 * DOMParser's document is inert: it loads and runs nothing. None of its nodes may ever enter the page.
 * Styles and handlers are renamed, because the content security policy would report them even there.
 * @param {string} html
 */
function parse(html) {
  const renamed = html.replace(/<[^<>]*>/g, (tag) =>
    tag.replace(/^(<\/?)style/i, '$1noframes').replace(/\s(style|on\w+)=/gi, ' data-$1='));
  return new DOMParser().parseFromString(renamed, 'text/html').body;
}

/** @type {(node: Element, property: string) => string} */
const styleOf = (node, property) =>
  node.getAttribute('data-style')?.toLowerCase().match(`(?:^|[;\\s])${property}:([^;]*)`)?.[1].trim() ?? '';

/** @param {string} text Collapses spaces as a browser does, and ends a line between two blocks. */
const laidOut = (text) =>
  text.replace(/[ \ufdd0]+/g, (run) => (run.includes(BLOCK_EDGE) ? BLOCK_EDGE : ' '))
    .replace(/ ?\n[ \ufdd0]?|\ufdd0/g, '\n').trim();

const block = (/** @type {string} */ text) => BLOCK_EDGE + text + BLOCK_EDGE;

/** @type {(text: string, change: (line: string) => string) => string} Inline marks can't span lines. */
const eachLine = (text, change) =>
  text.replace(/[^\s\ufdd0\ufdd1](?:[^\n\ufdd0]*[^\s\ufdd0\ufdd1])?/g, change);

/** @type {(number: number, type: string) => string} `type`: as in HTML or in CSS. */
function numeral(number, type) {
  let text = `${number}`;
  if (/^a$|alpha|latin/i.test(type) && number > 0 && number <= 26) text = (number + 9).toString(36);
  if (/^i$|roman/i.test(type) && number > 0 && number < 40) {
    text = 'x'.repeat(number / 10) + ROMAN_UNITS[number % 10];
  }
  return /^(?:[AI]|upper)/.test(type) ? text.toUpperCase() : text;
}

/** @typedef {{font?: string, isCode?: boolean, keepsSpaces?: boolean, isStruck?: boolean}} Inherited */

/** @type {(node: Element, outer: Inherited) => Inherited} Returns what applies to an element's children. */
function inherit(node, outer) {
  const decoration = styleOf(node, 'text-decoration(?:-line)?');
  const spacing = styleOf(node, 'white-space(?:-collapse)?');
  return {
    font: styleOf(node, 'font-family') || node.getAttribute('face')?.toLowerCase() || outer.font,
    isCode: outer.isCode || node.matches('pre, code'),
    keepsSpaces: outer.keepsSpaces || node.matches('pre') || /pre|break-spaces/.test(spacing),
    isStruck: outer.isStruck || node.matches('s, strike, del') || decoration.includes('line-through'),
  };
}

class Converter {
  /** Whether the plain text lacks something that has a meaning. */
  losesMeaning = false;
  /** Whether any of the text is not code. */
  hasProse = false;
  /** @type {Map<Element, number>} The number of each list's next item, if it is known. */
  #numbers = new Map();
  /** Where the words that were converted so far end in the plain text. */
  #position = 0;

  /**
   * @param {string} plain
   * @param {boolean} hasMarkup
   */
  constructor(plain, hasMarkup) {
    this.plain = plain;
    this.hasMarkup = hasMarkup;
    this.plainIsNumbered = /^[ \t]*\(?(?:\d+|[a-z]|[ivx]+)[.)]/im.test(plain);
  }

  /** @param {string} text Returns it, and notes if the plain text lacks it. */
  #needed(text) {
    this.losesMeaning ||= !this.plain.includes(text);
    return text;
  }

  /** @type {(node: Node, outer: Inherited) => string} */
  convert(node, outer) {
    if (node instanceof Text) return this.#breakBefore(node.data, outer) + this.#text(node.data, outer);
    if (!(node instanceof Element) || node.matches(SKIPPED) || styleOf(node, 'display') === 'none') return '';
    if (node.matches(FORMULAS)) {
      this.hasProse = true;
      return this.#needed(formula(node));
    }
    if (node.matches('br')) return '\n';
    if (node.matches('img')) return node.getAttribute('alt')?.match(/^\P{L}+$/u)?.[0] ?? ''; // an emoji
    const inner = inherit(node, outer);
    const hasMarkup = this.hasMarkup && !outer.isCode;
    if (hasMarkup && node instanceof HTMLTableElement && isGrid(node)) return this.#table(node, inner);
    // If a selection begins in a list's third item, Chromium copies a list that seems to start at 1.
    if (node instanceof HTMLOListElement && (this.#position || node.start !== 1 || this.plainIsNumbered)) {
      this.#numbers.set(node, node.start);
    }
    let text = [...node.childNodes].map((child) => this.convert(child, inner)).join('');
    if (!inner.isCode) text = this.#script(node, text);
    if (hasMarkup && inner.isStruck && !outer.isStruck) {
      text = eachLine(text, (line) => this.#needed(`~~${line}~~`));
    }
    if (hasMarkup) text = this.#markup(node, text);
    if (node.matches('td, th') && this.plain.includes('\t')) {
      return laidOut(text) + (node.nextElementSibling ? '\t' : '');
    }
    return node.matches(BLOCKS) ? block(text) : text;
  }

  /**
   * Follows a text node in the plain text, and returns a break if it begins a line there. A site's styles can
   * make any element a block, and without the break, 10 and 20 would become 1020.
   * @type {(data: string, inherited: Inherited) => string}
   */
  #breakBefore(data, { keepsSpaces }) {
    const words = data.split(/\s+/);
    const [gap = ''] = this.plain.slice(this.#position).match(/^\s+/) ?? [];
    const isNext = words[0] && this.plain.startsWith(words[0], this.#position + gap.length);
    for (const word of words) {
      const index = this.plain.indexOf(word, this.#position);
      if (index >= 0) this.#position = index + word.length;
    }
    return isNext && gap.includes('\n') && !keepsSpaces ? BLOCK_EDGE : '';
  }

  /** @type {(node: Element, text: string) => string} Raises or lowers the text, if the element does. */
  #script(node, text) {
    const alignment = styleOf(node, 'vertical-align');
    const isRaised = node.matches('sup') || alignment === 'super';
    if (!isRaised && !node.matches('sub') && alignment !== 'sub') return text;
    this.hasProse = true; // an editor has no superscripts, whatever the font
    const ending = this.plain.substring(this.#position - 3, this.#position);
    if (text.trim().length === 2 && ORDINAL.test(ending)) return text;
    return eachLine(text, (line) => this.#needed(script(isRaised ? '^' : '_', line)));
  }

  /** @type {(data: string, inherited: Inherited) => string} */
  #text(data, { font = '', isCode, keepsSpaces }) {
    this.hasProse ||= !isCode && !MONOSPACE.test(font) && /\S/.test(data);
    const text = data.replace(keepsSpaces ? /[ \xa0]/g : /\xa0/g, KEPT_SPACE);
    const spaced = keepsSpaces ? text : text.replace(/[\t\n\r]/g, ' ');
    if (!/^["']?symbol\b/.test(font)) return spaced;
    return spaced.replace(/[!-~\xa1-\xfe\uf021-\uf0fe]/g, (each) => this.#needed(fromSymbolFont(each)));
  }

  /** @type {(node: Element, text: string) => string} */
  #markup(node, text) {
    if (node.matches('a[href]:not(sup *)') && !node.querySelector('pre, table')) {
      return eachLine(text, (label) => this.#link(label, node.getAttribute('href') ?? ''));
    }
    if (node.matches('li')) return this.#item(node, laidOut(text));
    if (node.matches('blockquote')) return laidOut(text).replace(/^/gm, '> ');
    if (node.matches('code')) return eachLine(text, (code) => (code.includes('`') ? code : `\`${code}\``));
    if (node.matches('pre')) {
      const fence = text.includes('```') ? '````' : '```';
      return laidOut(fence + block(text) + fence);
    }
    if (!node.matches('p:not(li *, td *)')) return text;
    // A browser's plain text has an empty line between paragraphs, and a word processor's has none.
    const words = node.textContent?.trim().replace(/\s+/g, ' ');
    return words && this.plain.includes(`${words.slice(-20)}\n\n`) ? `${laidOut(text)}\n\n` : text;
  }

  /** @type {(label: string, href: string) => string} */
  #link(label, href) {
    const [, mailbox] = href.match(/^mailto:([^?]+)/i) ?? [];
    if (mailbox) return label.includes(mailbox) ? label : `${label} (${this.#needed(mailbox)})`;
    const bare = (/** @type {string} */ text) => text.replace(/^https?:\/\/|\/$/gi, '');
    // In copied posts, channel names and times link to this page.
    const isOwn = href.startsWith(`${location.href.split('#')[0]}#`) && /^[#@\d]/.test(label);
    // The target of a whole address differs only by its encoding, or by a mail service's redirect.
    const isAddress = bare(label) === bare(href) || /^https?:\/\/(?!.*(?:…|\.\.\.))\S+$/i.test(label);
    if (!/^https?:\/\//i.test(href) || isAddress || isOwn || PERMALINK.test(label)) return label;
    const address = this.#needed(href).replace(/[\s<>"`]/g, encodeURIComponent);
    const link = `[${label}](${address})`;
    // A label that looks like another address, such as "lista.pdf", would be shown with its brackets.
    return parts({ text: link }, '')[0].href ? link : `${label} (${address})`;
  }

  /** @type {(node: Element, text: string) => string} */
  #item(node, text) {
    const list = node.parentElement ?? node;
    const type = styleOf(node, 'list-style(?:-type)?') || styleOf(list, 'list-style(?:-type)?')
      || (list.getAttribute('type') ?? '');
    if (!text || type.includes('none')) return text;
    let mark = '-';
    if (this.#numbers.has(list)) {
      const number = Number(node.getAttribute('value') ?? this.#numbers.get(list)) || 0;
      this.#numbers.set(list, number + 1);
      mark = `${numeral(number, type)}.`;
      // Words from within one item are no list, although they are copied with it.
      this.losesMeaning ||= list.children.length > 1 && !this.plainIsNumbered;
    }
    return `${mark} ${text.replaceAll('\n', `\n${KEPT_SPACE.repeat(mark.length + 1)}`)}`;
  }

  /** @type {(table: HTMLTableElement, inherited: Inherited) => string} */
  #table(table, inherited) {
    // A post shows tabs or Markdown as a table. But Writer puts each cell on a line of its own.
    this.losesMeaning ||= !/\t|\| ?:?--/.test(this.plain);
    /** @type {number[]} For each column, the first row that no merged cell covers. */
    const freeFrom = [];
    const rows = [...table.rows].map(({ cells }, row) => {
      /** @type {string[]} */
      const texts = [];
      for (const cell of cells) {
        while (freeFrom[texts.length] > row) texts.push('');
        const text = laidOut(this.convert(cell, inherited)).replace(/\s+/g, ' ');
        for (let column = 0; column < cell.colSpan; column += 1) {
          freeFrom[texts.length] = row + cell.rowSpan;
          texts.push(column ? '' : escapePipes(text));
        }
      }
      return texts;
    });
    rows.splice(0, 1, freeFrom.map((_, column) => rows[0][column] ?? ''), freeFrom.map(() => '---'));
    const caption = table.caption ? block(this.convert(table.caption, inherited)) : '';
    return caption + block(`${rows.map((texts) => `| ${texts.join(' | ')} |`).join('\n')}\n\n`);
  }
}

/** @param {string} text In a formula, `\|` would be a double bar. */
const escapePipes = (text) =>
  splitFormulas(text).map((piece, index) => (index % 2 ? piece : piece.replaceAll('|', '\\|'))).join('');

/** @param {HTMLTableElement} table Whether it holds data. E-mails and listings use tables for layout. */
const isGrid = (table) =>
  table.rows.length > 1 && [...table.rows].some(({ cells }) => cells.length > 1)
  && !table.querySelector('table, pre')
  && ![...table.querySelectorAll('td')].some((cell) => MONOSPACE.test(styleOf(cell, 'font-family')));

/**
 * Returns the text to paste, and whether it is code from an editor.
 * @param {string} html
 * @param {string} plain
 * @param {boolean} hasMarkup Whether the field shows links, lists and tables.
 */
export function fromHtml(html, plain, hasMarkup) {
  const converter = new Converter(plain, hasMarkup);
  const converted = laidOut(converter.convert(parse(html), {})).replaceAll(KEPT_SPACE, ' ');
  const { hasProse, losesMeaning } = converter;
  if (!hasProse || !losesMeaning) return { text: plain, isCode: !hasProse && Boolean(converted) };
  const before = /^ \S/.test(plain) ? ' ' : '';
  const after = plain.slice(plain.trimEnd().length).replaceAll('\t', '');
  return { text: before + converted.trimEnd() + after, isCode: false };
}
