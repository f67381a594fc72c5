// @ts-check

import { language } from '../../basics/locale.js';
import { sentenceTable } from '../../basics/sentence-table.js';

/** @param {number} days */
export const formatDays = (days) =>
  days.toLocaleString(language, { style: 'unit', unit: 'day', unitDisplay: 'long' });

export const say = sentenceTable({
  question: 'Report this post?',
  toModerators: 'It goes to the moderators of this channel: {names}.',
  toAdministrators: 'It goes to the administrators: {names}.',
  bypassModerators: 'Send it to the administrators instead',
  alsoBlock: 'Also block {name}',
  preview: 'preview',
  thumbnail: 'thumbnail',
  context: 'Show in the channel',
  disclosure: 'The report has only this post with its attachments, your name and your reason. ' +
    'The author is not told, but may guess who reported it.',
  noReviewer: 'This board has no other administrator to review the report. Talk to somebody you trust.',
  reason: 'Reason (optional)',
  sentToModerators: 'Reported to the moderators',
  sentToAdministrators: 'Reported to the administrators',
  help: 'Each post is shown as it was when it was reported.',
  empty: 'You have no reports to review.',
  more: 'Show more',
  private: 'Private conversation',
  group: 'Group conversation',
  reportedBy: 'Reported by {name}',
  blocked: 'blocked',
  responsible: 'Responsible: {name}',
  delete: 'Delete post',
  deleteQuestion: 'Delete this post and close the report?',
  dismiss: 'a report|Dismiss',
  dismissQuestion: 'Close the report without deleting the post?',
  closeHelp: 'The report and its copy of the post are removed permanently.',
  mute: 'Mute author',
  muteInChannel: 'Mute {name} in {channel}?',
  muteOnBoard: 'Mute {name} on the whole board?',
  longerStays: 'If they already have a longer mute, that one stays.',
  muted: '{name} is muted. The report stays open.',
  period: 'If the staff delete the post, the administrators keep this report for {period}, ' +
    'or longer if needed.',
  keepHelp: 'The administrators keep the report and its copy of the post for {period}.',
  noRoom: 'The post is deleted. Its report stays open, because there is no room to keep it. ' +
    'An administrator must first discard a kept report.',
  open: 'reports|Open',
  kept: 'Kept',
  keptHelp: 'These posts were reported and deleted. Only administrators see the copies.',
  keptEmpty: 'You have no kept reports.',
  keptUntil: 'Kept at least until {date}',
  extend: 'Keep longer',
  extendQuestion: 'Keep this report longer?',
  moreDays: 'Additional days',
  discard: 'Discard',
  discardQuestion: 'Discard this evidence?',
});
