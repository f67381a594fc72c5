// @ts-check
// The question before a person is removed from the board, with everything that the removal affects.

import { read, write } from '../../api/ask.js';
import { element, find } from '../../basics/dom.js';
import { readable } from '../../model/names/readable.js';
import { lastTeacherWarning } from '../../widgets/last-teacher.js';
import { webhookOffer } from '../../widgets/lost-webhooks.js';
import { question } from '../../widgets/question.js';
import { shownName } from './people.js';
import { deletionOffer } from './recent-posts.js';
import { invitationOffer } from './replaced-invitations.js';
import { say } from './sentences.js';

/**
 * Names the bots that will stop, and the channels and spaces that will lose their last owner.
 * @param {Replies.RemovalPreview} preview
 */
function cautions({ bots = [], ownerless_channels: channels = [], ownerless_spaces: spaces = [] }) {
  /** @type {(key: 'stoppedBots' | 'channelsLoseOwner' | 'spacesLoseOwner', names: string[]) => HTMLElement[]} */
  const naming = (key, names) =>
    (names.length ? [element('p', {}, say(key, { names: names.map(readable).join(', ') }))] : []);
  return [
    ...naming('stoppedBots', bots),
    ...naming('channelsLoseOwner', channels.map((channel) => `#${channel}`)),
    ...naming('spacesLoseOwner', spaces),
  ];
}

/**
 * @param {import('./dialog.js').AdminDialog} admin
 * @param {Replies.Profile} person
 * @param {() => Promise<unknown>} deletePosts Deletes the person's recent posts.
 */
export async function askForRemoval(admin, person, deletePosts) {
  const [preview, warning] = await Promise.all([
    read('preview_removal', { members: [person.name] }),
    lastTeacherWarning(admin.user, [person.name], undefined, true),
  ]);
  const values = { name: shownName(person) };
  const webhooks = webhookOffer(preview.webhooks, person.name);
  const invitations = invitationOffer(admin, preview);
  const deletion = deletionOffer('remove-delete');
  question({
    title: say('removeQuestion', values),
    help: say('removeConsequence', values),
    details: [...warning, ...cautions(preview), ...webhooks.details, ...invitations.details, deletion.label],
    button: say('remove'),
    isDestructive: true,
    async send() {
      const deletes = deletion.box.checked;
      await write('set', { user: admin.user, setting: 'banido', which: person.name, value: true, ...webhooks.fields() });
      admin.refresh();
      await invitations.replaceTicked();
      if (deletes) await deletePosts();
      await invitations.showNew();
      await admin.reload();
    },
  });
  find('question')?.scrollTo(0, 0); // Focusing the button scrolls past the name if there are many details.
}
