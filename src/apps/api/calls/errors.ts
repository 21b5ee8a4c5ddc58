// Completes the error of a call. One from a thread, a queue or a timer knows neither the caller nor its signal.
import { createAbortError } from '../../../base/abort.ts';
import { SystemError } from '../../../base/errors.ts';
import { isError } from '../../../base/built-ins.ts';

const listFrames = ({ stack }: Error): string[] => String(stack).match(/^ +at .*/gm) ?? [];

/** Returns `error`. `callSite`: created before the first `await` of a public function, while the caller is still on the stack. */
export function addCallerFrames(error: unknown, callSite: Error): unknown {
  if (!isError(error) || typeof error.stack !== 'string') return error;
  // Calls nest, as in a search over a pipeline, and then share frames.
  const known = new Set(listFrames(error));
  const added = listFrames(callSite)
    .slice(1)
    .filter((frame) => !known.has(frame));
  // Unlike an assignment, this does not throw for a user's frozen error.
  Reflect.set(error, 'stack', [error.stack, ...added].join('\n'));
  return error;
}

/** An abort as ERR_ABORTED, whose cause is the signal's reason. The platform throws only that reason. */
export function addAbortCause(thrown: unknown, signal: AbortSignal | undefined): unknown {
  if (!signal?.aborted) return thrown;
  if (thrown === signal.reason) return createAbortError(signal);
  if (!(thrown instanceof SystemError) || thrown.code !== 'ERR_ABORTED') return thrown;
  const value: unknown = signal.reason;
  return Object.defineProperty(thrown, 'cause', { value, writable: true, configurable: true });
}
