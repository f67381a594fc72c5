// @ts-check
// The administrators' tab with all classes, and its actions for the end of a term.

import { write } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { dateFormatter, language } from '../../basics/locale.js';
import { size } from '../../model/files.js';
import { hasClasses } from '../../model/names/teachers.js';
import { signsOfUse } from '../../model/signs-of-use.js';
import { unsentAfterClosing } from '../../widgets/waiting-posts.js';
import { askToChangeTicked, preview } from './batch.js';
import { ClassList } from './list.js';
import { say } from './sentences.js';
import { askForTeacher } from './substitute.js';

/** @typedef {'archive' | 'reopen' | 'trash'} Change */

const dates = dateFormatter(language, { dateStyle: 'medium' });

/** @param {Replies.Space} space */
const contentsOf = ({ last_post_at: time, posts = 0, file_bytes: bytes }) => [
  time ? say('contents', { posts, date: dates.format(time * 1000) }) : say('noPosts'),
  ...(bytes ? [size(bytes)] : []),
].join(' · ');

/**
 * @param {ClassList} list
 * @param {Change} change
 */
function askToChange(list, change) {
  const { user, account } = list.admin;
  /** @type {(space: Replies.Space) => ('noTeacher' | 'renamed' | 'recent')[]} */
  const doubtsOf = (space) => {
    if (change !== 'reopen') return signsOfUse(space, Date.now() / 1000);
    return space.lacks_teacher ? ['noTeacher'] : [];
  };
  const gravity = (/** @type {Replies.Space} */ space) =>
    doubtsOf(space).reduce((sum, doubt) => sum + (doubt === 'recent' ? 1 : 2), 0);
  const spaces = list.chosen.sort((a, b) => gravity(b) - gravity(a));
  const count = spaces.filter(gravity).length;
  const caution = say(change === 'reopen' ? 'reopensWithoutTeacher' : 'doubtful', { count });
  const rows = preview(spaces, (space) => [
    ...doubtsOf(space).map((doubt) => element('strong', {}, `! ${say(doubt)}`)),
    element('small', { className: 'muted' }, contentsOf(space)),
  ]);
  const unsent = change === 'reopen' ? [] : unsentAfterClosing(account.board, spaces.map(({ name }) => name));
  const texts = {
    title: say(`${change}Question`, { count: spaces.length }),
    help: say(`${change}Help`),
    details: [...(count ? [element('p', { className: 'caution' }, caution)] : []), ...unsent, rows],
    button: say(change),
    done: (/** @type {number} */ changed) => say(`${change}Done`, { count: changed }),
    isDestructive: change === 'trash',
  };
  askToChangeTicked(list, texts, ({ name: channel }) => {
    if (change === 'trash') return write('trash', { user, channel, whole_space: true });
    const value = change === 'archive' || null;
    return write('set', { user, channel, setting: 'arquivado', value, whole_space: true });
  });
}

/**
 * @param {import('./list.js').Admin} admin
 * @param {import('./list.js').Group} [firstGroup]
 * @returns {import('../admin/dialog.js').View}
 */
export function classesTab(admin, firstGroup) {
  /** @type {(change: Change) => import('./list.js').Action} */
  const action = (change) => ({
    id: `${change}-classes`,
    label: say(change),
    run: () => askToChange(list, change),
    isOffered: (group) => (group !== 'archived') === (change === 'archive'),
    isDestructive: change === 'trash',
  });
  /** @type {ClassList} */
  const list = new ClassList(admin, [
    {
      id: 'assign-teacher',
      label: say('assign'),
      run: () => admin.attempt(() => askForTeacher(list)),
      isOffered: (group) => hasClasses() && group !== 'archived',
    },
    action('archive'), action('reopen'), action('trash'),
  ], { firstGroup });
  return { content: element('div', {}, list.element), load: () => list.load() };
}
