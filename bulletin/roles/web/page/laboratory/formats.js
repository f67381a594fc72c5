// @ts-check
// The exports of the messages as text. Values in, values out.

import { vectorClocks } from './trace.js';

/** @import { Message, TraceEvent } from './types.js' */

/** @param {TraceEvent[]} events */
export const jsonLines = (events) => events.map((event) => `${JSON.stringify(event)}\n`).join('');

/** How ShiViz is to parse the log. It takes this from the first line of a file, and the executions' delimiter from the second. */
export const SHIVIZ_PARSER = String.raw`(?<host>\S*) (?<clock>{.*})\n(?<event>.*)`;

/**
 * Returns a log with vector clocks for ShiViz.
 * @param {TraceEvent[]} events in order of time
 * @param {Map<TraceEvent, Message>} messages
 * @param {(event: TraceEvent) => string} describe
 */
export function shiviz(events, messages, describe) {
  const lines = [...vectorClocks(events, messages)].map(
    ([event, vector]) => `${event.process} ${JSON.stringify(vector)}\n${describe(event).replace(/[{}\u2068\u2069]/g, '').replace(/\s+/g, ' ')}\n`,
  );
  return `${SHIVIZ_PARSER}\n\n${lines.join('')}`;
}
