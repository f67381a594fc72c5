// Connects the parts: what happens on the board, and what the person does, goes to what shows it.

import { Refused, ignoreRefusal } from '../api/ask.js';
import { retryNow } from '../api/backoff.js';
import { Stream } from '../api/stream.js';
import { HOME, address, postAddress } from '../basics/address.js';
import { find } from '../basics/dom.js';
import { navigate, onNavigation, opensElsewhere, replacePlace } from '../basics/navigation.js';
import { say } from '../basics/sentences.js';
import { onChange } from '../basics/storage.js';
import { Account } from '../features/account/account.js';
import { PrivacyNotice } from '../features/account/privacy.js';
import { Joining } from '../features/channels/joining.js';
import { redirectIfGone, showMissing } from '../features/channels/missing.js';
import { Topic } from '../features/channels/topic.js';
import { Composer, notice } from '../features/composer/composer.js';
import { MentionHint } from '../features/composer/mention-hint.js';
import { showMute } from '../features/composer/mute-notice.js';
import { showReadOnly } from '../features/composer/read-only-notice.js';
import { Sender } from '../features/composer/sender.js';
import { Unsent } from '../features/composer/unsent.js';
import { Conversation } from '../features/conversation/conversation.js';
import { Log } from '../features/conversation/log.js';
import { PostActions } from '../features/conversation/post-actions.js';
import { endHold } from '../features/conversation/reading.js';
import { speakOpenedThread, speakPost } from '../features/conversation/spoken.js';
import { openFiles } from '../features/files/open.js';
import { GroupMembers } from '../features/groups/members.js';
import { NewMessage } from '../features/groups/new-message.js';
import { openHandle } from '../features/handles/open.js';
import { Home } from '../features/home/home.js';
import { Inbox } from '../features/inbox/inbox.js';
import { Search } from '../features/inbox/search.js';
import { openCard } from '../features/person/open.js';
import { createPoll } from '../features/polls/create.js';
import { QuestionPrompt } from '../features/questions/prompt.js';
import { NextUnread, isPrivate } from '../features/sidebar/next-unread.js';
import { say as sayOfCatchUp } from '../features/sidebar/sentences.js';
import { Sidebar } from '../features/sidebar/sidebar.js';
import { ThreadButtons } from '../features/threads/buttons.js';
import { Overview } from '../features/threads/overview.js';
import { ThreadPane } from '../features/threads/pane.js';
import { splitMention, withoutMention } from '../model/formatting/mention.js';
import { handleNames } from '../model/names/handles.js';
import { isTeam } from '../model/names/teachers.js';
import { isSamePost, setsState, withChanges } from '../model/pending.js';
import { placeOf } from '../model/places.js';
import { place } from '../model/posts.js';
import { HomeState } from '../state/home/home.js';
import { keepLaterCurrent, savedAfter } from '../state/later.js';
import { Loader } from '../state/loader.js';
import { OfflineCopy } from '../state/offline/copy.js';
import { keepPresenceCurrent } from '../state/presence.js';
import { Store } from '../state/store.js';
import { keepPositionsSaved } from '../state/unread/requests.js';
import { isInBackground } from '../widgets/attention.js';
import { boardName } from '../widgets/board-name.js';
import { dismiss } from '../widgets/dismissal.js';
import { retryFiles } from '../widgets/posts/pictures.js';
import { reason } from '../widgets/question.js';
import { toast } from '../widgets/toast.js';
import { showHeading } from './heading.js';
import { noteServedBuild } from './new-build.js';
import { destination, rememberStart } from './route.js';

const PATIENCE = 2500; // ms without a connection before the page mentions it
const RENEW_AGES = 30000; // ms
const RETRY_FILES = 30000; // ms
/** After these, the open conversation may be gone or of another kind, or a missing one may exist. */
const REROUTING_EVENTS = ['loaded', 'channels', 'channel', 'settings', 'people', 'names', 'erased'];

export class Chat {
  constructor(user) {
    this.user = user;
    this.board = new Store(user);
    this.sender = new Sender(this.board, {
      boardId: () => this.loader.boardId,
      composer: () => this.composer,
      unsent: new Unsent(user, find('unsent'), () => this.composer.focus()),
      loaded: (name, number) => this.#ifOpen(name)?.answered(number),
      confirmed: (entry, answer) => (entry.operation ? this.#changeSent(entry, answer) : this.#sent(entry, answer)),
      changed: (problem) => {
        this.problem = problem;
        this.conversation?.show();
        this.show();
        setTimeout(() => this.show(), PATIENCE + 100);
      },
    });
    this.outbox = this.sender.outbox;
    this.outbox.uploads.listeners.push(() => this.outbox.posts().length && this.conversation?.show());
    this.loader = new Loader(this.board, () => this.#startAnew());
    this.loader.start();
    const homeState = new HomeState(this.board, () => this.outbox.entries());
    this.copy = new OfflineCopy(this.board, this.loader.follower, homeState);
    this.account = new Account(this.board, () => {
      this.stream.open();
      return this.loader.reloadLists();
    });
    this.topic = new Topic(this.board, this.account, () => this.conversation?.show(),
      (post) => this.#look(post), () => this.conversation?.posts.items ?? [],
      (users) => this.newMessage.openWith(users));
    this.privacy = new PrivacyNotice(this.account);
    this.search = new Search(this.board, () => this.conversation?.name, (post) => this.#look(post));
    this.inbox = new Inbox(this.board, {
      current: () => this.conversation?.name,
      go: (name) => this.go(name),
      open: (post) => {
        this.sidebar.drawer(false);
        this.#look(post);
      },
      loadSettings: () => this.loader.reloadSettings(),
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
    this.threadButtons = new ThreadButtons(this.board, {
      change: (operation, root, fields) => this.sender.change(operation, root, fields),
      pending: this.outbox.changes,
      look: (seq) => this.conversation.look(seq),
    });
    this.threads = new ThreadPane(this.board, this.sender, homeState.spaces, () => this.show());
    this.home = new Home(homeState, this.sender, this.threads.pendingStates);
    this.conversation = null;
    this.askedIn = null; // the list of threads in which a question was just sent
    this.problem = '';
    this.offline = false;
    this.catchingUpIn = ''; // the last conversation with new posts, also after a visit to one of its threads
    this.nextUnread = new NextUnread(this.board);
    this.next = null; // the unread conversation or thread to which the button above the field leads
    this.left = null; // the channel from which the reader went into threads: see Conversation.leave()
    this.reloadedAt = performance.getEntriesByType('navigation')[0]?.type === 'reload' ? location.hash : null;
    this.postHash = null; // the address that was opened last, if it is a post's
    this.log = new Log(find('scroller'), find('list'), () => this.conversation?.moved(), this.outbox.changes);
    this.sidebar = new Sidebar(this.board, this.account, {
      current: () => this.conversation?.name,
      go: (name) => this.go(name),
      ready: () => (this.home.isOpen ? this.home : this.composer).focus(),
      waiting: (channel) => homeState.spaces.countWaiting(channel),
      sender: this.sender,
      showFiles: (space) => {
        this.sidebar.drawer(false);
        openFiles(this.board, { channel: space, whole_space: true }, (post) => this.#look(post));
      },
    });
    this.joining = new Joining(this.board, (name) => {
      this.go(name);
      this.sidebar.chosen();
    }, () => this.sidebar.ready());
    this.composer = new Composer(user, {
      send: (...post) => this.#write(...post),
      conversationWith: (users) => this.newMessage.conversationWith(users),
      save: (edit) => this.sender.saveEdit(edit),
      sender: this.sender,
      people: () => this.board.othersIn(this.conversation?.name ?? ''),
      channel: () => this.topic.channel,
      members: () => Object.keys(this.topic.settings.papel ?? {}),
      recent: () => this.conversation?.posts.items.map((post) => post.src ?? post.user).reverse() ?? [],
      handles: () => (this.conversation?.name[0] === '#' ? handleNames() : []),
      mayMentionAll: () => Boolean(this.topic.settings.pode_todos),
      channels: (typed) => this.board.suggestedLabels(typed, this.conversation?.name),
      chainRoot: () => this.conversation?.chain?.root,
      editLast: () => this.conversation && this.actions.editLast(this.conversation),
      typed: () => this.#previewMentions(),
      latest: (post) => this.conversation?.answered(place(post)),
    });
    this.prompt = new QuestionPrompt(this.sender, this.composer.followUp, this.log);
    this.actions = new PostActions(this.sender, this.composer, this.topic, (request) =>
      this.#report(request),
    );
    this.#listen();
    this.#lost();
    this.route();
    setTimeout(() => this.copy.restore().then(() => this.conversation?.showCopy()), PATIENCE);
    this.stream = new Stream(user, (message) => this.#receive(message));
    keepPositionsSaved(this.board);
    keepPresenceCurrent(this.board);
    keepLaterCurrent(this.board);
  }

  #listen() {
    onNavigation(() => {
      this.reloadedAt = null;
      this.route();
    });
    find('list').addEventListener('click', ({ target }) => target.closest('a')?.href === location.href && this.route()); // no hashchange follows
    document.addEventListener('click', ({ target }) => {
      const { user, bot } = target.closest('.who, .rows .person')?.dataset ?? {};
      if (user) openCard(user, bot === 'true', this.board, this.topic);
      const { handle } = target.closest('.text .handle')?.dataset ?? {};
      if (handle) openHandle(this.board, handle);
    });
    this.board.onChange((change) => this.#follow(change));
    onChange((key) => {
      if (key === this.board.unread.positions.key) this.board.unread.positions.reload();
      else if (!this.outbox.prefixes.some((prefix) => key.startsWith(prefix))) return;
      else this.conversation?.show();
      this.show();
    });
    document.addEventListener('visibilitychange', () => document.hidden || this.conversation?.moved());
    setInterval(() => document.hidden || this.show(), RENEW_AGES);
    setInterval(() => document.hidden || retryFiles(false, () => this.conversation?.show()), RETRY_FILES);
    document.addEventListener('close', () => this.conversation?.moved(), true); // of a dialog
    new MutationObserver(() => this.conversation?.moved()).observe(find('conversation'), { attributeFilter: ['inert'] });
    find('password').onclick = () => this.account.changePassword(() => {
      this.conversation?.show();
      this.show();
    });
    document.addEventListener('keydown', (event) => this.#key(event));
    find('newest').onclick = () => (this.next ? this.#goToUnread(this.next) : this.conversation.reading.hasSkipped() && !this.conversation.reading.isHeld ? this.#start() : this.conversation.toNewest());
    find('home-open').onclick = (event) => {
      if (opensElsewhere(event)) return;
      event.preventDefault(); // as for the sidebar's other links
      this.go(HOME);
      this.sidebar.chosen();
    };
    find('new-poll').onclick = () => this.#createPoll();
    find('keys-open').onclick = () => find('keys').showModal();
  }

  #key(event) {
    const { key } = event;
    const pages = { PageUp: -1, PageDown: 1 }[key];
    const steps = event.altKey && { ArrowUp: -1, ArrowDown: 1 }[key];
    const isK = /^[ -~]$/.test(key) ? key.toLowerCase() === 'k' : event.code === 'KeyK' && !event.altKey; // by position, if the layout isn't Latin; AltGr types a letter
    if (event.defaultPrevented || document.querySelector('dialog[open]:not(.beside)')) return;
    if ((event.ctrlKey || event.metaKey) && isK) this.sidebar.search();
    else if (steps && event.shiftKey) {
      const hasQuestion = steps > 0 && (this.home.isOpen ? this.home.openOldestQuestion() : this.threads.queue.openNext());
      if (!hasQuestion) this.#goToUnread(this.#findUnread(steps));
    } else if (steps) {
      const names = [HOME, ...this.sidebar.names()];
      const next = names[Math.max(0, names.indexOf(this.conversation?.name)) + steps];
      if (next) this.go(next);
    } else if (key === 'Home' && event.target.matches('#scroller, .post')) {
      this.conversation?.toBeginning().then(() => this.log.focusFirst());
    } else if (pages && event.target.matches('#text, #ask-title')) {
      if (find('scroller').hidden) this.threads.scrollBy(pages * 0.85);
      else find('scroller').scrollBy({ top: pages * 0.85 * this.log.height() });
    } else if (key === 'Escape') {
      const beside = document.querySelector('dialog.beside[open]');
      if (beside) dismiss(beside);
      else if (!this.sidebar.drawer(false)) {
        if (this.conversation?.chain) find('chain-back').click();
        else this.conversation?.toNewest();
        this.composer.focus(true);
      }
    } else return;
    event.preventDefault();
  }

  // The board's events

  #receive({ kind, data }) {
    if (kind === 'opened' && !this.board.crowd) this.board.here.clear();
    else if (kind === 'build') noteServedBuild(data);
    else if (kind === 'left') this.#flush();
    else if (kind === 'lost') {
      this.#lost();
      this.copy.restore().then(() => this.conversation?.showCopy());
    } else if (kind === 'present') this.board.apply({ event: 'present', ...data });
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
    if (event === 'edit' && this.left?.name === placeOf(post, this.user)) this.left.posts.changed(post);
    if (isNew && !missed && !post.imported && !document.hidden && conversation?.name === placeOf(post, this.user)) {
      speakPost(post, conversation, board.unread.notifies(change));
    }
    if (event === 'settings') find('password').hidden = false; // it is known now whether the dialog has to ask for the old one
    if (event === 'channels') find('lists').removeAttribute('aria-busy');
    if (event === 'loaded') {
      this.outbox.flush();
      setTimeout(() => this.show(), PATIENCE + 100); // posts from just before a reload may still be waiting
    }
    if (event === 'channels' || event === 'channel') rememberStart(board);
    if (REROUTING_EVENTS.includes(event) && board.ready && !this.home.isOpen) {
      if (conversation) redirectIfGone(conversation.name, board, event);
      if (!(conversation && board.mayExist(conversation.name) && conversation.isThreaded === board.isThreaded(conversation.name))) this.route();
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
    this.#flush();
    retryFiles(true, () => this.conversation?.show());
    this.show();
  }

  /** Also sends what a tab has left in the outbox when it was closed. */
  #flush() {
    if (this.board.isLoaded) this.outbox.flush({ keepsUnstored: true });
  }

  /** The board was set up anew: what this page knows of the old one is worth nothing. */
  async #startAnew() {
    this.sender.withdrawAll();
    await this.copy.wipe();
    location.reload();
  }

  #ifOpen = (name) => (this.conversation?.name === name ? this.conversation : null);

  #previewMentions() {
    this.hint.preview(find('text').value, this.topic.settings.pode_todos === false);
  }

  /** Points out mentions that reach nobody, except the one that the page puts before a reply. */
  #checkMentions({ to, text, reply, isAnonymous }, seq) {
    const edit = { target: { channel: to.slice(1), seq }, text, isAnonymous };
    const answered = reply && this.conversation.answered(reply);
    this.hint.check(to, answered ? splitMention(text, answered.user)[1] : reply ? withoutMention(text) : text, this.#corrector(edit));
  }

  #corrector = (edit) => (correct) =>
    this.sender.saveEdit({
      draft: this.composer.draft,
      // Not the outbox entry's: the board renames the files of an anonymous post, and an edit lists them.
      files: this.conversation.answered(edit.target.seq)?.arquivos ?? [],
      ...edit,
      original: edit.text,
      text: correct(edit.text),
    });

  // Writing

  /** `askedIn`: for a question, the channel whose form it comes from. One for the staff goes elsewhere. */
  #write(entry, askedIn) {
    const name = entry.to;
    this.askedIn = this.#ifOpen(askedIn);
    if (this.askedIn && name !== askedIn) this.go(name);
    const conversation = this.#ifOpen(name);
    if (conversation) conversation.reading.line = null;
    if (!conversation?.chain) this.catchingUpIn = '';
    this.sender.add(entry);
    conversation?.toNewest(false);
    if (conversation && !entry.reply) this.threads.toNewest();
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

  #createPoll() {
    const { conversation, outbox, user } = this;
    const fields = { user, channel: conversation.name.slice(1), reply: conversation.chain?.root?.seq ?? conversation.chain?.seq, secret: outbox.secret };
    createPoll(fields, () => outbox.newId(), () => conversation.open && (conversation instanceof Overview ? this.threads : conversation).toNewest(false),
      (text) => this.composer.crowd.warning(conversation.name, text));
  }

  /** The change has left the outbox, but its event may take a second. */
  #changeSent(change, answer) {
    const { operation, target, name, edit } = change;
    const { conversation } = this;
    if (operation === 'follow') this.threadButtons.followed(change, answer);
    this.board.saved = savedAfter(this.board, [change]);
    this.threads.pendingStates.confirmed(change);
    this.show();
    if (conversation?.name !== name) return;
    const { posts, chain } = conversation;
    const apply = (post) => withChanges(post, [change], this.user);
    posts.map(apply);
    if (chain?.root) chain.root = apply(chain.root);
    const loaded = [...posts.items, chain?.root].find((post) => post && isSamePost(post, target));
    const revises = operation === 'edit' || operation === 'delete' || setsState(change);
    if (loaded && revises) conversation.readAgain(loaded).catch(ignoreRefusal);
    if (edit) this.hint.check(name, edit.text, this.#corrector(edit));
  }

  #sent(entry, { seq }) {
    this.show();
    if (this.conversation?.name !== entry.to) return;
    this.conversation.confirmed(entry);
    this.threads.confirmed(entry);
    if (this.askedIn === this.conversation && !entry.reply && !this.composer.ask.title.value) {
      navigate(this.#postAddress({ name: entry.to, post: seq, chain: true }));
    }
    this.#checkMentions(entry, seq);
  }

  // What is open

  /** `post`: the number of the post to show. */
  go(name, post) {
    const hash = post ? this.#postAddress({ name, post }) : address(name);
    if (location.hash === hash) this.route();
    else navigate(hash);
  }

  #findUnread(step, skips) {
    const { name, chain } = this.conversation ?? {};
    if (name) this.nextUnread.visit(name, chain?.first);
    return this.nextUnread.find(this.sidebar.names(), { name, root: chain?.first }, step, skips);
  }

  /** Returns the place to which a button "Next unread" leads, with its label, or null. */
  #offeredUnread() {
    // Only on a team's board does the button lead to whole conversations. Elsewhere it leads only to threads,
    // so private conversations are skipped, or an unread one would hide the threads that wait.
    const { name, root } = this.#findUnread(1, (each) => !isTeam() && isPrivate(this.board, each));
    if (!root && (!isTeam() || name === HOME)) return null;
    return { name, root, label: sayOfCatchUp(root ? 'nextThread' : 'nextUnread', { name: this.board.shown(name) }) };
  }

  /** A step from a thread replaces its entry in the history, so that Back leads to where the reader began. */
  #goToUnread({ name, root }) {
    const hash = root ? this.#postAddress({ name, post: root, chain: true }) : address(name);
    if (this.conversation?.chain) replacePlace(hash);
    else if (root) navigate(hash);
    else this.go(name);
  }

  /** Opens the conversation of a post, at this post. */
  #look(post) {
    this.go(placeOf(post, this.user), place(post));
  }

  #postAddress = (where) => postAddress(where, (name) => this.board.exists(name));

  /** The reader has moved on from the post in the address, so a reload should open at the first unread one. */
  #dropPostAddress() {
    if (location.hash !== this.postHash) return;
    this.postHash = null;
    const { name, chain } = this.conversation;
    history.replaceState(history.state, '', chain ? this.#postAddress({ name, post: chain.seq, chain: true }) : address(name));
  }

  /**
   * Closes the conversation. A channel is kept in `left` while the reader goes from thread to thread.
   * `postHash` is the address at which it was open, if that is a post's.
   */
  #close(postHash) {
    const left = this.conversation?.leave();
    if (!this.conversation?.chain) this.left = left?.place ? { ...left, postHash } : null;
    else if (this.left?.name === left.name) this.left.lines.opened(this.conversation.chain.first);
    this.conversation = null;
    this.hint.clear();
    this.prompt.hide();
    for (const menu of document.querySelectorAll('dialog.sheet, dialog.emojis')) menu.close(); // a reply would go into the next conversation
    find('list').replaceChildren();
  }

  /** Opens what the page's address names. */
  route() {
    const { board } = this;
    const screen = destination(board);
    if (!screen) {
      find('composer').hidden = !this.conversation;
      return;
    }
    const { name, exists: there, isThreaded, chain, post } = screen;
    const previousHash = this.postHash;
    this.postHash = post ? location.hash : null;
    const same = there && name === this.conversation?.name;
    if (same && chain === this.conversation.chain?.seq && isThreaded === this.conversation.isThreaded) {
      if (post) this.conversation.look(post);
      this.conversation.moved(); // a dialog or the sidebar may have closed on the way here
      return;
    }
    const from = this.conversation?.chain;
    this.#close(previousHash);
    // The way back from a thread restores the reader's place. A link to another post of the channel doesn't.
    const isWayBack = from && !chain && !isThreaded &&
      (!post || location.hash === this.left?.postHash || (post === from.seq && !board.foldsReplies(name)));
    const resumed = isWayBack && this.left?.name === name ? this.left : null;
    this.problem = '';
    const isOverview = isThreaded && !chain;
    find('scroller').hidden = !there || isOverview;
    find('composer').hidden = !there;
    this.threads.open(isThreaded ? name.slice(1) : '', Boolean(chain));
    this.threadButtons.show(undefined, { isThreaded, moderates: false });
    find('nothing').hidden = there || name === HOME || !board.ready;
    find('title').textContent = boardName();
    find('chain').hidden = !(there && chain);
    if (!same) this.catchingUpIn = '';
    if (!same) for (const part of [this.topic, this.privacy]) part.open(there ? name : '');
    this.home.toggle(name === HOME);
    if (name === HOME) endHold();
    if (there) {
      rememberStart(board, name);
      const conversation = new (isOverview ? Overview : Conversation)(name, {
        board: this.board,
        log: this.log,
        sender: this.sender,
        changed: () => {
          this.copy.saveSoon();
          this.show({ withSidebar: false }); // a new read position reaches the sidebar through the store
        },
        actions: (post) => this.actions.of(post, conversation),
        react: (post, emoji) => this.actions.react(post, emoji),
        vote: async (post, options) => this.sender.change('vote', post, { options }),
        pollSwitch: (post) => this.actions.pollSwitch(post),
        pins: this.topic.pins,
        isReadOnly: () => Boolean(this.topic.contactNotice),
        missing: () => toast(say('noPost')),
        chain,
        standIns: () => this.home.state.standIns(name, chain ?? post),
        root: this.threads.rootAt(chain) ?? this.#leftRoot(name, chain),
        isThreaded,
      });
      this.conversation = conversation;
      conversation.keepsMark = location.hash === this.reloadedAt;
      this.#showWhoWrites(); // a hidden field takes no focus
      this.composer.open(name, chain);
      showHeading(board, conversation, this.composer);
      this.#start(post, resumed);
    } else if (name !== HOME) showMissing(name, board, () => this.route());
    this.sidebar.tabs.show(this.conversation?.name); // drawn later, they would push the conversation down
    this.show();
  }

  /** Finds a thread's first post in the channel that the reader has left. Offline, it can't be loaded. */
  #leftRoot(name, seq) {
    if (!seq || this.left?.name !== name) return undefined;
    const known = (number) =>
      this.left.posts.items.find((post) => post.seq === number) ?? this.left.others.get(number);
    const root = known(known(seq)?.thread ?? seq);
    return root?.seq && !root.responde ? root : undefined;
  }

  async #start(post, resumed) {
    const { conversation } = this;
    if (!post) this.#dropPostAddress();
    try {
      await (resumed ? conversation.resume(resumed) : conversation.start(post));
      if (conversation.open) this.composer.chainLoaded();
      // A team opens threads all day, and on a phone the buttons of a focused reply cover its text.
      if (isTeam() && document.querySelector('.found:focus:not(:focus-visible)')) {
        find('scroller').focus({ preventScroll: true });
        this.composer.focus();
      }
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      if (!conversation.open) return;
      if (conversation.chain) {
        toast(error.message);
        replacePlace(address(conversation.name));
      } else this.problem = error.message;
      this.show();
    }
  }

  /** After the logout, the tab's title must name no conversation. */
  stop() {
    this.isStopped = true;
    document.title = boardName();
  }

  #showWhoWrites() {
    const name = this.conversation?.name;
    find('conversation').classList.toggle('archived', this.board.isArchived(name));
    showReadOnly(this.board, this.topic, name);
    this.composer.showStranded();
  }

  /**
   * Opening a thread removes its mark as unread. A mark that is set while it is open stays.
   * A reload or a tab in the background opens nothing.
   */
  #unmark() {
    const { board, conversation, conversation: { name, chain } } = this;
    if (!board.ready || conversation.keepsMark || isInBackground() || (chain && !chain.first)) return;
    conversation.keepsMark = true;
    if (board.unread.marked(name).includes(chain?.first)) this.sender.setThreadUnread(name, chain.first, false);
    // The marks in a team's channel have become saved posts.
    else if (conversation.foldsReplies) this.sender.unmarkThreads(name);
  }

  /** Shows the button above the field: to unread posts here, to the end, or to what is unread elsewhere. */
  #showWayOn() {
    const { board, conversation, conversation: { name, chain, isThreaded, reading } } = this;
    const below = chain ? 0 : board.unread.countOutsideThreads(name);
    const { atEnd, items } = conversation.posts;
    if (atEnd && items.length && !conversation.loading && this.log.isAtEnd()) this.#dropPostAddress();
    const held = !isThreaded && reading.isHeld;
    const skipped = !held && reading.hasSkipped();
    const isNearEnd = !held && !skipped && (!items.length || (atEnd && this.log.below() < this.log.height()));
    // A phone has no key for the next unread conversation. Writing there removes the button.
    if (reading.line !== null || board.unread.threadsForUser(name).size) this.catchingUpIn = name;
    const hasCaughtUp = chain
      ? items.length && board.unread.firstForUser(name, chain.first) === Infinity
      : isTeam() && !below && (isThreaded || this.catchingUpIn === name);
    const hasQueueButton = chain && !find('thread-next').hidden; // the staff's way to the next question
    const next = isNearEnd && hasCaughtUp && !hasQueueButton ? this.#offeredUnread() : null;
    this.next = next;
    const button = find('newest');
    button.hidden = isNearEnd && !this.next;
    button.classList.toggle('held', held);
    button.classList.toggle('next', Boolean(this.next));
    button.classList.toggle('up', skipped);
    const label = held ? sayOfCatchUp('markRead') : skipped ? say('firstUnread')
      : below ? `${say('newPosts')}: ${below}` : say('newest');
    button.lastElementChild.textContent = next?.label ?? label;
  }

  /** Brings everything around the posts up to date. */
  show({ withSidebar = true } = {}) {
    this.isSidebarDue ||= withSidebar;
    if (this.due) return;
    this.due = true;
    setTimeout(() => {
      if (this.isStopped) return;
      this.due = false;
      if (this.isSidebarDue) this.sidebar.show();
      this.isSidebarDue = false;
      this.search.show();
      this.composer.showAnswered();
      const { conversation } = this;
      this.joining.show(conversation?.name);
      this.inbox.show();
      this.members.show(conversation?.name);
      // The page may be connected while the servers can't agree: then posts wait, too.
      const offline = this.offline || this.outbox.sendable().find(({ uploads }) => !uploads)?.time < Date.now() - PATIENCE;
      find('conversation').classList.toggle('offline', offline);
      const archived = this.board.isArchived(conversation?.name);
      if (conversation && conversation.archived !== archived) {
        conversation.archived = archived;
        if (!archived) this.problem = ''; // what was refused can be done now
        conversation.show();
      }
      this.#showWhoWrites();
      showMute(this.board, this.topic.settings);
      this.#previewMentions(); // the permission may have changed
      const isVolatile = offline
        ? this.copy.hasFailed || this.outbox.isVolatile
        : this.outbox.isVolatile && !this.outbox.sendable().length;
      const state = isVolatile
        ? `${offline ? say('noBoard') : ''} ${say('notKept')}`
        : offline
          ? say(this.topic.onlyReads ? 'noBoard' : 'offline')
          : archived
            ? say('isArchived')
            : '';
      notice(this.problem || state, Boolean(this.problem));
      find('unreachable').hidden = !offline || !find('composer').hidden || this.home.isOpen;
      this.home.show(offline, this.problem);
      if (this.home.isOpen) this.home.offer(isTeam() && this.#offeredUnread(), (next) => this.#goToUnread(next));
      if (!conversation) return;
      const { chain, isThreaded } = conversation;
      this.threads.show(chain?.first);
      const { moderates, contactNotice } = this.topic;
      const thread = this.threads.threadOf(chain?.root);
      speakOpenedThread(conversation, chain?.root, thread?.replies, this.board.isOffline);
      this.#unmark();
      this.threadButtons.show(chain?.root,
        { isThreaded, moderates, isReadOnly: Boolean(contactNotice) }, thread);
      this.prompt.show(this.threadButtons.mayResolve ? thread : undefined, conversation.posts);
      find('new-poll').hidden = conversation.name[0] !== '#';
      showHeading(this.board, conversation, this.composer); // the title may have changed
      this.#showWayOn();
    }, 50); // a busy board changes something all the time
  }
}
