// Output of a program on its thread. A thread that computes cannot flush its standard output, so process.stdout,
// and with it every function of `console`, writes into the thread's event ring.
//
//   console.log(value) ── as Node formats it ─▶ whole lines ─▶ event ring ─▶ supervisor
import { limits } from '../../base/limits.ts';
import { ringHasSpace } from '../memory/ring.ts';
import type { Arena } from '../memory/arena.ts';
import type { Event, Sender } from './messages.ts';

/** Maximum characters per event; a character has at most 3 bytes. */
const chunkLength = Math.floor(limits.messageBytesMax / 4);
/** Maximum wait for space in a full ring. Normally the supervisor empties the ring every few milliseconds. */
const maxWaitMs = 1000;
const pollMs = 5;

type Write = (text: string | Uint8Array, ...rest: unknown[]) => boolean;

/** Catches the output of this thread. `flush` sends a last line that has no newline. */
export function redirectOutput(
  { arena, ring }: { readonly arena: Arena; readonly ring: number },
  events: Sender<Event>,
): { flush(): void } {
  const sleep = new Int32Array(new SharedArrayBuffer(4));
  let pending = '';
  const offer = (event: Event) => {
    for (let waited = 0; waited < maxWaitMs && !ringHasSpace(arena, ring); waited += pollMs) {
      Atomics.wait(sleep, 0, 0, pollMs);
    }
    events.offer(event);
  };
  const send = (text: string) => {
    for (let at = 0; at === 0 || at < text.length; at += chunkLength) {
      const line = text.slice(at, at + chunkLength);
      const isLast = at + chunkLength >= text.length;
      offer(isLast ? { kind: 'log', line } : { kind: 'log', line, more: true });
    }
  };
  const write: Write = (text, ...others) => {
    pending += typeof text === 'string' ? text : new TextDecoder().decode(text);
    const end = pending.lastIndexOf('\n');
    if (end >= 0) {
      const lines = pending.slice(0, end);
      pending = pending.slice(end + 1);
      send(lines);
    }
    const done = others.find((each) => typeof each === 'function') as (() => void) | undefined;
    if (done !== undefined) queueMicrotask(done);
    return true;
  };
  Object.assign(process.stdout, { write });
  Object.assign(process.stderr, { write });
  return {
    flush() {
      if (pending !== '') send(pending);
      pending = '';
    },
  };
}
