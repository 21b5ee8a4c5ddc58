// The option `signal`, which every asynchronous call takes.
import { inheritThreadShare } from '../hosts/thread-budget.ts';
import { isList } from '../../../data/cells/values.ts';
import {
  isOptionsObject,
  copyOptions,
  dropMapArguments,
  rejectUnknownOptions,
  type KeyTree,
} from './resolve-options.ts';
import { throwIfAborted } from '../../../base/abort.ts';
import { requireType, optionTypes } from '../../../base/option-types.ts';
import { isStream } from '../tables/sources.ts';
import type { WarningHandler } from '../calls/warning-types.ts';

/** The options that every asynchronous call takes. */
export type AbortOptions = {
  /** Cancels the call, which then rejects with ERR_ABORTED. The error's `cause` is the signal's reason. Default: none. */
  readonly signal?: AbortSignal | undefined;
  /** Gets the warnings of the call, and of all calls in it. Default: they are process warnings. */
  readonly onWarning?: WarningHandler | undefined;
};

const requireSignal = (signal: AbortSignal | undefined) =>
  signal && requireType('signal', signal, optionTypes.signal);

/**
 * Checks a signal before `X` is read. A stream is left to its reader, which also closes it.
 * @throws ERR_CONFIG for another value than a signal, ERR_ABORTED if it has fired
 */
export function checkSignal(signal: AbortSignal | undefined, X?: unknown): void {
  requireSignal(signal);
  if (signal?.aborted && !(typeof X === 'object' && X !== null && isStream(X)))
    throwIfAborted(signal);
}

/** The options of a model, for one call. */
export const addSignal = <Options extends object>(
  options: Options,
  signal: AbortSignal | undefined,
): Options => (signal ? { ...options, signal } : options);

/**
 * For a function without other options, or only with those of `more`: these and the signal among the arguments beyond its
 * parameters. @throws ERR_CONFIG for another value
 */
export function readAbortOptions(
  caller: string,
  extra: readonly unknown[],
  more: KeyTree = {},
): AbortOptions {
  for (const options of dropMapArguments(extra))
    rejectUnknownOptions(caller, options, { signal: true, ...more });
  const options = (extra.findLast(isOptionsObject) ?? {}) as Readonly<Record<string, never>>;
  requireSignal(options['signal']);
  const keys = ['signal', ...Object.keys(more)].filter((key) => options[key] ?? false);
  return Object.fromEntries(keys.map((key) => [key, options[key]]));
}

/**
 * Takes the signal out of the arguments of `fit` and its like, whose options come last. It is combined with the
 * estimator's `own`. @throws ERR_CONFIG for another value
 */
export function splitSignal<Args extends readonly unknown[]>(
  args: Args,
  own?: AbortSignal,
): readonly [args: Args, signal: AbortSignal | undefined] {
  const last = args.at(-1);
  // A target may be named `signal`.
  if (args.length < 2 || !isOptionsObject(last) || !('signal' in last) || isList(last['signal']))
    return [args, own];
  const { signal, ...others } = last as AbortOptions;
  requireSignal(signal);
  const combined =
    own && signal && own !== signal
      ? inheritThreadShare(AbortSignal.any([own, signal]), signal)
      : (signal ?? own);
  return [args.with(-1, copyOptions(last, others)) as never, combined];
}
