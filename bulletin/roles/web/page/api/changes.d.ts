// What the page makes of the board's events, which events.d.ts declares.

/** A person, with the defaults that replies omit. */
type Profile = Required<Replies.Profile>;

/** The reply of `unread` with `final`. */
type UnreadReply = Replies.UnreadChannels & Required<Pick<Replies.UnreadChannels, 'conversations' | 'level'>>;

/** The user's own reaction is shown before its event arrives. In a private message, `dst` is the recipient. */
type ReactionsChange = Omit<ReactionsEvent, 'channel'> & { channel?: string; dst?: string };

/** The user's own vote is shown before the counts arrive. */
type VotesChange = Omit<VotesEvent, 'counts' | 'voters'> & Partial<VotesEvent>;

/** The feed's events, the user's own changes, and the web role's news of who is online. */
type BoardEvent =
  | FeedEvent
  | ReactionsChange
  | VotesChange
  | { event: 'present'; here: string[]; gone: string[]; crowd?: number };

type UnreadChange =
  /** A post was marked as unread, here or on another device. */
  | { event: 'unread'; name: string }
  /** The counts have changed. `news` are the conversations with posts that notify and had no event. */
  | { event: 'counts'; news?: string[] }
  /** Only the board can tell what is unread now. `isShared`: the pages of other users need to ask, too. */
  | { event: 'recount'; isShared?: boolean };

/** What the store tells its listeners: an event of the board, or that it has loaded something. */
type Change = (BoardEvent | UnreadChange | { event: 'settings' | 'channels' | 'names' | 'home' | 'later' | 'loading' | 'loaded' } | { event: 'reloaded'; streams: string[] }) & {
  /** It happened while the page was disconnected. */
  missed?: boolean;
  /** For a post: it is somebody else's, and the store did not know it. */
  isNew?: boolean;
  /** The store lacks earlier posts of the channel, so it can't count the unread ones. */
  hasGap?: boolean;
};

/** The events between two cursors. */
interface Batch {
  since: string;
  cursor: string;
  events: BoardEvent[];
}
