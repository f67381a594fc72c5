// @ts-check
// The title of a notification, in which an administrator's badge can only be text. core/server/push/payload.py builds that of a push.

const SHIELD = '\u{1f6e1}';
const BADGE = `${SHIELD}\ufe0f Admin`;
const GROUP_NAMES = 3;
const PLAIN = /^[\p{L}\p{M}\p{N}\p{Extended_Pictographic}\p{Emoji_Modifier}\p{Join_Control} ._'’-]+$/u;

/**
 * Returns a name that can't pass for the badge, or for a name with a channel.
 * @param {string} name
 */
function delimited(name) {
  const text = name.replaceAll(SHIELD, '\ufffd');
  return `\u2068${PLAIN.test(text) && !/admin/i.test(text.normalize('NFKC')) ? text : JSON.stringify(text)}\u2069`;
}

/**
 * Returns what stands for a group conversation in place of a channel.
 * @param {string[]} others The names of its members, except the author and the reader.
 */
export const groupLabel = (others) => `👥 ${[...others.slice(0, GROUP_NAMES).map(delimited), ...(others.length > GROUP_NAMES ? ['…'] : [])].join(', ')}`;

/**
 * @param {string} author The name under which the author is shown.
 * @param {boolean} hasBadge
 * @param {string} channel What is shown of the channel, without the #. It is empty for a private message.
 * @param {string} [space] The title of the channel's space.
 */
export const notificationTitle = (author, hasBadge, channel, space) =>
  [hasBadge && BADGE, delimited(author), channel && `#${delimited(channel)}`, space && delimited(space)]
    .filter(Boolean).join(' · ');
