// @ts-check
// The question before a person is removed from the board, with the classes, webhooks and invitations that it affects.

import { read, write } from '../../api/ask.js';
import { lastTeacherWarning } from '../../widgets/last-teacher.js';
import { webhookOffer } from '../../widgets/lost-webhooks.js';
import { question } from '../../widgets/question.js';
import { shownName } from './people.js';
import { deletionOffer } from './recent-posts.js';
import { invitationOffer } from './replaced-invitations.js';
import { say } from './sentences.js';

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
    details: [...warning, ...webhooks.details, ...invitations.details, deletion.label],
    button: say('remove'),
    isDestructive: true,
    async send() {
      const deletes = deletion.box.checked;
      await write('set', { user: admin.user, setting: 'banido', which: person.name, value: true, ...webhooks.fields() });
      admin.refresh();
      if (deletes) await deletePosts();
      await invitations.apply();
      await admin.reload();
    },
  });
}
