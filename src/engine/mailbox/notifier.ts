// Waits for notifications from this host's threads without blocking, so that sockets are served meanwhile.
import type { Control } from '../parameter-server/control.ts';

type WaitAsync = (
  cells: Int32Array,
  index: number,
  value: number,
) => { readonly async: boolean; readonly value: Promise<string> | string };
// Node has had this since version 16; the type library of our target edition lacks it.
const { waitAsync } = Atomics as unknown as { readonly waitAsync: WaitAsync };

export type Notifier = {
  /** Waits up to `ms` for the notification counter to move past `seen`. Returns false on timeout. */
  wait(seen: number, ms: number): Promise<boolean>;
  close(): void;
};

export function createNotifier(i32: Int32Array, { calls }: Pick<Control, 'calls'>): Notifier {
  // `waitAsync` gets no timeout, because a timeout costs two more turns of the event loop. So it may still be pending
  // when `wait` times out. The next `wait` then reuses it.
  let isListening = false;
  let settle: (notified: boolean) => void = () => undefined;
  // Restarting a timer costs much less than creating one for each wait.
  let timer: NodeJS.Timeout | undefined;
  let timerMs = -1;
  const onNotify = () => {
    isListening = false;
    settle(true);
  };
  return {
    close: () => clearTimeout(timer),
    wait: (seen, ms) =>
      new Promise((resolve) => {
        if (calls.now() !== seen) return resolve(true);
        if (ms === timerMs) timer!.refresh();
        else {
          clearTimeout(timer);
          timer = setTimeout(() => settle(false), ms);
          timerMs = ms;
        }
        settle = (notified) => {
          settle = () => undefined;
          resolve(notified);
        };
        if (isListening) return;
        const waiter = waitAsync(i32, calls.cell, seen);
        if (!waiter.async) return onNotify();
        isListening = true;
        void (waiter.value as Promise<string>).then(onNotify);
      }),
  };
}
