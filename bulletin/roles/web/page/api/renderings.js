// @ts-check
// Fetches and caches the renderings of formulas and code. See roles/web/renderings.py.

import { SOURCES_MAX } from '../basics/limits.js';
import { Refused, Unavailable, write } from './ask.js';
import { retryDelay } from './backoff.js';

const CHARACTERS_MAX = 32_000;
const CACHED_MAX = 2000;
const PUSH_TIMEOUT_MS = 4000;
const SPREAD_MS = 3000;

/** @typedef {[language: string, source: string, result: any][]} Results A formula's language is empty. */
/**
 * @typedef {{key: string, node: {isConnected: boolean}, show: (result: any) => void, isLive: boolean}} Waiter
 */

export class Renderings {
  /** @type {Map<string, any>} A source that can't be rendered has null. */
  #cache = new Map();
  /** @type {Waiter[]} */
  #waiting = [];
  #user = '';
  /** The texts of the posts that arrived last. */
  #liveText = '';
  #announced = 0;
  #failures = 0;
  #isAsking = false;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  /** @type {(draw: () => void) => void} Wraps the changes that may move the posts on the screen. */
  keepPlace = (draw) => draw();

  /**
   * Calls `show` with the result, at once if it is cached, and never if there is none.
   * @param {string} language
   * @param {string} source
   * @param {Waiter['node']} node Once it has left the page, the result is no longer requested.
   * @param {Waiter['show']} show
   */
  want(language, source, node, show) {
    if (source.length > CHARACTERS_MAX) return;
    const isLive = this.#liveText.includes(source);
    const waiter = { key: JSON.stringify([language, source]), node, show, isLive };
    if (this.#serve(waiter)) return;
    this.#waiting.push(waiter);
    this.#schedule();
  }

  /**
   * @param {import('./stream.js').Message} message
   * @param {string} user
   */
  follow(message, user) {
    this.#user = user;
    if (message.kind === 'changes') {
      const texts = message.data.events.map((event) => ('post' in event ? event.post?.message : ''));
      this.#liveText = texts.join('') || this.#liveText;
    }
    if (message.kind === 'rendering') this.#announced += 1;
    if (message.kind === 'rendered') {
      this.#store(message.data);
      this.#announced = Math.max(0, this.#announced - 1);
      if (!this.#announced) this.#cancel();
    }
    this.#schedule();
  }

  /** @param {Waiter} waiter */
  #serve({ key, show }) {
    const result = this.#cache.get(key);
    if (result) show(result);
    return result !== undefined;
  }

  /** @param {Results} results */
  #store(results) {
    for (const [language, source, result] of results) {
      this.#cache.set(JSON.stringify([language, source]), result);
      if (this.#cache.size > CACHED_MAX) this.#cache.delete(this.#cache.keys().next().value ?? '');
    }
    if (!this.#waiting.length) return;
    this.keepPlace(() => (this.#waiting = this.#waiting.filter((waiter) => !this.#serve(waiter))));
  }

  #cancel() {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #schedule() {
    if (this.#isAsking || !this.#waiting.length) return;
    const backoff = this.#failures && retryDelay(2, this.#failures);
    // If a new post exceeds the limits of a push, every page that shows it has to ask.
    const jitter = this.#waiting[0].isLive ? Math.random() * SPREAD_MS : 0;
    this.#timer ??= setTimeout(() => this.#ask(), backoff + jitter + (this.#announced && PUSH_TIMEOUT_MS));
  }

  async #ask() {
    this.#cancel();
    this.#announced = 0;
    this.#waiting = this.#waiting.filter(({ node }) => node.isConnected);
    let room = CHARACTERS_MAX;
    // The newest posts are the ones in view.
    const keys = [...new Set(this.#waiting.map(({ key }) => key))].reverse().slice(0, SOURCES_MAX);
    const sources = keys.map((key) => JSON.parse(key)).filter(([, source]) => (room -= source.length) >= 0);
    if (!sources.length || !this.#user) return;
    this.#isAsking = true;
    this.#failures += 1;
    try {
      const { results } = await write(`render?user=${encodeURIComponent(this.#user)}`, { sources });
      if (results.length) this.#failures = 0;
      this.#store(results);
    } catch (error) {
      if (error instanceof Refused) this.#waiting = this.#waiting.filter(({ key }) => !keys.includes(key));
      else if (!(error instanceof Unavailable)) throw error;
    } finally {
      this.#isAsking = false;
    }
    this.#schedule();
  }
}

export const renderings = new Renderings();
