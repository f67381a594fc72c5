// @ts-check

/** Keyboards differ in whether they add the variation selector. */
export const keyOf = (/** @type {string} */ emoji) => emoji.replaceAll('\ufe0f', '');

/** @type {(post: Post, emoji: string) => number} */
export const reactionCount = (post, emoji) => post.contagens_reacoes?.[emoji] ?? post.reacoes?.[emoji].length ?? 0;

/**
 * Returns a post with an event's reactions added and removed. A post that the event doesn't concern is returned as it is.
 * @param {Post} post
 * @param {ReactionsChange} event
 * @returns {Post}
 */
export function withReactions(post, { channel, dst, seq, added, removed, counts }) {
  if (post.deleted || post.seq !== seq || post.channel !== channel || post.dst !== dst) return post;
  const groups = new Map(Object.entries(post.reacoes ?? {}).map(([emoji, users]) =>
    [keyOf(emoji), { emoji, users: new Set(users), unlisted: reactionCount(post, emoji) - users.length }]));
  const groupOf = (/** @type {string} */ emoji) => {
    const group = groups.get(keyOf(emoji)) ?? { emoji, users: new Set(), unlisted: 0 };
    if (emoji.length > group.emoji.length) group.emoji = emoji;
    groups.set(keyOf(emoji), group);
    return group;
  };
  for (const [emoji, users] of Object.entries(removed)) for (const user of users) groups.get(keyOf(emoji))?.users.delete(user);
  for (const [emoji, users] of Object.entries(added)) for (const user of users) groupOf(emoji).users.add(user);
  // A summary may or may not have counted the event's names already, so only the event's counts can tell.
  if (post.contagens_reacoes && counts) {
    for (const group of groups.values()) group.unlisted = 0;
    for (const [emoji, count] of Object.entries(counts)) {
      const group = groupOf(emoji);
      group.unlisted = Math.max(0, count - group.users.size);
    }
  }
  const left = [...groups.values()].filter(({ users, unlisted }) => users.size + unlisted);
  return {
    ...post,
    reacoes: left.length ? Object.fromEntries(left.map(({ emoji, users }) => [emoji, [...users]])) : undefined,
    ...(post.contagens_reacoes && { contagens_reacoes: Object.fromEntries(left.map(({ emoji, users, unlisted }) => [emoji, users.size + unlisted])) }),
  };
}
