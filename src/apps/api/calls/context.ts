// The call on whose behalf code runs. It follows promises and timers, so it also reaches a call that a user's scorer or
// estimator makes.
import { AsyncLocalStorage } from 'node:async_hooks';
import type { WarningHandler } from './warning-types.ts';

/** A public asynchronous call. */
export type Call = {
  /** The outermost call that this one is nested in. */
  readonly parent: Call | undefined;
  isSettled: boolean;
  /** Created when someone waits for the call. */
  settled?: PromiseWithResolvers<void>;
  /** The first error of its `onWarning`. */
  failure?: { readonly thrown: unknown };
  /** Of an outermost call: the messages that each handler has got from it. */
  warned?: Map<WarningHandler, Set<string>>;
};

export type CallContext = {
  /** Undefined in a callback for which the call does not wait, such as `onProgress`. */
  readonly call: Call | undefined;
  /** The innermost `onWarning`. */
  readonly listener: Listener | undefined;
};

export type Listener = {
  readonly onWarning: WarningHandler;
  /** The call that has got it, unless that is synchronous. */
  readonly owner: Call | undefined;
  /** Gets the warnings of calls that `onWarning` itself makes. */
  readonly outer: Listener | undefined;
};

export const callContexts = new AsyncLocalStorage<CallContext>();

/** The outermost open call of the current context. A timer or a socket that a callback has opened may outlive its call. */
export function findRootCall(): Call | undefined {
  let root: Call | undefined;
  for (let call = callContexts.getStore()?.call; call; call = call.parent)
    if (!call.isSettled) root = call;
  return root;
}

/** The innermost `onWarning` of the current context whose call is open. */
export function findListener(): Listener | undefined {
  let listener = callContexts.getStore()?.listener;
  while (listener?.owner?.isSettled) listener = listener.outer;
  return listener;
}

/** Runs a callback for which the current call does not wait. */
export const runDetached = <T>(callback: () => T): T =>
  callContexts.run({ call: undefined, listener: findListener() }, callback);
