// @ts-check
// Connects the parts that draw attention to posts: "For me", notification levels, badges and alerts.

import { find } from '../../basics/dom.js';
import { MentionWatcher } from '../../state/unread/watcher.js';
import { title } from '../../widgets/attention.js';
import { alertTo } from './alerts.js';
import { showBadges } from './badges.js';
import { ForMe } from './for-me.js';
import { LevelMenu } from './level-menu.js';
import { placeOf } from './search.js';

/**
 * @typedef {object} Hooks
 * @property {() => string | undefined} current The open conversation.
 * @property {(post: Post) => string | undefined} repliedTo The author of the post that this one replies to, if that is loaded.
 * @property {(post: Post) => void} open Shows a post in its conversation.
 * @property {() => Promise<unknown>} loadSettings
 * @property {() => void} changed Has the page drawn again.
 */

export class Inbox {
  #levels = '[]';

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {Hooks} hooks
   */
  constructor(board, hooks) {
    this.board = board;
    this.hooks = hooks;
    this.forMe = new ForMe(board, /** @type {HTMLElement} */ (find('for-me-open')), hooks.open);
    this.levelMenu = new LevelMenu(board, /** @type {HTMLElement} */ (find('level-open')), hooks.loadSettings);
    this.watcher = new MentionWatcher(board, {
      repliedTo: hooks.repliedTo,
      notify: (post) => this.#alert(post),
      changed: () => {
        if (this.forMe.dialog.open) this.forMe.refreshSoon();
        hooks.changed();
      },
    });
  }

  /** @param {Change} change */
  follow(change) {
    if (change.event === 'loaded' || change.event === 'reloaded') this.watcher.reload();
    if (change.event === 'unread' || change.event === 'lowered') this.watcher.expire(0); // the board lists only the mentions after its position
    if (change.needsRecount) this.watcher.expire(0);
    if (change.event !== 'post' && change.event !== 'edit') return;
    const { post, quoted, isNew, missed, hasGap } = change;
    const notifies = Boolean(isNew && !missed && !post.imported && !post.deleted);
    if (post.type === 'user') {
      if (notifies) this.#alert(post);
      return;
    }
    if (hasGap) this.watcher.expire();
    if (quoted) this.board.mentions.noteAuthor(quoted);
    const isForMe = notifies ? this.watcher.arrived(post) : this.watcher.judge(post);
    this.forMe.update(post, isForMe, change.event === 'edit');
  }

  show() {
    const { board } = this;
    const name = this.hooks.current();
    const levels = JSON.stringify([...board.levels]);
    if (levels !== this.#levels) this.watcher.expire(0); // the board doesn't count mentions while a channel is muted
    this.#levels = levels;
    this.forMe.show();
    this.levelMenu.show(board.ready && name?.[0] === '#' ? name.slice(1) : '');
    const { calls, unread } = board.news();
    title(name && board.shown(name), calls, unread);
    showBadges(calls, unread);
  }

  /** @param {Post} post */
  #alert(post) {
    const { board, hooks } = this;
    const confirm = async () => post.type !== 'channel' || this.watcher.stillNotifies(post);
    alertTo(post, board, { isOpen: hooks.current() === placeOf(post, board.user), confirm, open: () => hooks.open(post) });
  }
}
