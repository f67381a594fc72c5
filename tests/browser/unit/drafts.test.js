import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';

import { load, message, post } from './page.js';
import { Random, SEED } from './random.js';

const { Drafts, local } = await load('state/writing/drafts', 'basics/storage');

const PLACE = '#Dúvidas 1';
const THREAD = `10${PLACE}`;
const [USER, IN_KEYS] = ['Zé Sá', 'Z%C3%A9%20S%C3%A1'];
const BY_WIDTH = ['named', 'anonymous', 'staff'];
const wordsOf = (...texts) => texts.join(' ').match(/word\d+/g) ?? [];
const audienceOf = (entry) => (entry.to !== PLACE ? 'staff' : entry.isAnonymous ? 'anonymous' : 'named');

function newStorage(values = {}) {
  const items = new Map(Object.entries(values));
  return {
    get: (key) => items.get(key) ?? null,
    set: (key, value) => Boolean(items.set(key, value)),
    remove: (key) => items.delete(key),
    keys: (prefix) => [...items.keys()].filter((key) => key.startsWith(prefix)),
  };
}

/** A file's content says which version it is. A PNG can be cleaned, and the other formats can't. */
function versionsOf({ name }) {
  const version = (content, risk) => ({ content: new Blob([content]), about: { nome: name }, risk });
  if (name.endsWith('bad')) throw new DOMException('unreadable');
  if (name.endsWith('png')) {
    return { original: version('location'), named: version('author'), anonymous: version('') };
  }
  const named = version('author', name.endsWith('heic') ? 'photoNotCleaned' : undefined);
  return { named, anonymous: { ...named, risk: 'fileNamesAuthor' } };
}

/** A browser. What takes time waits in `pending` until the test lets it end. */
class Browser {
  local = newStorage();
  pending = [];
  contents = new Map();
  sent = [];
  staff = { conversation: '@marta', course: 'Calculo' };
  bytesMax = 100;
  /** If set, uploads fail with it. */
  error;

  /** Returns a tab, whose `shown` is what its screen showed last, and `pressed` what it showed at Send. */
  openTab(session = newStorage()) {
    const tab = { session };
    const later = (result) =>
      new Promise((resolve) => this.pending.push(() => tab.isClosed || resolve())).then(result);
    tab.drafts = new Drafts(USER, {
      uploads: {
        start: (key, content) => this.contents.set(key, content) && { done: later(() => this.#uploaded(key)) },
        content: (key) => later(() => this.contents.get(key)),
        cancel: (key) => this.contents.delete(key),
      },
      prepare: (file) => later(() => versionsOf(file)),
      bytesMax: () => this.bytesMax,
      isThreaded: (place) => place === PLACE,
      findStaff: () => later(() => this.staff),
      send: (entry) => this.sent.push({ entry, tab, shown: tab.shownBeforeBlank }),
      changed: (place) => {
        if (place === PLACE) [tab.shownBeforeBlank, tab.shown] = [tab.shown, { ...tab.drafts.get(PLACE) }];
      },
    }, { session, local: this.local });
    tab.shown = tab.drafts.get(PLACE);
    tab.drafts.open(PLACE);
    return tab;
  }

  #uploaded = (key) => (this.error ? Promise.reject(this.error) : `id-${key}`);

  async finishAll() {
    for (await settle(); this.pending.length; await settle()) this.pending.shift()();
  }
}

async function play(seed, counts) {
  const [random, browser] = [new Random(seed), new Browser()];
  const tabs = [browser.openTab(), browser.openTab()];
  const intended = new Map(); // word: the audience that the user last chose for it
  const [outbox, consents] = [[], new Set()];
  const type = (field) => ({ drafts, shown }) => {
    const word = `word${intended.size}`;
    intended.set(word, shown.audience);
    drafts.update(PLACE, { [field]: `${shown[field]} ${word}` });
  };
  const replace = (tab, session) => {
    tab.drafts.leave({ keepsWaiting: false });
    tab.isClosed = true;
    tabs[tabs.indexOf(tab)] = browser.openTab(session);
  };
  const send = (tab) => {
    tab.pressed = tab.shown;
    tab.drafts.send(PLACE);
  };
  const byUser = [
    type('title'), type('text'), send, send,
    ({ drafts, shown }) => {
      const audience = random.pick(BY_WIDTH);
      for (const word of wordsOf(shown.title, shown.text)) intended.set(word, audience);
      drafts.chooseAudience(PLACE, audience);
    },
    ({ drafts }, step) =>
      drafts.attach(PLACE, [{ name: `${step}.${random.pick(['png', 'pdf', 'heic', 'bad'])}` }]),
    ({ drafts, shown }) => shown.files.length && drafts.detach(PLACE, random.pick(shown.files)),
    ({ drafts, shown }) => drafts.update(PLACE, { sendsOriginals: !shown.sendsOriginals }),
    ({ drafts, shown }) => shown.files.filter((file) => file.riskFor(shown)).forEach((file) => {
      consents.add(file.label.name).add(`${file.label.name} ${shown.audience}`);
      drafts.consent(PLACE, file);
    }),
    (tab) => random.pick([
      () => replace(tab, tab.session), // a reload
      () => replace(tab),
      () => tab.drafts.leave({ keepsWaiting: true }), // a phone hides the tab
      () => tab.drafts.open(PLACE),
    ])(),
  ];

  for (let step = 0; step < 150; step += 1) {
    const [tab, choice] = [random.pick(tabs), random.below(10)];
    if (choice < 6) {
      tab.drafts.comeBack();
      random.pick(byUser)(tab, step);
    } else if (choice < 9) browser.pending.splice(random.below(browser.pending.length), 1)[0]?.();
    else if (outbox.at(-1)?.to === PLACE) {
      tab.drafts.takeBack(outbox.pop(), { haveFilesExpired: !random.below(3) });
    }
    await settle();

    for (const { entry, shown, tab: { pressed } } of browser.sent.splice(0)) {
      const [audience, names] = [audienceOf(entry), (entry.files ?? []).map(({ nome }) => nome)];
      for (const seen of [shown, pressed]) {
        assert.deepEqual([audience, wordsOf(entry.text)], [seen.audience, wordsOf(seen.title, seen.text)]);
        assert.deepEqual(names, seen.files.map(({ label }) => label.name));
      }
      for (const word of wordsOf(entry.text)) {
        assert.ok(BY_WIDTH.indexOf(audience) >= BY_WIDTH.indexOf(intended.get(word)), `${word} was widened`);
      }
      for (const [index, name] of names.entries()) {
        const { size } = browser.contents.get(entry.uploads[index]);
        if (entry.isAnonymous && size) assert.ok(consents.has(`${name} anonymous`), `${name} has a name`);
        if (name.endsWith('heic')) assert.ok(consents.has(name), `${name} lacks consent`);
      }
      counts.add(`${audience} ${names.length > 0}`);
      outbox.push(entry);
    }
  }

  for (const { drafts } of tabs) drafts.leave({ keepsWaiting: false });
  const { title, text } = browser.openTab().shown;
  const kept = wordsOf(title, text, ...outbox.map((entry) => entry.text));
  assert.deepEqual(kept.sort(), [...intended.keys()].sort(), 'a word was lost or repeated');
}

test('what is sent has the audience, text and attachments that were last shown', async () => {
  const kindsSent = new Set();
  for (let seed = SEED; seed < SEED + 100; seed += 1) {
    await play(seed, kindsSent).catch((cause) => assert.fail(`SEED=${seed}: ${cause.stack}`));
  }
  assert.equal(kindsSent.size, 6, 'each audience, with and without attachments');
});

test('a change cancels a send that waits, but consent does not', async () => {
  const cases = [{}, { text: 'a' }, { title: 'b' }, { audience: 'staff' }, { answered: { clock: 1 } }];
  for (const changes of cases) {
    const browser = new Browser();
    const { drafts } = browser.openTab();
    drafts.attach(PLACE, [{ name: 'a.heic' }]);
    browser.pending.pop()();
    await settle();
    drafts.send(PLACE);
    drafts.update(PLACE, changes);
    drafts.consent(PLACE, ...drafts.files());
    const expected = Object.keys(changes).length ? [true, 0] : [false, 1];
    assert.deepEqual([drafts.wasCancelled(PLACE), browser.sent.length], expected);
  }
});

test('the drafts of version 1.1 survive', () => {
  const legacy = {
    [`draft/${IN_KEYS}/${PLACE}`]: 'details',
    [`draft/${IN_KEYS}/0${PLACE}`]: 'first\nsecond',
    [`draft/${IN_KEYS}/audience${PLACE}`]: 'staff\nanonymous',
    [`draft/${IN_KEYS}/${THREAD}`]: 'reply',
  };
  for (const isLeft of [true, false]) {
    const browser = Object.assign(new Browser(), { local: newStorage(isLeft ? legacy : {}) });
    const answers = { [`answers/${IN_KEYS}/${THREAD}`]: '{"seq":11,"clock":30}' };
    const session = newStorage({ ...answers, ...(!isLeft && legacy) });
    const { drafts, shown } = browser.openTab(session);
    drafts.open(THREAD);
    const { text, answered } = drafts.get(THREAD);
    assert.deepEqual([shown.title, shown.text, shown.audience], ['second', 'first\ndetails', 'staff']);
    assert.deepEqual([text, answered.seq], ['reply', 11]);
    drafts.leave({ keepsWaiting: false });
    for (const key of Object.keys(legacy)) assert.equal(browser.local.get(key) ?? session.get(key), null);
    assert.equal(browser.local.keys(`draft/${IN_KEYS}/`).length, 2, 'a logout deletes these keys');
  }
});

test('a draft stays in its tab if the shared storage is blocked', () => {
  const browser = Object.assign(new Browser(), { local }); // the test's `window` has no localStorage
  const { drafts, session } = browser.openTab();
  drafts.update(PLACE, { text: 'kept' });
  drafts.leave({ keepsWaiting: false });
  assert.equal(browser.openTab(session).shown.text, 'kept');
  const blocked = new Browser().openTab(local).drafts;
  blocked.update(PLACE, { audience: 'staff' });
  assert.equal(blocked.own.isVolatile, false);
  blocked.update(PLACE, { title: 'would be lost' });
  assert.equal(blocked.own.isVolatile, true);
});

test('a draft that waits for consent outlasts a hidden tab, and any other is still sent', async () => {
  for (const [name, expected] of [['a.heic', ['question', 0]], ['a.png', ['', 1]]]) {
    const browser = new Browser();
    const { drafts } = browser.openTab();
    drafts.update(PLACE, { title: 'question', audience: 'staff' });
    drafts.attach(PLACE, [{ name }]);
    drafts.send(PLACE);
    browser.pending.pop()();
    await settle();
    drafts.leave({ keepsWaiting: true });
    for (const end of browser.pending) end();
    await settle();
    assert.deepEqual([browser.openTab().shown.title, browser.sent.length], expected);
    assert.equal(drafts.wasCancelled(PLACE), false, 'the user changed nothing');
  }
});

test('a draft becomes a question, a reply with a mention, or a message to the staff', async () => {
  const entry = { to: PLACE, text: 'b', isAnonymous: false };
  for (const [place, draft, expected] of [
    [PLACE, { title: ' a ', text: 'b' }, { ...entry, text: 'a\n\nb' }],
    [PLACE, { title: 'a', text: ' ', audience: 'anonymous' }, { ...entry, text: 'a', isAnonymous: true }],
    [PLACE, { title: 'a', audience: 'staff' }, { ...entry, to: '@marta', text: 'Calculo: a' }],
    [THREAD, { text: 'b', outcome: 'solved' }, { ...entry, reply: 10, chain: 10, outcome: 'solved' }],
    [THREAD, { text: 'b', answered: post(11) }, { ...entry, text: '@Zé Sá Jr b', reply: 11, chain: 10 }],
    ['@Eva', { text: 'b', answered: { ...message(1), clock: 7 } }, { ...entry, to: '@Eva', reply: 7, chain: undefined }],
    [PLACE, { title: ' ', text: '\n' }, undefined],
  ]) {
    const browser = new Browser();
    const { drafts } = browser.openTab();
    drafts.update(place, draft);
    drafts.send(place);
    await browser.finishAll();
    assert.deepEqual([browser.sent[0]?.entry, drafts.isWaiting(place)], [expected, false]);
  }
});

test('a question stays a draft if the staff cannot be reached', async () => {
  const browser = Object.assign(new Browser(), { staff: undefined });
  const { drafts } = browser.openTab();
  drafts.update(PLACE, { title: 'a', audience: 'staff' });
  drafts.send(PLACE);
  await browser.finishAll();
  assert.deepEqual([browser.sent, drafts.isWaiting(PLACE), drafts.get(PLACE).title], [[], false, 'a']);
});

test('a file that is too large, unreadable or not uploaded holds up its draft until a retry succeeds', async () => {
  for (const [name, fault, fails, failsAgain] of [
    ['a.png', { bytesMax: 'author'.length }, false, false],
    ['a.png', { bytesMax: undefined }, false, false],
    ['a.png', { bytesMax: 'author'.length - 1 }, true, false],
    ['a.png', { error: new RangeError() }, true, false],
    ['a.bad', {}, true, true],
  ]) {
    const browser = Object.assign(new Browser(), fault);
    const { drafts } = browser.openTab();
    drafts.attach(PLACE, [{ name }]);
    const [file] = drafts.files();
    file.description = 'A plot';
    await browser.finishAll();
    drafts.send(PLACE);
    assert.deepEqual([file.error instanceof Error, browser.sent.length], [fails, Number(!fails)]);
    Object.assign(browser, { bytesMax: 100, error: undefined });
    if (fails) drafts.retry(file);
    await browser.finishAll();
    assert.deepEqual(browser.sent.map(({ entry }) => [entry.uploads, entry.files]), failsAgain ? []
      : [[[file.upload.key], [{ nome: name, tamanho: 6, id: fails ? '' : `id-${file.upload.key}`, descricao: 'A plot' }]]]);
  }
});

test('a post that is taken back keeps its title and outcome, and needs its file only if that has expired', async () => {
  const files = [{ id: 'f', nome: 'a.png', tamanho: 6, descricao: 'A plot' }];
  for (const [entry, haveFilesExpired, place, expected] of [
    [{ to: PLACE }, false, PLACE, ['a', 'b', '', false]],
    [{ to: '#Other', isAnonymous: true }, false, '#Other', ['a', 'b', '', false]],
    [{ to: '#Other' }, true, '#Other', ['', 'a\n\nb', '', true]],
    [{ to: PLACE, reply: 10, chain: 10, outcome: 'waiting' }, false, THREAD, ['', 'a\n\nb', 'waiting', false]],
    [{ to: PLACE, reply: 10, chain: 10, outcome: 'solved' }, false, THREAD, ['', 'a\n\nb', '', false]],
  ]) {
    const browser = new Browser();
    const { drafts } = browser.openTab();
    drafts.takeBack({ ...entry, text: 'a\n\nb', files }, { haveFilesExpired });
    await browser.finishAll();
    const { title, text, outcome, files: [file] } = drafts.get(place);
    assert.deepEqual([title, text, outcome, Boolean(file.error), file.description], [...expected, 'A plot']);
  }
});

test('an empty question begins with the last audience of any tab, but only this tab keeps the staff', () => {
  const browser = new Browser();
  const [{ drafts }, other] = [browser.openTab(), browser.openTab().drafts];
  const audiences = () => [drafts, other].map((each) => each.open(PLACE) ?? each.get(PLACE).audience);
  drafts.chooseAudience(PLACE, 'anonymous');
  assert.deepEqual(audiences(), ['anonymous', 'anonymous']);
  drafts.chooseAudience(PLACE, 'staff');
  assert.deepEqual(audiences(), ['staff', 'anonymous']);
  other.update(PLACE, { text: 'begun' });
  drafts.chooseAudience(PLACE, 'named');
  assert.deepEqual(audiences(), ['named', 'anonymous']);
});

test('a draft keeps the form for questions while only that shows its title or audience', () => {
  const { drafts } = new Browser().openTab();
  for (const [place, changes, expected] of [
    [PLACE, {}, true],
    [THREAD, { audience: 'anonymous' }, false],
    ['#A', {}, false],
    ['#B', { title: 'a' }, true],
    ['#C', { audience: 'staff' }, true],
    ['#D', { audience: 'anonymous' }, true],
    ['#E', { audience: 'anonymous', answered: post(1) }, false],
  ]) {
    drafts.update(place, changes);
    assert.equal(drafts.isQuestion(place), expected, place);
  }
});

test('a draft keeps its text and audience when it moves, or stops being a reply', () => {
  const { drafts } = new Browser().openTab();
  drafts.update(THREAD, { text: 'first', audience: 'anonymous' });
  drafts.replyTo(THREAD, post(11));
  drafts.update('#A', { text: 'second' });
  drafts.move(THREAD, '#A');
  assert.deepEqual([drafts.own.placesWithText(), drafts.get('#A').answered.seq], [['#A'], 11]);
  drafts.forgetPosts();
  const { text, audience, answered } = drafts.get('#A');
  assert.deepEqual([text, audience, answered], ['first\nsecond', 'anonymous', undefined]);
});

test('a hidden tab gets its text back when it opens the place, and a new reply has the default audience', () => {
  const { drafts } = new Browser().openTab();
  drafts.update(PLACE, { text: 'kept' });
  drafts.attach(PLACE, [{ name: 'a.png' }]);
  drafts.leave({ keepsWaiting: true });
  assert.deepEqual([drafts.isLeft(PLACE), drafts.get(PLACE).text], [true, '']);
  drafts.open(PLACE);
  assert.deepEqual([drafts.isLeft(PLACE), drafts.get(PLACE).text, drafts.files().length], [false, 'kept', 1]);
  drafts.update(THREAD, { audience: 'anonymous' });
  drafts.replyTo(THREAD, post(11));
  assert.equal(drafts.get(THREAD).audience, 'named');
});

/** Closes a tab in which the user was answering a post, and returns the browser and that tab's storage. */
function leaveReply(place, answered) {
  const browser = new Browser();
  const { drafts, session } = browser.openTab();
  drafts.replyTo(place, answered);
  drafts.update(place, { text: 'yes' });
  drafts.leave({ keepsWaiting: false });
  return { browser, session };
}

test('a reply outlasts its tab, but the answered text does not', () => {
  for (const [place, answered, expected] of [
    ['#A', post(11), ['@Zé Sá Jr yes', 11]],
    [THREAD, post(11, { responde: 10, thread: 10, anonymous: true }), ['yes', 11]],
    ['@Eva', { ...message(1), clock: 7 }, ['yes', 7]],
  ]) {
    const { browser } = leaveReply(place, { ...answered, message: 'secret', arquivos: [{ nome: 'secret' }] });
    assert.doesNotMatch(browser.local.keys('').map(browser.local.get).join(), /secret/);
    const { drafts } = browser.openTab();
    drafts.open(place);
    drafts.send(place);
    assert.deepEqual(browser.sent.map(({ entry }) => [entry.text, entry.reply]), [expected]);
  }
});

test('a reloaded tab still shows the answered text', () => {
  const { browser, session } = leaveReply('#A', post(11));
  const { drafts } = browser.openTab(session);
  drafts.open('#A');
  assert.deepEqual([drafts.get('#A').text, drafts.get('#A').answered.message], ['yes', 'text']);
});

test("a closed tab's reply ends when the board is replaced", () => {
  const { drafts } = leaveReply('#A', post(11)).browser.openTab();
  drafts.forgetPosts();
  drafts.open('#A');
  assert.deepEqual([drafts.get('#A').text, drafts.get('#A').answered], ['yes', undefined]);
});
