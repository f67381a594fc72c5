// Seeded random choices, so that a failing case can be repeated: SEED=7 npm test

export const SEED = Number(process.env.SEED ?? 1);

export class Random {
  constructor(seed = SEED) {
    this.state = seed;
  }

  /** An integer from 0 up to, but not including, `limit`. */
  below(limit) {
    this.state = (Math.imul(this.state, 1664525) + 1013904223) >>> 0;
    return Math.floor((this.state / 2 ** 32) * limit);
  }

  pick(choices) {
    return choices[this.below(choices.length)];
  }
}
