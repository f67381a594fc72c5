// @ts-check
// When each private or group conversation last had a post. The browser keeps the latest times, since a load tells only those of groups and of received messages.

import { local } from '../basics/storage.js';

const KEPT = 100;

export class Activity {
  /** @param {string} user */
  constructor(user) {
    this.key = `active/${user}`;
  }

  /** @returns {Map<string, number>} Seconds since the epoch, by conversation. */
  all() {
    return new Map(JSON.parse(local.get(this.key) ?? '[]'));
  }

  /** @param {string} name */
  forget(name) {
    const all = this.all();
    if (all.delete(name)) local.set(this.key, JSON.stringify([...all]));
  }

  /** @param {[string, number][]} times */
  note(times) {
    if (!times.length) return;
    const all = this.all();
    for (const [name, time] of times) all.set(name, Math.max(time, all.get(name) ?? 0));
    local.set(this.key, JSON.stringify([...all].sort(([, a], [, b]) => b - a).slice(0, KEPT)));
  }
}
