// @ts-check

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable({
  // what a link opens
  createsMembers: 'New accounts are members, who can read all public channels.',
  createsGuests: 'New accounts are guests, who can read only: {channels}.',
  createsGuestsOfSpace: 'New accounts are guests, who can read only this space’s channels.',
  createsIdleGuests: 'New accounts are guests, who can read no channel until its owner adds them.',
  lastDayIs: 'The last day is {date}.',
  ssoMembers: 'Users admitted by single sign-on are members, and can read all public channels.',
  invited: 'You are invited as a guest. With a new account, you will be able to read: {channels}.',
  onlyNewAccounts: 'This invitation is for new accounts',
  askToBeAdded: 'You are logged in as {user}, and can’t read these channels yet: {channels}. '
    + 'Ask whoever invited you to add you.',
  staysGuest: 'You are logged in as {user}, and remain a guest. Ask an administrator to make you a member.',
  // an invitation
  guests: 'Guests',
  invite: 'Invite a guest',
  inviteHelp: 'A guest reads only the channels that you choose, and can have an end date.',
  channels: 'Public channels that the guest can read',
  channelsHelp: 'The guest sees their earlier posts too, and the names of all members. '
    + 'A private channel’s owner can add the guest later.',
  lastDay: 'Last day (optional)',
  linkHelp: 'Pass it on now: it can’t be shown again. It changes no existing account.',
  back: 'All invitations',
  // a channel
  chooseGuest: 'Choose a guest who is not in this channel yet.',
  addHelp: 'They will be able to read {channel}, including earlier posts, and see the names of all members. '
    + 'An administrator invites new guests.',
  // a person
  membership: 'Membership',
  isMember: 'A member can read all public channels.',
  isGuest: 'A guest reads only the channels to which they were added.',
  inChannels: 'Their channels: {channels}',
  inNoChannel: 'They are in no channel.',
  makeGuest: 'Make a guest',
  makeGuestQuestion: 'Make {name} a guest?',
  makeGuestHelp: '{name} will keep only the channels and spaces to which they were added, '
    + 'and will see only the people there.',
  losesJoined: 'They will leave the public channels where they are an ordinary member.',
  keepsChannels: 'They will keep {channels}.',
  lostWebhooks: 'Their webhooks will be revoked: {names}.',
  makeMember: 'Make a member',
  makeMemberQuestion: 'Make {name} a member?',
  makeMemberHelp: '{name} will be able to read all public channels, including earlier posts, with no end date.',
  end: 'End date',
  noEnd: 'Their access does not end.',
  hasEnded: 'Their access ended on {date}. A later date restores it.',
  changeEnd: 'Change',
  endHelp: 'After this day, {name} can’t log in. Nothing is deleted. Leave it empty for no end.',
  badgeUntil: 'Guest until {date}',
  badgeEndsSoon: 'Access ends soon',
  // the board's settings
  policyOpens: 'That includes the guests.',
  purposeOpens: 'Links to spaces, also existing ones, will create members, who can read all public channels.',
  // for a guest
  youAre: 'You are a guest, and see only the channels to which you were added.',
  yourLastDay: 'Your last day is {date}.',
  yourEndIsNear: 'Your access as a guest ends after {date}. To stay longer, ask an administrator.',
});
