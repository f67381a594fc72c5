// What people write, in parts: code, links, names after an @, emphasis, quotes and lists. Values in, values out, never HTML.
//
// Every step takes time in proportion to the text: one post with 64 KiB of stars must not hold up all who read it.
// Exports and pushes follow the same rules, in core/formatting.

import { everyoneWords, namesOf } from '../names/directory.js';
import { limitCombining } from './combining.js';
import { splitFormulaBlocks, splitFormulas } from './formulas.js';
import { LINE_BREAK, LIST_MARK, isPreformatted, maskIndentedCode, withoutFencePrefix } from './indentation.js';
import { isHonestLabel, labelStart } from './labels.js';
import { isProse } from './prose.js';
import { splitMarkdownTables, splitPastedTables, splitTables } from './tables.js';

/** Letters, digits and emoji, nearly. \p{L} would take some milliseconds before the first posts are on the screen. */
const WORD = 'a-zA-Z\\d\\u00c0-\\u1fff\\u2070-\\u2fff\\u3040-\\ufeff';
/** Thai, Lao, Japanese, Chinese and Korean, which put no spaces around a name, code or emphasis. */
export const UNSPACED = /[\u0e01-\u0eff\u3041-\u30fa\u30fc\u3400-\u9fff\uac00-\ud7a3]/;

// Code

/** A `word`, or what is between ```. */
const CODE = /(`{3,9})[^]+?\1|`[^`\s](?:[^`\n]*[^`\s])?`/g;

const ATTACHED = new RegExp(`(?!${UNSPACED.source})[${WORD}\`]`);

/** Pairs of place and text. An `@name` in code is no mention. The terminal has the same rule: see `core/board/text/mentions.py`. */
function* code(text) {
  if (!text.includes('`')) return;
  CODE.lastIndex = 0;
  for (let found; (found = CODE.exec(text)); ) {
    const [all] = found;
    const { index } = found;
    const after = CODE.lastIndex;
    // The accent in "a` noite" is none. Older Safaris have no lookbehind.
    if (/^`[^`]/.test(all) && (ATTACHED.test(text[index - 1] ?? '') || text[after] === '`')) CODE.lastIndex = index + 1;
    else {
      yield [index, all, found[1]];
      CODE.lastIndex = after;
    }
  }
}

// Links

const BEGINNING = /https?:\/\/|\bwww\.(?=[\p{L}\p{N}])/giu;
const SCHEME = /^https?:\/\//i;
/** A host and its slash, without a scheme. core/formatting/links.py explains this pattern and the next ones. */
const BARE_HOST = '(?:[a-zA-Z\\d][a-zA-Z\\d-]{0,62}\\.){1,8}(?:(?:com|edu|gle|gov|org)(?:\\.[a-z]{2})?/'
  + '|(?:ai|app|ar|au|be|br|ca|ch|cl|cn|co|de|dev|ee|es|eu|fr|gg|gl|info|io|it|jp|kr|ly|me|ms|mx|net|nl|nz|pt|tv|uk|us)/(?!\\d{1,4}(?![a-zA-Z\\d/-])))';
const BARE_START = new RegExp(`(?:^|[^\\w.@/\\\\\\xc0-\\u0dff\\u1e00-\\u1eff-])_*(?=${BARE_HOST})(?![^[\\]\\n]{0,512}\\]\\()`, 'gu');
const LABEL_END = new RegExp(`^\\]\\((?:${BEGINNING.source}|${BARE_HOST})`, 'iu');
const AFTER_HOST = /^(?:[!$&'()*,;=^{|}~’–]|\.\.)/;
const DATE_UNIT = /\d[年月日년월일]/;
const SIGNS = '\xa1-\xa9\xac\xae-\xb1\xb4\xb6\xbf\xd7\xf7\u02c2-\u02df\u2010\u2011\u2032\u2033\u20a0-\u20bf\u2100-\u214f\u2200-\u22ff\u30fb';
const SIGN = new RegExp(`[${SIGNS}]`);
const REST_OF_NAME = `^(?:[\\u0300-\\u036f\\ufe0f\\p{L}\\p{N}_${SIGNS}–—\\u2600-\\u27bf\\u{1f300}-\\u{1faff}-]{1,100}(?=\\.(?:[a-z][a-z\\d]{1,3}|[A-Z][A-Z\\d]{2,3})(?![a-zA-Z\\d/]|\\.[a-z\\d]))|${UNSPACED.source}{1,100}(?=/))`;
let restOfName; // compiled when it is first needed, because of \p{L}
/** ASCII but <>"` and a few others; letters of all scripts. Browsers copy addresses with % in place of other punctuation and emoji. */
const INSIDE = /[!#-;=?-_a-~\p{L}\p{M}\p{N}·’–\u200c\u200d]/u;
const AFTER = '.,;:!?\'’*~|'; // the end of a sentence, a quotation or emphasis
const BRACKETS = { ')': '(', ']': '[', '}': '{' };
const ITALICS_EDGE = new RegExp(`((?:^|[\\s([{"'“‘«*~])_+(?=[${WORD}*~@#(["“]|$))|_(?![${WORD}])|\\n(?!_)`, 'g');

/** Whether italics are open after a text, given whether they were before it. Only then is the final _ of an address a mark. */
const endsInItalics = (text, italic) => [...text.matchAll(ITALICS_EDGE)].reduce((_, edge) => Boolean(edge[1]), italic);

/** The address with which a text begins, without what belongs to the sentence around it. `trailing`: the characters it can't end with; none if a bracket ends it. */
function address(text, trailing) {
  const open = [];
  let end = 0;
  const hostStart = text.match(SCHEME)?.[0].length ?? 0;
  let inPath = false;
  let isUnspacedWord = false;
  while (end < text.length) {
    if (!inPath && AFTER_HOST.test(text.slice(end, end + 2))) break;
    const character = String.fromCodePoint(text.codePointAt(end));
    // Some languages have no blanks between words. Prose follows in '…/abcを見て', but not in '…/第2次'.
    const isUnspaced = character >= (inPath ? '\u0e00' : '\u0100') && /\p{Lo}/u.test(character);
    const beginsProse = isUnspaced && trailing && !isUnspacedWord && /[a-z\d]/i.test(text[end - 1]);
    if ((beginsProse && !(inPath && DATE_UNIT.test(text[end - 1] + character))) || !(INSIDE.test(character) || (inPath && SIGN.test(character)))) {
      const rest = inPath && character > '~' && text.slice(end).match((restOfName ??= new RegExp(REST_OF_NAME, 'u')));
      if (!rest) break;
      end += rest[0].length;
      continue;
    }
    if (character in BRACKETS && open.pop() !== BRACKETS[character]) break;
    // Labelled links don't nest. Otherwise each unclosed one would scan all that follow it.
    if (!trailing && character === ']' && LABEL_END.test(text.slice(end))) break;
    if ('([{'.includes(character)) open.push(character);
    inPath ||= end >= hostStart && '/?#'.includes(character);
    isUnspacedWord = isUnspaced || (isUnspacedWord && !'/?#.=&'.includes(character));
    end += character.length;
  }
  while (trailing.includes(text[end - 1])) end -= 1;
  return text.slice(0, end);
}

const HOST_CHARACTERS_MAX = 512; // with the port. DNS allows fewer, and converting a host to ASCII takes quadratic time

const HOST = /^(?:\[[\da-f:.]+\]|(?:(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(?:\.|(?=:|$))){4}|(?!(?:.*\.)?(?:\d+|0x[\da-f]*)\.?(?::|$))(?:(?:[^.:%[\]\u0590-\u08ff\u200c\u200d]+|[\u05d0-\u05f2\u0620-\u064a\u0671-\u06d3](?:-*[\u0590-\u08ff\d])*)(?:\.|(?=:|$)))+)(?::\d{0,5})?$/i;

/** A browser accepts more hosts than exports and has:link do, so their rule comes first. */
function isAddress(text) {
  const host = text.match(/[/\\]+([^/\\?#]*)/)[1].split('@').at(-1);
  if ([...host].length > HOST_CHARACTERS_MAX || !HOST.test(host.normalize('NFKC'))) return false;
  try {
    return Boolean(new URL(text));
  } catch {
    return false;
  }
}

const plainly = (text) => (text ? [{ text }] : []);

const hrefOf = (link) => (SCHEME.test(link) ? link : `https://${link}`);

/** Where an address may begin. `bare`: also one like forms.gle/abc, which in code is more often a division. */
function beginnings(text, bare) {
  const bareOnes = bare && text.includes('/') ? [...text.matchAll(BARE_START)].map((found) => found.index + found[0].length) : [];
  return [...[...text.matchAll(BEGINNING)].map(({ index }) => index), ...bareOnes].sort((a, b) => a - b);
}

/** The link `[label](address)` whose address begins at `index`, and its label not before `from`: {begin, end, inside}, or null. */
function labelled(text, from, index, rest) {
  const start = labelStart(text.slice(from, index));
  if (start < 0) return null;
  const link = address(text.slice(index), '');
  const href = hrefOf(link);
  if (text[index + link.length] !== ')' || !isAddress(href)) return null;
  const target = new URL(href);
  const inside = emphasized(rest(text.slice(from + start + 1, index - 2))).map((part) => ({ ...part, href }));
  if (!isHonestLabel(inside.map((part) => part.text).join(''), target)) return null;
  inside.at(-1).host = target.host;
  return { begin: from + start, end: index + link.length + 1, inside };
}

/** {text, href} for links; rest(text) gives the parts of everything else. `labels`: a link may be written as [label](address). */
function links(text, rest = plainly, labels = false, italic = false, bare = false) {
  const result = [];
  let end = 0;
  let looked = 0;
  for (const index of beginnings(text, bare)) {
    if (index < looked) continue; // inside of the last one
    italic = endsInItalics(text.slice(looked, index), italic);
    const named = labels && labelled(text, looked, index, rest);
    if (named) {
      result.push(...rest(text.slice(end, named.begin)), ...named.inside);
      end = looked = named.end;
      continue;
    }
    const link = address(text.slice(index), italic ? `${AFTER}_` : AFTER);
    const href = hrefOf(link);
    looked = index + link.length;
    if (!isAddress(href)) continue;
    const { username, password, host } = new URL(href); // https://bank.example@other.example leads to the second one
    result.push(...rest(text.slice(end, index)), { text: link, href, ...((username || password) && { host }) });
    end = looked;
  }
  return [...result, ...rest(text.slice(end))];
}

// Names after an @

const folded = (name) => name.toLowerCase();
const escaped = (name) => name.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&');

/** Python has the same patterns, in core/board/text/mentions.py. A word goes on in '@bia.doces', '@all-hands' and '@bia@example.org'. */
const NAME_END = '(?![^\\P{M}\\ufe00-\\ufe0f])(?!(?:[.-]|_*|@[\\p{L}\\p{N}_-]+\\.)[\\p{L}\\p{N}])';
const IN_WORD = `(?!${UNSPACED.source})[\\p{L}\\p{N}]$`;
const QUOTED_LINE = /^> .*/gm;
const BARE_LINK = '(?:^|[^\\p{L}\\p{N}_.@-])[\\p{L}\\p{N}_.-]+\\.[a-zA-Z]{2,}(?::\\d+)?/[^\\s<>"]*';

const withoutAtSigns = (text) => text.replaceAll('@', '#');

/** A text of the same length, with no @ in a link such as youtube.com/@channel. */
const outsideBareLinks = (text) => (text.includes('/') ? text.replace(new RegExp(BARE_LINK, 'gu'), withoutAtSigns) : text);

const NAME_WINDOW = 97; // characters: the @, the longest name, and enough to see whether its word goes on

/** The name with which a text begins, and how many characters that mention takes. Some programs write accents as separate characters. */
function nameAt(typed, mention) {
  const [all, name] = typed.normalize().match(mention) ?? [];
  if (!all) {
    const [stored = '', old] = typed.match(mention) ?? []; // an old name may be stored like that
    return stored === stored.normalize() ? { name: '', length: 0 } : { name: old, length: stored.length };
  }
  let length = 1;
  while (length < typed.length && typed.slice(0, length).normalize() !== all) length += 1;
  return { name, length };
}

/** Returns a function that splits a text, with {text, mention: true} where the reader is called. Names may have blanks: '@ana maria' calls ana only if there is no ana maria. */
function compileMentions(me, people, withAll, others, handles) {
  const theirs = others.filter((user) => user !== me).flatMap(namesOf);
  const own = [...(me ? namesOf(me) : []), ...(withAll ? everyoneWords(people) : [])];
  const called = [...own, ...theirs];
  if (!called.length && !handles.length) return plainly;
  const mine = called.map(folded);
  const continues = (name, own) => name.length > own.length && folded(name).startsWith(folded(own));
  const addsOnlyPunctuation = (name) => me && namesOf(me).some((own) => continues(name, own) && !/[\p{L}\p{N}]/u.test(name.slice(own.length)));
  const longer = [...people].flatMap(namesOf).filter((name) => mine.some((own) => continues(name, own)) && !addsOnlyPunctuation(name));
  const pattern = (name) => escaped(name) + (UNSPACED.test(name.at(-1)) ? `(?!${UNSPACED.source})` : '');
  const anyOf = (list) => list.sort((a, b) => b.length - a.length).map(pattern).join('|') || '(?!)';
  const [mention, handleMention] = [[...longer, ...called], [...handles]]
    .map((list) => new RegExp(`^@(${anyOf(list)})(?:(?=${UNSPACED.source})|${NAME_END})`, 'iu'));
  const inWord = new RegExp(IN_WORD, 'u'); // older Safaris have no lookbehind
  return (text) => {
    const result = [];
    let end = 0;
    let looked = 0;
    const prose = outsideBareLinks(text);
    for (const { index } of prose.matchAll(/@/g)) {
      if (index < looked || inWord.test(text.substring(index - 2, index))) continue;
      const typed = prose.slice(index, index + NAME_WINDOW);
      // Handles are matched separately from people's names, so that no name can take over a handle's mention.
      const [person, handle] = [nameAt(typed, mention), nameAt(typed, handleMention)];
      looked = index + Math.max(person.length, handle.length);
      if (!handle.name && !mine.includes(folded(person.name))) continue;
      // The board has added a handle's people to the post's mentions.
      const isOwn = handle.name ? others.includes(me) : own.map(folded).includes(folded(person.name));
      const stop = index + (handle.length || person.length);
      result.push(...plainly(text.slice(end, index)),
        { text: text.slice(index, stop), [isOwn ? 'mention' : 'named']: true, ...(handle.name && { handle: folded(handle.name) }) });
      end = stop;
    }
    return [...result, ...plainly(text.slice(end))];
  };
}

/** Compiling reads every user's names, so it waits for the first @, and serves all pieces of a post. */
function mentionsFor(me, people, withAll, others = [], handles = []) {
  let compiled;
  return (text) => (text.includes('@') ? (compiled ??= compileMentions(me, people, withAll, others, handles))(text) : plainly(text));
}

/** Code, links, calls, and what is between them. `typed`: the text keeps its backticks. */
function pieces(text, mentions, typed) {
  const result = [];
  let end = 0;
  let italic = false;
  for (const [index, all, fence = '`'] of code(text)) {
    const marks = typed ? 0 : fence.length;
    const inside = links(all.slice(marks, all.length - marks));
    result.push(...links(text.slice(end, index), mentions, !typed, italic, true));
    italic = endsInItalics(text.slice(end, index), italic);
    result.push(...(marks ? inside.map((part) => ({ ...part, code: true })) : inside));
    end = index + all.length;
  }
  return [...result, ...links(text.slice(end), mentions, !typed, italic, true)];
}

/** Indented code and quoted lines mention nobody, so they lose their at signs. */
const maskLines = (text) => maskIndentedCode(text).replace(QUOTED_LINE, withoutAtSigns);

/** Takes back the mentions in the lines that have no @ in `masked`. */
function unlessMasked(found, masked) {
  if (!found.some((part) => part.mention || part.named)) return found;
  const mayCall = masked.split('\n').map((each) => each.includes('@'));
  let line = 0;
  return found.map((part) => {
    line += part.text.split('\n').length - 1;
    return (part.mention || part.named) && !mayCall[line] ? { text: part.text } : part;
  });
}

/** How often a text calls the reader. `me` may be empty. `people`: all known names. `withAll`: its author was allowed to use @all. */
export function timesCalled(typed, me, people = /** @type {Iterable<string>} */ ([]), withAll = false) {
  if (!typed.includes('@')) return 0;
  const text = typed.replace(LINE_BREAK, '\n');
  return parts({ kind: 'typed', text, masked: maskLines(text) }, me, people, withAll).filter((part) => part.mention).length;
}

// Emphasis

const STYLES = { '*': ['bold'], '**': ['bold'], '***': ['bold', 'italic'], _: ['italic'], '~': ['struck'], '~~': ['struck'] };
/** The operator ~= and a home directory such as ~ana/src open no strikethrough. */
const LITERAL_TILDE = /^~(?:=|[a-z][a-z\d_.-]{0,31}\/[^\s~]*(?!\S))/;
const TOKENS = new RegExp(`\n|\\*+|_+|~+|[${WORD}]+`, 'g');
/** The punctuation of other scripts. In Chinese and Japanese, it takes the place of a space on either side of a mark. */
const PUNCTUATION = '，。、：；！？．،؛؟۔।॥։።（「『【《〈）」』】》〉';
/**
 * The characters before and after a mark that opens, and of one that closes. Beside a letter, a bracket or a quotation mark may
 * be around it; beside other signs, only a blank, a mark or the end of a sentence. So COUNT(*), ["*"], *.log and /* stay.
 */
const OPENS = new RegExp(`^(?:[\\s([{<"'“‘«„¿¡*_~${PUNCTUATION}][${WORD}@#]|[\\s*_~${PUNCTUATION}][^\\s${WORD}.,;:)\\]}>/])`);
const CLOSES = new RegExp(`^(?:[${WORD}][\\s.,;:!?…)\\]}>"'”’»*_~${PUNCTUATION}–—-]|[^\\s${WORD}([{</][\\s.,;:!?…*_~${PUNCTUATION}])`);

/** The character outside a mark. Scripts without spaces need none around a double mark, but 长*宽*高 is a product. */
const outside = (character, mark) => (mark.length > 1 && UNSPACED.test(character) ? ' ' : character);

/** Pairs of place and mark: those that mean something. Both marks of a pair are in one line, with a word or an emoji between them. */
function marks(text) {
  const result = [];
  const open = new Map(Object.keys(STYLES).map((mark) => [mark, []]));
  let word = -1; // where the last one is
  let opened = -1; // what is right after a mark that opens can't be one that closes: *_*
  for (const { 0: token, index } of text.matchAll(TOKENS)) {
    const end = index + token.length;
    const places = open.get(token);
    if (token === '\n') for (const all of open.values()) all.length = 0;
    else if (places) {
      const begun = places.at(-1) ?? Infinity;
      const [before, after] = [text[index - 1] ?? '\n', text[end] ?? '\n'];
      if (begun < word && opened !== index && CLOSES.test(before + outside(after, token))) {
        result.push([begun, token], [index, token]);
        for (const all of open.values()) while (all.at(-1) >= begun) all.pop();
      } else if (OPENS.test(outside(before, token) + after) && !LITERAL_TILDE.test(text.slice(index))) {
        places.push(index);
        opened = end;
      }
    } else if (!'*_~'.includes(token[0])) word = index;
  }
  return result.sort(([a], [b]) => a - b);
}

/** Adds `bold`, `italic` and `struck` to the parts, and takes the marks out. Code, links and calls stay whole. */
function emphasized(parts) {
  if (!parts.some(({ text }) => /[*_~]/.test(text))) return parts; // most posts: a conversation must open quickly
  const isPlain = (part) => Object.keys(part).length === 1;
  const found = marks(parts.map((part) => (isPlain(part) ? part.text : 'x'.repeat(part.text.length))).join(''));
  if (!found.length) return parts;
  const result = [];
  const style = {};
  let begin = 0; // where the part begins
  let next = 0;
  for (const part of parts) {
    let done = 0;
    for (; next < found.length && found[next][0] < begin + part.text.length; next += 1) {
      const [index, mark] = found[next];
      result.push({ ...part, ...style, text: part.text.slice(done, index - begin) });
      for (const name of STYLES[mark]) {
        if (style[name]) delete style[name]; // a link's label keeps its own emphasis
        else style[name] = true;
      }
      done = index - begin + mark.length;
    }
    result.push({ ...part, ...style, text: part.text.slice(done) });
    begin += part.text.length;
  }
  return result.filter((part) => part.text);
}

// Blocks

const LINE_MARKS = { text: /^/, quote: /^> ?/, heading: /^#{1,6} +(?=[^ \n])/, rule: /^(?:-{3,}|\*{3,}|_{3,}) *\n?$/ };
/** A letter or a Roman numeral begins an item only if it is indented, as in a sublist. */
const ITEM_START = `(?:[ \\t]*${LIST_MARK}|(?:  |\\t)[ \\t]*(?:[a-zA-Z]|[ivxIVX]{2,6})[.)] +(?=\\S))`;
const ITEM = new RegExp(`^(?=${ITEM_START})([ \\t]*)(\\S+ +)`);
/** A list item with the indented lines that continue it, or any other line. */
const LINE = new RegExp(`${ITEM_START}.*(?:\\n+(?!${ITEM_START})(?:  |\\t).*)*\\n?|.*\\n|.+`, 'g');

/** The lines that continue an item lose as much indentation as its first line, so that pasted YAML keeps its shape. */
function itemBlock(typed, [start, indent, mark]) {
  const text = typed.slice(start.length).replace(/\n([ \t]+)/g, (_, spaces) => `\n${spaces.slice(start.length)}`);
  return { kind: 'item', text, mark, depth: indent.replaceAll('\t', '  ').length };
}

/** The blocks of a text without ```. */
function lines(text, inProse) {
  if (!text) return [];
  const result = /^[-*•◦▪>#_\d\t ]/m.test(text) ? grouped(text, inProse) : [{ kind: 'text', text }];
  // A new block begins a new line by itself.
  return result.map((block) => ({ ...block, text: block.text.replace(/([^\n])\n$/, '$1') }));
}

/** The lines of a quote are together, and so are those of no kind. */
function grouped(text, inProse) {
  if (!inProse && isPreformatted(text)) return [{ kind: 'typed', text }];
  const result = [];
  let previous = '\n';
  for (const line of text.match(LINE)) {
    const hasMarks = inProse && (previous === '\n' || !/^(?:# |\*)/.test(line)); // else a comment, or a row of stars
    previous = line;
    const last = result.at(-1);
    const item = line.match(ITEM);
    const quoted = /^> /.test(line) || (last?.kind === 'quote' && /^>\s*$/.test(line));
    const kind = quoted ? 'quote' : (hasMarks && ['heading', 'rule'].find((each) => LINE_MARKS[each].test(line))) || 'text';
    const rest = line.replace(LINE_MARKS[kind], '');
    if (item) result.push(itemBlock(line, item));
    else if (kind === last?.kind) last.text += rest;
    else result.push({ kind, text: rest });
  }
  return result;
}

const aroundTables = (pieces, parse) => pieces.flatMap((piece, index) => (index % 2 ? piece : parse(index ? piece.replace(/^\n/, '') : piece)));

/** Markdown's tables come first, since their cells may hold anything. A formula of several lines is a block, so that its minus signs begin no list. */
function unfenced(text, hasFences) {
  const inProse = isProse(text, hasFences);
  const rest = (piece) => aroundTables(splitPastedTables(piece), (each) => lines(each, inProse));
  return aroundTables(splitMarkdownTables(text), (part) => splitFormulaBlocks(part, inProse).flatMap((piece, index) =>
    (index % 2 ? { kind: 'formula', text: piece } : rest(index ? piece.replace(/^ *\n?/, '') : piece))));
}

/** Extends a function that splits a text into parts with {text, formula: true}. */
const withFormulas = (rest) => (text) =>
  splitFormulas(text).flatMap((piece, index) => (index % 2 ? { text: piece, formula: true } : rest(piece)));

/** The block for what is between two fences. Its first line is code, unless it is empty or names a language. */
function codeBlock(inside) {
  const [opening = '', language = ''] = inside.match(/^([a-z][\w+#.-]{0,19})? *\n(?!$)/i) ?? [];
  // Whoever closes the fence right after the code may also open it right before, as in ```SELECT.
  const isCode = !inside.endsWith('\n') && language !== language.toLowerCase();
  return { kind: 'code', text: inside.slice(isCode ? 0 : opening.length).replace(/\n$/, ''), language: isCode ? '' : language };
}

/**
 * A text in blocks, {kind, text}: `text`, `heading`, `rule`, `quote`, `item` of a list, `code` from between ``` with the language that stands there,
 * and `typed`: lines of which some are indented, such as a pasted program or log. These stay as they are.
 * `masked`: its text, or a table's rows, with # for each @ that mentions nobody because of its line.
 */
export function blocks(text) {
  const whole = limitCombining(text).replace(LINE_BREAK, '\n');
  const all = whole.includes('```') ? aroundFences(whole) : unfenced(whole);
  if (!whole.includes('@')) return all;
  // A block lacks the lines around it, and the start of a line on which a fence closes.
  const masked = maskLines(whole);
  let index = -1;
  const mask = (each) => each.replace(/@/g, () => masked[(index = whole.indexOf('@', index + 1))]);
  return all.map((block) => ({ ...block, masked: block.rows?.map((row) => row.map(mask)) ?? mask(block.text) }));
}

function aroundFences(whole) {
  const result = [];
  let end = 0;
  for (const { 0: all, 2: fenced, index } of whole.matchAll(/(`{3,9})([^]+?)\1/g)) {
    if (!all.includes('\n')) continue; // code within a line
    const [before, inside] = withoutFencePrefix(whole.slice(end, index), fenced);
    result.push(...unfenced(before, true), codeBlock(inside));
    end = index + all.length;
    if (whole[end] === '\n') end += 1;
  }
  return [...result, ...unfenced(whole.slice(end), end > 0)];
}

/**
 * What a line shows: {text}, with `href` for a link, `mention` for the reader's name, `code`, `bold`, `italic` and `struck`.
 * `host` is shown after a link whose text doesn't make plain where it leads.
 * `people`: all known names. `withAll`: its author was allowed to use @all.
 */
export const parts = (block, me, people = [], withAll = false) => partsFor(me, people, withAll)(block);

/**
 * Like `parts`, but returns a function of the block, so that the names are compiled only once for all blocks
 * of a post. A mention of one of `others` gets the property `named`. A mention of one of `handles` also gets
 * the property `handle`.
 */
export function partsFor(me, people, withAll, others, handles) {
  const mentions = mentionsFor(me, people, withAll, others, handles);
  return function partsOf({ kind, text, rows, masked = rows ?? text }) {
    if (kind === 'table') {
      return rows.flatMap((row, line) => row.flatMap((cell, column) =>
        [{ text: column ? ' | ' : '\n' }, ...partsOf({ text: cell, masked: masked[line][column] })])).slice(1);
    }
    if (kind === 'code') return links(text);
    if (kind === 'formula') return [{ text, formula: true }];
    const rest = masked.includes('@') ? mentions : plainly;
    if (kind === 'typed') return unlessMasked(pieces(text, rest, true), masked);
    return emphasized(unlessMasked(pieces(text, withFormulas(rest), false), masked));
  };
}

/** Whether several lines look like a program or a log. */
export function isProgram(text) {
  const all = text.trimEnd().split('\n');
  const isCode = (line) => /^(?: {2}|\t)|[;{}=]|\d:\d\d/.test(line);
  return all.length > 3 && all.filter(isCode).length > all.length / 3 && splitTables(text).length === 1 && !text.includes('```') && !isProse(text);
}
