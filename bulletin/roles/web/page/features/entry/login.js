// The first screen: a name and one button. A field for a password appears once the board needs it, and one for an invitation on request.

import { ProxyLoginNeeded, Refused, Unavailable, insist, pause, random, read, write } from '../../api/ask.js';
import { hasPassword, objection } from '../../api/passwords.js';
import { element, find } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';
import { local } from '../../basics/storage.js';
import { isKnown } from '../../state/known-users.js';
import { boardName, showBoardName } from '../../widgets/board-name.js';
import { showPrivacyLink } from '../../widgets/privacy-link.js';
import { endLogin, endLogins, loginFields, requireCookies } from '../account/account.js';
import { offerReset } from '../email/entries.js';
import { offerProviderLogin } from '../../widgets/provider-login.js';
import { newPasswordField, sharedComputerChoice } from './fields.js';
import { keepInvitation, parseLink } from './links.js';
import { say as sayEntry } from './sentences.js';

/** The refusals after which the password is asked for. */
const PASSWORD_WANTED = ['nao_autorizado', 'senha_errada', 'muitas_tentativas'];

/** The greeting of a board on which everybody needs a password, by its access policy. */
const GREETINGS = { contas: 'welcomeAccounts', convite: 'welcomeInviteOnly' };

/** The invitation code in what was typed or pasted, which may be a whole invitation link. */
export const codeIn = (text) => parseLink(text.slice(Math.max(0, text.indexOf('#'))))?.key ?? text;

/**
 * Shows the first screen until the board knows the name. A promise of that name. `again`: somebody who was here under this name.
 * `invitation`: the key of the invitation link that led here. `texts` replace its greeting and its refusal.
 * A link that creates no accounts has such a refusal, and its form asks for the existing password.
 */
export function login(again = '', invitation = '', texts = {}) {
  const form = find('login-form');
  const field = find('login-name');
  const button = find('login-button');
  const tell = (sentence) => (find('login-problem').textContent = sentence);
  // It is not in the HTML, where a browser would fill in a saved password before the form's purpose is known.
  const secrets = [element('input', { id: 'login-password', type: 'password', autocomplete: 'current-password' }), find('login-invite')];
  const label = find('login-password-label');
  if (invitation && !texts.refusal) label.replaceWith(newPasswordField(say('password'), secrets[0]));
  else label.append(secrets[0]);
  const secretValues = () => secrets.map((secret) => (secret.parentElement.hidden ? '' : secret.value));
  const formState = () => JSON.stringify([field.value, ...secretValues()]);
  const demand = (secret) => {
    secret.parentElement.hidden = false;
    secret.select();
  };
  let offered = ''; // an existing name, to be used exactly as it is
  let chooses = false; // the name has no password yet
  let queuedState = ''; // the form's state at an Enter that the browser ignored, since the button was disabled
  const busy = (yes) => {
    button.disabled = yes;
    button.textContent = yes ? say('entering') : invitation ? sayEntry('join') : say('enter');
  };
  let about = {}; // the board's name and policy
  const greeting = () => {
    if (invitation) return 'invited';
    if (about.awaits_setup) return 'welcomeClosed';
    // The provider may admit newcomers without an invitation.
    return about.sso && about.policy === 'convite' ? 'welcomeMembers' : GREETINGS[about.policy];
  };
  const greet = () => {
    showBoardName(about.name);
    document.title = boardName();
    if (!greeting()) return;
    form.querySelector('.muted').textContent = texts.greeting ?? sayEntry(greeting());
    secrets[0].parentElement.hidden = false;
  };
  /** Whether an invite-only board has turned somebody away. Members and strangers then see the same, which reveals no name. */
  const isTurnedAway = ({ code }) => !invitation && (code === 'convite_errado' || (code === 'senha_errada' && about.policy === 'convite'));
  const explain = (error, user) => {
    // A name without a password can't prove to the board that it was used here.
    if (error.reason === 'nome_de_removido' && user === again) return sayEntry('removed');
    if (texts.refusal && ['senha_errada', 'convite_errado'].includes(error.code)) return texts.refusal;
    if (isTurnedAway(error)) return sayEntry(secrets[1].value ? 'notLetInWithCode' : 'notLetIn');
    if (error.code === 'senha_errada' && invitation) return sayEntry('nameHasPassword', { name: user });
    return error.code === 'convite_errado' ? sayEntry('inviteDead') : error.message;
  };
  const offer = (similar) => {
    find('login-similar').hidden = !similar;
    button.hidden = Boolean(similar);
    if (!similar) return;
    find('login-question').textContent = say('similar', { name: `\u2068${similar}\u2069` });
    find('login-yes').focus();
  };

  if (!form.querySelector('.shared')) button.before(sharedComputerChoice());
  find('login').hidden = false;
  insist(endLogins);
  greet();
  insist(() => read('about')).then((answer) => {
    about = answer;
    if (about.mail && !about.sso_required) offerReset(field);
    showPrivacyLink(about.privacy_url);
    offerProviderLogin(form, about, { user: again, invite: invitation }, texts.ssoGreeting);
    if (!find('login').hidden) greet();
  });
  busy(false);
  offer(null);
  field.focus();

  return new Promise((resolve) => {
    const ask = (name) => {
      busy(false);
      offer(name);
      find('login-yes').onclick = () => {
        field.value = offered = name; // the password is asked for next, if it has one
        offer(null);
        enter(name, true);
      };
    };
    /** `sure`: this person has the name already. */
    const enter = async (user, sure = isKnown(user)) => {
      const [password, code] = secretValues();
      const typedName = field.value;
      const submitted = formState();
      /**
       * Ends this attempt if the form was edited meanwhile, since its reply would interrupt the typing.
       * Submits the edited form if the user has pressed Enter in it.
       */
      const discardIfStale = () => {
        if (formState() === submitted) return false;
        busy(false);
        tell('');
        if (formState() === queuedState) button.click();
        return true;
      };
      const invite = codeIn(code) || invitation;
      const proof = password && { password, invite, ...loginFields() };
      queuedState = '';
      busy(true);
      if (proof && objection(password) && (chooses || invite || (about.policy === 'contas' && (await hasPassword(user)) === false))) {
        if (discardIfStale()) return;
        busy(false);
        tell(objection(password));
        demand(find('login-password'));
        return;
      }
      tell('');
      const id = random(16); // a second try gets the first answer
      for (;;) {
        try {
          if (password) requireCookies();
          await endLogins();
          // `conferir`: refuse a new name that differs from an existing one only in capitals. It is probably the same person.
          const { existente: exists } = await write('login', { user, conferir: true, id, ...proof });
          // A cookie outlives cleared storage, and must not stand in for the password of somebody who seems logged out.
          if (exists && !password && user !== again && user !== local.get('name') && (await endLogin(user))) {
            return discardIfStale() || enter(user, sure);
          }
          if (exists && !sure && !password) {
            if (!discardIfStale()) ask(user);
            return;
          }
          find('login').hidden = true;
          if (code) keepInvitation(invite);
          resolve(user);
          return;
        } catch (error) {
          if (error instanceof Unavailable) {
            if (error instanceof ProxyLoginNeeded) tell(say('proxyLogin'));
            else tell(say(error.code === 'sobrecarregado' ? 'manyPeople' : 'noBoard'));
            await pause(error.after);
            // Only an edit with Enter ends the retries, so that autofill or a stray key doesn't.
            if (formState() === queuedState && discardIfStale()) return;
          } else if (error instanceof Refused) {
            const known = error.code !== 'nao_autorizado' || (await hasPassword(user));
            chooses = known === false && field.value === typedName;
            if (discardIfStale()) return;
            if (error.similar) ask(error.similar);
            else {
              busy(false);
              if (error.reason === 'visita_encerrada') tell(error.message);
              else if (error.code === 'nao_autorizado' && user === again && !chooses && !invitation) tell(sayEntry('loginEnded'));
              else tell(known ? explain(error, user) : greeting() && !chooses ? '' : say('needsPassword'));
              if (error.reason === 'nome_de_removido') field.focus();
              if (isTurnedAway(error)) find('login-invited').hidden = !secrets[1].parentElement.hidden;
              if (isTurnedAway(error) || PASSWORD_WANTED.includes(error.code)) demand(secrets[0]);
            }
            return;
          } else throw error;
        }
      }
    };
    form.onsubmit = (event) => {
      event.preventDefault();
      if (!find('login-similar').hidden) return;
      const typed = field.value.trim();
      enter(typed === offered ? typed : typed.normalize());
    };
    form.onkeydown = ({ key }) => {
      if (key === 'Enter' && button.disabled) queuedState = formState();
    };
    field.oninput = ({ inputType }) => {
      offer(null);
      chooses = false;
      // The browser filled in the password of the previous name. Its own input events have no type.
      if (inputType && secrets[0].matches(':-webkit-autofill')) secrets[0].value = '';
      if (greeting()) return;
      for (const secret of secrets) {
        secret.parentElement.hidden = true; // another name may have no password, and would get this one
        secret.value = '';
      }
    };
    find('login-invited').onclick = () => {
      find('login-invited').hidden = true;
      tell('');
      demand(secrets[1]);
    };
    find('login-no').onclick = () => {
      offer(null);
      field.select();
    };
    if (again) {
      field.value = offered = again;
      enter(again, true);
    }
  });
}
