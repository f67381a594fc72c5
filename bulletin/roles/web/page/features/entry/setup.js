// @ts-check
// The screens that a setup link opens.

import { Refused, ignoreRefusal, insist, read, write } from '../../api/ask.js';
import { hasPassword, objection } from '../../api/passwords.js';
import { address } from '../../basics/address.js';
import { element } from '../../basics/dom.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { hasTeachers } from '../../model/names/teachers.js';
import { showBoardName } from '../../widgets/board-name.js';
import { reason } from '../../widgets/question.js';
import { purposeChoice } from '../purpose/choice.js';
import { say as sayPurpose } from '../purpose/sentences.js';
import { teacherList } from '../purpose/teacher-list.js';
import { earlierAccounts } from './earlier-accounts.js';
import { earlierWebhooks } from './earlier-webhooks.js';
import { boardNameField, channelPolicyChoice, labelled, newPasswordField, policyChoice } from './fields.js';
import { blame, redeem, showScreen } from './screens.js';
import { say } from './sentences.js';

/** @typedef {import('./links.js').Link} Link */

/** Returns the channel that the founder will own: the board's oldest public one, or else a new one. */
async function firstChannel() {
  const { channels = [], seqs = [], arquivados: archived = [] } =
    (await insist(() => read('channels')).catch(ignoreRefusal)) ?? {};
  return channels.find((/** @type {string} */ name, /** @type {number} */ index) =>
    seqs[index] !== null && !archived.includes(name)) ?? sayCommon('firstChannel');
}

/**
 * Returns the channel policy to select at first, or nothing if the board has one that a visitor can't read.
 * @param {boolean} hasAdministrator
 * @returns {Promise<string | undefined>}
 */
async function proposedChannelPolicy(hasAdministrator) {
  const current = (await insist(() => read('settings')).catch(ignoreRefusal))?.settings.criar_canais;
  return hasAdministrator || current === 'nenhum' ? current : 'sem_anuncios';
}

/**
 * People may have used the board before its setup. This asks who of them teaches, and says what is read-only.
 * @param {string} user
 * @param {ReturnType<typeof purposeChoice>} choice
 */
async function reviewEarlierUse(user, choice) {
  const teachers = hasTeachers(choice.purpose()) && (await insist(() => teacherList(user)));
  if (teachers && !teachers.isEmpty) {
    const texts = { title: sayPurpose('teachers'), help: '', action: sayCommon('save') };
    await showScreen({ id: 'setup-teachers', ...texts, fields: [teachers.field], submit: teachers.save });
  }
  const contact = /** @type {SettingValues['contato'] | undefined} */ (choice.accepted().get('contato'));
  const preview = contact && (await insist(() => write('preview_contact', { user, contact })));
  if (preview && preview.unsupervised.some((each) => each.read_only)) {
    await explain('needs-review', sayPurpose('needsReview'), sayPurpose('needsReviewHelp'));
  }
}

/** @type {(id: string, title: string, help: string) => Promise<void>} */
const explain = (id, title, help) =>
  showScreen({ id, title, help, action: say('proceed'), submit: async () => {} });

/**
 * Sets the board up, and returns the founder's name.
 * @param {Link} link
 * @param {Replies.LinkChecked} checked
 * @param {string} knownUser Who is logged in in this browser, if anybody.
 */
export async function setUp({ key }, checked, knownUser) {
  const { webhooks = [] } = checked;
  const about = await insist(() => read('about'));
  // A later setup link only lets a locked-out administrator back in.
  const isFirst = !about.has_administrator;
  const board = Object.assign(boardNameField('setup-board', about.name), { required: true });
  const name = element('input', { id: 'setup-name', value: knownUser, required: true,
    dir: 'auto', autocomplete: 'username', autocapitalize: 'off', spellcheck: false });
  const password = element('input', { id: 'setup-password' });
  // "aberto" is what a new board has, not a choice
  const policy = about.has_administrator || about.policy !== 'aberto' ? about.policy : 'convite';
  const channelPolicy = await proposedChannelPolicy(about.has_administrator);
  const policies = policyChoice(policy);
  const { channels: existing = [] } = (await insist(() => read('channels')).catch(ignoreRefusal)) ?? {};
  // This form has a field for the policy, so a school's proposal is made there.
  const choice = purposeChoice({ politica: 'convite' }, (purpose) => {
    if (purpose === 'escola') policies.querySelector('[value=convite]').checked = true;
  }, () => policies.querySelector('[value=convite]').checked, existing.length > 1 ? ['adesao'] : []);
  const earlier = earlierWebhooks(webhooks);
  const accounts = earlierAccounts(checked);
  /** @param {HTMLFormElement} form */
  const submit = async (form) => {
    const answers = new FormData(form);
    answers.delete('purpose');
    answers.delete('earlier_accounts');
    if (answers.get('policy') === 'aberto' && choice.accepted().has('contato')) {
      throw new Refused({ description: sayPurpose('needsPasswords') });
    }
    const user = name.value === knownUser ? knownUser : name.value.trim().normalize();
    const channel = await firstChannel();
    if (objection(password.value) && !(await hasPassword(user))) {
      throw blame(password, objection(password.value));
    }
    const further = { limite_ritmo: true, ...Object.fromEntries(choice.accepted()),
      ...(isFirst && { finalidade: choice.purpose() }), revoke_webhooks: isFirst && earlier.revokes(),
      ...accounts.fields(), ...(answers.get('policy') !== 'convite' && { adesao: false }) };
    try {
      await redeem('setup', { key, user, password: password.value, board_name: board.value.trim(),
        ...Object.fromEntries(answers), ...further, channel, conferir: true });
    } catch (error) {
      if (error instanceof Refused && error.similar) {
        throw blame(name, say('similarName', { name: error.similar }));
      }
      if (error instanceof Refused && error.code === 'senha_errada') {
        throw blame(password, say('nameHasPassword', { name: user }));
      }
      throw error;
    }
    showBoardName(board.value.trim());
    history.replaceState(null, '', address(`#${channel}`));
    return user;
  };
  const founder = element('div', { className: 'pair' },
    labelled(say('yourName'), name), newPasswordField(say('yourPassword'), password));
  const [purposes, proposals] = choice.fields;
  const channels = channelPolicy && channelPolicyChoice('setup-channels', channelPolicy);
  const outline = element('small', { className: 'muted' });
  const more = element('details', {}, element('summary', {}, say('moreSettings'), outline),
    element('div', {}, policies, proposals, channels || ''));
  const showChoices = () => {
    const accepted = choice.accepted();
    const chosenPolicy = policies.querySelector(':checked').value;
    const joiners = `${say('whoMayJoin')} ${say(chosenPolicy)}.`;
    choice.explain();
    earlier.follow(chosenPolicy);
    accounts.follow(chosenPolicy);
    const number = accepted.size;
    outline.textContent = number ? `${joiners} ${say('proposed', { number })}` : joiners;
    // Under a contact rule, pupils create no channels, whatever this field says.
    if (channels) channels.hidden = accepted.has('contato');
  };
  purposes.onchange = more.onchange = showChoices;
  showChoices();
  const fields = [labelled(say('boardName'), board), founder,
    ...(isFirst ? [purposes, accounts.field, earlier.field] : []), more];
  const texts = { title: say('setupTitle'), help: say('setupHelp'), action: say('setUp') };
  const user = await showScreen({ id: 'setup', ...texts, fields, mayCancel: Boolean(knownUser), submit });
  try {
    if (isFirst) await reviewEarlierUse(user, choice);
  } catch (error) {
    await explain('not-saved', sayPurpose('notSaved'), sayPurpose('notSavedHelp', { reason: reason(error) }));
  }
  return user;
}
