// Finds posts by their words.

import { ignoreRefusal, write } from '../../api/ask.js';
import { serialReads } from '../../api/serial-reads.js';
import { arrange, element, find } from '../../basics/dom.js';
import { deviceZone } from '../../basics/locale.js';
import { say } from '../../basics/sentences.js';
import { spread } from '../../basics/spread.js';
import { searchTerms } from '../../model/formatting/highlight.js';
import { placeOf } from '../../model/places.js';
import { orOfferReload } from '../../widgets/lazy.js';
import { showBeside, uncover } from '../../widgets/panel.js';
import { preview, previewKey } from '../../widgets/posts/preview.js';
import { reason } from '../../widgets/question.js';
import { resultCount, showStatus } from '../../widgets/status.js';
import { say as sayOfInbox } from './sentences.js';

const PAUSE = 300; // ms without a key after which the board is asked
const PAGE = 20;
const FEW = 5; // with fewer exact results, close matches are added
const CLOSE_MATCHES = 10;
const OTHER_SPELLINGS = { other_spellings: true, limit: 3 }; // asked for instead, if there are more

export class Search {
  #insist = serialReads(find('search-state'));
  #refreshSoon = spread(() => this.refresh());

  /** here() is the conversation on the screen; open(post) shows a post in its own. */
  constructor(board, here, open) {
    Object.assign(this, { board, user: board.user, here, open });
    this.asked = 0;
    this.busy = false; // the person waits for an answer
    this.query = null; // what the results answer
    this.results = [];
    this.closeMatches = [];
    this.filters = []; // those that the board found in the query
    const field = find('search-text');
    const only = find('search-here');
    only.onchange = () => this.#ask();
    find('search-open').onclick = () => {
      const isOutdated = only.checked || this.busy; // closing the dialog abandons a search
      only.checked = false; // it was meant for another channel
      this.#offerScope();
      showBeside(find('search'));
      field.select();
      if (isOutdated) this.#ask();
      else this.refresh();
    };
    find('search-form').onsubmit = (event) => {
      event.preventDefault();
      this.#ask();
    };
    field.oninput = () => {
      clearTimeout(this.due);
      this.due = setTimeout(() => this.#ask(), PAUSE);
    };
    find('search-more').onclick = () => this.#ask(this.results.at(-1));
  }

  /** Offers to search only the open channel. Once that is chosen, the choice stays with its results. */
  #offerScope() {
    const [only, name = ''] = [find('search-here'), this.here()];
    if (only.checked) return;
    only.parentElement.hidden = name[0] !== '#';
    only.nextElementSibling.textContent = say('onlyIn', { name: name && this.board.shown(name) });
    this.channel = name.slice(1);
  }

  /** The query goes in the body, because a pasted text may be too long for a URL. The result is null if nobody waits for it any more. */
  #search = (number, fields, operation = 'search') => this.#insist(() => write(operation, { user: this.user, ...fields }), () => number === this.asked && find('search').open);

  /** `before`: go on after this post. */
  async #ask(before = null) {
    clearTimeout(this.due);
    const text = find('search-text').value.trim();
    const number = ++this.asked;
    const timeZone = deviceZone();
    const zone = { utc_offset: -new Date().getTimezoneOffset(), time_zone: timeZone ?? '' };
    const query = text && { text, limit: PAGE, ...zone, ...(find('search-here').checked && { channel: this.channel }) };
    let page = { messages: [], more: false };
    let problem = '';
    this.busy = true;
    try {
      if (query) page = await this.#search(number, { ...query, ...(before && { before: before.clock }) });
    } catch (error) {
      problem = reason(error);
    }
    if (!page || number !== this.asked) return; // the dialog was closed, or something else was typed meanwhile
    Object.assign(this, { query, busy: false, closeMatches: before ? this.closeMatches : [] });
    this.#found([...(before ? this.results : []), ...page.messages], page, problem);
  }

  /** Searches again, as far back as the results go. */
  async refresh() {
    if (!find('search').open || !this.query || this.busy) return;
    const number = ++this.asked;
    const oldest = this.results.at(-1)?.clock ?? Infinity;
    const results = [];
    let page = { more: false };
    let problem = '';
    try {
      do {
        page = await this.#search(number, { ...this.query, ...(results.length && { before: results.at(-1).clock }) });
        if (!page) return;
        results.push(...page.messages);
      } while (page.more && results.at(-1)?.clock > oldest);
    } catch (error) {
      problem = reason(error);
    }
    if (number === this.asked) this.#found(results, page, problem);
  }

  /** Takes in a change of the store. */
  follow({ event, post, apagado_ate: gone }) {
    if (event === 'loaded' || event === 'reloaded' || gone) this.#refreshSoon();
    if (event !== 'edit' || ![...this.results, ...this.closeMatches].some(({ clock }) => clock === post.clock)) return;
    const revised = (posts) => posts.map((each) => (each.clock === post.clock ? post : each));
    [this.results, this.closeMatches] = [this.results, this.closeMatches].map(revised);
    this.show();
    if (!this.busy) this.asked += 1; // a refresh in flight may have the old text
    this.#refreshSoon(); // it may no longer have the words
  }

  async #found(results, { more, incomplete, filtros: filters = [] }, problem) {
    Object.assign(this, { results, filters });
    find('search-more').hidden = !more;
    const number = this.asked;
    const notes = incomplete ? [sayOfInbox('indexing')] : [];
    const isWorthIt = this.query && !problem && !incomplete && searchTerms(this.query.text, filters).length;
    if (isWorthIt) {
      const wanted = results.length < FEW ? { limit: CLOSE_MATCHES } : OTHER_SPELLINGS;
      const fields = { ...this.query, ...wanted };
      this.show();
      const page = await this.#search(number, fields, 'close_matches').catch(ignoreRefusal);
      if (number !== this.asked) return;
      if (!page || page.more) notes.push(sayOfInbox('closeMatchesCut'));
      const inSight = results.slice(0, FEW); // a file further down is repeated at the top
      const isNew = ({ clock }) => !inSight.some((post) => post.clock === clock);
      this.closeMatches = page?.messages.filter(isNew) ?? [];
    } else this.closeMatches = [];
    const isEmpty = !results.length && !this.closeMatches.length;
    if (filters.length) {
      const module = await orOfferReload(import('./filter-notes.js'));
      if (number !== this.asked) return;
      notes.push(...module?.filterNotes(filters, isEmpty) ?? []);
    }
    if (this.query && isEmpty && !incomplete) notes.unshift(say('nothingFound'));
    const count = new Set([...results, ...this.closeMatches].map(({ clock }) => clock)).size;
    if (count) notes.unshift(resultCount(count, this.query.text, more));
    showStatus(find('search-state'), problem || notes.join(' '));
    this.show();
  }

  /** Leaves out deleted posts, and those of channels that this person can't read any more. */
  show() {
    if (find('search').open) this.#offerScope();
    const isReadable = (post) => !post.deleted && (post.type === 'user' || this.board.channels.has(post.channel));
    const terms = searchTerms(this.query?.text ?? '', this.filters);
    const rows = (posts, className) => posts.filter(isReadable).map((post) => {
      const place = this.#place(post);
      return { post, place, terms, className, key: previewKey(post, place, terms, className) };
    });
    const close = rows(this.closeMatches, 'close');
    const exact = rows(this.results, 'exact');
    const heading = (key) => (close.length ? [{ key, className: 'close' }] : []);
    // Below a long list, nobody would see them.
    const all = this.results.length < FEW ? [...exact, ...heading('closeMatches'), ...close]
      : [...heading('closeMatches'), ...close, ...heading('exactMatches'), ...exact];
    arrange(find('found'), all, (row) => this.#item(row));
    find('search-tips').hidden = Boolean(this.query);
    for (const tip of find('search-tips').querySelectorAll('.excluding')) tip.hidden = !this.board.supports('SEARCH_EXCLUDES');
  }

  #place(post) {
    const name = this.board.shown(placeOf(post, this.user));
    return post.channel ? name : say(post.dst === this.user ? 'sentToYou' : 'sentTo', { name });
  }

  #item({ key, post, place, terms, className }) {
    if (!post) return element('li', { className }, element('h3', {}, say(key)));
    const open = () => {
      uncover(find('search'));
      this.open(post);
    };
    return element('li', { className }, preview(post, { me: this.user, open, place, terms }));
  }
}
