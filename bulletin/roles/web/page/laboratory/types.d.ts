// What api/laboratory sends to the page: see docs/teaching/laboratory.md.

export interface LogState {
  term: number;
  leader: string | null;
  vote: string | null;
  last: number;
  commit: number;
  terms: number[];
}

/** A round of Berkeley's algorithm. Readings and the median are seconds ahead of the board's time. */
export interface Round {
  time: number;
  readings: { name: string; clock: number; machine: number }[];
  median: number | null;
  change: number;
}

export interface TraceEvent {
  n: number;
  time: number;
  process: string;
  type: 'send' | 'receive' | 'lost' | 'local';
  kind: string;
  group: string;
  name?: string;
  to?: string;
  message?: string;
  clock?: number;
  carried?: number;
  skew?: number;
  inferred?: boolean;
  term?: number;
  first?: number;
  entry?: number;
  count?: number;
  keys?: string[];
  answers?: string;
  operation?: string;
  user?: string;
  channel?: string;
  seq?: number;
  error?: string;
  by?: number;
  other?: string;
  fault?: string;
  on?: boolean;
  state?: LogState;
  round?: Round;
}

/** `end` is missing while the message is under way, and if it never arrived. */
export interface Message {
  send: TraceEvent;
  end?: TraceEvent;
}

/** The room that a part of an event takes in the diagram. `top` and `bottom` are relative to the event. */
export interface Box {
  left: number;
  right: number;
  top: number;
  bottom: number;
}

export interface ServerState {
  name: string;
  faults: string[];
  log: LogState | null;
  /** Whether the log's state is from its present process. */
  running?: boolean;
}

export interface Server extends ServerState {
  clock: { rounds: number; before: number | null; after: number | null; margin: number | null; offset: number; skew: number } | null;
}

export interface Client {
  name: string;
  requests: number;
  findings: { rule: string; sent?: number; known?: number }[];
}

export interface Update {
  run: number;
  time: number;
  last: number;
  skipped: number;
  controls: boolean;
  servers: Server[];
  round: Round | null;
  clients: Client[];
  events: TraceEvent[];
}
