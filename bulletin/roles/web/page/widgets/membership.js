// @ts-check
// Joins and leaves public channels.

import { read, write } from '../api/ask.js';
import { sentenceTable } from '../basics/sentence-table.js';
import { say as sayCommon } from '../basics/sentences.js';
import { question } from './question.js';
import { toast } from './toast.js';
import { unsentAfterLeaving } from './waiting-posts.js';

/** @typedef {import('../state/store.js').Store} Store */

export const say = sentenceTable({
  join: 'a channel|Join',
  joinChannel: 'Join channel',
  joinWhich: 'Join {name}',
  joined: 'You have joined {name}.',
  notJoined: 'You have not joined this channel.',
  leave: 'a channel|Leave',
  leaveChannel: 'Leave channel',
  leaveWhich: 'Leave {name}',
  leaveHelp: 'You can still read it, and join again.',
  left: 'You have left {name}.',
  losesRole: 'You will lose your role there. If you join again, you will be an ordinary member.',
  withoutOwner: 'Without an owner, every member of the board can change its topic and add webhooks.',
  browse: 'Browse',
  browseChannels: 'Browse channels',
  browseOffer: 'There are more channels to join.',
  dismiss: 'Dismiss',
});

/**
 * @param {Store} board
 * @param {string} channel
 */
export async function join(board, channel) {
  await write('set_roles', { user: board.user, space: channel, members: [board.user] });
  board.signal({ event: 'account' }); // sooner than the board's own event
  toast(say('joined', { name: board.shown(`#${channel}`) }));
}

/**
 * An ordinary member leaves at once. An owner or a moderator is asked, since joining again won't restore the role.
 * @param {Store} board
 * @param {string} channel
 */
export async function leave(board, channel) {
  const { user } = board;
  const name = board.shown(`#${channel}`);
  const send = async () => {
    await write('set', { user, channel, setting: 'papel', which: user, value: null });
    board.signal({ event: 'account' });
    toast(say('left', { name }));
  };
  const { papel = {} } = (await read('settings', { channel, brief: true })).settings;
  const roles = new Map(Object.entries(papel));
  if ((roles.get(user) ?? 'membro') === 'membro') return send();
  const isLastOwner = [...roles].every(([each, role]) => (role === 'dono') === (each === user));
  question({
    title: sayCommon('leaveQuestion', { name }),
    help: isLastOwner ? `${sayCommon('lastOwnerHelp')}\n\n${say('withoutOwner')}` : say('losesRole'),
    details: unsentAfterLeaving(board, channel),
    button: say('leaveChannel'),
    isDestructive: true,
    focusesCancel: true,
    send,
  });
}
