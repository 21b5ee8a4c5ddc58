// Gives the event loop a turn.
import { scheduler } from 'node:timers/promises';

/** Like `setImmediate`, which the fake timers of a user's tests replace, also in Node's own modules. They leave this alone. */
export const nextTurn = (): Promise<void> => scheduler.yield();
