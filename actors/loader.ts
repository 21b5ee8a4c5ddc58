// Thread entry of the piscina pools. The loaders' code is bundled with the actors' code, in threads.cjs.
import { cachedDataVersionTag } from 'node:v8';
import { loadCompiled } from '../src/base/code-cache.ts';
import type { LoaderResult, LoaderTask } from '../src/data/tasks.ts';

function loadCode() {
  const file = new URL('./threads.cjs', import.meta.url);
  const key = `worker.${cachedDataVersionTag()}`;
  return loadCompiled<typeof import('./threads.ts')>(file, key).exports.loader();
}
let code: ReturnType<typeof loadCode> | undefined;

export { formatRows } from '../src/base/files/format-rows.ts';

/** Piscina calls this function by its name. */
export const runTask = async (task: LoaderTask): Promise<LoaderResult> =>
  (await (code ??= loadCode())).runTask(task);
