// Cancellation by an AbortSignal.
import { SystemError } from './errors.ts';

export const createAbortError = (signal: AbortSignal, message = 'the call was aborted') =>
  new SystemError('ERR_ABORTED', message, { cause: signal.reason });

/** @throws ERR_ABORTED, with the signal's reason as its cause */
export function throwIfAborted(signal: AbortSignal | undefined, message?: string): void {
  if (signal?.aborted) throw createAbortError(signal, message);
}

const listenersBySignal = new WeakMap<AbortSignal, Set<() => void>>();

function notifyListeners(this: AbortSignal): void {
  for (const listener of listenersBySignal.get(this)!) listener();
}

/**
 * Calls `listener` when a caller's signal fires, or at once if it has. Returns a function that stops listening. All
 * listeners share one of the signal, since Node warns of a leak above ten.
 */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): () => void {
  if (signal?.aborted) listener();
  if (!signal || signal.aborted) return () => undefined;
  const listeners = listenersBySignal.get(signal) ?? new Set();
  listenersBySignal.set(signal, listeners.add(listener));
  if (listeners.size === 1) signal.addEventListener('abort', notifyListeners, { once: true });
  return () => {
    listeners.delete(listener);
    if (listeners.size === 0) signal.removeEventListener('abort', notifyListeners);
  };
}

/** Waits for `work`, which goes on after an abort. @throws ERR_ABORTED as soon as `signal` fires */
export function awaitUnlessAborted<T>(
  work: Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  return new Promise((resolve, reject) => {
    const stopListening = onAbort(signal, () => reject(createAbortError(signal!)));
    void work.then(resolve, reject).finally(stopListening);
  });
}
