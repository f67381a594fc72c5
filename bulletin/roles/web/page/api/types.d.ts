// What the board sends to the page: see docs/reference/protocol.md and docs/reference/http.md.

interface Attachment {
  id: string;
  nome: string;
  tipo: string;
  tamanho: number;
  largura?: number;
  altura?: number;
}

interface Poll {
  pergunta: string;
  opcoes: string[];
  varias: boolean;
  contagens: number[];
  votantes: number;
  /** The numbers of each voter's options, from 1. */
  votos: Record<string, number[]>;
}

interface Post {
  type: 'channel' | 'user';
  id: string;
  seq: number;
  clock: number;
  user: string;
  channel?: string;
  src?: string;
  dst?: string;
  message: string;
  recebido: number;
  /** The real time, if an earlier post under a wrong date holds `recebido` ahead of it. */
  hora_corrigida?: number;
  editada?: number;
  deleted?: boolean;
  em_massa?: boolean;
  bot?: boolean;
  /** A bot's owner. A webhook has none. */
  dono?: string;
  /** It was written in another service, at `timestamp`. */
  imported?: boolean;
  timestamp: number;
  /** The author was an administrator. */
  administrator?: boolean;
  /** The text has @all, and its author was allowed to use it. */
  todos?: boolean;
  /** The users whom the text mentions by name. Missing in a private message, without an @, and from an earlier server. */
  mencoes?: string[];
  mencao_resposta?: string;
  responde?: number;
  /** The first post of a reply's thread. Missing in imported and old replies. */
  thread?: number;
  /** The thread that begins with this post is resolved. */
  resolved?: boolean;
  /** The accepted answer of that thread. */
  accepted?: number;
  accepted_by?: 'staff' | 'asker';
  /** `user` is the pseudonym of the person who asked its thread's question. */
  anonymous?: boolean;
  arquivos?: Attachment[];
  enquete?: Poll;
  reacoes?: Record<string, string[]>;
  /** Present if `reacoes` has only some of the names. It always has the user's own. */
  contagens_reacoes?: Record<string, number>;
}

/** A channel's settings, and what the caller may do there. Empty until they are loaded. */
interface ChannelSettings {
  topico?: string;
  privado?: boolean;
  grupo?: boolean;
  espaco?: string;
  titulo_espaco?: string;
  papel?: Record<string, string>;
  /** Present if `papel` omits the ordinary members of a large channel. */
  total_membros?: number;
  silenciado?: Record<string, number>;
  arquivado?: boolean;
  anuncios?: boolean;
  /** The first post for which moderators get read receipts. */
  vistos_desde?: number | null;
  fios?: boolean;
  anonimas?: boolean;
  /** Anonymous questions are or were allowed here, so members see only their own mute. */
  silencio_oculto?: boolean;
  mencao_todos?: boolean;
  guardar_dias?: number;
  guardar_posts?: number;
  fixados?: number[];
  pode_publicar?: boolean;
  pode_fixar?: boolean;
  pode_todos?: boolean;
  pode_ganchos?: boolean;
}

/** A page of a history or of search results. */
interface PostPage {
  messages: Post[];
  more: boolean;
  quoted?: Post[];
  apagado_ate?: number;
}
