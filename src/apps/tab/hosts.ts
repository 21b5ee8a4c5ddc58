// Replaces src/apps/api/hosts/shared-hosts.ts in a browser: one host without threads, which fits and predictions use in turn.
import type { HostPool } from '../api/hosts/shared-hosts.ts';
import { createCoreQueue } from '../api/hosts/core-queue.ts';
import { SystemError } from '../../base/errors.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import { createInlineHost } from '../../jobs/host/inline-host.ts';
import { findPackageFiles } from './kernels.ts';
import { waitForCalls } from '../api/calls/life-cycle.ts';
import { runDetached } from '../api/calls/context.ts';
import { limits } from '../../base/limits.ts';

const memoryBytes = 2 ** 30;
const pageBytes = 2 ** 16;

/** Creates non-shared memory: pages without cross-origin isolation cannot share memory. @throws ERR_LIMIT */
function createMemory(): WebAssembly.Memory {
  const pages = memoryBytes / pageBytes;
  try {
    return new WebAssembly.Memory({ initial: pages, maximum: pages });
  } catch (cause) {
    const rule = `this browser cannot reserve ${memoryBytes / 2 ** 30} GiB of memory`;
    throw new SystemError('ERR_LIMIT', `${rule}; close other pages, or use another one`, { cause });
  }
}

let memory: WebAssembly.Memory | undefined;
let host: JobHost | undefined;
const queue = createCoreQueue(1);
let jobCount = 0;

function createHost(): JobHost {
  memory ??= createMemory();
  // The release kernels compute bit-identical results in every browser.
  return createInlineHost({ threads: 1, loaders: 1, variant: 'release' }, memory);
}

/** A job that failed may have left its state in the control lines and rings below the arena. */
function discardHost({ arena }: JobHost): void {
  arena.u8.fill(0, 0, arena.layout.arenaAt);
  // It is unknown how much of the memory the failed job wrote, so all of it counts as used.
  arena.release(arena.layout.bytes);
  host = undefined;
}

export const sharedHostPool: HostPool = {
  rowsMax: 50_000,
  reserve: (create) => create(),
  async take(exits, _, signal) {
    await queue.take(1, signal);
    jobCount += 1;
    exits.defer(() => queue.end(1));
    await findPackageFiles();
    const current = (host ??= createHost());
    const mark = current.arena.mark();
    exits.defer((failure) => (failure ? discardHost(current) : current.arena.release(mark)));
    return current;
  },
  async close() {
    await queue.drained();
    [memory, host] = [undefined, undefined];
  },
};

/**
 * Frees the memory of this library, once all calls that were made before it have settled. A browser cannot tell if one of
 * them awaits this very promise, so a call that has not computed for a second no longer counts.
 */
export async function close(): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  let before = jobCount;
  const timer = setInterval(() => {
    if (jobCount === before && !queue.isBusy()) resolve();
    before = jobCount;
  }, limits.tabIdleMs);
  void runDetached(waitForCalls).then(resolve);
  await promise;
  clearInterval(timer);
  await sharedHostPool.close();
}
