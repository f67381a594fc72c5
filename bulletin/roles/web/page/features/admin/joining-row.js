// @ts-check
// The row of the board's settings that lets people choose their channels, and its questions.

import { insist, write } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { choose } from '../../basics/text.js';
import { enrolRecentAuthors, fetchPublicChannels } from '../../state/public-channels.js';
import { actionRow } from '../../widgets/action-row.js';
import { question } from '../../widgets/question.js';

/** @typedef {import('./dialog.js').AdminDialog} Admin */

const CHANNELS_AT_ONCE = 5;

const say = sentenceTable({
  title: 'Joining channels',
  isOff: 'Everybody is in every public channel.',
  isOn: 'People join the public channels that they care about.',
  switchOn: 'Switch on',
  switchOff: 'Switch off',
  change: 'Change',
  onQuestion: 'Let people choose their channels?',
  onHelp: 'People stay in the channels where they have posted recently, and can join the others. '
    + 'Outside a channel, a mention by name still reaches them, but @all doesn’t.',
  changeHelp: 'If you untick a channel, those who have posted there recently stay in it.',
  forEverybody: 'Channels for everybody, which nobody can leave',
  progress: 'Adding the recent authors: channel {done} of {total}. Keep this page open.',
  offQuestion: 'Put everybody into every public channel?',
  offHelp: 'The board remembers who has joined what, in case you switch joining on again.',
});

/**
 * Returns a checkbox for each public channel, with the ticked ones first.
 * A ticked channel is for everybody. Until joining is first set up, the oldest channel and those for
 * announcements start as ticked.
 * @param {import('../../state/store.js').Store} board
 * @param {Replies.PublicChannel[]} channels
 */
function channelTicks(board, channels) {
  const names = channels.map(({ name }) => name);
  const marked = channels.filter((each) => each.for_everybody).map(({ name }) => name);
  const oldest = board.namedChannels().find((name) => names.includes(name));
  const proposed = names.filter((name) => name === oldest || board.announcements.has(name));
  const ticked = new Set(board.hasJoining || marked.length ? marked : proposed);
  const title = (/** @type {string} */ name) => board.title(`#${name}`);
  /** @type {string[]} */
  const sorted = choose(names, '', Boolean, Infinity, title).names;
  const boxes = sorted.sort((a, b) => Number(ticked.has(b)) - Number(ticked.has(a)))
    .map((value) => element('input', { type: 'checkbox', value, checked: ticked.has(value) }));
  const labels = boxes.map((box) =>
    element('label', { className: 'tick' }, box, element('bdi', {}, title(box.value))));
  return {
    field: element('fieldset', { id: 'for-everybody', className: 'ticks' },
      element('legend', {}, say('forEverybody')), element('div', {}, ...labels)),
    chosen: () => new Set(boxes.filter((box) => box.checked).map((box) => box.value)),
  };
}

/**
 * Marks the channels that are for everybody, enrols the recent authors of the others, and switches joining
 * on. After an interruption, every step can be repeated.
 *
 * The order matters. The new marks come first, because they tell the board that roles in public channels may
 * from now on lack an owner's approval. People get their roles before a channel becomes joinable, because a
 * later role would count as joining, which marks the channel's posts as read.
 * @param {Admin} admin
 * @param {Set<string>} forEverybody
 * @param {Text} progress
 */
async function applyChoice(admin, forEverybody, progress) {
  const { user, account: { board } } = admin;
  const channels = await fetchPublicChannels();
  const setMarks = async (/** @type {boolean} */ value) => {
    for (const { name: channel, for_everybody: isMarked } of channels) {
      if (isMarked === value || forEverybody.has(channel) !== value) continue;
      await insist(() => write('set', { user, channel, setting: 'para_todos', value }));
    }
  };
  await setMarks(true);
  const becomingJoinable = channels.filter(({ name, joinable }) => !joinable && !forEverybody.has(name));
  for (let start = 0; start < becomingJoinable.length; start += CHANNELS_AT_ONCE) {
    progress.textContent = say('progress', { done: start + 1, total: becomingJoinable.length });
    const batch = becomingJoinable.slice(start, start + CHANNELS_AT_ONCE);
    await Promise.all(batch.map(({ name }) => enrolRecentAuthors(board, name)));
  }
  await setMarks(false);
  if (!board.hasJoining) await admin.set('adesao', true);
}

/** @param {Admin} admin */
async function askForChannels(admin) {
  const { board } = admin.account;
  const { field, chosen } = channelTicks(board, await fetchPublicChannels());
  const progress = new Text(); // Replacing a paragraph's text node would restyle every checkbox.
  question({
    title: say(board.hasJoining ? 'title' : 'onQuestion'),
    help: say(board.hasJoining ? 'changeHelp' : 'onHelp'),
    details: [field, element('p', { className: 'muted' }, progress)],
    button: board.hasJoining ? sayCommon('save') : say('switchOn'),
    send: () => admin.withoutReloads(() => applyChoice(admin, chosen(), progress)),
    focusesCancel: true,
  });
}

/** @param {Admin} admin */
export function joiningRow(admin) {
  const askToSwitchOff = () => question({
    title: say('offQuestion'), help: say('offHelp'), button: say('switchOff'), focusesCancel: true,
    async send() {
      await admin.set('adesao', null);
      button.focus(); // the button that was pressed is about to disappear
      await admin.reload();
    },
  });
  const off = element('button',
    { type: 'button', id: 'joining-off', className: 'plain', onclick: askToSwitchOff }, say('switchOff'));
  const { row, button, update } =
    actionRow('joining', say('title'), () => admin.attempt(() => askForChannels(admin)), off);
  row.querySelector('h4').ariaLevel = 3; // directly below the dialog's title
  return {
    row,
    /** @param {AccountSettings} settings */
    show({ adesao: isOn, politica: policy, finalidade: purpose }) {
      const isOffered = (isOn || purpose === 'equipe') && admin.account.board.supports('JOINING');
      off.hidden = !isOn;
      update({
        label: say(isOn ? 'change' : 'switchOn'),
        explanation: say(isOn ? 'isOn' : 'isOff'),
        hidden: !isOffered || policy !== 'convite',
      });
    },
  };
}
