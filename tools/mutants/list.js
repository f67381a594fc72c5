// Prints Stryker's mutants of a script as JSON: the offsets of the code that each replaces, and the replacement.

import { readFileSync } from 'node:fs';

import { Instrumenter } from '@stryker-mutator/instrumenter';

const name = process.argv[2];
const content = readFileSync(name, 'utf8');
const lines = content.split('\n');
const silent = { debug() {}, info() {}, warn() {}, isDebugEnabled: () => false };

/** @param {{line: number, column: number}} position Both count from 0. */
const offsetOf = ({ line, column }) => lines.slice(0, line).reduce((sum, text) => sum + text.length + 1, column);

const options = { plugins: null, excludedMutations: [], ignorers: [] };
const { mutants } = await new Instrumenter(silent).instrument([{ name, content, mutate: true }], options);
const needsParentheses = ['ArithmeticOperator', 'LogicalOperator'];
console.log(JSON.stringify(mutants.map(({ location, mutatorName, replacement }) => ({
  start: offsetOf(location.start),
  end: offsetOf(location.end),
  replacement: needsParentheses.includes(mutatorName) ? `(${replacement})` : replacement,
}))));
