// Sends a warning to the innermost `onWarning` of the current call, or else to the process.
import { boundLength } from '../../../base/message.ts';
import { isError, isPromise } from '../../../base/built-ins.ts';
import { limits } from '../../../base/limits.ts';
import { optionTypes, requireType } from '../../../base/option-types.ts';
import { callContexts, findListener, findRootCall, type Call, type Listener } from './context.ts';
import { adaptToFolds } from './fold-messages.ts';
import type { Warning, WarningCode, WarningHandler } from './warning-types.ts';

const warnedInProcess = new Set<string>();

/** Returns false if `warned` has the message already. */
function remember(warned: Set<string>, message: string): boolean {
  if (warned.has(message)) return false;
  if (warned.size === limits.rememberedWarningsMax) warned.clear();
  warned.add(message);
  return true;
}

/** For the rejection of a callback whose call has settled. Left unhandled, it would end the process. */
export const reportLateFailure = (thrown: unknown): void =>
  process.emitWarning(isError(thrown) ? thrown : String(thrown));

/** The owner is told of a failure, since code in between may catch it: a search skips the candidates that fail. */
function notify({ onWarning, owner, outer }: Listener, warning: Warning): void {
  const fail = (thrown: unknown) => owner?.isSettled === false && (owner.failure ??= { thrown });
  try {
    const returned = callContexts.run({ call: undefined, listener: outer }, onWarning, warning);
    if (isPromise(returned))
      returned.catch((thrown: unknown) => fail(thrown) || reportLateFailure(thrown));
  } catch (thrown) {
    fail(thrown);
    throw thrown;
  }
}

/**
 * A handler gets a message once in a call, and the process once in all.
 * @throws the error of the handler
 */
export function warn(text: string, code: WarningCode): void {
  const warning = adaptToFolds({ code, message: text });
  if (warning === undefined) return;
  const message = boundLength(warning.message);
  const listener = findListener();
  if (listener === undefined) {
    if (remember(warnedInProcess, message))
      process.emitWarning(message, { type: 'PerpetuumWarning', code });
    return;
  }
  const root = findRootCall();
  const byHandler = root ? (root.warned ??= new Map<WarningHandler, Set<string>>()) : undefined;
  const warned = byHandler?.get(listener.onWarning) ?? new Set();
  byHandler?.set(listener.onWarning, warned);
  if (remember(warned, message)) notify(listener, { code, message });
}

/** The listener for a call: its own `onWarning`, or else that of the code around it. @throws ERR_CONFIG if it is no function */
export function chooseListener(onWarning: unknown, owner: Call | undefined): Listener | undefined {
  const outer = findListener();
  if (onWarning === undefined || onWarning === null) return outer;
  requireType('onWarning', onWarning, optionTypes.function);
  return { onWarning: onWarning as WarningHandler, owner, outer };
}

/**
 * Runs `body` at once, and returns its result. All calls in it, synchronous or not, pass their warnings to `onWarning`
 * instead of the process, unless they have an `onWarning` of their own.
 * @example const folds = withWarnings(console.log, () => [...new KFold().split(X)]);
 */
export function withWarnings<T>(onWarning: WarningHandler | undefined, body: () => T): T {
  if (onWarning === undefined) return body();
  const listener = chooseListener(onWarning, undefined);
  return callContexts.run({ call: callContexts.getStore()?.call, listener }, body);
}
