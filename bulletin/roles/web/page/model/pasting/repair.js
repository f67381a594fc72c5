// @ts-check
// Repairs text that was copied from a PDF. cli/chat/pasting.py has the same rules, and explains them.
/* eslint-disable no-control-regex -- control characters are what this module repairs */

/** Stands for a character that could not be repaired. */
export const MARK = '\ufffd';
/** An accent that the viewer has moved away from its letter. */
export const LOOSE_ACCENT = /[ ][´ˆ˜](?![^ \n])/;

const CODE_BLOCK = /(`{3,9})[^]*?(\1|$)/g;
const CODE_OR_PROSE = new RegExp(`${CODE_BLOCK.source}|[^]+?(?=\`{3}|$)`, 'g');
const REFUSED = /[\0-\x08\v\f\x0e-\x1f\x7f-\x9f\ud800-\udfff]/gu;
const COLOUR = /\x1b\[[0-9;]*[mK]/g;
const BREAK = /(\n\n)\f(?!\f|\n\f)|([^ \n\v\f] ?)[\v\f\x85](?=[A-ZÀ-Ý][a-zß-ÿ ])|([.:;!?])\v/g;
const BULLET = /^( *)[\x88\uf0a7\uf0b7](?=[ \t])/gm;

const SYMBOL_FONT =
  ' !∀#∃%&∋()∗+,−./0123456789:;<=>?≅ΑΒΧΔΕΦΓΗΙϑΚΛΜΝΟΠΘΡΣΤΥςΩΞΨΖ[∴]⊥_‾αβχδεφγηιϕκλμνοπθρστυϖωξψζ{|}∼'
  + MARK.repeat(33)
  + '€ϒ′≤⁄∞ƒ♣♦♥♠↔←↑→↓°±″≥×∝∂•÷≠≡≈…⏐⎯↵ℵℑℜ℘⊗⊕∅∩∪⊃⊇⊄⊂⊆∈∉∠∇®©™∏√⋅¬∧∨⇔⇐⇑⇒⇓◊⟨®©™∑⎛⎜⎝⎡⎢⎣⎧⎨⎩⎪\ufffd⟩∫⌠⎮⌡⎞⎟⎠⎤⎥⎦⎫⎬⎭';
const SYMBOL_OPERATOR = /[\uf02b\uf02d\uf03d]/;
const BRACKET_PIECES = '⎛⎜⎝⎡⎢⎣⎧⎨⎩⎪⎮⎞⎟⎠⎤⎥⎦⎫⎬⎭';
const BRACKETS = ['\x00\x01()', '\x02\x03[]', '\x10\x11()', '\x12\x13()', '\x14\x15[]', '\x1a\x1b{}'];

const LIGATURES = ['ff', 'fi', 'fl', 'ffi', 'ffl'];
const WORD = /[a-zA-ZÀ-ÖØ-öø-ÿ\x1b-\x1f]+/g;
const NO_LIGATURE = /(?:^|[^aeiouyAEIOU])[\x1b\x1e\x1f]|[\x1d\x1f](?![aeiouyà-ü])|.[A-Z]|[\x1b-\x1f]{2}/;
const LONG_WORD_WITH_FI = /[a-z]{2}\x1c[a-z]{2}|\x1c[a-z]{4}/;
const QUOTATION = /\x10([a-zA-ZÀ-ÿ]{2}[^\x10\x11]*)\x11/g;

/** @type {Record<string, string>} */
const COMBINING = { '´': '\u0301', 'ˆ': '\u0302', '˜': '\u0303', '¨': '\u0308', '¸': '\u0327' };
const SPLIT_ACCENT_SIGN =
  /¸c|c¸|¸C|C¸|´ı|ı\u0301|[a-zA-Z](?:˜[aon]|ˆ[aeo])|(?:^| )´e |(?![dlDLO])[a-zA-Z]´[aeou]/m;
const ACCENT_FIRST = /([´ˆ¨](?=[aeıouAEIOU])|˜(?=[aonAON])|¸(?=[cC]))(.)/g;
const GRAVE = /(`[^` \n](?:[^`\n]*[^` \n])?`)|`a(?=s?(?:[ \n]|$)|qu[ei]l)|[a-z]`[aeou]/g;
const LATE_TILDE = /(a(?=o˜)|o(?=es˜))(o|es)˜/g;
const DECOMPOSED = /[a-zA-Zı][\u0300-\u0327]/g;

/** @param {string} character Returns what the Symbol font shows for it. */
export const fromSymbolFont = (character) => SYMBOL_FONT[(character.charCodeAt(0) & 0xff) - 0x20];

/** @param {string} text */
function repairAccents(text) {
  if (!SPLIT_ACCENT_SIGN.test(text)) return text;
  return text
    .replace(/([cC])¸(?![cC])(?: (?=˜[aoAO]))?/g, '$1\u0327')
    .replace(ACCENT_FIRST, (_, accent, letter) => letter + COMBINING[accent])
    .replace(LATE_TILDE, '$1\u0303$2')
    .replace(GRAVE, (all, code) => code ?? all.replace('`', '') + '\u0300')
    .replace(DECOMPOSED, (pair) => pair.replace('ı', 'i').normalize());
}

/** @param {string} text */
function repairLigatures(text) {
  const isT1 = LONG_WORD_WITH_FI.test(text);
  const lengthMin = isT1 ? 3 : 5;
  const repaired = text.replace(WORD, (word) => (word.length < lengthMin || NO_LIGATURE.test(word) ? word
    : word.replace(/[\x1b-\x1f]/g, (code) => LIGATURES[code.charCodeAt(0) - 0x1b])));
  return isT1 ? repaired.replace(QUOTATION, '“$1”') : repaired;
}

/** @param {string} text */
function repairBrackets(text) {
  for (const [opening, closing, left, right] of BRACKETS) {
    const isRelation = new RegExp(`[a-zA-Z0-9] [${opening}${closing}] [a-zA-Z0-9]`).test(text);
    const isApart = new RegExp(`^${opening}(?![a-zA-Z]{2})|${opening}$`, 'm').test(text);
    if (isApart && !isRelation && text.split(opening).length === text.split(closing).length) {
      text = text.replaceAll(opening, left).replaceAll(closing, right);
    }
  }
  return text;
}

/** @param {string} text */
function repairProse(text) {
  const mapped = text
    .replace(BREAK, (_, emptyLine, last, punctuation) => emptyLine ?? `${last ?? punctuation}\n`)
    .replace(BULLET, '$1•')
    .replaceAll('\ufffe', '-\n')
    .replace(/[\uf8eb-\uf8fe]/g, (piece) => BRACKET_PIECES[piece.charCodeAt(0) - 0xf8eb])
    .replace(/[\ufb00-\ufb06]/g, (ligature) => ligature.normalize('NFKC'))
    .replace(/[\uf020-\uf0fe]/g, SYMBOL_OPERATOR.test(text) ? fromSymbolFont : () => MARK);
  return repairBrackets(repairLigatures(repairAccents(mapped)));
}

/** @param {string} text Returns it with a mark for each character that the board would refuse. */
export const markRefused = (text) => text.replace(COLOUR, '').replace(REFUSED, MARK);

/**
 * Returns a pasted text in a form that the board accepts. Code blocks only get marks.
 * @param {string} text
 * @param {string} before The draft before the cursor, which may end inside a code block.
 */
export function repair(text, before = '') {
  const [, fence, closing] = [...before.matchAll(CODE_BLOCK)].at(-1) ?? [];
  const opening = fence && !closing ? `${fence}\n` : '';
  const repaired = (opening + text.replace(/\r\n?/g, '\n').replace(COLOUR, ''))
    .replace(CODE_OR_PROSE, (piece, isCode) => (isCode ? piece : repairProse(piece)));
  return repaired.slice(opening.length).replace(REFUSED, MARK);
}
