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
