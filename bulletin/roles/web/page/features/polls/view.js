// @ts-check
// A poll's options and result. Its elements are kept while votes arrive, so that no click or focus is lost.

import { ignoreRefusal, insist, read } from '../../api/ask.js';
import { coalesced } from '../../basics/coalesced.js';
import { element, icon, patch } from '../../basics/dom.js';
import { collator } from '../../basics/locale.js';
import { parts } from '../../model/formatting/markup.js';
import { withMarkedNames } from '../../model/formatting/direction.js';
import { withoutMarks } from '../../model/formatting/plain.js';
import { displayName, shownUsers } from '../../model/names/directory.js';
import { choicesOf } from '../../model/votes.js';
import { panel, showOnce } from '../../widgets/panel.js';
import { withFormulas } from '../../widgets/posts/rendered.js';
import { say } from './sentences.js';

const TICK = 'M5.5 10.5l3 3 6-7';

/**
 * @typedef {object} PollContext
 * @property {string} me
 * @property {boolean} archived
 * @property {(post: Post) => boolean} hasAskedAnonymously In that thread, a vote would show the user's name.
 * @property {(post: Post) => (() => void) | undefined} pollSwitch Closes or reopens it, if the user may.
 * @property {(post: Post, choices: number[]) => void} vote
 */

/** @type {WeakMap<Element, PollView>} */
const views = new WeakMap();

/**
 * Returns the element of a post's poll.
 * @param {Post & {enquete: Replies.Poll}} post
 * @param {PollContext} context
 * @param {Element | null} shown The poll's element, if it has one.
 */
export function pollOf(post, context, shown) {
  const view = (shown && views.get(shown)) || new PollView(post, context);
  view.update(post, context);
  return view.element;
}

/** @param {number} count */
const votesLabel = (count) => say('votes', { number: count });

/** @param {string} option Its addresses get a line below it, since a button can't contain links. */
function linksIn(option) {
  /** @type {{href?: string}[]} */
  const found = parts({ kind: 'typed', text: option }, '');
  return found.flatMap(({ href }) =>
    href
      ? element(
          'a',
          { href, title: href, target: '_blank', rel: 'noopener noreferrer nofollow' },
          say('openLink', { host: new URL(href).host }),
        )
      : [],
  );
}

class PollView {
  /** @type {Replies.Poll['votos']} The history lists only the user's own vote in a large poll. */
  #fetchedVotes = {};
  #reloadVotes = coalesced(() => this.#fetchVotes());
  #total = element('span');
  #help = element('p', { className: 'muted' });
  #switch = element('button', { type: 'button', className: 'plain switch' });
  #showVotes = element('button', { type: 'button', className: 'plain', 'aria-haspopup': 'dialog', onclick: () => this.#openVoters() }, say('showVotes'));
  #voters = element('div', { className: 'poll-voters', tabIndex: 0, role: 'group', 'aria-label': say('votesTitle') });

  /**
   * @param {Post & {enquete: Replies.Poll}} post
   * @param {PollContext} context
   */
  constructor(post, context) {
    this.post = post;
    this.context = context;
    const { pergunta, opcoes, varias } = post.enquete;
    this.options = opcoes.map((text, index) => element('button', { type: 'button', className: 'plain option', onclick: () => this.#toggle(index + 1) },
      element('span', { className: 'mark' }, icon(TICK)), withFormulas(text),
      element('span', { className: 'count', 'aria-hidden': 'true' }), element('span', { className: 'spoken' })));
    this.element = element('div', { className: varias ? 'poll multiple' : 'poll', role: 'group', 'aria-label': withoutMarks(pergunta) },
      this.#help,
      ...this.options.flatMap((button, index) => [button, ...linksIn(opcoes[index])]),
      element('footer', { className: 'muted' }, this.#total, this.#showVotes, this.#switch));
    views.set(this.element, this);
  }

  /**
   * @param {Post & {enquete: Replies.Poll}} post
   * @param {PollContext} context
   */
  update(post, context) {
    this.post = post;
    this.context = context;
    const { contagens, votantes, varias, encerrada: isClosed = false, travada: isLocked } = post.enquete;
    const help = isClosed ? say(isLocked ? 'locked' : 'closed') : `${say(varias ? 'chooseSeveral' : 'chooseOne')} ${say('isPublic')}`;
    patch(this.#help, { textContent: help });
    const onclick = (!context.archived && context.pollSwitch(post)) || null;
    patch(this.#switch, { hidden: !onclick, textContent: say(isClosed ? 'reopen' : 'close'), onclick });
    for (const user of Object.keys(post.enquete.votos)) shownUsers.add(user);
    const chosen = this.#chosen();
    this.options.forEach((button, index) => {
      button.disabled = isClosed || context.archived || context.hasAskedAnonymously(post);
      button.setAttribute('aria-pressed', chosen.includes(index + 1));
      button.style.setProperty('--share', `${votantes && (100 * contagens[index]) / votantes}%`);
      button.querySelector('.count').textContent = contagens[index];
      button.querySelector('.spoken').textContent = `: ${votesLabel(contagens[index])}`;
    });
    this.#total.textContent = say(votantes ? 'voters' : 'noVoters', { number: votantes });
    this.#showVotes.hidden = !votantes;
    if (!this.#voters.isConnected) return;
    this.#listVoters();
    if (Object.keys(this.#votes()).length > votantes) this.#reloadVotes(); // the post doesn't tell whose vote was withdrawn
  }

  #chosen() {
    return choicesOf(this.post.enquete, this.context.me);
  }

  /** @param {number} number */
  #toggle(number) {
    const chosen = this.#chosen();
    const others = this.post.enquete.varias ? chosen.filter((each) => each !== number) : [];
    this.context.vote(this.post, chosen.includes(number) ? others : [...others, number]);
  }

  #openVoters() {
    this.#fetchedVotes = {};
    this.#listVoters();
    showOnce(panel('poll-votes', say('votesTitle'), this.#voters));
    const { votos, votantes } = this.post.enquete;
    if (Object.keys(votos).length < votantes) this.#reloadVotes();
  }

  async #fetchVotes() {
    const { channel, seq } = this.post;
    const request = () => read('history', { channel, since: seq - 1, before: seq + 1 }, { allNames: true });
    const page = await insist(request, () => this.#voters.isConnected).catch(ignoreRefusal);
    this.#fetchedVotes = page?.messages[0]?.enquete?.votos ?? {};
    delete this.#fetchedVotes[this.context.me]; // the post has it, with any change in the outbox
    this.#listVoters();
  }

  #votes() {
    return { ...this.#fetchedVotes, ...this.post.enquete.votos };
  }

  #listVoters() {
    const { pergunta, opcoes, contagens } = this.post.enquete;
    const votos = this.#votes();
    const sections = opcoes.flatMap((text, index) => {
      const names = Object.keys(votos).filter((user) => votos[user].includes(index + 1)).map(displayName).sort(collator.compare);
      const unlisted = contagens[index] - names.length;
      return [
        element('h3', {}, withFormulas(text), element('span', { className: 'muted' }, votesLabel(contagens[index]))),
        element('ul', {}, ...[...names, ...(unlisted > 0 ? [say('unlisted', { count: unlisted })] : [])].map((name) => element('li', {}, element('bdi', {}, name)))),
      ];
    });
    const question = element('p', { dir: 'auto' }, withMarkedNames(withoutMarks(pergunta)));
    this.#voters.replaceChildren(question, ...sections);
  }
}
