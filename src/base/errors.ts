// Errors that users can meet, their codes, and the exit codes of the command line. Bugs are assertions, and failure
// to converge is a result: neither belongs here.
import { isDate, isError } from './built-ins.ts';
import {
  boundLength,
  formatMessage,
  joinMessages,
  msg,
  omitCells,
  splitLines,
  type Message,
  type Wording,
} from './message.ts';
import { describeRefusal } from './permission-model.ts';

/** The code of a `SystemError`. Codes never change between releases. */
export type ErrorCode =
  | 'ERR_INTERNAL'
  | 'ERR_PROGRAM'
  | 'ERR_CONFIG'
  | 'ERR_DATA'
  | 'ERR_PEER_LOST'
  | 'ERR_NOT_FINITE'
  | 'ERR_STALENESS'
  | 'ERR_SCHEDULE'
  | 'ERR_CHECKPOINT'
  | 'ERR_DEADLINE'
  | 'ERR_TIMEOUT'
  | 'ERR_LIMIT'
  | 'ERR_ABORTED';

const exitCodes: Readonly<Record<ErrorCode, number>> = {
  ERR_INTERNAL: 1,
  ERR_PROGRAM: 1,
  ERR_TIMEOUT: 1,
  ERR_LIMIT: 2,
  ERR_CONFIG: 2,
  ERR_DATA: 3,
  ERR_PEER_LOST: 4,
  ERR_NOT_FINITE: 5,
  ERR_STALENESS: 6,
  ERR_SCHEDULE: 6,
  ERR_CHECKPOINT: 7,
  ERR_DEADLINE: 124,
  ERR_ABORTED: 130,
};

/** The process exit code for an error code (stable: other programs depend on it). */
export function exitCodeOf(code: ErrorCode): number {
  return exitCodes[code];
}

/** Machine-readable details of an error, besides its code. */
type ErrorDetails = {
  /** If one process has too little memory: the number of processes on this machine that the job would fit into. */
  readonly hosts?: number | undefined;
  /** If a host ran out of memory: the bytes that would be in use had the allocation succeeded. */
  readonly wantedBytes?: number | undefined;
  /** If a host ran out of memory: the threads per host to try next. */
  readonly threads?: number | undefined;
  /** A server has given no final answer, so another attempt may succeed. */
  readonly isUnanswered?: boolean | undefined;
};

/** Errors with `isUnanswered`, and those that they have caused. */
const unansweredErrors = new WeakSet<object>();

/** By error: the message with the keys of its options, and the text that was made from it. */
const sourceMessages = new WeakMap<Error, { readonly source: Message; readonly text: string }>();

/**
 * The class of all errors of the library. Match on `code`, not on the message.
 *
 * Manual: Errors, in `perpetuum/docs/reference/errors.md`.
 */
export class SystemError extends Error {
  /** The stable error code, such as `'ERR_CONFIG'`. */
  readonly code: ErrorCode;
  /** After running out of memory: the number of processes that the training would fit into. */
  readonly hosts: number | undefined;
  /** After running out of memory: the number of bytes that were needed. */
  readonly wantedBytes: number | undefined;
  /** After running out of memory: a lower number of threads that may fit. */
  readonly threads: number | undefined;

  constructor(code: ErrorCode, message: Message, options?: ErrorOptions & ErrorDetails) {
    super(boundLength(formatMessage(message)), options);
    sourceMessages.set(this, { source: message, text: this.message });
    this.name = 'SystemError';
    this.code = code;
    this.hosts = options?.hosts;
    this.wantedBytes = options?.wantedBytes;
    this.threads = options?.threads;
    if (options?.isUnanswered || unansweredErrors.has(options?.cause as object))
      unansweredErrors.add(this);
  }
}

/** The message of any thrown value, for use in another message. */
export function getMessage(thrown: unknown): Message {
  if (isError(thrown)) {
    const { source = '', text } = sourceMessages.get(thrown) ?? {};
    // A user's program may have assigned another message.
    return text === thrown.message ? source : thrown.message;
  }
  if (typeof thrown !== 'object' || thrown === null) return String(thrown);
  const { message } = thrown as { message?: unknown };
  return typeof message === 'string' ? message : formatExcerpt(thrown);
}

function setMessage(error: SystemError, source: Message, wording?: Wording): SystemError {
  const { message, stack } = error;
  const text = boundLength(formatMessage(source, wording));
  sourceMessages.set(error, { source, text });
  error.message = text;
  if (stack !== undefined) error.stack = stack.replace(message, () => text);
  return error;
}

/** Edits the message of a SystemError, for example to add its place. Returns `thrown`. */
export function editMessage(thrown: unknown, edit: (message: Message) => Message): unknown {
  return thrown instanceof SystemError ? setMessage(thrown, edit(getMessage(thrown))) : thrown;
}

/** Makes the `message` and `stack` of a SystemError spell its options by `wording`. Returns `thrown`. */
export function applyWording(thrown: unknown, wording: Wording): unknown {
  return thrown instanceof SystemError ? setMessage(thrown, getMessage(thrown), wording) : thrown;
}

/** An error as data: structured clone between threads drops an error's class, name and code. */
export type Fault<Text = Message> = ErrorDetails & {
  readonly code: ErrorCode;
  readonly message: Text;
  readonly stack?: string;
};

function isErrorCode(code: unknown): code is ErrorCode {
  return typeof code === 'string' && Object.hasOwn(exitCodes, code);
}

/** A message shows at most this many fields of an object, and this many characters of a string. */
const FIELDS_SHOWN = 5;
const TEXT_SHOWN = 100;

const shortenText = (text: string, length = TEXT_SHOWN) =>
  text.length > length ? `${text.slice(0, length)}…` : text;

/**
 * A short excerpt of any value, for messages: `{ status: 404 }`, `[ 1, 2, … ]`, `Buffer [ 0, 1 ]`. The `toString` of
 * an object is not called.
 */
export function formatExcerpt(value: unknown, isNested = false): string {
  if (typeof value === 'string') return `'${shortenText(value)}'`;
  if (typeof value === 'function') return 'a function';
  if (typeof value !== 'object' || value === null) return shortenText(String(value));
  if (isDate(value)) return String(value.toJSON());
  const isList = Array.isArray(value) || ArrayBuffer.isView(value);
  const keys = Object.keys(isList ? Array.prototype.slice.call(value, 0, FIELDS_SHOWN + 1) : value);
  const fields = keys.slice(0, FIELDS_SHOWN + 1).map((key, i) => {
    if (i === FIELDS_SHOWN) return '…';
    const text = isNested ? '…' : formatExcerpt((value as Record<string, unknown>)[key], true);
    return isList ? text : `${shortenText(key)}: ${text}`;
  });
  const [open, close] = isList ? '[]' : '{}';
  const text = fields.join(', ');
  const type = (value.constructor as { readonly name?: unknown } | undefined)?.name;
  const prefix = typeof type !== 'string' || /^(Object|Array|)$/.test(type) ? '' : `${type} `;
  return prefix + (text === '' ? open! + close! : `${open} ${text} ${close}`);
}

/** @throws ERR_CONFIG */
export function throwConfigError(rule: Message): never {
  throw new SystemError('ERR_CONFIG', rule);
}

/** `value`: any value from a caller or a request. A string is shown without quotes, since it may be a description. */
export function configError(rule: Message, value: unknown): SystemError {
  return new SystemError(
    'ERR_CONFIG',
    msg`${rule}, got ${typeof value === 'string' ? shortenText(value, 3 * TEXT_SHOWN) : formatExcerpt(value)}`,
  );
}

/** Adds the location of the error to the first line of a message; advice is in the lines below. */
export function withLocation(message: Message, location: string): Message {
  const [first, ...more] = splitLines(message);
  return joinMessages([msg`${first} (${location})`, ...more], '\n');
}

/** ERR_CONFIG for a refusal of Node's permission model; undefined for any other error. */
export function toPermissionError(cause: unknown): SystemError | undefined {
  const message = describeRefusal(cause);
  return message === undefined ? undefined : new SystemError('ERR_CONFIG', message, { cause });
}

/** Handles a rejection that is taken to mean that a file is missing. @throws as `toPermissionError` returns */
export function rethrowRefusal(thrown: unknown): undefined {
  const refusal = toPermissionError(thrown);
  if (refusal !== undefined) throw refusal;
  return undefined;
}

/** Turns any thrown value into a Fault. `fallback` is the code of values without one. */
export function toFault(thrown: unknown, fallback: ErrorCode = 'ERR_INTERNAL'): Fault {
  if (!isError(thrown)) return { code: fallback, message: getMessage(thrown) };
  const refusal = describeRefusal(thrown);
  if (refusal !== undefined) return { code: 'ERR_CONFIG', message: refusal };
  const code = 'code' in thrown && isErrorCode(thrown.code) ? thrown.code : fallback;
  const { hosts, wantedBytes, threads }: ErrorDetails = thrown instanceof SystemError ? thrown : {};
  const details = {
    ...(hosts !== undefined && { hosts }),
    ...(wantedBytes !== undefined && { wantedBytes }),
    ...(threads !== undefined && { threads }),
    ...(unansweredErrors.has(thrown) && { isUnanswered: true }),
  };
  const fault = { code, message: getMessage(thrown), ...details };
  return thrown.stack === undefined ? fault : { ...fault, stack: thrown.stack };
}

/** A fault as logs and `--json` keep it. The stack loses its copy of the message, which may quote cells. */
export function formatFault({ stack, ...fault }: Fault): Fault<string> {
  const frames = stack?.match(/^[ \t]+at .*/gm)?.join('\n');
  const message = formatMessage(omitCells(fault.message));
  return { ...fault, message, ...(frames !== undefined && { stack: frames }) };
}

/** Restores the error on the other side of a thread or process. */
export function fromFault(fault: Fault): SystemError {
  const error = new SystemError(fault.code, fault.message, fault);
  if (fault.stack !== undefined) error.stack = fault.stack;
  return error;
}
