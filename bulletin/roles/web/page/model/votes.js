// @ts-check
// Applies changed votes to a post's poll, and says who may close it.

/** @type {(poll: Replies.Poll, user: string) => number[]} */
export const choicesOf = ({ votos }, user) => (Object.hasOwn(votos, user) ? votos[user] : []);

/**
 * Returns whether a user may close or reopen a poll. Its author can't reopen what the staff have closed.
 * @type {(poll: Replies.Poll | undefined, user: {isAuthor: boolean, isStaff: boolean}) => boolean}
 */
export const mayCloseOrReopen = (poll, { isAuthor, isStaff }) => isStaff || (isAuthor && !poll?.travada);

/**
 * Returns a post with an event's votes. A post that the event doesn't concern is returned as it is.
 * @param {Post} post
 * @param {VotesChange} event
 * @returns {Post}
 */
export function withVotes(post, { channel, seq, counts, voters, votes }) {
  const poll = post.enquete;
  if (!poll || post.seq !== seq || post.channel !== channel) return post;
  // The user's own vote comes without counts, since it is shown before its event arrives.
  const changes = Object.entries(votes).map(([user, choices]) => [choicesOf(poll, user), choices]);
  const added = (/** @type {(choices: number[]) => boolean} */ counted) => changes.reduce((sum, [before, after]) => sum + +counted(after) - +counted(before), 0);
  const enquete = {
    ...poll,
    contagens: counts ?? poll.contagens.map((count, index) => count + added((choices) => choices.includes(index + 1))),
    votantes: voters ?? poll.votantes + added((choices) => choices.length > 0),
    votos: Object.fromEntries(Object.entries({ ...poll.votos, ...votes }).filter(([, choices]) => choices.length)),
  };
  return { ...post, enquete };
}
