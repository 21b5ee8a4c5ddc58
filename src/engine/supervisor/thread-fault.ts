// Explains why a thread has ended by itself.
import { SystemError, toFault, type Fault } from '../../base/errors.ts';
import { formatMessage, msg, type Message } from '../../base/message.ts';
import { findLimitRemedy } from '../../base/system-limits.ts';

/** The fault for a thread that the operating system refused to start. */
function toStartFault(message: Message, name: string): Fault {
  const remedy = findLimitRemedy(formatMessage(message)) ?? 'use fewer threads';
  return { code: 'ERR_LIMIT', message: msg`${name} cannot start (${message})\n${remedy}` };
}

const isStartFailure = (error: unknown) =>
  (error as { code?: string } | null)?.code === 'ERR_WORKER_INIT_FAILED';

/** Calls `start`, and returns its result. @throws ERR_LIMIT when the system refuses the thread */
export function startOrThrow<T>(name: string, start: () => T): T {
  try {
    return start();
  } catch (error) {
    if (!isStartFailure(error)) throw error;
    const { code, message } = toStartFault(toFault(error).message, name);
    throw new SystemError(code, message, { cause: error });
  }
}

/** `error`: the error that Node reports; `name`: name of the thread for users. */
export function toThreadFault(error: unknown, name: string, clock: number): Fault {
  // `error` may be any value: code outside a program's functions can throw something other than an Error.
  const { message } = toFault(error);
  const code = (error as { code?: string } | null)?.code;
  if (isStartFailure(error)) return toStartFault(message, name);
  if (code === 'ERR_ACCESS_DENIED') return toFault(error, 'ERR_PROGRAM');
  const memory = code === 'ERR_WORKER_OUT_OF_MEMORY';
  const remedy = memory ? ': use fewer threads or less data in JavaScript objects' : '';
  return {
    code: 'ERR_PROGRAM',
    message: msg`${name} failed at clock ${clock}: ${message}${remedy}`,
  };
}
