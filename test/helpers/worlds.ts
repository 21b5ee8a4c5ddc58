// Several hosts inside one process: each runs the same code with its own world, and gathered values are passed
// directly.
import { closeSync, openSync, readSync } from 'node:fs';
import { hasMessage, selectMessage, type World } from '../../src/base/world.ts';

type Meeting = {
  readonly name: string;
  /** By sender, then by receiver. */
  readonly bytes: Uint8Array[][];
  readonly resolve: (() => void)[];
};

export type WorldsOptions = {
  /** Worker threads of every host; default 1 each. */
  readonly threads?: readonly number[];
  /** Path on rank 0 of a file that other hosts borrow. */
  readonly remote?: (path: string) => string;
  readonly onMessage?: (from: number, to: number, bytes: number) => void;
  /** Told of every read of a remote file. */
  readonly onRead?: (path: string, from: number, bytes: number) => void;
};

/** One world a host. Hosts that gather under different names have parted: that throws. */
export function fakeWorlds(size: number, options: WorldsOptions = {}): World[] {
  const threads = options.threads ?? Array.from({ length: size }, () => 1);
  /** Meetings by the number of the call: a host may have several open. */
  const meetings = new Map<number, Meeting>();
  return Array.from({ length: size }, (_, rank): World => {
    let calls = 0;
    return {
      rank,
      size,
      threads,
      allGather(name, bytes, gatherOptions) {
        const call = calls++;
        const meeting = meetings.get(call) ?? { name, bytes: [], resolve: [] };
        meetings.set(call, meeting);
        const { bytes: all, resolve } = meeting;
        if (meeting.name !== name) {
          throw new Error(`host ${rank} gathers "${name}" where others gather "${meeting.name}"`);
        }
        all[rank] = threads.map((_, to) => selectMessage(bytes, to, gatherOptions).slice());
        all[rank].forEach(
          ({ length }, to) =>
            hasMessage(rank, to, gatherOptions) && options.onMessage?.(rank, to, length),
        );
        return new Promise((done) => {
          resolve.push(() => done(all.map((messages) => messages[rank]!)));
          if (resolve.length < size) return;
          meetings.delete(call);
          for (const each of resolve) each();
        });
      },
      // oxlint-disable-next-line typescript/require-await -- throws as a promise does
      async readRemote({ path }, from, bytes) {
        options.onRead?.(path, from, bytes);
        const file = openSync(options.remote?.(path) ?? path, 'r');
        try {
          const piece = Buffer.alloc(bytes);
          return piece.subarray(0, readSync(file, piece, 0, bytes, from));
        } finally {
          closeSync(file);
        }
      },
    };
  });
}

/** Runs `body` on every host at once and waits for all, also when some fail. */
export async function onAll<T>(
  worlds: readonly World[],
  body: (world: World) => Promise<T>,
): Promise<PromiseSettledResult<T>[]> {
  return Promise.allSettled(worlds.map(body));
}
