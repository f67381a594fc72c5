// The page about the servers: asks once a second while it is visible, and says what changed.

import { timeout } from '../api/ask.js';
import { element, find } from '../basics/dom.js';
import { language } from '../basics/locale.js';
import { local, session } from '../basics/storage.js';
import { drawAxis, drawClocks } from './cluster.clocks.js';
import { duration, list, say, translate } from './cluster.sentences.js';
import { drawServers } from './cluster.servers.js';
import { Story, headline, isKnown } from './cluster.story.js';

const EVENTS = 12;
const story = new Story();
const answers = []; // the latest three

function sentence([key, values = {}]) {
  const shown = { ...values };
  if (values.names) shown.names = list(values.names);
  if (key === 'clockOff') shown.offset = duration(values.offset);
  return say(key, shown);
}

/** Changed only when it is another one: screen readers read it out then. */
function showHeadline(tone, text) {
  const line = find('headline');
  line.dataset.tone = tone;
  if (line.textContent !== text) line.textContent = text;
}

function showEvents(events, time) {
  const hour = new Date(time === null ? Date.now() : 1000 * time).toLocaleTimeString(language);
  for (const event of events) {
    find('events').prepend(element('li', { className: event[0] }, element('time', {}, hour), ` ${sentence(event)}`));
  }
  while (find('events').children.length > EVENTS) find('events').lastElementChild.remove();
  find('quiet').hidden = find('events').children.length > 0;
}

async function look() {
  let state;
  try {
    const user = session.get('name') ?? local.get('name') ?? '';
    const answer = await fetch(`api/cluster?user=${encodeURIComponent(user)}`, { signal: timeout(5000) });
    if (answer.status === 401) {
      showHeadline('warning', say('logIn'));
      document.body.classList.add('old');
      return;
    }
    if (!answer.ok) throw new Error(answer.statusText);
    state = await answer.json();
  } catch {
    showHeadline('warning', say('noConnection'));
    document.body.classList.add('old');
    return;
  } finally {
    document.querySelector('main').hidden = false;
  }
  const { tone, sentence: said } = headline(state);
  showHeadline(tone, sentence(said));
  showEvents(story.tell(state), state.time);
  document.body.classList.toggle('old', !isKnown(state));
  if (!isKnown(state)) return; // what was seen last stays, in grey
  answers.push(state);
  if (answers.length > 3) answers.shift();
  drawServers(state, answers[0]);
  drawClocks(state);
}

async function watch() {
  for (;;) {
    if (document.hidden) await new Promise((seen) => document.addEventListener('visibilitychange', seen, { once: true }));
    const next = new Promise((passed) => setTimeout(passed, 1000));
    await look();
    await next;
  }
}

translate();
drawAxis();
watch();
