// @ts-check
// Stands in for the open conversation while a threaded channel shows only its list. It loads no posts, and marks none as read.

import { Conversation } from '../conversation/conversation.js';

export class Overview extends Conversation {
  async start() {}

  follow() {}

  confirmed() {}

  showCopy() {}

  async toNewest() {}

  show() {
    /** @type {Conversation & {changed: () => void}} */ (/** @type {unknown} */ (this)).changed();
  }
}
