// @ts-check

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable({
  question: 'What is the board for?',
  escola: 'A school with minors',
  universidade: 'A university',
  equipe: 'A team',
  escolaEffect: 'Teachers get a badge. Private messages can be restricted.',
  universidadeEffect: 'Teachers get a badge. Spaces are classes.',
  equipeEffect: 'Replies fold into threads.',
  linksCreateGuests: 'A space’s link creates guests.',
  purpose: 'Purpose',
  notChosen: 'Not chosen. At a school or a university, teachers get a badge.',
  choose: 'Choose',
  change: 'Change',
  purposeHelp: 'Your other settings stay, apart from the proposals that you accept.',
  proposals: 'Proposed settings, which you can change later',
  politica: 'Only invited people may join. People without a password are logged out.',
  contato: 'Pupils write privately only with teachers, and create no channels',
  anuncios: 'The first channel, which everybody reads, is only for announcements',
  robos_reservados: 'Only administrators add bots',
  fixar_e_chamar: 'Everybody may pin posts and use @all in public channels, except announcements',
  adesao: 'On an invite-only board, people join the channels that they care about. Everybody is in the first.',
  provas_dias: 'Administrators keep a reported post for {value} days after its deletion',
  needsPasswords: 'Private messages can be restricted only if everybody has a password. '
    + 'Change who may join, or untick that proposal.',
  needsReview: 'Some existing channels are read-only now',
  needsReviewHelp: 'Private channels and spaces need a teacher’s approval. '
    + 'Review them under “Administration › Board settings” in your menu.',
  notSaved: 'The board is set up, but some settings were not saved',
  notSavedHelp: '{reason} You can finish under “Administration › Board settings” in your menu.',
  teachers: 'Teachers',
  teachersHelp: 'Teachers have a badge, and the links to their classes create accounts.',
  review: 'Review',
  whoTeaches: 'Who is a teacher?',
  whoTeachesHelp: 'The ticked people have the badge “Teacher”, and can invite newcomers. '
    + 'A pupil can own a space too, so tick only people whom you know. '
    + 'If private messages are restricted, a class without a teacher becomes read-only.',
  nobody: 'There are no teachers yet. Invite them under “Administration › Invite people” in your menu.',
  revokeQuestion: 'Revoke the role of the unticked teachers?',
  revoke: 'Revoke the role',
  notRevoked: 'No role was revoked. Check the list, and save again.',
  owns: 'Owner of {spaces}',
  evidenceDays: 'Days to keep a reported post after its deletion',
  notKept: 'Not kept',
  privacyUrl: 'Link to your privacy notice',
});
