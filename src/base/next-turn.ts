// Gives the event loop a turn.
import { scheduler, setImmediate } from 'node:timers/promises';

/** Like `setImmediate`, which the fake timers of a user's tests replace, also in Node's own modules. They leave this alone. */
export const nextTurn = (): Promise<void> => scheduler.yield();

/** Resolves when the event loop next turns, and does not make it turn. Never wait for it. */
export const watchTurn = (): Promise<void> => setImmediate(undefined, { ref: false });
