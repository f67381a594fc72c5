// The posts on the screen: keeps the reader's place while rows come and go above and below.

import { renderings } from '../../api/renderings.js';
import { bisect } from '../../basics/bisect.js';
import { arrange, element, icon, patch } from '../../basics/dom.js';
import { dateFormatter, language, wanted } from '../../basics/locale.js';
import { onThisPage, withFullLink } from '../../basics/page-url.js';
import { say } from '../../basics/sentences.js';
import { captionOf } from '../../model/caption.js';
import { isFolded, say as sayOfFolding, unfold } from '../../model/folding.js';
import { linkChannels } from '../../model/formatting/channel-links.js';
import { withCheckboxes, withTick } from '../../model/formatting/checkboxes.js';
import { direction, lineDirection } from '../../model/formatting/direction.js';
import { linkMailAddresses } from '../../model/formatting/mail-links.js';
import { blocks, partsFor, timesCalled } from '../../model/formatting/markup.js';
import { handleNames } from '../../model/names/handles.js';
import { splitMention } from '../../model/formatting/mention.js';
import { shortened } from '../../model/formatting/shortening.js';
import { displayName, hasName } from '../../model/names/directory.js';
import { hueOf } from '../../model/names/hues.js';
import { isByGuest } from '../../model/names/guests.js';
import { isByTeacher } from '../../model/names/teachers.js';
import { withChanges } from '../../model/pending.js';
import { isReminder, place } from '../../model/posts.js';
import { acceptanceOf, questionBlocks } from '../../model/questions.js';
import { reactionCount } from '../../model/reactions.js';
import { ScrollAnchor } from '../../widgets/anchor.js';
import { DRAWINGS } from '../../widgets/drawings.js';
import { inColor } from '../../widgets/emoji/picker.js';
import { avatar, botTag } from '../../widgets/people/avatar.js';
import { badgeOf, shieldOf } from '../../widgets/people/badge.js';
import { acceptanceTag } from '../../widgets/posts/acceptance.js';
import { codeBlock, foldedCode } from '../../widgets/posts/code-block.js';
import { importedTag } from '../../widgets/posts/imported.js';
import { filesOf } from '../../widgets/posts/pictures.js';
import { renderedExcerpt } from '../../widgets/posts/preview.js';
import { tableOf } from '../../widgets/posts/table.js';
import { formula, render } from '../../widgets/posts/rendered.js';
import { waitingLabel } from '../../widgets/posts/waiting.js';
import { pollOf } from '../polls/view.js';
import { Actions } from './actions.js';
import { startPostKeys } from './post-keys.js';
import { labelChip } from './reaction-names.js';
import { draftMark, showThreadLine } from './thread-line.js';
import { showUploadState } from './upload-state.js';

const AT_END = 40; // pixels that may be left below a reader who is at the end
const FIRST_LINE = 40; // pixels from the top of a post's text to below its first line
const EXCERPT = 150; // characters of a post above its answer
const hour = dateFormatter(wanted, { timeStyle: 'short' });
const moment = dateFormatter(language, { dateStyle: 'full', timeStyle: 'medium' });

export class Log {
  /** Calls moved() after the reader or the window has moved, or the window got the focus. pending() gives the reader's changes that wait in the outbox. */
  constructor(scroller, list, moved, pending = () => []) {
    Object.assign(this, { scroller, list, pending });
    this.following = true; // the reader is at the end, and new posts move the list up
    // A post, not a day's heading: that one moves up when older posts of its day come.
    this.anchor = new ScrollAnchor(scroller, () => (this.following && this.isAtEnd() ? [] : this.#posts()));
    renderings.keepPlace = (draw) => this.#keepPlace(draw);
    addEventListener('focus', moved);
    let due = false;
    scroller.addEventListener('scroll', () => {
      if (due) return;
      due = true;
      requestAnimationFrame(() => {
        due = false;
        this.anchor.update(); // a wider list is shorter, which may have pushed the reader to its end
        // The event may be from toEnd(), after which a button or a longer draft has taken room from the list.
        this.following = this.isAtEnd() || this.#hasStayedAtEnd();
        moved();
      });
    }, { passive: true, capture: true }); // scrolling a table sideways may bring a mention into view
    // The keyboard of a phone opens, a draft grows: the end stays in view.
    new ResizeObserver(() => {
      list.style.setProperty('--room', `${scroller.clientWidth}px`);
      if (this.following) this.toEnd();
    }).observe(scroller);
    startPostKeys(list, this.#posts, () => this.#entry());
    this.actions = new Actions(list);
    // A finger can't hover over a reaction to see who it is from: a tap shows that, instead of adding one's own.
    let touched = false;
    list.addEventListener('pointerdown', ({ pointerType }) => (touched = pointerType === 'touch'));
    list.addEventListener('click', (event) => {
      if (!touched || !event.detail || !event.target.closest('.reactions button')) return;
      event.stopPropagation();
      this.actions.openSheet(event.target);
    }, true);
    // Unfolding a post moves the end away without a scroll event. Following it would skip what was unfolded.
    list.addEventListener('click', ({ target, isTrusted }) => {
      if (!isTrusted || !target.closest('.unfold, .folded-post button')) return;
      this.following &&= this.isAtEnd();
      moved();
    });
    addEventListener('beforeprint', () => list.querySelectorAll('.text .unfold').forEach((all) => all.click()));
  }

  above = () => this.scroller.scrollTop;
  height = () => this.scroller.clientHeight;
  isAtEnd = () => this.below() < AT_END;

  below() {
    const pixels = this.scroller.scrollHeight - this.above() - this.height();
    // When the list gets more room, the browser lowers the offset. That must not look like scrolling up.
    if (pixels < 1) this.endOffset = this.above();
    return pixels;
  }

  toEnd() {
    this.following = true;
    this.scroller.scrollTop = this.scroller.scrollHeight;
    this.endOffset = this.above();
  }

  #hasStayedAtEnd = () => this.following && this.above() === this.endOffset;

  /**
   * A bar or the keyboard may have taken room since the last frame. The ResizeObserver would scroll too late
   * for a measurement, which would then count posts as seen that are never painted there.
   */
  #returnToEnd() {
    if (this.below() >= 1 && this.#hasStayedAtEnd()) this.toEnd();
  }

  toStart() {
    this.following = false;
    this.scroller.scrollTop = 0;
  }

  focusFirst() {
    this.#posts()[0]?.focus({ preventScroll: true });
  }

  /** Where the keyboard enters the list, without scrolling it: at the newest post, or else at the first one in view. */
  #entry() {
    const [first] = this.following ? [] : this.inView(true);
    return this.#posts().find((post) => post.dataset.key === first) ?? this.#posts().at(-1);
  }

  /** Shows a post that was looked for. */
  toPost(key) {
    for (const old of this.list.querySelectorAll('.found')) old.classList.remove('found');
    const post = this.#posts().find((child) => child.dataset.key === key || child.collapsed?.includes(key));
    if (!post) return;
    post.querySelector('.table mark')?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
    this.scroller.scrollTop += this.#top(post) - this.height() / 4;
    // The scroll event would tell this only with the next frame. By then, a bar may have pushed the post out.
    this.following = this.above() > 0 && this.below() < 1;
    post.classList.add('found');
    post.focus({ preventScroll: true });
  }

  /** The keys of the rows that are on the screen or have the focus. */
  inUse = () => this.inView().add(this.#focused()?.dataset.key);

  #focused = () => document.activeElement?.closest('#list > .post');

  /** Returns where the reader is, for restore(). */
  place() {
    const focused = this.#focused();
    const posts = this.#posts().filter((row) => !row.matches('.line')); // a line may be gone at the return
    const anchor = posts[this.#firstInView(posts)] ?? posts.at(-1);
    return {
      key: anchor?.dataset.key, top: anchor && this.#top(anchor), following: this.following,
      focused: focused?.dataset.key, usesKeyboard: document.activeElement?.matches(':focus-visible'),
    };
  }

  restore({ key, top, following, focused, usesKeyboard }) {
    const [anchor, row] =
      [key, focused].map((wanted) => this.#posts().find((post) => post.dataset.key === wanted));
    if (following || !anchor) this.toEnd();
    else {
      this.following = false;
      this.scroller.scrollTop += this.#top(anchor) - top;
    }
    // A focused post shows its buttons, which would cover its text on a phone.
    const isFocusLost = row?.matches('.line') && document.activeElement === document.body;
    if (usesKeyboard || isFocusLost) row?.focus({ preventScroll: true });
  }

  /** Shows these rows. What the reader looks at doesn't move. */
  show(rows, context) {
    this.#keepPlace(() => this.#draw(rows, context));
    if (!this.loadingPreviews && !this.list.querySelector('.linked')) return;
    this.loadingPreviews ??= import('./link-previews.js').then(({ LinkPreviews }) => {
      this.previews = new LinkPreviews(context.sender.board, this.list, (draw) => this.#drawPreviews(draw));
    }, console.warn);
    this.previews?.show();
  }

  /**
   * Draws the previews of links, which arrive after the conversation has opened. If the view is still as it
   * opened, it is positioned again, so that the previews don't push the first new posts out of it.
   */
  #drawPreviews(draw) {
    const line = this.list.querySelector('.new');
    const isFirstLook = this.following && this.list.lastChild === this.lastAtStart && line && this.#top(line) >= 0;
    this.#keepPlace(draw);
    if (isFirstLook) this.start();
  }

  #keepPlace(draw) {
    this.anchor.keep(draw);
    if (this.following) this.toEnd();
  }

  #draw(rows, context) {
    const changes = this.pending();
    const changed = rows.map((row) => (row.post ? { ...row, post: withChanges(row.post, changes, context.me) } : row));
    let isHeldUp = false; // true from the first unsent post with files on: the later ones wait for its upload
    arrange(this.list, changed, (row) => create(row, context), (child, row) => {
      try {
        update(child, row, context);
      } catch (error) {
        console.error(error);
        showUnformatted(child, row);
      }
      // A class, since with a sibling selector Chromium restyles the whole list when its first post changes.
      if (row.entry) child.classList.toggle('held-up', (isHeldUp ||= Boolean(child.querySelector('.files'))));
      if (row.entry?.uploads) showUploadState(child, row.entry, context.sender);
      if (row.post) this.actions.set(child, () => (row.collapsed || row.post.pending?.operation === 'delete' ? {} : context.actions(row.post)));
    });
    // The list always has one stop. Which post that is gets decided when Tab is pressed.
    const newest = this.#posts().at(-1);
    if (newest && !this.list.querySelector('.post[tabindex="0"]')) newest.tabIndex = 0;
    this.scroller.tabIndex = newest ? -1 : 0;
  }

  /** The first look at a conversation: the newest posts, or the first new one if not all new ones fit. */
  start() {
    this.toEnd();
    this.lastAtStart = this.list.lastChild;
    const line = this.list.querySelector('.new');
    if (!line || this.#top(line) >= 0) return;
    this.scroller.scrollTop += this.#top(line) - this.height() / 5;
    this.following = false;
  }

  /** The key of the last post that is on the screen. */
  lastSeen() {
    this.#returnToEnd();
    const end = this.height() + 8;
    const posts = this.#posts();
    const firstBelow = bisect(posts, (child) => this.#top(child) + Math.min(child.offsetHeight, 80) > end);
    return posts[firstBelow - 1]?.dataset.key;
  }

  /** The keys of the posts on the screen. `needsBeginning` omits one of which only the end shows. */
  inView(needsBeginning = false) {
    this.#returnToEnd();
    const posts = this.#posts();
    const firstBelow = bisect(posts, (child) => this.#top(child) >= this.height());
    const shown = posts.slice(this.#firstInView(posts), firstBelow);
    if (needsBeginning && shown.length > 1 && this.#top(shown[0]) < -1) shown.shift();
    return new Set(shown.map((child) => child.dataset.key));
  }

  /**
   * What the screen shows of a post: the `beginning` of its text, and its `mention` of the reader.
   * That is undefined if none is drawn. `isShortened`: the text has a button that shows the rest.
   */
  sightOf(key) {
    const post = this.list.querySelector(`:scope > [data-key='${key}']`);
    const { top, bottom } = this.scroller.getBoundingClientRect();
    const shows = (node) => {
      const box = node.getBoundingClientRect();
      const { left, right } = (node.closest('.table, pre') ?? post).getBoundingClientRect(); // these scroll sideways
      const middle = box.left + box.width / 2;
      return middle >= left && middle <= right && box.top >= top - 1 && box.top + Math.min(box.height, FIRST_LINE) <= bottom + 1;
    };
    const marks = [...post.querySelectorAll('.text mark')];
    return {
      beginning: shows(post.querySelector('.text') ?? post),
      mention: marks.length ? marks.some(shows) : undefined,
      isShortened: Boolean(post.querySelector('.unfold')),
    };
  }

  /** Shows all of a shortened post, and keeps its beginning in place. */
  unfoldText(key) {
    this.list.querySelector(`:scope > [data-key='${key}'] .text`)?.unfold();
    this.following &&= this.isAtEnd();
  }

  /** Scrolls down to a post's first mention of the reader, if that is below the screen. */
  toMention(key) {
    const mark = this.list.querySelector(`:scope > [data-key='${key}'] .text mark`);
    if (!mark || this.#top(mark) + mark.offsetHeight <= this.height()) return;
    this.scroller.scrollTop += this.#top(mark) - this.height() / 2;
    this.following = this.below() < 1;
  }

  #posts = () => [...this.list.querySelectorAll('.post:not(.waiting)')];

  #firstInView = (posts) => bisect(posts, (post) => this.#top(post) + post.offsetHeight > 0);

  #top(child) {
    return child.getBoundingClientRect().top - this.scroller.getBoundingClientRect().top;
  }
}

/** The reader, unless the board says that the post doesn't mention them: their name may have been somebody else's. */
const highlightedUser = (post, { me }) => (post?.mencoes?.includes(me) === false ? '' : me);

const isAccepted = (post, { question }) => Boolean(post) && post.seq === question?.accepted;

/**
 * Whether the user may tick a post's checkboxes. An accepted answer is excluded, because a tick is an edit,
 * which would withdraw the acceptance. The cheap search for brackets comes first, since it rules out most
 * posts.
 */
const mayTick = (post, context) => /\[[ xX]\] /.test(post?.message ?? '') && post.pending?.operation !== 'delete'
  && !isAccepted(post, context) && Boolean(context.actions(post).edit);

function update(child, row, context) {
  if (row.kind === 'day') patch(child, { textContent: dayName(row.time) }); // yesterday was called today
  if (row.kind === 'beginning') patch(child, { textContent: say(context.isChannel && !context.isGroup ? 'beginChannel' : 'beginPerson', { name: context.name }) + context.period });
  if (row.line) {
    showThreadLine(child, row, context);
    return namePost(child);
  }
  if (!('first' in row)) return;
  child.collapsed = row.collapsed;
  child.classList.toggle('collapsed', Boolean(row.collapsed));
  if (row.collapsed) return showCollapsed(child, row.collapsed.length);
  const { post } = row;
  if (isFolded(post)) return showFolded(child, row, context);
  const marks = post && [context.isPinned(post), context.isSaved(post), context.linkToReplies(post), context.isByStaff(post),
    isByTeacher(post), isByGuest(post), context.hasAskedAnonymously(post), Boolean(context.question),
    isAccepted(post, context) && acceptanceOf(context.question)];
  child.classList.toggle('accepted', isAccepted(post, context));
  child.classList.toggle('first', row.first || Boolean(marks?.[0] || marks?.[1] || child.wasFolded));
  const text = post ? post.message : row.entry.text;
  const called = text && timesCalled(text, highlightedUser(post, context), context.people, post?.todos); // other names may become known
  const number = post ? post.responde : row.entry.reply;
  const answered = number && context.answered(number);
  const names = [row.author, answered?.src ?? answered?.user, ...Object.values(post?.reacoes ?? {}).flat().filter(hasName)].map(displayName);
  names.push(...(post?.mencoes ?? []).map(displayName), text?.includes('@') && `${context.handles}`);
  if (post?.enquete && child.querySelector('.poll')) pollOf(post, context, child.querySelector('.poll'));
  const channels = text?.includes('#') && context.channels.size;
  const version = JSON.stringify([mayTick(post, context), post?.isStandIn, post?.isCut, new Date(row.time * 1000).getTimezoneOffset(),
    post?.editada, post?.pending?.id, post?.deleted, called, post?.reacoes, post?.contagens_reacoes, context.archived, answered && [answered.editada, answered.deleted, isFolded(answered), isByTeacher(answered)], marks, names, channels, hueOf(row.author)]);
  if (child.dataset.version === version) return;
  child.dataset.version = version;
  child.style.setProperty('--hue', hueOf(row.author));
  const focused = child.contains(document.activeElement) && document.activeElement.dataset.action;
  if (child.wasStandIn) child.querySelector('.files')?.remove(); // an excerpt may lack some files
  child.wasStandIn = post?.isStandIn;
  const [files, actions] = ['.files, .poll', '.actions'].map((kept) => child.querySelector(kept)); // a video may be playing
  setChildren(child, [...content(row, context, files, child.querySelector('.text'), child.querySelector('.linked')), ...(actions && !post.deleted ? [actions] : [])]);
  namePost(child);
  if (focused) ([...child.querySelectorAll('[data-action]')].find((each) => each.dataset.action === focused) ?? child).focus({ preventScroll: true });
}

let lastId = 0;

/** A screen reader says the header of a post that gets the focus, and then its content. */
function namePost(post) {
  const parts = post.querySelectorAll(':scope > :not(.face, .actions, .poll), .poll > .option');
  const [name, ...content] = [...parts].map((part) => (part.id ||= `part-${++lastId}`));
  patch(post, { 'aria-labelledby': name, 'aria-describedby': content.join(' ') });
}

function showFolded(child, row, context) {
  child.classList.add('collapsed');
  child.wasFolded = true; // the post above may stay folded, so this one needs its own header
  if (child.dataset.version !== 'folded') {
    child.dataset.version = 'folded';
    const button = element('button', { type: 'button', className: 'plain' }, sayOfFolding('unfold'));
    child.replaceChildren(element('p', { className: 'folded-post muted' }, sayOfFolding('folded'), button));
    namePost(child);
  }
  child.querySelector('.folded-post button').onclick = () => {
    unfold(row.post);
    update(child, row, context);
    child.focus({ preventScroll: true });
  };
}

function showCollapsed(child, count) {
  if (child.dataset.version === `${count}`) return;
  child.dataset.version = count;
  child.replaceChildren(element('p', { className: 'text muted' }, icon(DRAWINGS.delete), say('deletedMany', { number: count })));
  namePost(child);
}

/** Like replaceChildren(), but a child that stays is never detached: a video would leave full screen and lose the focus. */
function setChildren(parent, children) {
  for (const old of [...parent.children]) if (!children.includes(old)) old.remove();
  children.forEach((child, index) => parent.children[index] === child || parent.insertBefore(child, parent.children[index] ?? null));
}

/** The last resort for a post that can't be rendered: it must not keep the posts after it off the screen. */
function showUnformatted(child, { author, post, entry }) {
  child.classList.add('first');
  const text = element('div', { className: 'text', dir: 'auto' }, post?.message ?? entry?.text ?? '');
  child.replaceChildren(element('header', {}, element('bdi', { className: 'who' }, displayName(author)), ...badgeOf(post)), text);
  namePost(child);
}

function create(row) {
  if (row.kind === 'day') return element('h2', { className: 'day' });
  if (row.kind === 'new') return element('div', { className: 'new', role: 'separator', 'aria-label': say('newPosts') }, say('newPosts'));
  if (row.kind === 'beginning') return element('p', { className: 'beginning muted', dir: 'auto' });
  const post = element('article', { className: `post ${row.kind}`, tabIndex: -1 }); // a tap selects it, and shows the buttons
  return post;
}

/** The text that a row shows: without its files' lines, and without the mention with which a reply begins. */
function shownText({ post, entry }, context) {
  const files = (post ? post.arquivos : entry.files) ?? [];
  const number = post ? post.responde : entry.reply;
  const typed = post ? (post.enquete?.pergunta ?? captionOf(post)) : entry.text;
  const answered = number && context.isChannel ? context.answered(number) : undefined;
  const [, rest] = splitMention(typed, answered?.user, post);
  return post && isReminder(post) ? withFullLink(typed) : rest.trim() || files.length ? rest : typed;
}

const blocksOf = (text, hasTitle) => (hasTitle ? questionBlocks(text) : blocks(text));

/** Ticks or clears a post's checkbox. It starts from the text in the outbox, so that earlier ticks stay. */
function tickBox(post, box, hasTitle, context) {
  const { sender, me } = context;
  const { message: old } = withChanges(post, sender.outbox.changes(), me);
  const message = withTick(old, box, (each) => blocksOf(shownText({ post: { ...post, message: each } }, context), hasTitle));
  if (message !== old) sender.change('edit', post, { message }, { tick: { old, place: place(post) } });
}

/**
 * Returns a row's content. The last three arguments are elements from the row's previous drawing, if it had
 * them: `shown` has the post's files or its poll, `oldText` its text, and `oldBox` is its `linkBox`.
 */
function content(row, context, shown, oldText, oldBox) {
  const { post } = row;
  const files = (post ? post.arquivos : row.entry.files) ?? [];
  const number = post ? post.responde : row.entry.reply;
  const text = shownText(row, context);
  const time = new Date(row.time * 1000);
  const name = displayName(row.author);
  const hasTitle = Boolean(context.question) && !number;
  const tick = mayTick(post, context) && ((box) => tickBox(post, box, hasTitle, context));
  const note = post?.pending ? { edit: 'editWaiting', delete: 'deleteWaiting' }[post.pending.operation] : post?.edited && 'edited';
  const words = post?.deleted ? [element('p', { className: 'text muted' }, say('deleted'))] : text || !files.length ? [body(text, { ...context, me: highlightedUser(post, context), withAll: post?.todos, named: post?.mencoes, hasTitle, tick }, oldText)] : [];
  return [
    avatar(row.author, post),
    element('header', {},
      post?.anonymous || row.entry?.isAnonymous ? element('i', { className: 'who' }, name) :
      element('button', { type: 'button', className: 'who', title: row.author, tabIndex: -1, dir: 'auto', 'aria-haspopup': 'dialog', 'data-user': row.author, 'data-bot': Boolean(post?.bot && !post.dono) }, name),
      ...botTag(post), ...badgeOf(post, post && context.isByStaff(post)),
      element('time', { dateTime: time.toISOString(), title: moment.format(time) }, hour.format(time)),
      ...importedTag(post),
      isAccepted(post, context) ? acceptanceTag(context.question) : '',
      ...(post && context.isPinned(post) ? [element('span', { className: 'pin-mark' }, icon(DRAWINGS.pin), say('pinned'))] : []),
      post && context.isSaved(post) ? element('span', { className: 'pin-mark saved' }, icon(DRAWINGS.savePost), say('saved')) : '',
    ),
    ...(number && number !== context.chainRoot && !post?.deleted ? [quote(number, context)] : []),
    ...words,
    ...(files.length ? [shown ?? filesOf(files, context.me, !post)] : []),
    ...(post?.enquete ? [pollOf(post, context, shown)] : []),
    ...words.flatMap((each) => linkBox(each, context, oldBox)),
    // A checklist keeps this line free, or the first tick would move the boxes under the finger.
    ...(note || tick ? [element('p', { className: 'muted edited' }, note ? say(note) : '')] : []),
    ...(post?.reacoes ? [reactions(post, context)] : []),
    ...(post && context.linkToReplies(post) ? [replies(post, context)] : []),
    ...(row.kind === 'waiting'
      ? [element('p', { className: 'state muted' }, ...waitingLabel(() => context.sender.cancel(row.entry)))]
      : []),
  ];
}

/** If a text links to posts of this board, returns the box in which `link-previews.js` shows them. */
function linkBox(text, { here }, old) {
  const links = [...text.querySelectorAll('a:not([target])')].filter(({ hash }) => /\/\d/.test(hash));
  return links.length ? Object.assign(old ?? element('div', { className: 'linked' }), { links, here }) : [];
}

/** One line of the post that this one answers. */
function quote(number, { answered, look, me }) {
  const post = answered(number);
  const author = post?.src ?? post?.user ?? '';
  const words = !post ? '…' : post.deleted ? say('deleted') : renderedExcerpt(post, EXCERPT);
  const result = element('button', { type: 'button', className: 'plain quote', onclick: () => look(number) },
    ...shieldOf(post), ...(author ? [element('b', {}, element('bdi', {}, displayName(author))), ' '] : []), element('span', { dir: 'auto' }, words));
  result.style.setProperty('--hue', hueOf(author));
  result.classList.toggle('mine', author === me);
  return result;
}

/** The link to a post's reply chain. */
function replies(post, { linkToReplies }) {
  const { href, count, hasDraft } = linkToReplies(post);
  return element('a', { className: 'replies', href, 'data-action': 'replies' }, icon(DRAWINGS.showChain),
    count ? say('replies', { number: count }) : '', hasDraft ? draftMark() : '');
}

function reactions(post, { me, react, archived, hasAskedAnonymously }) {
  const chips = Object.entries(post.reacoes).map(([emoji, names]) => {
    const chip = element('button', { type: 'button', className: 'plain', 'aria-pressed': names.includes(me), onclick: () => react(post, emoji) }, inColor(emoji), element('span', {}, reactionCount(post, emoji)));
    labelChip(chip, post, emoji);
    chip.dataset.action = emoji;
    chip.disabled = archived || hasAskedAnonymously(post) || (post.src === me && post.dst !== me);
    return chip;
  });
  return element('div', { className: 'reactions' }, ...chips);
}

/** A text that is no post, such as a topic, formatted like one. */
export const renderText = (text, board, here) =>
  body(text, { me: board.user, people: board.people, channels: board.labels(here), handles: here?.[0] === '#' ? handleNames() : [] });

/** A text that can't be formatted is shown as it was typed, and its post keeps its files and reactions. */
function body(text, context, old) {
  try {
    const fresh = formatted(text, context, old?.isUnfolded);
    return old?.source === text && old.unrendered === fresh.unrendered ? old : render(fresh); // the old one has the reader's selection and scroll positions
  } catch (error) {
    console.error(error);
    return element('div', { className: 'text', dir: 'auto' }, text);
  }
}

function formatted(text, context, isUnfolded) {
  const result = element('div', { className: 'text', dir: direction(text), source: text, isUnfolded });
  const all = withCheckboxes(blocksOf(text, context.hasTitle));
  const short = isUnfolded ? all : shortened(all);
  const fill = (visible) => {
    result.replaceChildren(...shown(visible, context));
    result.unrendered = result.innerHTML;
  };
  fill(isUnfolded ? all : short.map(foldedCode));
  if (short !== all && !result.lastChild?.querySelector?.('.unfold')) {
    result.append('… ', element('button', { type: 'button', className: 'plain unfold' }, say('showAll')));
  }
  result.unfold = () => {
    result.isUnfolded = true;
    fill(all);
    render(result);
  };
  for (const button of result.querySelectorAll('.unfold')) {
    button.onclick = () => {
      result.unfold();
      result.closest('.post')?.focus({ preventScroll: true });
    };
  }
  return result;
}

function shown(all, context, parts = partsFor(context.me, context.people, context.withAll, context.named, context.handles)) {
  const result = [];
  let lists = []; // those that are open, from the outermost
  for (const block of all) {
    if (block.kind === 'table') {
      result.push(tableOf(block, (text, masked) => shown([{ kind: 'text', text, masked }], context, parts)));
      lists = [];
      continue;
    }
    const isCode = block.kind === 'code' || block.kind === 'typed';
    const inside = parts(block).flatMap((part) => (isCode ? part : linkChannels(part, context.channels).flatMap(linkMailAddresses))).flatMap(inline);
    if (block.kind !== 'item') lists = [];
    if (block.kind === 'text') result.push(...inside);
    else if (block.kind === 'formula') result.push(element('div', {}, ...inside));
    else if (block.kind === 'heading') result.push(element('h3', { className: 'heading', dir: direction(block.text) }, ...inside));
    else if (block.kind === 'rule') result.push(element('hr'));
    else if (block.kind === 'typed') result.push(element('div', { className: 'code', dir: 'auto' }, ...inside));
    else if (block.kind === 'quote') result.push(element('blockquote', { dir: direction(block.text) }, ...inside));
    else if (block.kind === 'code') result.push(codeBlock(block, inside));
    else listFor(block, lists, result).append(item(block, inside, context.tick));
  }
  for (const list of result.filter((each) => each.level >= 0)) list.dir = lineDirection(list.textContent);
  return result;
}

const isNumbered = (mark) => /^\w/.test(mark);

/** Returns the list to which an item belongs. A new one goes into the item above it, or else into `top`. */
function listFor({ mark, depth }, lists, top) {
  const [level, name] = [Math.min(4, Math.ceil(depth / 2)), isNumbered(mark) ? 'ol' : 'ul'];
  while (lists.at(-1)?.level > level) lists.pop();
  if (lists.at(-1)?.level === level && lists.at(-1).localName !== name) lists.pop();
  if (lists.at(-1)?.level === level) return lists.at(-1);
  const list = element(name, { level, role: 'list' }); // Safari drops the role of a list without markers
  list.style.setProperty('--depth', lists.length ? 0 : level); // no item above indents it
  if (lists.length) lists.at(-1).lastChild.append(list);
  else top.push(list);
  lists.push(list);
  return list;
}

/** The mark of an item is text, so that it is copied with the rest. */
function item({ mark, text, box }, inside, tick) {
  const sign = element('span', { 'aria-hidden': !isNumbered(mark) }, mark);
  const words = element('span', { dir: direction(text) }, ...inside);
  if (!box) return element('li', { className: '-*'.includes(mark[0]) ? 'dash' : '' }, sign, words);
  return element('li', { className: isNumbered(mark) ? 'task' : 'task unnumbered' }, sign, checkbox(box, words.textContent, tick), words);
}

/**
 * Returns a checklist's checkbox, which is disabled without `tick`. Its label widens the target for a finger.
 * The label also has the brackets as they were typed, so that copying the text includes them.
 */
function checkbox({ index, isTicked, typed }, name, tick) {
  const input = element('input', { type: 'checkbox', checked: isTicked, disabled: !tick, 'aria-label': name, 'data-action': `tick ${index}` });
  input.onchange = () => tick({ index, isTicked: input.checked });
  return element('label', {}, input, element('span', { 'aria-hidden': true }, typed));
}

const STYLES = Object.entries({ mention: 'mark', named: 'b', code: 'code', bold: 'strong', italic: 'em', struck: 's' });

function inline(part) {
  let result = part.formula && !part.href ? formula(part.text) : part.text;
  if (part.handle) result = element('button', { type: 'button', className: 'plain handle', 'aria-haspopup': 'dialog', 'data-handle': part.handle }, result);
  else if (part.href?.[0] === '#') result = element('a', { href: part.href, className: 'channel' }, result);
  else if (part.href && onThisPage(part.href)) result = element('a', { href: onThisPage(part.href) }, result);
  else if (part.href) result = element('a', { href: part.href, title: part.href, target: '_blank', rel: 'noopener noreferrer nofollow' }, result);
  for (const [style, name] of STYLES) if (part[style]) result = element(name, {}, result);
  return part.host ? [result, ' ', element('bdi', { className: 'host muted', dir: 'ltr' }, `(${part.host})`)] : [result];
}

function dayName(time) {
  const date = new Date(time * 1000);
  const days = Math.round((new Date().setHours(0, 0, 0, 0) - new Date(date).setHours(0, 0, 0, 0)) / 86400000);
  if (days === 0) return say('today');
  if (days === 1) return say('yesterday');
  const year = date.getFullYear() === new Date().getFullYear() ? undefined : 'numeric';
  return dateFormatter(language, { weekday: 'long', day: 'numeric', month: 'long', year }).format(date);
}
