// @ts-check

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable({
  muteTitle: 'Mute this conversation',
  isMuted: 'This conversation is muted',
  muteHelp: 'Private messages still arrive, without notifications or an unread count.',
  mute: 'Mute',
  unmute: 'notifications|Unmute',
  blockTitle: 'Block this person',
  isBlocked: 'This person is blocked',
  blockHelp: 'They and their bots can’t write to you privately or add you to a group. ' +
    'Their posts don’t notify you, and all but announcements are folded. ' +
    'They aren’t told, but may guess.',
  block: 'Block',
  unblock: 'Unblock',
  needsPassword: 'To block somebody, first set a password under “Profile” in your menu.',
  blockList: 'Blocked people',
  onlyYou: 'Only you can see this list.',
  nobody: 'You haven’t blocked anybody. To block a person, select their name above a post.',
  quietHours: 'Quiet hours',
  quietHelp: 'No notifications or sounds on any of your devices. Unread counts go on.',
  pausedUntil: 'Paused until {time}',
  pause: 'Pause notifications',
  halfHour: 'For 30 minutes',
  hour: 'For an hour',
  twoHours: 'For two hours',
  untilTomorrow: 'Until tomorrow at {time}',
  resume: 'Resume',
  dailyOn: 'Every day from {start} to {end}',
  dailyOff: 'Every day: off',
  quietDays: 'Quiet days',
  daysOn: 'Quiet days: {days}',
  daysOff: 'Quiet days: none',
  saveDays: 'Save the days',
  from: 'From',
  until: 'Until',
  sameTimes: 'Choose two different times.',
  save: 'Save',
  turnOn: 'Turn on',
  turnOff: 'Turn off',
});
