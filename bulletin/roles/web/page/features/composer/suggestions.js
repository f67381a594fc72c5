// @ts-check
// What the composer offers for the word before the cursor: people after @, channels after #, and emoji after a colon.

import { JOINING_SCRIPT, complete, fold, insideLast, wordsOf } from '../../basics/text.js';
import { maskFormulas, mayEndInFormula } from '../../model/formatting/formulas.js';
import { UNSPACED, timesCalled } from '../../model/formatting/markup.js';
import { displayName, everyoneWords, nameToMention, namesOf } from '../../model/names/directory.js';
import { isEndedGuest } from '../../model/names/guests.js';
import { isAway, shownProfile } from '../../model/names/profiles.js';
import { isGuest } from '../../model/names/teachers.js';
import { EMOJI } from '../../widgets/emoji/table.js';
import { say } from '../inbox/sentences.js';

const MOST = 6;

/**
 * @typedef {object} Suggestion
 * @property {string} text What replaces the typed word.
 * @property {string} label
 * @property {string} [user] Whose avatar is shown.
 * @property {string} [sign] What is shown in place of an avatar.
 * @property {string} [detail]
 * @property {string} [about] A second line, from a person's profile.
 */

/**
 * @typedef {object} Sources
 * @property {() => string[]} people The people in the page's cache.
 * @property {() => string} [channel] The open channel, or ''.
 * @property {() => string[]} [members] The people who have a role in that channel.
 * @property {string[]} [best] The servers' matches, in their order.
 * @property {() => string[]} recent The authors in the open conversation, the latest first.
 * @property {() => string[]} [handles] The handles that can be mentioned here.
 * @property {() => boolean} mayMentionAll
 * @property {(typed: string) => string[]} channels The channels' titles. A channel's name takes the place of
 *   its title if it has none, or if the name is typed in full.
 */

/** @param {string} before The text before the cursor. */
export const isInCodeBlock = (before) => [...before.matchAll(/(`{3,9})[^]*?(\1|$)/g)].at(-1)?.[2] === '';

/**
 * Whether the end of a text is inside code, where everything is meant literally: after an open backtick or `a[`, or in an indented line.
 * @param {string} text
 */
export function endsInCode(text) {
  const sections = text.split('```');
  const line = sections[sections.length - 1].split('\n').pop() ?? '';
  if (isInCodeBlock(text) || line.split('`').length % 2 === 0 || /[\w)\]]\[[^[\]]*$/.test(line)) return true;
  // Not every indented line is code. It is if a mention there would not count.
  return /^\s/.test(line) && timesCalled(`${text} @x`, 'x') === timesCalled(text, 'x');
}

/**
 * Whether the typed words begin some of a name's words, in order: 'joao ara' fits 'João Pedro Araújo'.
 * @param {string} name
 * @param {string} typed
 */
function skipsWordsOf(name, typed) {
  const parts = typed.includes(' ') ? wordsOf(typed) : [];
  if (parts.length < 2) return false;
  for (const word of wordsOf(name)) if (parts.length && word.startsWith(parts[0])) parts.shift();
  return !parts.length;
}

/**
 * Returns the people who fit, and then the handles and `@all`.
 * An exact match comes first, followed by those who wrote last, and by the channel's members. Any other
 * guests come last, since they probably can't read the channel.
 * @param {string} typed
 * @param {Sources} sources
 */
function mentionsFor(typed, { people, recent, mayMentionAll, members, handles, best = [] }) {
  const users = new Map(people().flatMap((user) => namesOf(user).map((name) => [name, user])));
  // '@ana sim' is an answer to ana, which Enter must not turn into '@Ana Simões'.
  if (typed.includes(' ') && [...users.keys()].some((name) => fold(typed).startsWith(`${fold(name)} `))) return [];
  const names = [...users.keys()];
  const fitting = [...complete(names, typed), ...names.filter((name) => skipsWordsOf(name, typed))];
  const found = new Set(fitting.flatMap((name) => users.get(name) ?? []).filter((user) => !isEndedGuest(user)));
  const exact = [...found].filter((user) => namesOf(user).some((name) => fold(name) === fold(typed)));
  const inside = new Set(members?.());
  const preferred = [...recent(), ...[...found].filter((user) => inside.has(user)),
    ...[...best, ...found].filter((user) => !isGuest(user)), ...best];
  const ordered = new Set([...exact, ...preferred.filter((user) => found.has(user)), ...found]);
  const ranked = insideLast([...ordered], typed, namesOf).slice(0, MOST).map((user) => {
    const label = displayName(user);
    const about = [isAway(user) && say('away'), shownProfile(user).about].filter(Boolean).join(' · ');
    return { text: `@${nameToMention(user)}`, label, user, detail: label === user ? '' : user, ...(about && { about }) };
  });
  const free = mayMentionAll() ? everyoneWords(people()) : [];
  const word = [say('everyoneWord'), ...free].find((each) => free.includes(each) && each.startsWith(typed.toLowerCase()));
  /** @type {string[]} */
  const lists = complete(handles?.() ?? [], typed).filter((/** @type {string} */ name) => fold(name).startsWith(fold(typed)));
  const groups = [...lists.map((label) => ({ label, detail: say('handleHelp') })),
    ...(word ? [{ label: word, detail: say('everyoneHelp') }] : [])]
    .map((each) => ({ ...each, text: `@${each.label}`, sign: '@' }));
  // First once it is typed in full, so that Enter doesn't turn @all into @allan.
  const whole = groups.filter(({ label }) => label === typed.toLowerCase());
  const rest = groups.filter((each) => !whole.includes(each));
  // However many people match, handles and @all may take half of the list. If they don't all fit, @all stays.
  const room = Math.max(MOST / 2, MOST - whole.length - ranked.length);
  const last = rest.length > room ? [...rest.slice(0, room - 1), rest[word ? rest.length - 1 : room - 1]] : rest;
  return [...whole, ...ranked.slice(0, MOST - whole.length - last.length), ...last];
}

/** @type {Record<string, (typed: string, sources: Sources) => Suggestion[]>} */
const SUGGESTERS = {
  '#': (typed, { channels }) => {
    /** @type {string[]} */
    const found = complete(channels(typed), typed);
    const ranked = [
      ...found.filter((label) => label === typed),
      ...found.filter((label) => fold(label) === fold(typed)),
      ...found.filter((label) => fold(label).startsWith(fold(typed))),
      ...found,
    ];
    return [...new Set(ranked)].map((label) => ({ text: `#${label}`, label, sign: '#' }));
  },
  ':': (typed) => {
    const wanted = fold(typed);
    const codes = [...EMOJI.keys()].sort((a, b) => a.length - b.length); // the common emoji have short names
    const ranked = [
      ...codes.filter((code) => code === wanted),
      ...codes.filter((code) => code.startsWith(wanted)),
      ...codes.filter((code) => code.includes(`_${wanted}`)),
    ];
    const all = ranked.map((code) => ({ text: EMOJI.get(code) ?? '', label: `:${code}:`, sign: EMOJI.get(code) }));
    return all.filter(({ text }, index) => all.findIndex((other) => other.text === text) === index);
  },
};

/** A pattern for what people mean as the start of a mention. Chinese and Japanese keyboards give a wide sign. */
export const SIGN = `(?:^|[^\\p{L}\\p{N}]|${JOINING_SCRIPT.source})[@＠]`;

/** @param {string} before Returns the sign that starts a mention after this text. Most letters need a space. */
export const workingSign = (before) =>
  (/[\p{L}\p{N}]$/u.test(before.slice(-2)) && !UNSPACED.test(before.slice(-1)) ? ' @' : '@');

// A colon needs two characters after it, so that :D and :p stay what they are.
const TYPED = new RegExp(
  String.raw`${SIGN}([^\s@＠]{0,64})$|(?:^|[\s(])(#[^\s#]{1,64}|:[\p{L}\d_+-]{2,40})$`, 'u');
// A name may have spaces. Nothing is offered right after one, so that Enter sends a completed mention.
const SPACED_NAME = new RegExp(String.raw`${SIGN}([^\s@＠]+(?: [^\s@＠]+)+)$`, 'u');
const NUMBER = /^[#:]\d+$/; // as in 'exercise #1'

/**
 * Returns the word that is being typed, with its sign, and what may replace it.
 * @param {string} before The text before the cursor.
 * @param {Sources} sources
 * @returns {{typed: string, suggestions: Suggestion[]}}
 */
export function suggest(before, sources) {
  const end = before.slice(-100);
  const [, name, other] = end.match(TYPED) ?? end.match(SPACED_NAME) ?? [];
  const typed = name === undefined ? other : end.slice(-name.length - 1);
  if (!typed || NUMBER.test(typed) || endsInCode(before)) return { typed: '', suggestions: [] };
  if (other) return { typed, suggestions: SUGGESTERS[other[0]](other.slice(1), sources).slice(0, MOST) };
  const sign = workingSign(end.slice(0, -typed.length));
  const people = mentionsFor(name, sources).slice(0, MOST);
  return { typed, suggestions: people.map((each) => ({ ...each, text: sign + each.text.slice(1) })) };
}

/**
 * Returns the short code that was just closed, such as `:tada:`, and its emoji; or null.
 * @param {string} before The text before the cursor.
 */
export function closedShortCode(before) {
  const [, typed = '', code = ''] = before.slice(-100).match(/(?:^|[^\p{L}\p{N}:/])(:([\p{L}\d_+-]{1,60}):)$/u) ?? [];
  const emoji = EMOJI.get(fold(code));
  return emoji && !endsInCode(before) && !mayEndInFormula(before) ? { typed, emoji } : null;
}

const SHORT_CODES = /:\/\/\S+|(^|[^\p{L}\p{N}:/])((?::[\p{L}\d_+-]{1,60}:){1,50})(?![\p{L}\p{N}])/gu;

/** @param {string} text */
export const mayHaveShortCodes = (text) => [...text.matchAll(SHORT_CODES)].some((match) => match[2]);

/**
 * Replaces the known short codes outside code, formulas and URLs.
 * @param {string} text
 */
export function expandShortCodes(text) {
  const masked = maskFormulas(text);
  return text.replace(SHORT_CODES, (all, before, codes, index) => {
    if (!codes || masked[index + before.length] !== ':') return all;
    const expanded = `${codes}`.replace(/:(.+?):/g, (typed, code) => EMOJI.get(fold(code)) ?? typed);
    return expanded === codes || endsInCode(text.slice(0, index) + before) ? all : before + expanded;
  });
}
