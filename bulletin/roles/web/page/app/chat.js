// Connects the parts: what happens on the board, and what the person does, goes to what shows it.

import { Refused, ignoreRefusal, write } from '../api/ask.js';
import { retryNow } from '../api/backoff.js';
import { Stream } from '../api/stream.js';
import { address, parseAddress, postAddress } from '../basics/address.js';
import { copy, find } from '../basics/dom.js';
import { navigate, onNavigation } from '../basics/navigation.js';
import { publicUrl } from '../basics/page-url.js';
import { say } from '../basics/sentences.js';
import { joined, local, onChange } from '../basics/storage.js';
import { Account } from '../features/account/account.js';
import { PrivacyNotice } from '../features/account/privacy.js';
import { moment } from '../features/channels/settings.js';
import { Topic } from '../features/channels/topic.js';
import { Composer, notice } from '../features/composer/composer.js';
import { MentionHint } from '../features/composer/mention-hint.js';
import { Unsent } from '../features/composer/unsent.js';
import { Conversation } from '../features/conversation/conversation.js';
import { Log } from '../features/conversation/log.js';
import { openCard } from '../features/conversation/person-card.js';
import { openSheet } from '../features/conversation/sheet.js';
import { GroupMembers } from '../features/groups/members.js';
import { NewMessage } from '../features/groups/new-message.js';
import { say as sayOfGroups } from '../features/groups/sentences.js';
import { Inbox } from '../features/inbox/inbox.js';
import { Search, placeOf } from '../features/inbox/search.js';
import { createPoll } from '../features/polls/create.js';
import { say as sayOfCatchUp } from '../features/sidebar/sentences.js';
import { Sidebar, createChannel } from '../features/sidebar/sidebar.js';
import { ThreadButtons } from '../features/threads/buttons.js';
import { Overview } from '../features/threads/overview.js';
import { ThreadPane } from '../features/threads/pane.js';
import { say as sayOfThreads } from '../features/threads/sentences.js';
import { captionOf } from '../model/caption.js';
import { withLines } from '../model/files.js';
import { splitMention, withMention, withoutMention } from '../model/formatting/mention.js';
import { excerpt, plainText } from '../model/formatting/plain.js';
import { isPermanent } from '../model/mute-durations.js';
import { isSamePost, targetOf, withChanges } from '../model/pending.js';
import { place } from '../model/posts.js';
import { Loader } from '../state/loader.js';
import { Store } from '../state/store.js';
import { markUnread, saveReadPositions } from '../state/unread/read-positions.js';
import { Outbox } from '../state/writing/outbox.js';
import { speak } from '../widgets/attention.js';
import { boardName } from '../widgets/board-name.js';
import { chooseEmoji } from '../widgets/emojis.js';
import { spokenAuthor } from '../widgets/people/badge.js';
import { retryFiles } from '../widgets/posts/pictures.js';
import { question, reason } from '../widgets/question.js';
import { toast } from '../widgets/toast.js';
import { noteServedBuild } from './new-build.js';

const PATIENCE = 2500; // ms without a connection before the page mentions it
const RETRY_FILES = 30000; // ms
const OWNED = 590; // seconds in which a post can be changed without a password; the board's clock may be a little ahead
const NEED_SECRET = ['edit', 'delete']; // without a password, it proves who wrote the post
const NO_ACCESS = ['sem_permissao', 'nao_autorizado', 'canal_inexistente', 'usuario_inexistente', 'usuario_removido'];
const HAS_SYMBOL = /[\u2000-\uffff]/; // as every emoji has

export class Chat {
  constructor(user) {
    this.user = user;
    this.board = new Store(user);
    this.outbox = new Outbox(user, {
      send: (entry) => (entry.operation ? this.#sendChange(entry) : this.#send(entry)),
      sent: (entry, answer) => (entry.operation ? this.#changeSent(entry, answer) : this.#sent(entry)),
      refused: (entry, error) => this.#refused(entry, error),
    });
    this.unsent = new Unsent(user, find('unsent'), () => this.composer.focus());
    this.loader = new Loader(this.board, () => this.#startAnew());
    this.account = new Account(this.board, () => {
      this.stream.open();
      return this.loader.reloadLists();
    });
    this.topic = new Topic(this.board, this.account, () => this.conversation?.show(), (post) => this.#look(post), () => this.conversation?.posts.items ?? []);
    this.privacy = new PrivacyNotice(this.account);
    this.search = new Search(this.board, () => this.conversation?.name, (post) => this.#look(post));
    this.inbox = new Inbox(this.board, {
      current: () => this.conversation?.name,
      repliedTo: (post) => this.#repliedTo(post),
      open: (post) => {
        this.sidebar.drawer(false);
        this.#look(post);
      },
      loadSettings: () => this.loader.reloadSettings(),
      changed: () => this.show(),
    });
    this.members = new GroupMembers(this.board, find('group-open'), () => this.loader.reloadSettings());
    this.newMessage = new NewMessage(this.board, find('new-message-open'), {
      reload: () => this.loader.reloadLists(),
      go: (name) => {
        this.go(name);
        this.sidebar.chosen();
      },
    });
    this.hint = new MentionHint(this.board, find('mention-hint'), find('text'));
    this.threads = new ThreadPane(this.board, this.outbox, () => this.show());
    this.threadButtons = new ThreadButtons(this.board, {
      change: (operation, root, fields) => this.#change(operation, root, fields),
      pending: this.outbox.changes,
    });
    this.conversation = null;
    this.problem = '';
    this.offline = false;
    this.isLoaded = false;
    this.postHash = null; // the address that was opened last, if it is a post's
    this.log = new Log(find('scroller'), find('list'), () => this.conversation?.moved(), this.outbox.changes);
    this.sidebar = new Sidebar(this.board, this.account, { current: () => this.conversation?.name, go: (name) => this.go(name), ready: () => this.composer.focus() });
    this.composer = new Composer(user, {
      send: (name, text, more) => this.#write(name, text, more),
      save: (edit) => this.#saveEdit(edit),
      people: () => this.board.othersIn(this.conversation?.name ?? ''),
      recent: () => this.conversation?.posts.items.map((post) => post.src ?? post.user).reverse() ?? [],
      mayMentionAll: () => Boolean(this.topic.settings.pode_todos),
      channels: (typed) => this.board.namedChannels().map((channel) => (channel === typed ? channel : this.board.shown(`#${channel}`).slice(1))),
      chainRoot: () => this.conversation?.chain?.root,
      editLast: () => this.#editLast(),
      typed: () => this.#previewMentions(),
      latest: (post) => this.conversation?.answered(place(post)),
    });
    this.#listen();
    this.#lost();
    this.route();
    this.stream = new Stream(user, (message) => this.#receive(message));
    saveReadPositions(this.board);
  }

  #listen() {
    onNavigation(() => this.route());
    find('list').addEventListener('click', ({ target }) => target.closest('a')?.href === location.href && this.route()); // no hashchange follows
    find('list').addEventListener('click', ({ target }) => {
      const { user, bot } = target.closest('.who')?.dataset ?? {};
      if (user) openCard(user, bot === 'true', this.topic.settings.papel ?? {});
    });
    this.board.onChange((change) => this.#follow(change));
    onChange((key) => {
      if (key === this.board.marks.key || key === this.board.marks.threadsKey) this.board.reload();
      else if (!key.startsWith(this.outbox.prefix)) return;
      else this.conversation?.show();
      this.show();
    });
    document.addEventListener('visibilitychange', () => document.hidden || this.conversation?.moved());
    setInterval(() => document.hidden || retryFiles(false, () => this.conversation?.show()), RETRY_FILES);
    document.addEventListener('close', () => this.conversation?.moved(), true); // of a dialog
    new MutationObserver(() => this.conversation?.moved()).observe(find('conversation'), { attributeFilter: ['inert'] });
    find('password').onclick = () => this.account.changePassword(() => {
      this.conversation?.show();
      this.show();
    });
    document.addEventListener('keydown', (event) => this.#key(event));
    find('newest').onclick = () => (this.conversation.hasSkipped() && (this.conversation.chain || !this.conversation.hold.isOn) ? this.#start() : this.conversation.toNewest());
    find('new-poll').onclick = () => this.#createPoll();
    find('keys-open').onclick = () => find('keys').showModal();
    for (const dialog of document.querySelectorAll('dialog')) {
      dialog.addEventListener('close', () => {
        // Chromium gives the focus back to the field, but what is typed there gets lost until it has the focus anew.
        const { activeElement } = document;
        activeElement.blur();
        activeElement.focus();
      });
    }
  }

  #key(event) {
    const { key } = event;
    const pages = { PageUp: -1, PageDown: 1 }[key];
    const steps = event.altKey && { ArrowUp: -1, ArrowDown: 1 }[key];
    const isK = /^[ -~]$/.test(key) ? key.toLowerCase() === 'k' : event.code === 'KeyK' && !event.altKey; // by position, if the layout isn't Latin; AltGr types a letter
    if (document.querySelector('dialog[open]')) return;
    if ((event.ctrlKey || event.metaKey) && isK) this.sidebar.search();
    else if (steps) {
      const names = this.sidebar.names();
      const next = names[names.indexOf(this.conversation?.name) + steps];
      if (next) this.go(next);
    } else if (key === 'Home' && event.target === find('scroller')) {
      this.conversation?.toBeginning();
    } else if (pages && event.target === find('text')) {
      if (find('scroller').hidden) this.threads.scrollBy(pages * 0.85);
      else find('scroller').scrollBy({ top: pages * 0.85 * this.log.height() });
    } else if (key === 'Escape') {
      if (!this.sidebar.drawer(false)) {
        if (this.conversation?.chain) find('chain-back').click();
        else this.conversation?.toNewest();
        find('text').focus();
      }
    } else return;
    event.preventDefault();
  }

  // The board's events

  #receive({ kind, data }) {
    if (kind === 'opened') this.board.here.clear();
    else if (kind === 'build') noteServedBuild(data);
    else if (kind === 'lost') this.#lost();
    else if (kind === 'present') this.board.apply({ event: 'present', ...data });
    else if (kind === 'changes') {
      if (this.losing) this.#connected();
      this.loader.follower.receive(data);
    }
  }

  /** Passes a change of the store on to the parts that show it. */
  #follow(change) {
    const { event, post, isNew, missed } = change;
    const { board, conversation } = this;
    for (const part of [conversation, this.threads, this.topic, this.search, this.inbox]) part?.follow(change);
    if (isNew && !missed && !post.imported && !document.hidden && conversation?.name === placeOf(post, this.user) && (post.src ?? post.user) !== this.user) {
      speak(`${spokenAuthor(post)}: ${plainText(post)}`);
    }
    if (event === 'settings') find('password').hidden = false; // it is known now whether the dialog has to ask for the old one
    if (event === 'loaded') {
      this.isLoaded = true;
      this.outbox.flush();
    }
    if (['loaded', 'channels', 'channel', 'settings', 'people'].includes(event) && board.ready) {
      const isKnown = this.isLoaded || (conversation?.name ?? this.#addressed()?.name ?? local.get(`last/${this.user}`))?.[0] !== '@'; // a channel need not wait for the people
      if (conversation && board.isGroup(conversation.name) && !board.exists(conversation.name)) history.replaceState(null, '', '#'); // the user has left it
      if (isKnown && !(conversation && board.exists(conversation.name) && conversation.isThreaded === board.isThreaded(conversation.name))) this.route();
    }
    this.show();
  }

  #lost() {
    this.board.isOffline = true;
    this.losing ??= setTimeout(() => {
      this.offline = true;
      this.show();
    }, PATIENCE);
  }

  #connected() {
    clearTimeout(this.losing);
    this.losing = null;
    this.offline = this.board.isOffline = false;
    retryNow();
    retryFiles(true, () => this.conversation?.show());
    this.show();
  }

  /** The board was set up anew: what this page knows of the old one is worth nothing. */
  #startAnew() {
    const edits = this.composer.forgetPosts().map((edit) => ({ id: this.outbox.newId(), time: Date.now(), name: this.#conversationOf(edit.target), edit }));
    for (const entry of [...this.outbox.withdraw(this.loader.boardId), ...edits]) this.#keepUnsent(entry, say('boardReplaced'));
    this.board.marks.clear();
    location.reload();
  }

  /** The author of the post that this one replies to, if the open conversation has it. */
  #repliedTo({ channel, responde }) {
    if (!responde || this.conversation?.name !== `#${channel}`) return undefined;
    return this.conversation.posts.items.find((post) => post.seq === responde)?.user;
  }

  #previewMentions() {
    this.hint.preview(find('text').value, this.topic.settings.pode_todos === false);
  }

  /** Points out mentions that reach nobody, except the one that the page puts before a reply. */
  #checkMentions({ to, text, reply }) {
    const answered = reply && this.conversation.answered(reply);
    this.hint.check(to, answered ? splitMention(text, answered.user)[1] : reply ? withoutMention(text) : text);
  }

  // Writing

  #enqueue(entry) {
    this.outbox.add({ ...entry, board: this.loader.boardId || undefined });
    setTimeout(() => this.show(), PATIENCE + 100);
  }

  #write(name, text, more) {
    this.#enqueue({ to: name, text, ...more });
    if (name[0] === '@') this.board.see(name, 0); // from now on there is a conversation
    if (this.conversation?.name !== name) return;
    this.problem = '';
    this.conversation.readTo = null;
    this.conversation.show();
    this.conversation.toNewest();
    if (!more.reply) this.threads.toNewest();
  }

  /** The buttons of a post. Each gets the element that was pressed. */
  #actions(post) {
    const { name, archived, chain } = this.conversation;
    const { pins, onlyReads, moderates } = this.topic;
    const isMine = this.#isMine(post);
    const inChannel = post.type === 'channel';
    const writes = !archived && !onlyReads && !this.#isRemoved(name);
    const pinned = pins.has(post);
    const link = (more) => this.#postAddress({ name, post: place(post), ...more });
    const offered = {
      react: !archived && (inChannel || post.dst === this.user) && ((anchor) => chooseEmoji(anchor, (emoji) => this.#reactWithTyped(post, emoji))),
      reply: writes && (() => this.composer.answer(post)),
      showChain: inChannel && post.responde && !chain && (() => navigate(link({ chain: true }))),
      copyLink: () => this.#copy(publicUrl() + link(), 'linkCopied'),
      copyText: captionOf(post) && (() => this.#copy(captionOf(post), 'copied')),
      markUnread: !chain && this.#mayBeUnread(post) && (() => markUnread(this.board, name, post.seq)),
      [pinned ? 'unpin' : 'pin']: inChannel && pins.mayPin && (() => this.#report(pins.set(post, !pinned))),
      edit: writes && isMine && !post.enquete && (() => this.#edit(post)),
      delete: !archived && (isMine || (inChannel && moderates)) && (() => this.#delete(post)),
    };
    const actions = Object.fromEntries(Object.entries(offered).filter(([, act]) => act));
    const react = (emoji, remove) => this.#react(post, emoji, remove);
    return { ...actions, moreActions: (anchor) => openSheet({ post, me: this.user, anchor, actions, react }) };
  }

  #mayBeUnread({ src, user, channel, imported }) {
    return (src ?? user) !== this.user && !imported && !this.board.archived.has(channel) && !this.board.isMuted(channel);
  }

  #copy(text, confirmation) {
    toast(say(copy(text) ? confirmation : 'notCopied'));
  }

  /** Says why, if the board refuses a request. An earlier refusal goes away. */
  #report(request) {
    this.problem = '';
    this.show();
    return request.catch((error) => {
      this.problem = reason(error);
      this.show();
    });
  }

  /** Whether this person may change a post: with a password always, else for some minutes from the browser that sent it. */
  #isMine(post) {
    if ((post.src ?? post.user) !== this.user) return false;
    return this.account.proven || (this.outbox.isMine(post) && post.recebido > Date.now() / 1000 - OWNED);
  }

  /** Adds a reaction, or takes it back. */
  #react(post, emoji, remove = post.reacoes[emoji].includes(this.user)) {
    this.#change('react', post, { emoji, remove });
  }

  /** A word is refused here, while the picker is still open. The board's stricter check may come much later. */
  #reactWithTyped(post, emoji) {
    if (!HAS_SYMBOL.test(emoji)) throw new Refused({ erro: 'campo_invalido', description: say('noEmoji') });
    this.#react(post, emoji, false);
  }

  #createPoll() {
    const { conversation, outbox, user } = this;
    const fields = { user, channel: conversation.name.slice(1), reply: conversation.chain?.root?.seq ?? conversation.chain?.seq, secret: outbox.secret };
    createPoll(fields, () => outbox.newId(), () => conversation.open && (conversation instanceof Overview ? this.threads : conversation).toNewest());
  }

  #edit(post) {
    const quoted = post.type === 'channel' && post.responde ? this.conversation.answered(post.responde) : undefined;
    const [mention, text] = splitMention(captionOf(post), quoted?.user);
    const answered = mention ? { type: quoted.type, user: quoted.user, bot: quoted.bot } : undefined;
    this.composer.edit({ target: targetOf(post), text, original: text, files: post.arquivos ?? [], answered });
  }

  #saveEdit(edit) {
    const { target, text, original, files, answered } = edit;
    if (text !== original) this.#change('edit', target, { message: withLines(withMention(text, answered, this.user), files) }, edit);
  }

  #editLast() {
    if (!this.conversation) return;
    const { name, chain, posts, sent } = this.conversation;
    const isOnItsWay = (entry) => entry.to === name && (!chain || entry.chain === chain.root?.seq) && !posts.items.some(({ id }) => id === entry.id);
    if ([...sent, ...this.outbox.entries()].some(isOnItsWay)) return; // the last post has no number yet
    const changes = this.outbox.changes();
    const own = posts.items.filter((post) => (post.src ?? post.user) === this.user).map((post) => withChanges(post, changes, this.user));
    const last = own.filter((post) => !post.deleted && post.pending?.operation !== 'delete').at(-1);
    if (last && this.#isMine(last) && !last.enquete) this.#edit(last);
  }

  #delete(post) {
    question({
      title: say('deleteQuestion'),
      help: excerpt(post, 200),
      button: say('delete'),
      send: () => this.#change('delete', post, {}),
    });
  }

  /** `post` may be just the target of an edit, which is the user's own. */
  #conversationOf({ channel, src = this.user, dst }) {
    return channel ? `#${channel}` : `@${src === this.user ? dst : src}`;
  }

  /** Queues a change of a post. `edit` goes back to the composer if the board refuses. */
  #change(operation, post, fields, edit) {
    this.#enqueue({ operation, target: targetOf(post), fields, name: this.#conversationOf(post), edit });
    this.problem = '';
    this.conversation?.show();
  }

  #sendChange({ id, board, operation, target, fields }) {
    return write(operation, { user: this.user, ...target, ...fields, ...(NEED_SECRET.includes(operation) && { secret: this.outbox.secret }), id }, { board });
  }

  /** The change has left the outbox, but its event may take a second. */
  #changeSent(change, answer) {
    const { operation, target, name, edit } = change;
    const { conversation } = this;
    if (operation === 'follow') this.threadButtons.followed(change, answer);
    this.show();
    if (conversation?.name !== name) return;
    const { posts, chain } = conversation;
    const apply = (post) => withChanges(post, [change], this.user);
    posts.map(apply);
    if (chain?.root) chain.root = apply(chain.root);
    const loaded = [...posts.items, chain?.root].find((post) => post && isSamePost(post, target));
    if (loaded && ['edit', 'delete', 'resolve'].includes(operation)) conversation.readAgain(loaded).catch(ignoreRefusal);
    if (edit) this.hint.check(name, edit.text);
  }

  #send({ id, board, to, text, files = [], reply }) {
    const name = to.slice(1);
    const post = { user: this.user, message: withLines(text, files), ...(files.length && { files }), reply, secret: this.outbox.secret, id };
    if (to[0] === '@') return write('message', { ...post, dst: name }, { board });
    return write('publish', { ...post, channel: name }, { board });
  }

  #sent(entry) {
    this.composer.attachments.forget(entry.files ?? []);
    this.show();
    if (this.conversation?.name !== entry.to) return;
    this.conversation.confirmed(entry);
    this.threads.confirmed(entry);
    this.#checkMentions(entry);
  }

  #refused(entry, error) {
    const why = this.#explain(entry, error);
    if (error.isOtherBoard || this.#mayLackComposer(entry, error)) this.#keepUnsent(entry, why);
    else {
      if (entry.operation) this.#giveBackEdit(entry);
      else this.#giveBack(entry, error);
      this.problem = this.#refusal(entry, why);
      if (entry.to && error.code === 'silenciado') this.#sayUntil(this.problem);
    }
    this.conversation?.show();
    this.show();
  }

  #explain({ operation, to, name = to }, { code, message, isOtherBoard }) {
    if (isOtherBoard) return say('boardReplaced');
    if (code !== 'sem_permissao') return message;
    if (this.#isArchived(name)) return say('isArchived');
    return NEED_SECRET.includes(operation) && !this.account.proven ? say('tooLate') : message;
  }

  #refusal = ({ to, name = to }, why) => say(to ? 'refused' : 'changeRefused', { name: this.board.shown(name), reason: why });

  /** Whether the field in which a text was written may be gone. The refusal can arrive before the event that says so. */
  #mayLackComposer({ to, name = to, chain, edit }, { code }) {
    if (!to && !edit) return false;
    return NO_ACCESS.includes(code) || (chain && code === 'mensagem_inexistente') || this.#isArchived(name) || (this.isLoaded && !this.board.exists(name));
  }

  #keepUnsent(entry, why) {
    const { id, time, name, edit, files = [] } = entry;
    const text = joined((edit ?? entry).text, ...files.map(({ nome }) => nome));
    this.composer.attachments.forget(files);
    this.unsent.add({ key: text ? id : name, time, reason: this.#refusal(entry, why), text });
  }

  #giveBack({ to, chain, text, files = [], reply }, error) {
    const answered = reply && this.conversation?.name === to && this.conversation.answered(reply);
    const expired = error.code === 'arquivo_inexistente'; // after a day, or when the board needed the space
    this.composer.giveBack(to, chain, splitMention(text, to[0] === '#' ? answered?.user : undefined)[1], files, answered, expired);
  }

  #giveBackEdit({ target, edit }) {
    const isSuperseded = this.outbox.changes().some((later) => later.edit && isSamePost(later.target, target));
    if (edit && !isSuperseded) this.composer.giveBackEdit(edit);
  }

  /** Adds to the refusal when this person, who is muted, may write again; not if that is never. */
  async #sayUntil(refusal) {
    await Promise.all([this.loader.reloadSettings(), this.topic.load()]);
    const until = Math.max(...[this.board.settings.silenciado, this.topic.settings.silenciado].map((muted) => (Object.hasOwn(muted ?? {}, this.user) ? muted[this.user] : 0)));
    if (this.problem !== refusal || until <= Date.now() / 1000 || isPermanent(until)) return;
    this.problem += ` ${say('mutedUntil', { time: moment.format(until * 1000) })}`;
    this.show();
  }

  // What is open

  /** `post`: the number of the post to show. */
  go(name, post) {
    const hash = post ? this.#postAddress({ name, post }) : address(name);
    if (location.hash === hash) this.route();
    else navigate(hash);
  }

  /** Opens the conversation of a post, at this post. */
  #look(post) {
    this.go(placeOf(post, this.user), place(post));
  }

  #addressed = () => parseAddress(location.hash, (name) => this.board.exists(name));
  #postAddress = (where) => postAddress(where, (name) => this.board.exists(name));

  /** The reader has moved on from the post in the address, so a reload should open at the first unread one. */
  #dropPostAddress() {
    if (location.hash !== this.postHash) return;
    this.postHash = null;
    const { name, chain } = this.conversation;
    history.replaceState(null, '', chain ? this.#postAddress({ name, post: chain.seq, chain: true }) : address(name));
  }

  #close() {
    if (this.conversation) this.conversation.open = false;
    this.conversation = null;
    this.hint.clear();
    for (const menu of document.querySelectorAll('dialog.sheet, dialog.emojis')) menu.close(); // a reply would go into the next conversation
    find('list').replaceChildren();
  }

  /**
   * Opens what the page's address names, or else the last conversation, or the first channel.
   * Before the board has answered, it is taken for granted that the conversation exists.
   */
  route() {
    const { board } = this;
    const last = `last/${this.user}`;
    const exists = (name) => Boolean(name) && (!board.ready || board.exists(name));
    const addressed = this.#addressed();
    if (!board.ready && board.marks.missing()) {
      find('composer').hidden = true;
      return; // only the board knows where the unread posts begin
    }
    if (addressed?.post && !(addressed.name[0] === '#' ? board.ready : this.isLoaded)) return; // a conversation may be called 'geral/12'
    let name = addressed?.name;
    if (!name) {
      const [first] = board.namedChannels();
      name = [local.get(last), first && `#${first}`].find(exists);
      if (name) history.replaceState(null, '', address(name));
    }
    const there = exists(name);
    const isThreaded = there && board.isThreaded(name);
    const chain = (addressed?.chain || isThreaded) && name[0] === '#' ? addressed?.post : undefined; // there, any post opens in its thread
    const post = addressed?.chain && chain ? undefined : addressed?.post;
    this.postHash = post ? location.hash : null;
    const same = there && name === this.conversation?.name;
    if (same && chain === this.conversation.chain?.seq && isThreaded === this.conversation.isThreaded) {
      if (post) this.conversation.look(post);
      this.conversation.moved(); // a dialog or the sidebar may have closed on the way here
      return;
    }
    this.#close();
    this.problem = '';
    const isOverview = isThreaded && !chain;
    find('scroller').hidden = !there || isOverview;
    find('composer').hidden = !there;
    this.threads.open(isThreaded ? name.slice(1) : '', Boolean(chain));
    this.threadButtons.show(undefined, { isThreaded, moderates: false });
    find('nothing').hidden = there || !board.ready;
    find('title').textContent = boardName();
    find('chain').hidden = !(there && chain);
    if (!same) for (const part of [this.topic, this.privacy]) part.open(there ? name : '');
    if (there) {
      local.set(last, name);
      this.conversation = new (isOverview ? Overview : Conversation)(name, {
        board: this.board,
        log: this.log,
        outbox: this.outbox,
        changed: () => this.show(),
        actions: (post) => this.#actions(post),
        react: (post, emoji) => this.#react(post, emoji),
        vote: async (post, options) => this.#change('vote', post, { options }),
        pins: this.topic.pins,
        missing: () => toast(say('noPost')),
        chain,
        root: this.threads.list?.threads.find((thread) => thread.post.seq === chain)?.post,
        isThreaded,
      });
      this.composer.open(name, chain);
      this.#name(name);
      this.#start(post);
    } else this.#nothing(name);
    this.show();
  }

  /** Its title may change while it is open. */
  #name(name) {
    const shown = this.board.shown(name);
    if (find('title').textContent === shown) return;
    find('title').textContent = shown;
    find('scroller').setAttribute('aria-label', say('posts', { name: shown }));
    const { chain, isThreaded } = this.conversation;
    this.composer.call(isThreaded && !chain ? sayOfThreads('write') : say(chain ? 'writeReply' : 'write', { name: shown }));
    find('chain-back').lastElementChild.textContent = isThreaded ? sayOfThreads('threads') : say('backTo', { name: shown });
  }

  async #start(post) {
    const { conversation } = this;
    if (!post) this.#dropPostAddress();
    try {
      await conversation.start(post);
      if (conversation.open) this.composer.chainLoaded();
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      if (!conversation.open) return;
      if (conversation.chain) {
        toast(error.message);
        location.replace(address(conversation.name));
      } else this.problem = error.message;
      this.show();
    }
  }

  #nothing(name) {
    const [heading, help, button] = find('nothing').children;
    const channel = name?.[0] === '#' ? name.slice(1) : null;
    const secret = this.board.secret.has(channel);
    heading.textContent = say(!name ? 'emptyBoard' : secret ? 'privateChannel' : channel ? 'noChannel' : 'noPerson', { name: name?.slice(1) });
    const isGroup = this.board.isGroup(name ?? '');
    if (isGroup) heading.textContent = sayOfGroups('missing');
    help.textContent = name ? '' : say('emptyBoardHelp');
    button.hidden = secret || isGroup || (Boolean(name) && !channel);
    const wanted = channel ?? say('firstChannel');
    button.textContent = say('createIt', { name: wanted });
    if (document.activeElement === document.body) button.focus();
    button.onclick = async () => {
      help.textContent = await createChannel(wanted, this.board);
      this.route();
    };
  }

  #isRemoved = (name) => name?.[0] === '@' && this.board.removed.has(name.slice(1));
  #isArchived = (name) => name?.[0] === '#' && this.board.archived.has(name.slice(1));

  /** Brings everything around the posts up to date. */
  show() {
    if (this.due) return;
    this.due = true;
    setTimeout(() => {
      this.due = false;
      this.sidebar.show();
      this.search.show();
      this.composer.showAnswered();
      const { conversation } = this;
      this.inbox.show();
      this.members.show(conversation?.name);
      // The page may be connected while the servers can't agree: then posts wait, too.
      const offline = this.offline || this.outbox.entries()[0]?.time < Date.now() - PATIENCE;
      find('conversation').classList.toggle('offline', offline);
      const archived = this.#isArchived(conversation?.name);
      if (conversation && conversation.archived !== archived) {
        conversation.archived = archived;
        if (!archived) this.problem = ''; // what was refused can be done now
        conversation.show();
      }
      find('conversation').classList.toggle('archived', archived);
      const partnerRemoved = this.#isRemoved(conversation?.name);
      find('conversation').classList.toggle('only-reads', (this.topic.onlyReads || partnerRemoved) && !archived);
      find('only-reads').textContent = partnerRemoved ? say('partnerRemoved', { name: this.board.shown(conversation.name) }) : say('onlyReads');
      this.#previewMentions(); // the permission may have changed
      notice(this.problem || (offline ? say('offline') : archived ? say('isArchived') : ''), Boolean(this.problem));
      find('unreachable').hidden = !offline || !find('composer').hidden;
      if (!conversation) return;
      const { chain, isThreaded } = conversation;
      if (chain) find('chain-back').href = isThreaded ? address(conversation.name) : this.#postAddress({ name: conversation.name, post: chain.seq });
      this.threads.show(chain?.first);
      this.threadButtons.show(chain?.root, { isThreaded, moderates: this.topic.moderates });
      find('new-poll').hidden = conversation.name[0] !== '#';
      this.#name(conversation.name);
      const below = chain ? 0 : this.board.unread(conversation.name);
      const { atEnd, items } = conversation.posts;
      if (atEnd && items.length && !conversation.loading && this.log.isAtEnd()) this.#dropPostAddress();
      const held = !chain && !isThreaded && conversation.hold.isOn;
      const skipped = !held && conversation.hasSkipped();
      find('newest').classList.toggle('held', held);
      find('newest').hidden = !held && !skipped && (!items.length || (atEnd && this.log.below() < this.log.height()));
      find('newest').classList.toggle('up', skipped);
      find('newest').lastElementChild.textContent = held ? sayOfCatchUp('markRead') : skipped ? say('firstUnread') : below ? `${say('newPosts')}: ${below}` : say('newest');
    }, 50); // a busy board changes something all the time
  }
}
