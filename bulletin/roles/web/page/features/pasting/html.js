// @ts-check
// Converts the clipboard's HTML to a post's markup, if its plain text would lose meaning.

import { splitFormulas } from '../../model/formatting/formulas.js';
import { parts } from '../../model/formatting/markup.js';
import { Comparison } from '../../model/pasting/comparison.js';
import { script } from '../../model/pasting/math.js';
import { MARK, fromSymbolFont } from '../../model/pasting/repair.js';
import { parse, styleOf } from './clipboard-dom.js';
import { formulaText, isFormula } from './formulas.js';
import { Lists } from './lists.js';

const BLOCKS = 'p, div, h1, h2, h3, h4, h5, h6, ul, ol, li, dt, dd, hr, tr, td, th, pre, blockquote, '
  + 'section, article, figcaption';
const SKIPPED = 'script, noscript, noframes, title, iframe, svg, select, [hidden]';
/** Margin comments from Word and Calc, and the second copy of a formula from KaTeX. */
const DROPPED = '.msocomanchor, .msocomtxt, [data-style*="mso-element:comment"], comment, '
  + '.katex-mathml + .katex-html';
/** Footnotes and endnotes from Word and Writer, and their references. The plain text may lack both. */
const NOTES = '[data-style*="mso-element:footnote"], [data-style*="mso-element:endnote"], '
  + '[id^=sdfootnote], [id^=sdendnote]';
const NOTE_REFERENCES = '[href*="#_ftn"], [href*="#_edn"], .sdfootnoteanc, .sdendnoteanc';
/** Office writes list markers as text. */
const OFFICE_MARKER = /mso-list:\s*ignore|mso-special-format:/i;
/** Office has a picture of each equation, and describes it in an HTML comment. */
const OFFICE_EQUATION = /<m:oMath|ProgID="Equation/;
/** A selection within one formula is copied without the element that has the source. */
const FORMULA_FONT = /^"?(?:katex_|mathjax_|mjx)/;
const MONOSPACE = /mono\b|monospace|courier|consol|menlo|monaco| code\b/;
/** The labels of the links that sites add to their headings. */
const PERMALINK = /^[¶#§\u200b]$/;
/** The description of a picture that is an emoji: its characters, or short codes such as `:+1::skin-tone-2:`. */
const EMOJI = /^(?:[\P{L}\p{Emoji}]+|(?::[^\s:]+:)+)$/u;
/** Word processors raise these endings by themselves. */
const ORDINAL = /1st|2nd|3rd|\dth/;

// Placeholders in the converted text. They are noncharacters, which no document contains.
const BLOCK_EDGE = '\ufdd0';
const KEPT_SPACE = '\ufdd1';

/** @param {string} text Collapses spaces as a browser does, and ends a line between two blocks. */
const laidOut = (text) =>
  text.replace(/[ \ufdd0]+/g, (run) => (run.includes(BLOCK_EDGE) ? BLOCK_EDGE : ' '))
    .replace(/[ ]?\n[ \ufdd0]?|\ufdd0/g, '\n').trim();

const block = (/** @type {string} */ text) => BLOCK_EDGE + text + BLOCK_EDGE;

/** @type {(text: string, change: (line: string) => string) => string} Inline marks can't span lines. */
const eachLine = (text, change) =>
  text.replace(/[^\s\ufdd0\ufdd1](?:[^\n\ufdd0]*[^\s\ufdd0\ufdd1])?/g, change);

/**
 * @typedef {{font?: string, isCode?: boolean, keepsSpaces?: boolean, isStruck?: boolean, isMarker?: boolean}}
 *   Inherited
 */

/** @type {(node: Element, outer: Inherited) => Inherited} Returns what applies to an element's children. */
function inherit(node, outer) {
  const decoration = styleOf(node, 'text-decoration(?:-line)?');
  const spacing = styleOf(node, 'white-space(?:-collapse)?');
  return {
    font: styleOf(node, 'font-family') || node.getAttribute('face')?.toLowerCase() || outer.font,
    isCode: outer.isCode || node.matches('pre, code'),
    keepsSpaces: outer.keepsSpaces || node.matches('pre') || /pre|break-spaces/.test(spacing),
    isStruck: outer.isStruck || node.matches('s, strike, del') || decoration.includes('line-through'),
    isMarker: outer.isMarker || OFFICE_MARKER.test(node.getAttribute('data-style') ?? ''),
  };
}

/** @param {Element} node Returns the punctuation that may surround it in the plain text, as in Markdown. */
function plainMarkup(node) {
  if (node.matches('a')) return '[';
  if (node.matches('tr, hr')) return '|-:_';
  if (node.matches('pre > code')) return `\`${node.className.match(/language-(\S+)/)?.[1] ?? ''}`;
  if (node.matches('q')) return '"“”';
  return node.matches('b, strong, i, em, s, del, code, h1, h2, h3, h4, h5, h6, td, th, blockquote, blockquote *')
    ? '*_~`#|>' : '';
}

class Converter {
  /** Whether the plain text lacks something that has a meaning. */
  losesMeaning = false;
  /** Whether any of the text is not code. */
  hasProse = false;
  /** Whether a formula has neither TeX nor MathML. */
  lacksSource = false;
  hasOfficeEquation = false;
  /** Where the words that were converted so far end in the plain text. */
  #position = 0;

  /**
   * @param {Element} body
   * @param {string} plain
   * @param {boolean} hasMarkup
   */
  constructor(body, plain, hasMarkup) {
    this.lists = new Lists(body);
    this.comparison = new Comparison(plain);
    this.textLength = body.textContent?.trim().length;
    this.plain = plain;
    this.hasMarkup = hasMarkup;
    this.plainIsNumbered = /^[ \t]*\(?(?:\d+|[a-z]|[ivx]+)[.)]/im.test(plain);
    this.plainIsIndented = /^[ \t]+\S/m.test(plain);
  }

  /** @param {string} text Returns it, and notes if the plain text lacks it. */
  #needed(text) {
    this.losesMeaning ||= !this.plain.includes(text);
    return text;
  }

  /** @type {(node: Node, outer: Inherited) => string} */
  convert(node, outer) {
    if (node instanceof Text) return this.#breakBefore(node.data, outer) + this.#text(node.data, outer);
    if (node instanceof Comment && OFFICE_EQUATION.test(node.data)) {
      this.hasOfficeEquation = true;
      return MARK;
    }
    if (!(node instanceof Element) || styleOf(node, 'display') === 'none') return '';
    if (node.matches(DROPPED)) {
      this.comparison.expect('', node.textContent ?? '');
      return '';
    }
    if (node.matches(SKIPPED)) return '';
    if (node.matches(NOTE_REFERENCES)) this.comparison.allow(node.textContent ?? ''); // 1 in place of [1]
    if (node.matches(`${NOTES}, ${NOTE_REFERENCES}`)) {
      return this.comparison.optional(() => this.#element(node, outer));
    }
    this.comparison.allow(plainMarkup(node));
    const text = isFormula(node) ? this.#formula(node, outer) : this.#element(node, outer);
    const [href, alt] = [node.getAttribute('href'), node.getAttribute('alt')];
    if (href) this.comparison.expect('', `](${href})`, `<${href}>`, `(${href})`);
    if (alt) this.comparison.expect('', alt);
    this.comparison.allow(plainMarkup(node));
    return text;
  }

  /** @type {(node: Element, outer: Inherited) => string} */
  #formula(node, outer) {
    this.hasProse = true;
    const text = formulaText(node);
    if (!text) {
      this.lacksSource = true;
      return this.#element(node, outer) || this.#needed(MARK);
    }
    // The plain text has the drawing's characters, the MathML's, the source, or several of these.
    this.comparison.allow(`${node.textContent}${text}\\()[]`);
    return text.startsWith('$$') ? block(this.#needed(text)) : this.#needed(text);
  }

  /** @type {(node: Element, outer: Inherited) => string} */
  #element(node, outer) {
    if (node.matches('br')) return '\n';
    if (node.matches('img')) return node.getAttribute('alt')?.match(EMOJI)?.[0] ?? '';
    const inner = inherit(node, outer);
    const hasMarkup = this.hasMarkup && !outer.isCode;
    if (hasMarkup && node instanceof HTMLTableElement && isGrid(node)) return this.#table(node, inner);
    // If a selection begins in a list's third item, Chromium copies a list that seems to start at 1.
    if (node instanceof HTMLOListElement && (this.#position || node.start !== 1 || this.plainIsNumbered
      || node.closest('[id^=docs-internal-guid]') || node.querySelector('li[aria-level]'))) {
      this.lists.startNumbering(node);
    }
    const plainHasMarker = (node.matches('li') || (inner.isMarker && !outer.isMarker))
      && this.comparison.allowListMarker();
    let text = [...node.childNodes].map((child) => this.convert(child, inner)).join('');
    if (!inner.isCode) text = this.#script(node, text);
    if (hasMarkup && inner.isStruck && !outer.isStruck) {
      text = eachLine(text, (line) => this.#needed(`~~${line}~~`));
    }
    if (hasMarkup && node.matches('li')) text = this.#item(node, laidOut(text), plainHasMarker);
    else if (hasMarkup) text = this.#markup(node, text);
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
  #text(data, { font = '', isCode, keepsSpaces, isMarker }) {
    this.lacksSource ||= FORMULA_FONT.test(font);
    this.hasProse ||= !isCode && !MONOSPACE.test(font) && /\S/.test(data);
    const text = data.replace(keepsSpaces ? /[ \xa0]/g : /\xa0/g, KEPT_SPACE);
    const spaced = keepsSpaces ? text : text.replace(/[\t\n\r]/g, ' ');
    if (!/^["']?symbol\b/.test(font)) {
      if (isMarker) this.comparison.allow(data);
      else this.comparison.expect(data);
      return spaced;
    }
    this.comparison.allow(data);
    return spaced.replace(/[!-~\xa1-\xfe\uf021-\uf0fe]/g, (each) => {
      const [code, shown] = [each.charCodeAt(0) & 0xff, fromSymbolFont(each)];
      this.comparison.allow(String.fromCharCode(code, 0xf000 + code) + shown);
      return this.#needed(shown);
    });
  }

  /** @type {(node: Element, text: string) => string} */
  #markup(node, text) {
    if (node.matches('a[href]:not(sup *)') && !node.querySelector('pre, table')) {
      return eachLine(text, (label) => this.#link(label, node.getAttribute('href') ?? ''));
    }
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

  /** @type {(node: Element, text: string, plainHasMarker?: boolean) => string} */
  #item(node, text, plainHasMarker) {
    const item = this.lists.next(node);
    if (!text || !item) return text;
    const plainHasNumber = this.plainIsNumbered && (plainHasMarker || this.comparison.hasFailed);
    // Words from within one item are no list, although they are copied with it.
    this.losesMeaning ||= node.textContent?.trim().length !== this.textLength
      && ((item.isNumbered && !plainHasNumber) || (item.isNested && !this.plainIsIndented));
    const prefix = KEPT_SPACE.repeat(item.indent) + item.marker;
    return prefix + text.replaceAll('\n', `\n${KEPT_SPACE.repeat(prefix.length)}`);
  }

  /** @type {(table: HTMLTableElement, inherited: Inherited) => string} */
  #table(table, inherited) {
    // A post shows tabs or Markdown as a table. But Writer puts each cell on a line of its own.
    this.losesMeaning ||= !/\t|\| ?:?--/.test(this.plain);
    const caption = table.caption ? block(this.convert(table.caption, inherited)) : '';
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
      this.comparison.allow(plainMarkup(table.rows[row]));
      return texts;
    });
    rows.splice(0, 1, freeFrom.map((_, column) => rows[0][column] ?? ''), freeFrom.map(() => '---'));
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

/** @type {(body: Element, plain: string) => boolean} Whether a document has the plain text's words. */
function agree(body, plain) {
  const converter = new Converter(body, plain, false);
  converter.convert(body, {});
  return converter.comparison.isComplete;
}

/**
 * @typedef {object} Pasted
 * @property {string} text What to paste.
 * @property {string} [conversion] A conversion that is only offered, because it differs from the plain text.
 * @property {boolean} [lacksSource] Whether a formula was copied only as a drawing.
 * @property {boolean} [isCode] Whether the text is code from an editor.
 */

/**
 * @param {string} html
 * @param {string} plain
 * @param {boolean} hasMarkup Whether the field shows links, lists and tables.
 * @returns {Pasted}
 */
export function fromHtml(html, plain, hasMarkup) {
  let body = parse(html);
  if (body.querySelector('del')) {
    // Word's HTML has tracked deletions that its plain text omits. Like comments, they are not for readers.
    const revised = parse(html);
    for (const deletion of revised.querySelectorAll('del')) deletion.remove();
    if (agree(revised, plain) && !agree(body, plain)) body = revised;
  }
  const converter = new Converter(body, plain, hasMarkup);
  const converted = laidOut(converter.convert(body, {})).replaceAll(KEPT_SPACE, ' ');
  const { hasProse, losesMeaning, comparison: { isComplete } } = converter;
  // If the plain text has nothing that the HTML lacks, it has no equation either.
  const lacksSource = converter.lacksSource || (converter.hasOfficeEquation && isComplete);
  if (!hasProse) return { text: plain, isCode: Boolean(converted) };
  if (!losesMeaning) return { text: plain, lacksSource };
  const before = /^ \S/.test(plain) ? ' ' : '';
  const after = plain.slice(plain.trimEnd().length).replaceAll('\t', '');
  const conversion = before + converted.trimEnd() + after;
  return isComplete ? { text: conversion, lacksSource } : { text: plain, conversion, lacksSource };
}
