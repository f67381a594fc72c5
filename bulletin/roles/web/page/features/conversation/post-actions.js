// @ts-check
// What the user can do with a post. Each action gets its post and its conversation as arguments.

import { address, postAddress } from '../../basics/address.js';
import { copy } from '../../basics/dom.js';
import { navigate, replacePlace } from '../../basics/navigation.js';
import { publicUrl } from '../../basics/page-url.js';
import { say } from '../../basics/sentences.js';
import { captionOf } from '../../model/caption.js';
import { splitMention } from '../../model/formatting/mention.js';
import { hasClasses, isAmongColleagues, isTeam } from '../../model/names/teachers.js';
import { targetOf, withChanges } from '../../model/pending.js';
import { rootOf } from '../../model/places.js';
import { isReminder, place, writtenAt } from '../../model/posts.js';
import { mayCloseOrReopen } from '../../model/votes.js';
import { destinationOf, savedAfter, savedKey } from '../../state/later.js';
import { savePositions } from '../../state/unread/requests.js';
import { chooseEmoji } from '../../widgets/emoji/picker.js';
import { orOfferReload } from '../../widgets/lazy.js';
import { renderedExcerpt } from '../../widgets/posts/preview.js';
import { question } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';
import { changeSaved } from '../later/saving.js';
import { openSheet } from './sheet.js';

/** How long a post can be changed without a password. The board's clock may be a little ahead. */
const SECRET_VALID_SECONDS = 590;

/** @import { SentenceKey } from '../../basics/sentences.js' */
/** @typedef {import('./conversation.js').Conversation & {name: string}} Conversation */

/** @type {(text: string, confirmation: SentenceKey) => void} */
const copyAndConfirm = (text, confirmation) => toast(say(copy(text) ? confirmation : 'notCopied'));

export class PostActions {
  /**
   * @param {import('../composer/sender.js').Sender} sender
   * @param {import('../composer/composer.js').Composer} composer
   * @param {import('../channels/topic.js').Topic} topic
   * @param {(request: Promise<unknown>) => void} report Shows the reason if the board refuses.
   */
  constructor(sender, composer, topic, report) {
    this.board = sender.board;
    this.sender = sender;
    this.composer = composer;
    this.topic = topic;
    this.report = report;
  }

  /**
   * Returns the actions by name. Each gets the element that was pressed.
   * @param {Post} post
   * @param {Conversation} conversation
   */
  of(post, conversation) {
    const { board, topic: { pins, onlyReads, contactNotice, moderates } } = this;
    const { name, archived, chain, question: asked } = conversation;
    const [isMine, inChannel, isPinned] = [this.#isMine(post), post.type === 'channel', pins.has(post)];
    const writes = !archived && !onlyReads && !contactNotice && !board.isRemoved(name);
    const isCounted =
      (!board.isOwn(post) || isReminder(post)) && !post.imported && !archived && !board.isMuted(post.channel ?? '')
      && !board.isOutside(post.channel);
    // A request to save a private message names its recipient, and an erased user no longer has a name.
    const maySave = board.proven && !board.isErased(destinationOf(post));
    const isSaved = savedAfter(board, this.sender.outbox.changes()).has(savedKey(post));
    // In a thread of questions, the mark is on the first post.
    const marksThread = board.isThreaded(name) ? asked : isTeam();
    const link = (isChain = false) =>
      postAddress({ name, post: place(post), chain: isChain }, (each) => board.exists(each));
    const react = (/** @type {string} */ emoji, remove = false) => this.react(post, emoji, remove);
    const offered = {
      react:
        !archived &&
        !contactNotice &&
        !board.hasAskedAnonymously(post) && // a reaction has the user's name
        (inChannel || post.dst === board.user) &&
        ((/** @type {HTMLElement} */ anchor) => chooseEmoji(anchor, react)),
      reply: writes && (() => this.#reply(post, conversation)),
      ...(writes && this.#acceptance(post, conversation)),
      reveal: post.anonymous && moderates &&
        (async () => (await orOfferReload(import('../person/reveal.js')))?.askToReveal(board, post)),
      showChain: inChannel && post.responde && !chain && (() => navigate(link(true))),
      copyLink: () => copyAndConfirm(publicUrl() + link(), 'linkCopied'),
      copyText: captionOf(post) && (() => copyAndConfirm(captionOf(post), 'copied')),
      markUnread:
        (!chain || marksThread) && isCounted && (() => this.#markUnread(asked ?? post, conversation)),
      [isSaved ? 'unsave' : 'savePost']: maySave && (() => changeSaved(this.sender, post, isSaved)),
      remind:
        maySave &&
        (async () => (await orOfferReload(import('../later/remind.js')))?.askToRemind(board, post)),
      seenBy:
        moderates &&
        !post.imported &&
        post.seq >= (/** @type {ChannelSettings} */ (this.topic.settings).vistos_desde ?? Infinity) &&
        (async () => (await orOfferReload(import('./seen-by.js')))?.showSeenBy(post)),
      [hasClasses() ? 'toClasses' : 'toSpaces']:
        isMine &&
        this.#mayCopy(post) &&
        (async () => (await orOfferReload(import('./copies.js')))?.offerCopies(post, this.sender)),
      [isPinned ? 'unpin' : 'pin']:
        inChannel && pins.mayPin && (() => this.report(pins.set(post, !isPinned))),
      edit: writes && isMine && !post.enquete && (() => this.#edit(post, conversation)),
      report: !board.isOwn(post) && (() => this.report(this.#reportPost(post))),
      delete:
        (isMine || (!archived && inChannel && moderates)) &&
        !board.isErased(name) &&
        (() => this.#delete(post)),
    };
    if (post.deleted) return offered.reveal ? { reveal: offered.reveal } : {};
    const actions = Object.fromEntries(
      Object.entries(offered).flatMap(([key, act]) => (act ? [[key, act]] : [])),
    );
    const moreActions = (/** @type {HTMLElement} */ anchor) =>
      openSheet({ post, me: board.user, anchor, actions, react });
    return { ...actions, moreActions };
  }

  /** @type {(post: Post, conversation: Conversation) => void} */
  #reply = (post, { name, foldsReplies }) => {
    if (!foldsReplies) return this.composer.answer(post);
    this.composer.text?.focus(); // a phone opens its keyboard only during the tap
    addEventListener('hashchange', () => this.composer.answer(post), { once: true });
    const thread = { name, post: rootOf(post) ?? post.seq, chain: true };
    navigate(postAddress(thread, (each) => this.board.exists(each)));
  };

  /** @param {Post} post Whether it is a plain announcement, and another space has a channel for those. */
  #mayCopy({ channel = '', enquete: poll, responde: parent }) {
    const { announcements, spaces, archived } = this.board;
    return !poll && !parent && announcements.has(channel)
      && [...announcements].some((name) => name !== channel && spaces.has(name) && !archived.has(name));
  }

  /**
   * Returns the actions that accept a reply as the answer, confirm it or take that back, if the user may.
   * @param {Post} reply
   * @param {Conversation} conversation
   */
  #acceptance({ seq, responde: parent }, { question: asked }) {
    const { board, sender, topic } = this;
    if (!parent || !asked || !(topic.moderates || board.isOwn(asked))) return {};
    const isConfirmed = asked.accepted_by === 'staff';
    if (isConfirmed && !topic.moderates) return {};
    const role = topic.moderates ? 'staff' : 'asker';
    const accept = (remove = false) => () => sender.change('accept', asked, { seq, remove }, { role });
    const isAccepted = asked.accepted === seq;
    const confirms = role === 'staff' && !isAmongColleagues(asked.channel);
    return {
      accept: !confirms && !isAccepted && accept(),
      confirmAnswer: confirms && !(isAccepted && isConfirmed) && accept(),
      unaccept: isAccepted && accept(true),
    };
  }

  /** @type {(post: Post, emoji: string, remove?: boolean) => void} By default, it toggles the reaction. */
  react = (post, emoji, remove = post.reacoes?.[emoji].includes(this.board.user)) =>
    this.sender.change('react', post, { emoji, remove });

  /** @param {Post} post Returns the function that closes or reopens its poll, if the user may. */
  pollSwitch(post) {
    const { board, sender, topic } = this;
    if (!mayCloseOrReopen(post.enquete, { isAuthor: board.isOwn(post), isStaff: topic.moderates })) return undefined;
    return () => sender.change('close_poll', post, { reopen: Boolean(post.enquete?.encerrada) });
  }

  /** @param {Conversation} conversation */
  editLast(conversation) {
    const { board: { user }, sender: { outbox } } = this;
    const { name, chain, posts, sent } = conversation;
    const isPending = [...sent, ...outbox.posts()].some(
      (entry) =>
        entry.to === name &&
        (!chain || entry.chain === chain.root?.seq) &&
        !posts.items.some(({ id }) => id === entry.id),
    );
    if (isPending) return; // the last post has no number yet
    const changes = outbox.changes();
    const own = posts.items
      .filter((post) => this.board.isOwn(post) && !posts.staysInThread(post))
      .map((post) => withChanges(post, changes, user));
    const last = own.filter((post) => !post.deleted && post.pending?.operation !== 'delete').at(-1);
    if (last && this.#isMine(last) && !last.enquete) this.#edit(last, conversation);
  }

  /**
   * Without a password, only the browser that sent a post may change it, for a while.
   * @param {Post & {isCut?: boolean}} post Editing an offline excerpt would lose the post's end.
   */
  #isMine(post) {
    if (!this.board.isOwn(post) || post.isCut) return false;
    return (
      this.board.proven ||
      (this.sender.outbox.isMine(post) && writtenAt(post) > Date.now() / 1000 - SECRET_VALID_SECONDS)
    );
  }

  /** @type {(post: Post, conversation: Conversation) => void} */
  #markUnread = (post, conversation) => {
    const { name, posts, chain } = conversation;
    conversation.keepsMark = true; // else a thread's first redraw, which is delayed, could remove the mark
    const root = chain?.first || rootOf(post) || post.seq;
    if (chain) replacePlace(address(name)); // an open thread would be read again at once
    if (this.board.foldsReplies(name)) this.board.unread.markThreadUnread(name, post, root);
    else if (!this.board.isThreaded(name)) this.board.unread.markUnread(name, post.seq, posts.items);
    else this.sender.setThreadUnread(name, post.seq, true);
    savePositions(this.board);
  };

  /** @type {(post: Post, conversation: Conversation) => void} */
  #edit = (post, conversation) => {
    const quoted =
      post.type === 'channel' && post.responde ? conversation.answered(post.responde) : undefined;
    const [mention, text] = splitMention(captionOf(post), quoted?.user, post);
    const answered = mention ? { type: post.type, user: mention.slice(1, -1) } : undefined;
    const { arquivos: files = [], anonymous: isAnonymous } = post;
    this.composer.edit({ target: targetOf(post), text, original: text, files, answered, isAnonymous });
  };

  /** @param {Post} post */
  async #reportPost(post) {
    const module = await orOfferReload(import('../reports/report.js'));
    await module?.askToReport(this.board, post);
  }

  /** @param {Post} post */
  #delete(post) {
    const send = () => this.sender.change('delete', post, {});
    question({ title: say('deleteQuestion'), help: renderedExcerpt(post, 200), button: say('delete'), send,
      isDestructive: true });
  }
}
