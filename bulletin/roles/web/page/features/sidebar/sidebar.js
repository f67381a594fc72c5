// Channels and recent conversations. On a narrow screen this is a drawer.

import { address } from '../../basics/address.js';
import { arrange, element, find, icon, isOutdated, patch } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';
import { displayName } from '../../model/names/directory.js';
import { GROUP_ICON } from '../../model/names/group-title.js';
import { hueOf } from '../../model/names/hues.js';
import { say as sayOfNames } from '../../model/names/sentences.js';
import { PeopleSearch } from '../../state/people-search.js';
import { newCount, showCount } from '../../widgets/count.js';
import { avatar, paintAvatar } from '../../widgets/people/avatar.js';
import { say as sayOfPeople } from '../../widgets/people/sentences.js';
import { resultCount, showStatus } from '../../widgets/status.js';
import { askForChannel } from '../channels/new-channel.js';
import { say as sayOfInbox } from '../inbox/sentences.js';
import { offerAllRead } from './all-read.js';
import { groupChannels, tabsOf } from './channel-groups.js';
import { findConversations, notesOf, recentConversations, withDrafts } from './conversations.js';
import { newDetails, showDetails } from './last-line.js';
import { bestMatch, parseFilter } from './match.js';
import { ChannelSections } from './sections.js';
import { say as sayOfSidebar } from './sentences.js';
import { showSign } from './sign.js';
import { SpaceTabs } from './space-tabs.js';
import { offerStar, starredNames } from './stars.js';
import { unreadCue } from './unread-cue.js';

const FEW = 10; // with fewer channels, and nobody to find, a filter only takes up room
const MOST = 100; // names in each list: with more, the filter is quicker than scrolling
// The user's own channels are listed beyond this limit, since a user may be in every channel of a company.
const MOST_CHANNELS = 250;
const FOUND_PEOPLE = 20;

export class Sidebar {
  /** current() is the open conversation's name, go(name) opens one, ready() is called after the person chose one. */
  constructor(board, account, { current, go, ready, sender, showFiles, waiting }) {
    Object.assign(this, { board, account, current, ready });
    this.peopleSearch = new PeopleSearch(board, FOUND_PEOPLE, () => this.show(), true);
    this.narrow = matchMedia('(max-width: 48rem)');
    this.pointToUnread = unreadCue(find('lists'), find('unread-above'), find('unread-below'),
      (names) => this.#list(find('docked'), '', names));
    this.showStar = offerStar(board);
    this.showAllRead = offerAllRead(board, find('all-read'), sender);
    const filter = find('filter');
    filter.oninput = () => {
      this.show();
      if (filter.value) find('lists').scrollTop = 0; // the first results may be above the screen
    };
    filter.onblur = () => this.show();
    find('side').onkeydown = (event) => {
      if (event.key === 'Enter' && event.target === filter && filter.value) this.#openBestMatch();
      else if (event.key === 'Escape' && this.narrow.matches && !filter.value) this.drawer(false);
      else if (event.key === 'Escape') this.chosen(); // else it would skip the unread posts
      else return;
      event.stopPropagation();
      this.show();
      event.preventDefault();
    };
    find('side').onclick = (event) => {
      const link = event.target.closest('li a');
      if (!link) return;
      if (!(event.ctrlKey || event.metaKey || event.shiftKey || event.altKey)) {
        event.preventDefault(); // the browser would follow the link only after the open conversation is uncovered, and so read
        go(link.dataset.opens ?? link.closest('li').dataset.key);
      }
      this.chosen();
    };
    const fill = (list, names) => this.#list(list, '#', names);
    const fillTabs = (list, names) => this.#list(list, '#', names, board.title);
    this.sections = new ChannelSections(board, fill, () => this.show(), waiting, fillTabs);
    this.tabs = new SpaceTabs(board, fillTabs, showFiles, () => this.drawer(true));
    this.dot = element('span', { className: 'dot', role: 'img', 'aria-label': sayOfInbox('isUnread'), hidden: true });
    find('menu').append(this.dot);
    find('menu').onclick = () => this.drawer(true);
    find('curtain').onclick = () => this.drawer(false);
    this.narrow.onchange = () => {
      this.drawer(false);
      this.show();
    };
    this.drawer(false);

    find('new-channel').onclick = () => askForChannel(account, (name) => {
      go(name);
      this.chosen();
    });
  }

  /** On a wide screen the side bar is always there, and this changes nothing that can be seen. */
  drawer(open) {
    const covers = this.narrow.matches && open;
    const covered = !find('curtain').hidden;
    find('side').classList.toggle('open', covers);
    find('side').inert = this.narrow.matches && !open;
    find('conversation').inert = covers;
    find('curtain').hidden = !covers;
    find('menu').setAttribute('aria-expanded', covers);
    if (covers) (find('side').querySelector('[aria-current]') ?? find('me')).focus();
    else if (covered) find('menu').focus();
    if (covers) this.pointToUnread();
    return covered;
  }

  #openBestMatch() {
    const items = [...find('lists').querySelectorAll('li[data-key]')];
    // A group's title repeats its members' names, but comes after them in the list.
    const namesOf = (item) => [item.dataset.key.slice(1), item.querySelector('bdi').textContent];
    const typed = find('filter').value;
    const best = bestMatch(items, parseFilter(typed).text, namesOf);
    const { pending } = this.peopleSearch;
    if (!pending || best?.dataset.key[0] === '#') best?.querySelector('a').click();
    else pending.then(() => find('filter').value === typed && this.#openBestMatch());
  }

  chosen() {
    find('filter').value = '';
    this.drawer(false);
    this.show();
    this.ready();
  }

  search() {
    this.drawer(true);
    find('filter').hidden = false;
    find('filter').select();
  }

  /** The names in the order of the screen. A space's row stands for all its tabs. */
  names() {
    return [...new Set([...find('lists').querySelectorAll('li')].flatMap(({ dataset: { key }, classList }) =>
      classList.contains('space') ? tabsOf(this.board, key).map((channel) => `#${channel}`) : key))];
  }

  show() {
    const { board } = this;
    const filter = find('filter').value.trim();
    patch(find('new-channel'), { hidden: Boolean(board.isRestricted || board.settings.visitante) });
    if (board.settings.visitante || find('guest-note')) {
      import('../../widgets/guests/own-note.js').then((module) => module.showGuestNote(board.settings), console.warn);
    }
    patch(find('leave'), { textContent: say(this.account.proven ? 'logOutHere' : 'leave') });
    const { sign, text } = parseFilter(filter);
    this.peopleSearch.update(filter && sign !== '#' ? text : null);
    const starred = filter ? [] : starredNames(board);
    const channels = groupChannels(board, sign === '@' ? null : text, this.current(), filter ? MOST : MOST_CHANNELS, starred);
    const { gap, isFiltered, found } = this.peopleSearch;
    const reachable = isFiltered && gap !== 'noSearch' ? found : undefined; // offline, nobody can tell
    const people = filter && sign !== '#'
      ? findConversations(board, text, MOST, reachable)
      : { names: filter ? [] : recentConversations(board, this.current()), left: 0 };

    this.tabs.show(this.current()); // first, because it remembers the tab to which the space's row leads
    this.sections.show(channels, this.current(), Boolean(filter));
    this.#list(find('starred'), '', starred);
    patch(find('starred').parentElement, { hidden: !starred.length });
    this.showStar(this.current());
    const unstarred = (names) => names.filter((name) => !starred.includes(name));
    this.#list(find('people'), '', unstarred(people.names));
    this.#list(find('notes'), '', filter ? [] : unstarred(notesOf(board)));
    const isLarge = board.directory.isLive && !board.directory.isComplete;
    const alone = !isLarge && !board.others().length && !people.names.length;
    const local = ['localhost', '127.0.0.1', '[::1]'].includes(location.hostname);
    find('alone').textContent = filter || people.names.length || !board.ready ? '' : say(!alone ? 'noConversations' : local ? 'alone' : 'invite');
    const filtering = filter || document.activeElement === find('filter');
    find('filter').hidden = alone && board.channels.size < FEW && !filtering;
    const left = channels.left + people.left;
    const listed = find('lists').querySelectorAll('li[data-key]').length;
    const outcome = !filter ? '' : listed ? resultCount(listed, filter) : say('nothingFound');
    showStatus(find('left-out'), gap ? sayOfPeople(gap) : left ? say('more', { count: left }) : outcome);

    const here = this.current();
    const open = this.narrow.matches ? null : find('side').querySelector('[aria-current]'); // a drawer does it when it opens
    const place = `${here} ${starred.includes(here)}`;
    if (open && place !== this.inSight) {
      this.inSight = place; // once: the person may scroll away from it
      open.scrollIntoView({ block: 'nearest' });
    }
    // A list of threads doesn't show the replies that are for the user.
    const { count } = board.unread.badge(here && board.isThreaded(here) ? undefined : here);
    showCount(find('elsewhere'), count, 'unreadForYou');
    patch(this.dot, { hidden: count > 0 || !board.unread.badge(here).hasProminent });
    this.showAllRead();
    if (!find('side').inert) this.pointToUnread(); // in a closed drawer, it would only force a layout
  }

  #list(list, mark, names, titleOf = this.board.shown) {
    const [drafted, current] = [names.length ? withDrafts(this.board) : [], this.current()];
    arrange(list, names.map((name) => ({ key: mark + name })), ({ key }) => {
      const face = this.board.isGroup(key) ? element('span', { className: 'face group' }, icon(GROUP_ICON))
        : key[0] === '#' ? element('span', { className: 'hash', 'aria-hidden': 'true' }, '#') : avatar(key.slice(1));
      const link = element('a', { href: address(key) }, face, element('bdi', { title: key.slice(1) }), element('span', { className: 'spoken' }), ...newDetails(), newCount(), newCount('calls'));
      return element('li', {}, link);
    }, (item, { key }) => {
      const { board } = this;
      const link = item.firstElementChild;
      const [face, label, spoken] = link.children;
      const [unreadBadge, callsBadge] = [...link.children].slice(-2);
      const [name, isGroup, isCurrent] = [key.slice(1), board.isGroup(key), key === current];
      const isChannel = key[0] === '#' && !isGroup;
      const shown = key === `@${board.user}` ? sayOfSidebar('notes') : titleOf(key).slice(isChannel ? 1 : 0);
      const here = key[0] === '@' && name !== board.user && board.isHere(name);
      const archived = key[0] === '#' && board.archived.has(name);
      const muted = isChannel && board.isMuted(name);
      const outside = isChannel && board.isOutside(name);
      const kinds = isChannel ? showSign(face, board, name) : [];
      const unread = board.unread.count(key);
      const prominent = board.unread.isProminent(key);
      if (key[0] === '@' && isOutdated(face, displayName(name), hueOf(name))) paintAvatar(face, name);
      if (isOutdated(item, shown, isCurrent, here, archived, muted, outside, kinds.join(), unread > 0, prominent)) {
        patch(label, { textContent: shown, ...((isGroup || board.spaceOf(key)) && { title: shown }) });
        patch(link, { 'aria-current': isCurrent ? 'page' : null });
        const classes = { here, archived, muted, outside, prominent, unread: unread > 0 };
        for (const [each, isSet] of Object.entries(classes)) link.classList.toggle(each, Boolean(isSet));
        patch(spoken, { textContent: isGroup ? ` (${sayOfNames('group')})` : here ? say('here') : archived ? ` (${say('archived')})` : kinds.map((kind) => ` (${say(kind)})`).join('') });
      }
      showDetails(link, board.latest.get(key), board.user, !isCurrent && drafted.includes(key));
      const calls = board.unread.calls(key);
      showCount(unreadBadge, unread > calls ? unread : 0, 'unread');
      // A tab has room for one count. One announcement with @all must not hide the number of the others.
      const showsTotal = board.spaceOf(key) && board.unread.important(key) > calls;
      showCount(callsBadge, showsTotal ? 0 : calls, 'unreadForYou');
    });
  }
}
