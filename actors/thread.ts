// Thread entry of every actor: loads the code for its role, using V8's code cache from the last run.
import { cachedDataVersionTag } from 'node:v8';
import { loadCompiled } from '../src/base/code-cache.ts';
import type { Role } from '../src/engine/supervisor/thread.ts';

/** Hash of threads.cjs, the code of the threads. */
declare const PERPETUUM_THREADS: string;
declare const PERPETUUM_ROLE: Role;

const file = new URL('./threads.cjs', import.meta.url);
// Threads also run in users' processes, where other V8 options need another code cache. The tag identifies the options.
const { exports, keep } = loadCompiled<typeof import('./threads.ts')>(
  file,
  PERPETUUM_THREADS,
  `${PERPETUUM_ROLE}.${cachedDataVersionTag()}`,
);
void exports.serve[PERPETUUM_ROLE](keep);
