// @ts-check
// Moves a private channel into a space, or out of it.

import { Refused, read, write } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { displayName, loadNames } from '../../model/names/directory.js';
import { byDisplayName } from '../../model/names/group-title.js';
import { readable } from '../../model/names/readable.js';
import { webhookOffer } from '../../widgets/lost-webhooks.js';
import { question, reason } from '../../widgets/question.js';
import { say } from './sentences.js';

/**
 * @param {import('../../state/store.js').Store} board
 * @param {string} channel
 */
export function askToMove(board, channel) {
  const [name, space] = [board.title(`#${channel}`), board.spaces.get(channel)];
  const move = (/** @type {string | null} */ value, more = {}) =>
    write('set', { user: board.user, channel, setting: 'espaco', value, ...more });
  if (!space) return askToMoveIn(board, channel, move);
  const title = say('moveOutQuestion', { name, space: board.spaceTitle(space) });
  question({ title, help: say('moveOutHelp'), button: say('move'), send: () => move(null) });
}

/** @param {Record<'gain' | 'lose' | 'muted', string[]>} effects */
const describe = (effects) => /** @type {const} */ (['lose', 'gain', 'muted'])
  .filter((effect) => effect !== 'muted' || effects.muted.length)
  .flatMap((effect) => [
    element('h3', {}, say(effect, { count: effects[effect].length })),
    element('p', { id: `move-${effect}` },
      byDisplayName(effects[effect]).map((user) => `\u2068${displayName(user)}\u2069`).join(', ')),
  ]);

/**
 * @param {import('../../state/store.js').Store} board
 * @param {string} channel
 * @param {(space: string, more: {keep_webhooks: boolean}) => Promise<unknown>} move
 */
function askToMoveIn(board, channel, move) {
  const select = element('select', { id: 'move-space', required: true, 'aria-label': say('chooseSpace') },
    element('option', { value: '', disabled: true, selected: true }, say('chooseSpace')));
  const box = element('div', { id: 'move-effects', role: 'status', tabIndex: 0 });
  const report = (/** @type {unknown} */ error) =>
    box.replaceChildren(element('p', { className: 'error' }, reason(error)));

  const listSpaces = async () => {
    /** @type {{name: string, title: string, role: Replies.Space['role'], archived: boolean}[]} */
    const spaces = [];
    for (let more = true; more; ) {
      const page = await read('spaces', spaces.length ? { since: spaces[spaces.length - 1].name } : {});
      spaces.push(...page.spaces);
      more = page.more;
    }
    const owned = spaces.filter(({ role, archived }) =>
      !archived && (role === 'owner' || board.settings.administrador));
    select.append(...owned.map(({ name, title }) =>
      element('option', { value: name }, readable(title || name))));
    if (!owned.length) box.textContent = say('noSpaces');
  };
  let offer = webhookOffer([]);
  const preview = async () => {
    const space = select.value;
    const { gain = [], lose = [], muted = [], webhooks = [] } = await read('check_move', { channel, space });
    await loadNames([...gain, ...lose, ...muted]);
    const fresh = webhookOffer(webhooks);
    const nodes = [...describe({ gain, lose, muted }), ...fresh.details];
    // The same preview stays, with its tick.
    if (space !== select.value || nodes.map((node) => node.textContent).join('') === box.textContent) return;
    offer = fresh;
    box.replaceChildren(...nodes);
  };
  select.onchange = () => {
    box.replaceChildren();
    preview().catch(report);
  };
  const send = async () => {
    // Either roster may have changed since the preview, or it may not have been shown yet.
    const [space, seen] = [select.value, box.textContent];
    await preview();
    if (space !== select.value || seen !== box.textContent) throw new Refused({ description: say('review') });
    await move(space, offer.fields());
  };
  const title = say('moveInQuestion', { name: board.title(`#${channel}`) });
  question({ title, help: say('moveInHelp'), details: [select, box], button: say('move'), send });
  select.focus();
  listSpaces().catch(report);
}
