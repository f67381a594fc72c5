// @ts-check
// Follows one post from its request to its delivery. Values in, values out.

/** @import { Message, TraceEvent } from './types.js' */

/** @param {TraceEvent} event */
export const isPost = (event) => event.type === 'send' && event.operation === 'publish';

/**
 * Returns the steps of a post in order of time, and all events that belong to them. Steps that didn't happen are missing.
 * @param {TraceEvent} request the client's send
 * @param {TraceEvent[]} events in order of time
 * @param {Map<TraceEvent, Message>} messages
 */
export function pathOf(request, events, messages) {
  const later = events.filter((event) => event.time >= request.time);
  /** @type {{step: string, event: TraceEvent}[]} */
  const steps = [];
  /** @type {Set<TraceEvent>} */
  const members = new Set();
  /** @type {(step: string, found: (TraceEvent | undefined)[]) => void} A message's step is done when it arrives. */
  const add = (step, found) => {
    for (const event of found) {
      const end = event?.type === 'local' ? event : event && messages.get(event)?.end;
      if (event) members.add(event).add(end ?? event);
      if (end) steps.push({ step: end.type === 'lost' ? 'lost' : step, event: end });
    }
  };
  /** @param {(event: TraceEvent) => unknown} test */
  const sends = (test) => later.filter((event) => event.type === 'send' && test(event));

  const answer = sends((event) => event.answers === request.message)[0];
  const hops = sends((event) => event.keys?.includes(request.message ?? '') && event.time <= (answer?.time ?? Infinity));
  add('request', [request]);
  add('dispatch', hops.filter((event) => event.kind === 'request'));
  add('forward', hops.filter((event) => event.kind === 'forward'));

  // Without a receipt, the entry is the next one of a leader that got the request.
  const arrivals = hops.map((event) => messages.get(event)?.end).filter((end) => end?.type === 'receive');
  const written = later.find(
    (event) =>
      event.kind === 'written' &&
      event.state?.leader === event.process &&
      (event.entry ?? 0) >= (answer?.entry ?? 0) &&
      arrivals.some((end) => end?.process === event.process && end.time <= event.time),
  );
  if (written) {
    const entry = answer?.entry ?? written.entry ?? 0;
    const since = later.filter((event) => event.time >= written.time && (event.entry ?? 0) >= entry);
    const end = since.find((event) => event.kind === 'discarded')?.time ?? Infinity;
    const ofEntry = since.filter((event) => event.time < end && (event.term ?? event.state?.term) === written.state?.term);
    /** @type {(kind: string, type: string) => TraceEvent[]} The first such event of each process or link. */
    const firsts = (kind, type) => {
      const found = ofEntry.filter((event) => event.kind === kind && event.type === type).reverse();
      return [...new Map(found.map((event) => [`${event.process} ${event.to}`, event])).values()];
    };
    add('written', [written]);
    add('append', firsts('append', 'send'));
    add('synced', firsts('synced', 'local'));
    add('accepted', firsts('accepted', 'send'));
    add('committed', firsts('committed', 'local').filter((event) => event.process === written.process));
  }
  if (answer) {
    add('reply', sends((event) => event.keys?.includes(answer.message ?? '')));
    add(answer.kind === 'refusal' ? 'refused' : 'acknowledged', [answer]);
    const publications = sends((event) => event.kind === 'publication' && event.channel === request.channel && event.seq === answer.seq);
    add('published', publications.filter((event) => event.process !== 'proxy'));
    add('delivered', publications.filter((event) => event.process === 'proxy'));
  }
  steps.sort((one, other) => one.event.time - other.event.time);
  // Steps overlap. Each begins with the previous step of the process that performs it.
  const timed = steps.map(({ step, event }) => {
    const start = messages.get(event)?.send ?? event;
    const cause = steps.filter((other) => other.event.process === start.process && other.event.time < start.time).at(-1)?.event;
    const write = step === 'synced' && cause?.process === written?.process ? written : undefined;
    return { step, event, took: event.time - (write ?? cause ?? start).time };
  });
  return { steps: timed, members };
}
