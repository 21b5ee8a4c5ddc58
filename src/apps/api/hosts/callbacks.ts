// Runs the user's callbacks during a job. They are called from timers and message handlers, where an exception would
// end the process. This wrapper catches the exception, and fails the job with it instead.
import { isError, isPromise } from '../../../base/built-ins.ts';
import { applyWording } from '../../../base/errors.ts';
import { optionTypes, requireType } from '../../../base/option-types.ts';
import { libraryWording } from '../options/option-names.ts';

/** Calls a user callback, and catches its errors. */
export type SafeCall = (callback: () => unknown) => void;

/**
 * Runs `body` with a signal that fires when `signal` does or when a callback fails.
 * @throws the error of the first callback that threw or rejected; else the error of `body`
 */
export async function withCallbacks<T>(
  signal: AbortSignal | undefined,
  body: (signal: AbortSignal, call: SafeCall) => Promise<T>,
  wording = libraryWording,
): Promise<T> {
  if (signal) requireType('signal', signal, optionTypes.signal);
  const failed = new AbortController();
  // `AbortSignal.any` avoids `addEventListener`, which makes Node warn of a leak if many fits share one signal.
  const combined = signal ? AbortSignal.any([signal, failed.signal]) : failed.signal;
  const errors: unknown[] = [];
  let finished = false;
  const fail = (error: unknown) => {
    errors.push(error);
    failed.abort();
  };
  const call: SafeCall = (callback) => {
    if (errors.length > 0) return;
    try {
      const returned = callback();
      if (!isPromise(returned)) return;
      returned.catch((error: unknown) => {
        if (!finished) fail(error);
        // Too late to fail the job, so only warn: an unhandled rejection would end the process.
        else process.emitWarning(isError(error) ? error : String(error));
      });
    } catch (error) {
      fail(error);
    }
  };
  try {
    const result = await body(combined, call);
    if (errors.length === 0) return result;
  } catch (error) {
    if (errors.length === 0) throw applyWording(error, wording);
  } finally {
    finished = true;
  }
  throw errors[0];
}

/** Calls a callback of the options, if they have it, as their method. @throws ERR_CONFIG if it is no function */
export function callOption<Name extends string, Argument>(
  options: { readonly [Key in Name]?: ((argument: Argument) => unknown) | undefined },
  name: Name,
  argument: Argument,
): unknown {
  requireType(name, options[name] ?? undefined, optionTypes.function);
  return options[name]?.(argument);
}
