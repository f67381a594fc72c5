// The types of ask.js. They tie each request and its reply to the table in operations.d.ts.

/** The web role finds the login's cookie by `user`, so every request may have one. */
type Fields<Name extends keyof Operations> = Operations[Name]['fields'] & { user?: string | null };

/** The operations that allow GET. */
type ReadName = keyof {
  [Name in keyof Operations as Operations[Name]['safe'] extends true ? Name : never]: unknown;
};

type KeysOfAny<Union> = Union extends unknown ? keyof Union : never;

/** The type of `value`, for the setting that a request names. */
type ValueOf<Given> =
  Given extends { setting: infer Name } ? SettingValues[Name & keyof SettingValues] | null : unknown;

/** Forbids unknown fields. TypeScript alone allows them in a variable or a spread. */
type OnlyFields<Name extends keyof Operations, Given> =
  Fields<Name> & { value?: ValueOf<Given> } & { [Key in Exclude<KeysOfAny<Given>, KeysOfAny<Fields<Name>>>]?: never };

type Reply<Name extends keyof Operations, Given> =
  [Name, Given] extends ['settings', { channel: string }]
    ? { settings: ChannelSettings }
    : Operations[Name]['reply'];

/** The signature of a wrapper around `write` that gives null in place of some replies. */
export type AskOrNull = <Name extends keyof Operations, Given extends OnlyFields<Name, Given>>(
  name: Name, fields: Given,
) => Promise<Reply<Name, Given> | null>;

export function read<Name extends ReadName>(
  name: {} extends Fields<Name> ? Name : never,
): Promise<Operations[Name]['reply']>;
export function read<Name extends ReadName, Given extends OnlyFields<Name, Given>>(
  name: Name, fields: Given, options?: { allNames?: boolean },
): Promise<Reply<Name, Given>>;

export function write<Name extends keyof Operations, Given extends OnlyFields<Name, Given>>(
  name: Name, fields: Given, options?: { board?: string; keepalive?: boolean },
): Promise<Reply<Name, Given>>;

export function writeBytes(
  name: 'upload', fields: Record<string, string | number>, body: BodyInit, options?: object,
): Promise<Replies.PieceStored>;

export function insist<Result>(request: () => Promise<Result>): Promise<Result>;
export function insist<Result>(request: () => Promise<Result>, wanted: () => unknown): Promise<Result | null>;

export class Unavailable extends Error {
  constructor(after: number, code?: ErrorCode, mayHaveArrived?: boolean);
  after: number;
  code?: ErrorCode;
  mayHaveArrived: boolean;
}
export class ProxyLoginNeeded extends Unavailable {
  constructor();
}

export class Refused extends Error {
  constructor(answer: { description: string; erro?: ErrorCode; motivo?: ErrorReason; parecido?: string });
  code?: ErrorCode;
  reason?: ErrorReason;
  similar?: string;
  doubtsLogin: boolean;
  isOtherBoard: boolean;
}
export class RefusedByProxy extends Refused {}
export class TooLargeForProxy extends RefusedByProxy {
  constructor();
}

export function blockedAsOutage(error: unknown): never;
export function ignoreRefusal(error: unknown): undefined;
export function random(bytes: number): string;
export function pause(seconds: number): Promise<void>;
export function timeout(milliseconds: number): AbortSignal;
export function askAs(user: string, doubt: () => void): void;
export function expectBoard(id: string): void;
export function beforeReply(hook: (reply: { incomplete?: boolean }) => unknown): void;
export function onEtcdFull(hook: () => void): void;
export function holdReads(): () => void;
export function holdPosts(): () => void;
