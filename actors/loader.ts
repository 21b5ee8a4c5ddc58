// Thread entry of the piscina pool of loaders. Their code is bundled with the actors' code, in threads.cjs.
import { cachedDataVersionTag } from 'node:v8';
import { loadCompiled } from '../src/base/code-cache.ts';
import type { LoaderResult, LoaderTask } from '../src/data/tasks.ts';

declare const PERPETUUM_THREADS: string;

const file = new URL('./threads.cjs', import.meta.url);
const { exports } = loadCompiled<typeof import('./threads.ts')>(
  file,
  PERPETUUM_THREADS,
  `worker.${cachedDataVersionTag()}`,
);
const code = exports.loader();

/** Piscina calls this function by its name. */
export const runTask = async (task: LoaderTask): Promise<LoaderResult> =>
  (await code).runTask(task);
