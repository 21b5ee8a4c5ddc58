// Adds the caller of a training to the stack of its error. An error from a thread, a queue or a timer lacks those frames.
import { isError } from '../../base/built-ins.ts';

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

/** Runs `body` at once. */
export async function withCallerStack<T>(body: () => Promise<T>): Promise<T> {
  const callSite = new Error();
  try {
    return await body();
  } catch (error) {
    throw addCallerFrames(error, callSite);
  }
}
