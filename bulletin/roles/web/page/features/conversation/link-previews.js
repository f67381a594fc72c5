// @ts-check
// Below a post, shows the posts of this board that it links to. `log.js` leaves an empty box for them.

import { postAddress } from '../../basics/address.js';
import { coalesced } from '../../basics/coalesced.js';
import { isOutdated } from '../../basics/dom.js';
import { LinkedPosts } from '../../state/linked-posts.js';
import { preview, previewKey } from '../../widgets/posts/preview.js';

const PREVIEWS_MAX = 2; // for each post
const CONCURRENT_READS = 4;
/**
 * The events that may change the names in a preview, or whether a conversation may show it. `reloaded` also
 * follows each check for expired posts.
 */
const REDRAWING_EVENTS = ['channel', 'channels', 'settings', 'people', 'names', 'reloaded'];

/** @typedef {HTMLElement & {links: HTMLAnchorElement[], here: string}} Box */
/** @typedef {import('../../state/linked-posts.js').Target} Target */

export class LinkPreviews {
  /** @type {Set<Box>} The boxes whose position on the screen is being observed. */
  #boxes = new Set();
  /**
   * The boxes within a screen of the viewport. Their posts are read ahead of time, so that the visible posts
   * don't move when a preview arrives.
   * @type {Set<Box>}
   */
  #near = new Set();
  #readNear = coalesced(async () => {
    for (let wanted = this.#unread(); wanted.length; wanted = this.#unread()) {
      const reads = wanted.slice(0, CONCURRENT_READS);
      await Promise.all(reads.map(({ box, target }) => this.posts.read(target, () => box.isConnected)));
      this.#draw();
    }
  });

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {HTMLElement} list
   * @param {(draw: () => void) => void} keepPlace Wraps the changes that move the posts on the screen.
   */
  constructor(board, list, keepPlace) {
    this.board = board;
    this.list = list;
    this.keepPlace = keepPlace;
    this.posts = new LinkedPosts(board);
    this.observer = new IntersectionObserver((entries) => {
      for (const { target, isIntersecting } of entries) {
        this.#near[isIntersecting ? 'add' : 'delete'](/** @type {Box} */ (target));
      }
      this.#readNear();
    }, { root: list.parentElement, rootMargin: '100% 0px' });
    board.onChange((change) => {
      if (this.posts.follow(change) || REDRAWING_EVENTS.includes(change.event)) this.show();
    });
    this.show();
  }

  /** Call it after the list was drawn. */
  show() {
    for (const box of this.#boxes) {
      if (box.isConnected) continue;
      this.observer.unobserve(box);
      this.#near.delete(box);
    }
    this.#boxes = new Set(/** @type {NodeListOf<Box>} */ (this.list.querySelectorAll('.linked')));
    for (const box of this.#boxes) this.observer.observe(box);
    this.#draw();
    this.#readNear();
  }

  /** @param {Box} box Returns its first links that may get a preview. Those to the same post count once. */
  #linksOf(box) {
    /** @type {Map<string, {box: Box, link: HTMLAnchorElement, target: Target}>} */
    const found = new Map();
    for (const link of box.links) {
      const target = this.posts.targetOf(link.hash, box.here);
      if (target) found.set(`${target.post}${target.name}`, { box, link, target });
      if (found.size === PREVIEWS_MAX) break;
    }
    return [...found.values()];
  }

  #unread = () => [...this.#near].filter((box) => box.isConnected).flatMap((box) => this.#linksOf(box))
    .filter(({ target }) => this.posts.needsRead(target));

  #draw() {
    const changes = [...this.#boxes].flatMap((box) => {
      const shown = this.#linksOf(box).flatMap(({ link, target }) => {
        const post = this.posts.get(target);
        const place = target.name === box.here ? undefined : this.board.shown(target.name);
        return post ? [{ link, target, post, place }] : [];
      });
      const version = shown.flatMap(({ link, post, place }) => [link, previewKey(post, place)]);
      return isOutdated(box, ...version) ? [{ box, shown }] : [];
    });
    if (!changes.length) return;
    this.keepPlace(() => {
      for (const { box, shown } of changes) {
        if (box.contains(document.activeElement)) box.parentElement?.focus({ preventScroll: true });
        box.replaceChildren(...shown.map(({ link, target, post, place }) =>
          preview(post, { me: this.board.user, place, open: () => this.#open(link, target) })));
      }
    });
  }

  /**
   * Opens a preview's post by clicking its link. Unlike setting the page's address, a click also works if the
   * address is already the same.
   * @type {(link: HTMLAnchorElement, target: Target) => void}
   */
  #open = (link, target) => {
    link.hash = postAddress(target, (name) => this.board.exists(name));
    link.click();
  };
}
