// Runs the user's callbacks during a job. They are called from timers and message handlers, where an exception would
// end the process. This wrapper catches the exception, and fails the job with it instead.
import { isPromise } from '../../../base/built-ins.ts';
import { applyWording } from '../../../base/errors.ts';
import { optionTypes, requireType } from '../../../base/option-types.ts';
import { libraryWording } from '../options/option-names.ts';
import { onAbort } from '../../../base/abort.ts';
import type { ExitStack } from '../../../base/exit-stack.ts';
import { runDetached } from '../calls/context.ts';
import { addAbortCause } from '../calls/errors.ts';
import { reportLateFailure } from '../calls/warnings.ts';

/** Calls a user callback, and catches its errors. */
export type SafeCall = (callback: () => unknown) => void;

/** Returns a signal that fires when `signal` does or when a callback fails. The job then ends with the first callback's error. */
export function guardCallbacks(
  exits: ExitStack,
  signal: AbortSignal | undefined,
  wording = libraryWording,
): { readonly signal: AbortSignal; readonly call: SafeCall } {
  if (signal) requireType('signal', signal, optionTypes.signal);
  const stop = new AbortController();
  const stopListening = onAbort(signal, () => stop.abort(signal!.reason));
  const errors: unknown[] = [];
  let finished = false;
  const fail = (error: unknown) => {
    errors.push(error);
    stop.abort();
  };
  const call: SafeCall = (callback) => {
    if (errors.length > 0) return;
    try {
      const returned = callback();
      if (!isPromise(returned)) return;
      returned.catch((error: unknown) => {
        if (!finished) fail(error);
        else reportLateFailure(error);
      });
    } catch (error) {
      fail(error);
    }
  };
  exits.defer((failure) => {
    finished = true;
    stopListening();
    if (errors.length > 0) throw errors[0];
    if (failure) throw applyWording(addAbortCause(failure.thrown, signal), wording);
  });
  return { signal: stop.signal, call };
}

/** Calls a callback of the options, if they have it, as their method. @throws ERR_CONFIG if it is no function */
export function callOption<Name extends string, Argument>(
  options: { readonly [Key in Name]?: ((argument: Argument) => unknown) | undefined },
  name: Name,
  argument: Argument,
): unknown {
  requireType(name, options[name] ?? undefined, optionTypes.function);
  return options[name] && runDetached(() => options[name]!(argument));
}
