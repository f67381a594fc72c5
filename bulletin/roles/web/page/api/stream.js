// @ts-check
// The page's event stream. All tabs of a user share one, because browsers allow only six connections to a site.
//
// Every new tab opens a stream. The tab with the youngest stream shares its messages with the others, which close theirs.
// A tab also opens one when it comes to the front, because browsers suspend hidden tabs.
// (Web Locks would choose a tab, too, but browsers have them only with HTTPS.) The cursors show each tab what a change of streams has lost.

import { tabs as connect } from '../basics/storage.js';
import { retryDelay } from './backoff.js';
import { Poller } from './poller.js';
import { pauseSeconds } from './proxies.js';
import { renderings } from './renderings.js';

const EVENTS = /** @type {const} */ (['changes', 'present', 'build', 'alive', 'lost', 'rendering', 'rendered']);
const SILENCE = 25000; // ms; the web role sends `alive` every 10 s
const FIRST_RETRY_SECONDS = 0.5;
const FIRST_POLL_MS = 4000; // a working stream delivers its cursor at once
const SILENT_POLL_MS = 15_000;
const REOPEN_MS_MAX = 300_000; // while polls stand in for the stream

/**
 * `lost` means that the stream has failed, or that the web role can't reach the servers. The next `changes` ends that.
 * @typedef {{kind: 'changes', data: Batch} | {kind: 'present', data: {here: string[], gone: string[]}} |
 *   {kind: 'rendering'} | {kind: 'rendered', data: import('./renderings.js').Results} |
 *   {kind: 'build', data: string} | {kind: 'opened' | 'alive' | 'lost' | 'left'}} Message
 */

export class Stream {
  /** @type {EventSource | null} This tab's stream, also while it waits to reconnect. */
  #source = null;
  /** When this tab's stream opened, or 0. */
  #born = 0;
  #heard = Date.now();
  #failures = 0;
  #poller = new Poller((batch) => this.#polled(batch));
  /** When this tab's stream was last requested, or delivered a message. */
  #streamedAt = 0;
  #reopenDelay = SILENCE;

  /**
   * @param {string} user
   * @param {(message: Message) => void} receive
   */
  constructor(user, receive) {
    this.user = user;
    this.receive = (/** @type {Message} */ message) => {
      renderings.follow(message, user);
      receive(message);
    };
    this.tabs = /** @type {BroadcastChannel} */ (connect(user));
    this.tabs.onmessage = ({ data }) => this.#fromOtherTab(data);
    setInterval(() => this.#check(), 5000);
    document.addEventListener('visibilitychange', () => (document.hidden || this.#source ? this.#check() : this.open()));
    document.addEventListener('visibilitychange', () => {
      if (!document.hidden && this.#poller.isActive) this.#poller.schedule(0);
    });
    addEventListener('online', () => this.#source && this.open());
    addEventListener('pagehide', () => this.#leave());
    document.addEventListener('freeze', () => this.#leave());
    addEventListener('pageshow', (event) => event.persisted && this.open());
    this.open();
  }

  /** Opens a new stream, with the cookies that the browser has now. */
  open() {
    this.#source?.close();
    this.#born = 0;
    this.#heard = this.#streamedAt = Date.now();
    if (!this.#poller.isActive) this.#poller.schedule(FIRST_POLL_MS);
    const source = (this.#source = new EventSource(`api/feed?user=${encodeURIComponent(this.user)}`));
    source.onopen = () => {
      this.#born = Date.now() + Math.random();
      this.#share({ kind: 'opened' });
    };
    for (const kind of EVENTS) {
      source.addEventListener(kind, ({ data }) => {
        this.#heard = this.#streamedAt = Date.now();
        this.#reopenDelay = SILENCE;
        this.#poller.stop();
        this.#poller.schedule(SILENT_POLL_MS);
        if (kind === 'alive') this.#failures = 0; // not before: a full web role may close the stream again
        this.#share({ kind, data: JSON.parse(data) });
      });
    }
    source.onerror = () => {
      const isRefused = source.readyState === EventSource.CLOSED;
      source.close(); // the browser itself would retry without a random delay
      if (this.#poller.isActive) return; // `#check` reopens it
      // A browser doesn't say why a stream was refused. If the login has ended, a poll finds that out.
      if (isRefused) this.#poller.schedule(0);
      this.#share({ kind: 'lost' });
      this.#born = 0;
      const delay = 1000 * pauseSeconds() + retryDelay(FIRST_RETRY_SECONDS, this.#failures++);
      setTimeout(() => this.#source === source && this.open(), delay);
    };
  }

  /** @param {Batch | null} batch */
  #polled(batch) {
    if (!batch) return this.#share({ kind: 'lost' });
    this.#heard = Date.now();
    this.#born ||= Date.now() + Math.random(); // a proxy may hold back the stream's headers too
    this.#share({ kind: 'changes', data: batch });
  }

  /** Hands the stream over to another tab. */
  #leave() {
    if (this.#source) this.tabs.postMessage({ born: this.#born, kind: 'left' });
    this.#close();
  }

  #close() {
    this.#poller.stop();
    this.#poller.cursor = '';
    this.#source?.close();
    this.#source = null;
    this.#born = 0;
  }

  /** @param {Message} message */
  #share(message) {
    if (message.kind === 'changes') this.#poller.cursor = message.data.cursor;
    else if (message.kind === 'lost') this.#poller.cursor = ''; // each tab then asks for what it has missed
    this.tabs.postMessage({ ...message, born: this.#born });
    this.receive(message);
  }

  /** @param {Message & {born: number}} message */
  #fromOtherTab(message) {
    const heard = (this.#heard = Date.now());
    if (message.kind === 'left') {
      setTimeout(() => this.#heard === heard && !this.#source && this.open(), document.hidden ? 500 + 2000 * Math.random() : 0);
      this.receive(message);
      return;
    }
    if (this.#born && message.born > this.#born) this.#close();
    if (message.kind !== 'lost' || !this.#born) this.receive(message);
  }

  #retryStream() {
    if (Date.now() - this.#streamedAt < this.#reopenDelay) return;
    this.#reopenDelay = Math.min(2 * this.#reopenDelay, REOPEN_MS_MAX);
    this.#share({ kind: 'build', data: '' }); // polls don't name the served build, so the page has to ask
    this.open();
  }

  #check() {
    if (this.#poller.isActive) return this.#retryStream();
    // Hidden tabs wait longer: their timers run rarely, and a visible tab should take over first.
    if (Date.now() - this.#heard < (this.#source || !document.hidden ? SILENCE : 4 * SILENCE)) return;
    this.receive({ kind: 'lost' });
    this.open();
  }
}
