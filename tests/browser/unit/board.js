// A stand-in for the board's HTTP interface, with a clock that only the test advances.

import { setImmediate as settled } from 'node:timers/promises';

export const REFUSED = { erro: 'sem_permissao' };
export const LOGGED_OUT = { erro: 'nao_autorizado', httpStatus: 401 };
/** The first retry comes after one second, and each later one after twice as long. */
export const UNAVAILABLE = { erro: 'indisponivel', tente_em: 1 };

export const range = (first, last) => Array.from({ length: last - first + 1 }, (_, index) => first + index);

/**
 * Answers each operation with its function or object in `answers`. Random delays take their mean.
 * `take` returns the fields of the requests since its last call, and `pass` lets seconds pass.
 */
export function fakeBoard(t, answers = {}) {
  const requests = [];
  t.mock.timers.enable({ apis: ['setTimeout', 'setInterval', 'Date'] });
  t.mock.method(Math, 'random', () => 0.5);
  t.mock.method(globalThis, 'fetch', async (url, { body }) => {
    const [operation, query] = url.replace('api/', '').split('?');
    const fields = body?.[0] === '{' ? JSON.parse(body) : Object.fromEntries(new URLSearchParams(query ?? body));
    requests.push({ operation, ...fields });
    const given = answers[operation] ?? REFUSED;
    const { httpStatus = 400, ...answer } = typeof given === 'function' ? await given(fields) : given;
    const ok = !answer.erro;
    const json = async () => structuredClone({ status: 'OK', ...answer });
    return { ok, status: ok ? 200 : httpStatus, headers: new Map(), json };
  });
  const take = () => requests.splice(0);
  return {
    answers,
    take,
    takeOperations: () => take().map(({ operation }) => operation),
    async pass(seconds = 0, steps = 1) {
      for (let step = 0; step < steps; step += 1) {
        await settled();
        t.mock.timers.tick((1000 * seconds) / steps);
      }
      await settled();
    },
  };
}
