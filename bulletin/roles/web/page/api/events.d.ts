// The board's changes as the page gets them: see "Changes" in docs/reference/protocol.md.

/** A person, with the defaults that replies omit. */
type Profile = Required<Replies.Profile>;

/** The reply of `settings` without a channel. The user's own settings are missing until it has come. */
type AccountSettings = {
  senha?: boolean;
  nome?: string;
  pagina?: string;
  finalidade?: SettingValues['finalidade'] | null;
  privacidade?: string;
  politica?: SettingValues['politica'];
  criar_canais?: SettingValues['criar_canais'];
  robos_reservados?: boolean;
  fixar_e_chamar?: boolean;
  contato?: SettingValues['contato'];
  administrador?: boolean;
  /** Whether the user is a guest, and when their access ends, or 0. */
  visitante?: boolean;
  visitante_ate?: number;
  /** Whether the user's join links may create accounts. */
  convida?: boolean;
  silenciado?: Record<string, number>;
  /** The user's anonymous posts, such as 'duvidas 12'. */
  minhas_anonimas?: string[];
  privados?: string[];
  anuncios?: string[];
  fios?: string[];
  avisos?: Record<string, import('../model/levels.js').Level>;
  bloqueado?: Record<string, true>;
  /** The blocked people, with their bots. */
  autores_bloqueados?: string[];
  ganchos_bloqueados?: [channel: string, name: string][];
  conversa_silenciada?: Record<string, true>;
  canal_favorito?: Record<string, true>;
  conversa_favorita?: Record<string, true>;
  /** Quiet hours, such as `22:00-07:00 America/Sao_Paulo`. */
  sossego?: string;
  /** The end of a pause of notifications, in seconds since the epoch. */
  pausa?: number | null;
  lido?: Record<string, number>;
  lido_fios?: Record<string, number>;
  seguindo?: Record<string, number>;
  novos?: string[];
  /** The members of each of the user's group conversations. */
  grupos?: Record<string, string[]>;
  /** The threaded channels that the user owns or moderates. */
  fios_moderados?: string[];
  /** The number of kept reports that the user may see. */
  provas?: number;
  /** The user has saved or scheduled posts. */
  depois?: boolean;
  provas_dias?: number | null;
  /** The number of open reports that the user reviews. */
  denuncias?: number;
  em_sossego?: boolean;
  arquivo_max?: number;
  importados?: Record<string, number>;
  /** The last post of each channel that only members may read. It is there only for a user with a password. */
  canais?: Record<string, number>;
  /** Whether any of the user's devices gets push notifications. */
  push?: boolean;
  ficha?: Record<string, OwnLogin>;
  /** The attachment quotas of a member and of a teacher, in bytes. */
  espaco_conta?: number;
  espaco_professor?: number;
  /** The audit log. */
  registro?: import('../features/admin/audit.js').Entry[];
  /** The channels without an owner. */
  sem_dono?: string[];
  /** Set if the board has single sign-on. */
  provedor?: { label: string; linked: boolean; password_login: boolean };
  /** Whether the rate limit is on. */
  limite_ritmo?: boolean;
  /** The users who are exempt from it. */
  sem_limite?: Record<string, true>;
};

/** The reply of `unread` with `final`. */
type UnreadReply = Replies.UnreadChannels & Required<Pick<Replies.UnreadChannels, 'conversations' | 'level'>>;

interface ReactionsEvent {
  event: 'reactions';
  channel?: string;
  /** The recipient, if the post is a private message. */
  dst?: string;
  seq: number;
  added: Record<string, string[]>;
  removed: Record<string, string[]>;
  /** Of all emojis on the post. The user's own change has none, since it is shown before its event arrives. */
  counts?: Record<string, number>;
}

interface VotesEvent {
  event: 'votes';
  channel: string;
  seq: number;
  counts?: number[];
  voters?: number;
  votes: Record<string, number[]>;
}

interface ThreadEvent {
  event: 'thread';
  channel: string;
  /** The thread's first post, or 0 for the list of threads. */
  seq: number;
  following: number | null;
  read: number | null;
  /** The user has marked the thread as unread. */
  marked?: boolean;
  /** The reply at which the user did so. */
  marked_reply?: number;
}

interface ChannelEvent {
  event: 'channel';
  channel: string;
  deleted?: boolean;
  seq?: number;
  apagado_ate?: number;
  /** The last imported post. Those come without events of their own. */
  importado_ate?: number;
  em_massa?: number[];
  settings?: ChannelSettings & { titulo: string };
}

type BoardEvent =
  | {
      event: 'post' | 'edit';
      post: Post;
      quoted?: Post;
      attention?: number;
      summary?: import('../state/thread-list.js').Summary;
      /** With an asker's follow-up: an excerpt of the question. `summary` counts the follow-up. */
      question?: Post;
      /** A busy board could not find out whether this is a follow-up. */
      outdated?: boolean;
      people?: Replies.Profile[];
    }
  | { event: 'attention'; attention: number; clocks: number[] }
  | ReactionsEvent
  | VotesEvent
  | ChannelEvent
  | ThreadEvent
  | { event: 'stale'; channel?: string; seq?: number }
  | { event: 'people'; people: Replies.Profile[] }
  | { event: 'strangers' | 'created' }
  | { event: 'erased'; fingerprints: number[] }
  | { event: 'board'; settings: AccountSettings }
  | { event: 'account' }
  | { event: 'read'; conversation: string; seq: number; generation?: number }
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

/** One of the user's logins. Times are in seconds. */
interface OwnLogin {
  /** Whether it is this browser's. */
  este: boolean;
  desde: number;
  ate: number;
  /** When this browser should renew it, unless its expiry is final. */
  renew_at?: number | null;
}
