// @ts-check
// The attachments of a channel, newest first.

import { read } from '../../api/ask.js';
import { SAVE, element, icon } from '../../basics/dom.js';
import { wanted } from '../../basics/sentences.js';
import { listedName, path, size } from '../../model/files.js';
import { masked } from '../../model/folding.js';
import { displayName } from '../../model/names/directory.js';
import { writtenAt } from '../../model/posts.js';
import { thumbnail } from '../../widgets/posts/preview.js';
import { reason } from '../../widgets/question.js';
import { say } from './sentences.js';

const FIRST_PAGE = 4; // posts: the members below must stay within reach
const PAGE = 20;
const day = new Intl.DateTimeFormat(wanted, { dateStyle: 'medium' });

export class ChannelFiles {
  #list = element('ul', { className: 'channel-files' });
  #state = element('p', { className: 'muted', role: 'status' });
  #older = element('button', { type: 'button', className: 'plain older' }, say('olderFiles'));
  #asked = 0;
  section = element('section', {}, element('h3', {}, say('files')), this.#list, this.#state, this.#older);

  /**
   * @param {string} me
   * @param {(post: Post) => void} openPost
   */
  constructor(me, openPost) {
    this.me = me;
    this.openPost = openPost;
  }

  /** @param {string} channel */
  open(channel) {
    this.#list.replaceChildren();
    this.#older.hidden = true;
    this.#load({ channel, limit: FIRST_PAGE });
  }

  /** @param {{channel: string, limit: number, before?: number}} query */
  async #load(query) {
    const asked = ++this.#asked;
    this.#state.textContent = '';
    try {
      /** @type {PostPage} */
      const { messages, more } = await read('files', query);
      if (asked !== this.#asked) return;
      const items = messages.flatMap((post) => (masked(post).arquivos ?? []).map((file) => this.#item(post, file)));
      this.#list.append(...items);
      if (query.before) items[0]?.firstElementChild.focus();
      if (!this.#list.childElementCount) this.#state.textContent = say('noFiles');
      this.#older.hidden = !more;
      this.#older.onclick = () => this.#load({ ...query, limit: PAGE, before: messages.at(-1)?.clock });
    } catch (error) {
      if (asked === this.#asked) this.#state.textContent = reason(error);
    }
  }

  /**
   * @param {Post} post
   * @param {Attachment} file
   */
  #item(post, file) {
    const detail = element('small', { className: 'muted' }, element('bdi', {}, displayName(post.user)), ` · ${day.format(writtenAt(post) * 1000)} · ${size(file.tamanho)}`);
    const label = say('saveFile', { name: file.nome });
    return element('li', {},
      element('button', { type: 'button', className: 'plain', onclick: () => this.openPost(post) }, thumbnail(file, this.me), element('span', {}, element('bdi', {}, listedName(file)), detail)),
      element('a', { className: 'icon', href: `${path(file)}?user=${encodeURIComponent(this.me)}`, download: file.nome, title: label, 'aria-label': label }, icon(SAVE)));
  }
}
