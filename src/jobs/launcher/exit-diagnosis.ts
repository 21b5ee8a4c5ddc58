// Keeps the last output of a process, to explain why it died.
import { advice } from '../../base/platform-advice.ts';
import type { ErrorCode } from '../../base/errors.ts';
import type { Message } from '../../base/message.ts';
import { findLimitRemedy } from '../../base/system-limits.ts';

const tailCharacters = 4096;

/** Node's uncatchable error when the system refuses to create a thread. */
const threadRefused = /^Error: E(AGAIN|NOMEM|MFILE|NFILE)$|uv_thread_create/;
/** Fatal error messages of V8 and Node. The lines after them are stack frames. */
const fatalPattern = new RegExp(`^(FATAL ERROR|# Fatal )|${threadRefused.source}`);

export class OutputTail {
  #text = '';

  add(text: string): void {
    this.#text = (this.#text + text).slice(-tailCharacters);
  }

  /** The few most informative lines. For a V8 abort that is the reason, not its 30 lines of native frames. */
  lines(): readonly string[] {
    const lines = this.#text.split('\n').flatMap((line) => line.trim() || []);
    const fatal = lines.filter((line) => fatalPattern.test(line));
    const last = (fatal.length > 0 ? fatal : lines).slice(-3);
    return last.map((line) => (line.length > 200 ? `${line.slice(0, 200)}…` : line));
  }
}

/** A host process that ended without a message. */
export type SilentEnd = {
  readonly code: number | null;
  readonly signal: string | null;
  /** The last lines of its stderr. */
  readonly outputTail: readonly string[];
  /** True if the system ended the process because memory ran out. */
  readonly outOfMemory?: boolean;
};

const outOfAddresses = ['# Fatal process OOM', '# Fatal process out of memory'];
const isOutOfAddressSpace = ({ outputTail }: SilentEnd) =>
  outputTail.some((line) => outOfAddresses.some((start) => line.startsWith(start)));

/** Advice for a thread that the system refused. */
const findThreadRemedy = ({ outputTail }: SilentEnd) =>
  findLimitRemedy(outputTail.find((line) => threadRefused.test(line)) ?? '');

/** ERR_LIMIT if the process exceeded a limit. */
export function detectLimit(end: SilentEnd): Extract<ErrorCode, 'ERR_LIMIT'> | undefined {
  const isLimit =
    end.outOfMemory === true || isOutOfAddressSpace(end) || findThreadRemedy(end) !== undefined;
  return isLimit ? 'ERR_LIMIT' : undefined;
}

/** Signals that mean that the process crashed. */
const crashSignals = ['SIGSEGV', 'SIGABRT', 'SIGBUS', 'SIGILL', 'SIGFPE', 'SIGTRAP'];

/** True if the process caused its own end; false if it was killed, or its machine is gone. */
export function isSelfInflicted(end: SilentEnd & { readonly how?: string }): boolean {
  if (end.how !== undefined) return false;
  const { code, signal } = end;
  return (
    detectLimit(end) !== undefined ||
    code !== null ||
    (signal !== null && crashSignals.includes(signal))
  );
}

/** A description of the end: `exited with code 1`. */
export function describeExit({ code, signal }: Pick<SilentEnd, 'code' | 'signal'>): string {
  if (signal !== null) return `was killed by ${signal}`;
  return code === null ? 'has ended' : `exited with code ${code}`;
}

/** Advice for the user. */
export function suggestRemedy(end: SilentEnd, isCustomProgram: boolean): Message {
  const { signal, outputTail } = end;
  if (end.outOfMemory === true) {
    const more = 'give the machine, or this container, more memory';
    return `out of memory: ${more}, or use less data; perpetuum doctor shows free memory`;
  }
  if (isOutOfAddressSpace(end)) return advice.addressSpace;
  const remedy = findThreadRemedy(end);
  if (remedy !== undefined) return remedy;
  const heap = outputTail.some((line) => line.includes('heap out of memory'));
  if (heap) return `a thread ran out of JavaScript heap: ${advice.largerHeap}`;
  if (signal === 'SIGKILL')
    return 'it may have been the out-of-memory killer; perpetuum doctor shows free memory';
  if (isCustomProgram && signal === null)
    return 'a custom algorithm must not call process.exit; return to end the run';
  return 'please report this with the command line that led to it';
}
