// Tests the page against the examples that tests/cli/admin/test_audit_log.py also uses for `bulletin log`.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { Worker, isMainThread, parentPort, workerData } from 'node:worker_threads';

const TABLE = JSON.parse(readFileSync(new URL('../../support/audit_cases.json', import.meta.url), 'utf8'));
const CASES = TABLE.cases.map((each) => ({ ...TABLE.defaults, ...each }));

/** The page chooses its language once, when it loads, so this runs in a worker for each language. */
async function describeCases(language) {
  Object.defineProperty(globalThis, 'navigator', { value: { language } });
  Date.now = () => 1000 * TABLE.defaults.timestamp;
  const { describeEntry } = await import('../../../bulletin/roles/web/page/features/admin/audit.js');
  const { time } = await import('../../../bulletin/roles/web/page/features/admin/times.js');
  const describe = (entry) => describeEntry(entry, { user: String, channel: String });
  return CASES.map((entry) => ({
    entry,
    sentence: describe(entry),
    fallback: describe({ ...entry, ajuste: '?' }).replace('?', entry.ajuste),
    until: entry.ajuste === 'silenciado' && entry.valor ? time(entry.valor) : null,
  }));
}

if (isMainThread) {
  const inLanguage = async (language) => (await once(new Worker(new URL(import.meta.url), { workerData: language }), 'message'))[0];
  const described = (await Promise.all(['en', 'pt-BR'].map(inLanguage))).flat();

  test('every example has a sentence of its own', () => {
    const seen = new Set();
    for (const { entry, sentence, fallback } of described) {
      assert.ok(sentence !== fallback && !seen.has(sentence), `${JSON.stringify(entry)}: ${sentence}`);
      seen.add(sentence);
    }
  });

  test('every sentence shows the facts of its example', () => {
    for (const { entry, sentence, until } of described) {
      for (const field of ['user', ...entry.shows]) assert.ok(sentence.includes({ ...entry, until }[field]), `${field}: ${sentence}`);
      if (until && !entry.shows.includes('until')) assert.ok(!sentence.includes(until), sentence);
      assert.doesNotMatch(sentence, /null|undefined|true|false|[{}]|\u2068\u2069/);
    }
  });
} else {
  parentPort.postMessage(await describeCases(workerData));
}
