// The life cycle of every public asynchronous call:
//
//   capture the options ─▶ register ─▶ run the body in the call's context ─▶ complete its error ─▶ unregister
//   └──────────── before the call returns ────────────┘                                            `close` goes on
//
// The body captures its data, and passes the signal to every wait.
import { toPermissionError } from '../../../base/errors.ts';
import type { AbortOptions } from '../options/abort-options.ts';
import { isOptionsObject } from '../options/resolve-options.ts';
import { addAbortCause, addCallerFrames } from './errors.ts';
import { captureOptions } from './capture-options.ts';
import { callContexts, findRootCall, type Call } from './context.ts';
import { chooseListener } from './warnings.ts';

/** In the order of their start. */
const openCalls = new Set<Call>();

/**
 * Runs `body` at once, with a copy of the options that lacks `onWarning`. Whatever it throws becomes a rejection.
 * `estimator`: the options of the estimator whose method is called.
 */
export async function runCall<Options, T>(
  given: Options,
  body: (options: Options) => T | Promise<T>,
  estimator?: AbortOptions,
): Promise<T> {
  const callSite = new Error();
  const call: Call = { parent: findRootCall(), isSettled: false };
  const options = captureOptions(given);
  const { signal, onWarning = estimator?.onWarning } = (given ?? {}) as AbortOptions;
  if (options !== given && 'onWarning' in (options as object))
    Reflect.deleteProperty(options as object, 'onWarning');
  const listener = chooseListener(onWarning, call);
  openCalls.add(call);
  try {
    const result = await callContexts.run({ call, listener }, body, options);
    if (call.failure) throw call.failure.thrown;
    return result;
  } catch (thrown) {
    const error = call.failure
      ? call.failure.thrown
      : (toPermissionError(thrown) ?? addAbortCause(thrown, signal));
    throw addCallerFrames(error, callSite);
  } finally {
    call.isSettled = true;
    openCalls.delete(call);
    call.settled?.resolve();
  }
}

/** `runCall` for a method. Its first argument is data, and its options are the last object after that. */
export function runMethod<Args extends readonly unknown[], T>(
  args: Args,
  body: (args: Args) => T | Promise<T>,
  estimator?: AbortOptions,
): Promise<T> {
  const at = args.findLastIndex((argument) => argument !== undefined);
  if (at < 1 || !isOptionsObject(args[at])) return runCall(undefined, () => body(args), estimator);
  return runCall(args[at], (options) => body(args.with(at, options) as unknown as Args), estimator);
}

/**
 * Resolves when the calls that are open now have settled. A call may be waiting for the callback that asks for this, and
 * later calls for that call. Only the earlier ones count then.
 */
export async function waitForCalls(): Promise<void> {
  const own = findRootCall();
  const calls = [...openCalls];
  const awaited = own ? calls.slice(0, calls.indexOf(own)) : calls;
  await Promise.all(awaited.map((call) => (call.settled ??= Promise.withResolvers()).promise));
}
