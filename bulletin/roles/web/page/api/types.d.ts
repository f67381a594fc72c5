// What the board sends to the page: see docs/reference/protocol.md and docs/reference/http.md.

/** `to_flat_fields` in core/wire/publications.py adds these fields to the declared ones. */
interface Post extends Replies.Published {
  type: 'channel' | 'user';
  user: string;
  channel?: string;
  src?: string;
  dst?: string;
  message: string;
}

type Attachment = Replies.File;

/** A channel's settings, and what the caller may do there. Empty until they are loaded. */
interface ChannelSettings {
  topico?: string;
  privado?: boolean;
  grupo?: boolean;
  espaco?: string;
  titulo_espaco?: string;
  papel?: Record<string, Role>;
  /** Present if `papel` omits the ordinary members of a large channel. */
  total_membros?: number;
  /** Absent without guests. */
  total_visitantes?: number;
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
