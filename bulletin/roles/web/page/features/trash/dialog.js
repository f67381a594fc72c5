// @ts-check
// The list of the trash, and the questions before something goes there or is deleted permanently.

import { Unavailable, read, write } from '../../api/ask.js';
import { coalesced } from '../../basics/coalesced.js';
import { element } from '../../basics/dom.js';
import { dateFormatter, language } from '../../basics/locale.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { size } from '../../model/files.js';
import { displayName, loadNames } from '../../model/names/directory.js';
import { noTeacherWarning } from '../../widgets/last-teacher.js';
import { panel } from '../../widgets/panel.js';
import { question, reason } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';
import { unsentAfterClosing } from '../../widgets/waiting-posts.js';
import { say } from './sentences.js';

/** @typedef {import('../../state/store.js').Store} Store */

const UNFILTERED_MAX = 8;

const dates = dateFormatter(language, { dateStyle: 'medium' });
const date = (/** @type {number} */ seconds) => dates.format(seconds * 1000);
const titleOf = (/** @type {Replies.TrashedItem} */ item) =>
  (item.is_space ? '' : '#') + (item.title || item.name);
const fold = (/** @type {string} */ text) =>
  text.normalize('NFD').replace(/\p{M}/gu, '').toLowerCase().trim();

/** @type {(name: string, send: () => Promise<unknown>, details: HTMLElement[]) => void} */
const confirmDeletion = (name, send, details) => question({
  title: say('deleteQuestion', { name }), help: say('deleteHelp'), details, button: say('delete'),
  send, focusesCancel: true, isDestructive: true,
});

/**
 * @param {Store} board
 * @param {string} channel A space's first channel stands for the whole space.
 * @param {() => unknown} done
 */
export function confirmTrashing(board, channel, done) {
  const { user } = board;
  const isSpace = board.spaces.get(channel) === channel;
  const name = isSpace ? board.spaceTitle(channel) : board.shown(`#${channel}`);
  const send = async () => {
    await write('trash', { user, channel, whole_space: isSpace });
    done();
    toast(say('moved'));
  };
  const title = say(isSpace ? 'spaceQuestion' : 'channelQuestion', { name });
  question({ title, help: say('trashHelp'), details: unsentAfterClosing(board, [channel]), button: say('move'),
    send, isDestructive: true });
}

async function readTrash() {
  /** @type {Replies.TrashedItem[]} */
  const items = [];
  for (let more = true; more;) {
    const page = await read('list_trash', items.length ? { since: items[items.length - 1].name } : {});
    items.push(...page.items);
    more = page.more;
  }
  await loadNames(items.map((item) => item.trashed_by).filter(Boolean));
  return items.sort((one, other) => other.trashed_at - one.trashed_at);
}

class TrashDialog {
  /** @type {Replies.TrashedItem[] | undefined} */
  #items;
  #version = '';
  #list = element('ul', { className: 'action-rows' });
  #note = element('p', { role: 'status' });
  #problem = element('p', { className: 'error', role: 'alert' });
  #filter = element('input', {
    type: 'search', hidden: true, placeholder: say('filter'), 'aria-label': say('filter'),
    oninput: () => this.#show(),
  });
  #dialog = panel('trash', sayCommon('trash'), element('p', { className: 'muted' }, say('help')),
    this.#filter, this.#problem, this.#note, this.#list);
  #report = (/** @type {unknown} */ error) => void (this.#problem.textContent = reason(error));
  #reload = coalesced(() => this.#load().catch(this.#report));

  /** @param {Store} board */
  constructor(board) {
    this.board = board;
    board.onChange(({ event }) =>
      this.#dialog.open && ['channel', 'channels', 'loaded'].includes(event) && this.#reload());
  }

  open() {
    this.#items = undefined;
    this.#filter.value = this.#problem.textContent = this.#note.textContent = '';
    this.#list.replaceChildren();
    this.#dialog.showModal();
    this.#reload();
  }

  async #load() {
    const items = await readTrash();
    // The title of a restored space can arrive after the list.
    const version = JSON.stringify(items.map((item) => [item, this.board.spaceTitle(item.space)]));
    if (this.#items && version === this.#version) return; // new rows would lose the focus
    [this.#items, this.#version] = [items, version];
    this.#show();
  }

  #show() {
    const [items, wanted] = [this.#items ?? [], fold(this.#filter.value)];
    const shown = items.filter((item) => fold(`${titleOf(item)} ${item.name}`).includes(wanted));
    if (this.#list.contains(document.activeElement)) this.#dialog.querySelector('button')?.focus();
    this.#filter.hidden = !wanted && items.length <= UNFILTERED_MAX;
    this.#note.textContent = shown.length ? '' : say(items.length ? 'noMatch' : 'empty');
    this.#list.replaceChildren(...shown.map((item) => this.#row(item)));
  }

  /** @param {Replies.TrashedItem} item */
  #row(item) {
    const kind = item.space ? 'channelOf' : item.is_space ? 'space' : 'channel';
    const facts = [
      say(kind, { space: this.board.spaceTitle(item.space) }),
      item.title && !item.space && item.name,
      item.is_space && say('members', { count: item.member_count }),
      say('posts', { count: item.posts }),
      item.file_bytes && size(item.file_bytes),
      item.last_post_at && say('lastPost', { date: date(item.last_post_at) }),
    ].filter(Boolean).join(' · ');
    const name = item.trashed_by ? displayName(item.trashed_by) : say('operator');
    const origin = item.postponed_days
      ? say('postponed', { name, date: date(item.trashed_at), days: item.postponed_days })
      : say('trashed', { name, date: date(item.trashed_at), until: date(item.expires_at) });
    const mayRestore = item.may_restore && !this.board.isRestricted;
    const state = item.deleting ? say('deleting') : mayRestore ? origin : `${origin} ${say('held')}`;
    /** @type {(action: 'restore' | 'delete', className: string, onclick: () => unknown) => HTMLElement} */
    const button = (action, className, onclick) => element('button',
      { type: 'button', className, onclick, 'aria-label': `${say(action)}: ${titleOf(item)}` }, say(action));
    return element('li', { 'data-name': item.name },
      element('div', {}, element('strong', { dir: 'auto' }, titleOf(item)),
        element('small', { className: 'muted' }, facts),
        element('small', { className: 'muted' }, state)),
      element('div', { hidden: item.deleting || !item.may_restore },
        mayRestore ? button('restore', 'restore', () => this.#restore(item)) : '',
        // The question repeats the facts, because many classes have a channel with the same title.
        button('delete', 'plain danger', () =>
          confirmDeletion(titleOf(item), () => this.#delete(item), [element('p', {}, facts)]))));
  }

  /** @param {Replies.TrashedItem} item */
  #restore(item) {
    const name = titleOf(item);
    const send = async () => {
      await write('restore', { user: this.board.user, channel: item.name });
      await this.#reload();
      toast(say('restored', { name }));
    };
    // Without a question, a double click could also restore the row that moves up.
    const help = item.keep_days ? say('expiryHelp', { days: item.keep_days }) : say('restoreHelp');
    const details = item.needs_teacher ? noTeacherWarning() : [];
    question({ title: say('restoreQuestion', { name }), help, details, button: say('restore'), send });
  }

  /** @param {Replies.TrashedItem} item */
  async #delete({ name }) {
    try {
      await write('delete_trashed', { user: this.board.user, channel: name });
    } catch (error) {
      if (!(error instanceof Unavailable)) throw error;
      await this.#load(); // a large deletion outlasts the request, and still finishes
      if (this.#items?.some((item) => item.name === name && !item.deleting)) throw error;
    }
    await this.#reload();
  }
}

/** @type {TrashDialog | undefined} */
let dialog;

export const openTrash = (/** @type {Store} */ board) => (dialog ??= new TrashDialog(board)).open();
