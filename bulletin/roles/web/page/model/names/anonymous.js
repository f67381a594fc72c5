// @ts-check

/** The pseudonym of anonymous askers. An old board may have a user of this name, so test `post.anonymous`. */
export const ANONYMOUS_USER = '(anonymous)';
