// Thread entry of every actor: loads the code for its role, using V8's code cache from the last run.
import { workerData } from 'node:worker_threads';
import { loadCompiled } from '../src/base/code-cache.ts';
import type { Role } from '../src/engine/supervisor/thread.ts';

declare const PERPETUUM_ROLE: Role;

const file = new URL('./threads.cjs', import.meta.url);
// Threads also run in users' processes, where other V8 options need another code cache. `workerData` identifies them.
const { exports, keep } = loadCompiled<typeof import('./threads.ts')>(
  file,
  `${PERPETUUM_ROLE}.${workerData as number}`,
);
void exports.serve[PERPETUUM_ROLE](keep);
