// @ts-check
// Lists the open or the kept reports that the user reviews, with one card for each version of a post.

import { read, write } from '../../api/ask.js';
import { postAddress } from '../../basics/address.js';
import { coalesced } from '../../basics/coalesced.js';
import { element } from '../../basics/dom.js';
import { EVIDENCE_DAYS_MAX } from '../../basics/limits.js';
import { language } from '../../basics/locale.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { captionOf } from '../../model/caption.js';
import { PREVIEW, THUMBNAIL, scaled, size } from '../../model/files.js';
import { withSpace } from '../../model/formatting/channel-links.js';
import { MUTE_SECONDS } from '../../model/mute-durations.js';
import { ANONYMOUS_USER } from '../../model/names/anonymous.js';
import { displayName } from '../../model/names/directory.js';
import { readable } from '../../model/names/readable.js';
import { fileAddress } from '../../state/file-address.js';
import { panel } from '../../widgets/panel.js';
import { question, reason } from '../../widgets/question.js';
import { rosterTitle } from '../../widgets/space-buttons.js';
import { askToReveal } from '../person/reveal.js';
import { formatDays, say } from './sentences.js';

/** @param {string} user A display name can change, and can resemble somebody else's. */
const fullName = (user) =>
  ([displayName(user), ANONYMOUS_USER].includes(user) ? displayName(user) : `${displayName(user)} (${readable(user)})`);

/**
 * Links to a file and its previews, since a crafted picture can show something else when it is scaled.
 * @param {Attachment} file
 * @param {string} user
 */
function fileLinks(file, user) {
  const address = fileAddress(file, user);
  /** @type {(href: string, text: string) => HTMLElement} */
  const link = (href, text) => element('a', { href, target: '_blank' }, text);
  const previews = [
    [scaled(file, address, PREVIEW), say('preview')],
    [scaled(file, address, THUMBNAIL), say('thumbnail')],
  ].filter(([href]) => href !== address);
  return element('p', {}, link(address, `${readable(file.nome)} (${size(file.tamanho)})`),
    ...previews.flatMap(([href, text]) => [' · ', link(href, text)]),
    ...(file.descricao ? [' · ', element('bdi', {}, file.descricao)] : []));
}

export class ReviewDialog {
  #status = element('p', { className: 'muted', role: 'status', tabIndex: -1 });
  #problem = element('p', { className: 'error', role: 'alert' });
  #list = element('div', {});
  #more = element('button', { type: 'button', className: 'plain', hidden: true }, say('more'));
  #pages = 1;
  #shownIds = '';
  #showsKept = false;
  /** The report whose post the user has just deleted. It remains in the list if it could not be kept. */
  #deletedId = 0;
  #lists = element('div', { className: 'lists' }, ...[false, true].map((showsKept) => element('button',
    { type: 'button', className: 'plain', onclick: () => this.open(showsKept) },
    say(showsKept ? 'kept' : 'open'))));

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {string} title
   */
  constructor(board, title) {
    this.board = board;
    this.dialog = panel('reports', title, this.#lists, this.#status, this.#problem, this.#list, this.#more);
    this.dialog.onclose = () => this.#show([]); // the copies don't stay in the page
    this.refresh = coalesced(() => this.#load().catch((error) => (this.#problem.textContent = reason(error))));
    this.#more.onclick = () => {
      this.#pages += 1;
      this.refresh();
    };
  }

  open(showsKept = Boolean(this.board.settings.provas && !this.board.settings.denuncias)) {
    this.#showsKept = showsKept;
    this.#lists.children[0].setAttribute('aria-pressed', `${!showsKept}`);
    this.#lists.children[1].setAttribute('aria-pressed', `${showsKept}`);
    this.#show([]);
    this.#pages = 1;
    this.#status.textContent = '';
    if (!this.dialog.open) this.dialog.showModal();
    this.refresh();
  }

  async #load() {
    if (!this.dialog.open) return;
    const showsKept = this.#showsKept;
    const deletedId = this.#deletedId;
    this.#lists.hidden = !showsKept && !this.board.settings.provas;
    /** @type {Replies.Report[]} */
    const reports = [];
    let more = true;
    for (let count = 0; more && count < this.#pages; count += 1) {
      const page = await read(showsKept ? 'kept_reports' : 'reports',
        { user: this.board.user, since: reports.at(-1)?.id ?? 0 });
      reports.push(...page.reports);
      more = page.more;
    }
    if (!this.dialog.open || showsKept !== this.#showsKept) return;
    this.#problem.textContent = !showsKept && reports.some(({ id }) => id === deletedId) ? say('noRoom') : '';
    this.#status.textContent = reports.length
      ? say(showsKept ? 'keptHelp' : 'help')
      : say(showsKept ? 'keptEmpty' : 'empty');
    this.#more.hidden = !more;
    this.#show(reports);
  }

  /** @param {Replies.Report[]} reports */
  #show(reports) {
    const ids = reports.map((each) => [each.id, each.kept_until]).join();
    if (ids === this.#shownIds) return; // keeps the focus
    this.#shownIds = ids;
    /** @type {Map<number, Replies.Report[]>} */
    const cases = new Map();
    for (const report of reports) cases.set(report.case, [...(cases.get(report.case) ?? []), report]);
    if (this.#list.contains(document.activeElement)) this.#status.focus({ preventScroll: true });
    this.#list.replaceChildren(...[...cases.values()].map((each) => this.#card(each)));
  }

  /** @param {Replies.Report[]} reports All are of the same version of one post. */
  #card(reports) {
    const { board } = this;
    const [report] = reports;
    const { author, accused } = report;
    const place = this.#place(report);
    const time = new Date(report.posted_at * 1000)
      .toLocaleString(language, { dateStyle: 'medium', timeStyle: 'short' });
    // Links, not pictures: a reviewer chooses when to look, and the offline cache keeps no copy.
    const files = (report.arquivos ?? []).map((file) => fileLinks(file, board.user));
    const outcome = element('p', { role: 'status' });
    if (report.kept_until) {
      const date = new Date(report.kept_until * 1000).toLocaleDateString(language, { dateStyle: 'medium' });
      outcome.textContent = say('keptUntil', { date });
    }
    /** @type {(action: 'reveal' | Parameters<typeof say>[0], onclick: () => void) => HTMLElement} */
    const button = (action, onclick) => element('button', {
      type: 'button', 'data-action': action, onclick,
      className: action === 'delete' || action === 'discard' ? 'plain danger' : 'plain',
    }, action === 'reveal' ? sayCommon(action) : say(action));
    const isAnonymous = author === ANONYMOUS_USER && !board.people.has(author);
    const actions = report.kept_until
      ? [button('extend', () => this.#extend(report)), button('discard', () => this.#discard(report))]
      : [...(isAnonymous ? [] : [button('mute', () => this.#mute(report, outcome))]),
        button('dismiss', () => this.#close(report, 'dismiss')),
        button('delete', () => this.#close(report, 'delete'))];
    if (isAnonymous) actions.unshift(button('reveal', () => askToReveal(board, report)));
    return element('article', {},
      element('b', { dir: 'auto' }, report.by_webhook ? `${readable(author)} (webhook)` : fullName(author)),
      element('p', { className: 'muted' }, element('bdi', {}, place), ` · ${time}`, ...this.#contextLink(report)),
      ...(accused === author ? [] : [element('p', {}, say('responsible', { name: fullName(accused) }))]),
      // Unformatted, so that markup can't hide a link's target.
      element('blockquote', { dir: 'auto', tabIndex: 0 }, captionOf(report), ...files),
      ...reports.map((each) => this.#reporterLine(each)),
      outcome,
      element('footer', {}, ...actions));
  }

  /** @param {Replies.Report} report The page itself knows only the titles of the user's own spaces. */
  #place({ channel, in_group: inGroup, space_title: space, channel_title: title }) {
    if (space && title) return withSpace(`#${readable(title)}`, readable(space));
    return channel ? this.board.shown(`#${channel}`) : say(inGroup ? 'group' : 'private');
  }

  /** @param {Replies.Report} report An administrator may review a post of a channel that they can't read. */
  #contextLink({ channel, seq }) {
    if (!this.board.channels.has(channel)) return [];
    const href = postAddress({ name: `#${channel}`, post: seq }, (name) => this.board.exists(name));
    const onclick = () => this.dialog.close();
    return [' · ', element('a', { className: 'context', href, onclick }, say('context'))];
  }

  /** @param {Replies.Report} report A blocked person's reason is folded, like their posts. */
  #reporterLine(report) {
    const label = say('reportedBy', { name: fullName(report.reporter) });
    if (!report.reason) return element('p', {}, label);
    const quote = element('q', { dir: 'auto' }, report.reason);
    return this.board.settings.autores_bloqueados?.includes(report.reporter)
      ? element('details', {}, element('summary', {}, `${label} (${say('blocked')})`), quote)
      : element('p', {}, label, ': ', quote);
  }

  /**
   * @param {Replies.Report} report
   * @param {'dismiss' | 'delete'} action
   */
  #close({ id }, action) {
    const send = async () => {
      await write('close_report', { user: this.board.user, report: id, delete: action === 'delete' });
      this.#deletedId = id;
      this.refresh();
    };
    const days = action === 'delete' && this.board.settings.provas_dias;
    const help = days ? say('keepHelp', { period: formatDays(days) }) : say('closeHelp');
    question({ title: say(`${action}Question`), help, button: say(action), send,
      isDestructive: action === 'delete' });
  }

  /** @param {Replies.Report} report */
  #extend(report) {
    const value = this.board.settings.provas_dias ?? '';
    question({
      title: say('extendQuestion'),
      fields: /** @type {any} */ ([{ label: say('moreDays'), type: 'number', min: 1, max: EVIDENCE_DAYS_MAX, value }]),
      button: say('extend'),
      send: (/** @type {string} */ days) => this.#keep(report, Number(days)),
    });
  }

  /** @param {Replies.Report} report */
  #discard(report) {
    const texts = { title: say('discardQuestion'), help: say('closeHelp'), button: say('discard') };
    question({ ...texts, send: () => this.#keep(report, 0), focusesCancel: true, isDestructive: true });
  }

  /**
   * @param {Replies.Report} report
   * @param {number} days
   */
  async #keep({ id }, days) {
    await write('keep_report', { user: this.board.user, report: id, days });
    this.refresh();
  }

  /**
   * @param {Replies.Report} report
   * @param {HTMLElement} outcome
   */
  #mute(report, outcome) {
    const { board } = this;
    const channel = report.to_moderators ? report.channel : '';
    const names = { name: fullName(report.accused), channel: rosterTitle(board, channel) };
    const duration = element('select', { 'aria-label': sayCommon('howLong') }, ...MUTE_SECONDS
      .map(([label, value]) => element('option', { value, selected: label === 'hour1' }, sayCommon(label))));
    const send = async () => {
      const value = Number(duration.value);
      await write('set',
        { user: board.user, channel, setting: 'silenciado', which: report.accused, value, only_higher: true });
      outcome.textContent = say('muted', names);
    };
    const title = say(channel ? 'muteInChannel' : 'muteOnBoard', names);
    question({ title, help: say('longerStays'), details: [duration], button: say('mute'), send });
  }
}
