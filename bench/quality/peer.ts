// Asks the Python modules in families/ for the peers' results. One process serves all jobs of a module, because its imports take seconds.
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { skipsPeers } from '../peers/programs.ts';
import { python, pythonHint } from '../peers/python.ts';
import type { Job } from './job.ts';
import type { Prediction } from './losses.ts';
import { chooseOutput } from './outputs.ts';

/** What `answer(request)` of families/MODULE.py returns. Undefined if the peer is not installed or fails, which is reported. */
export type AskPeer = <Answer>(module: string, request: object) => Promise<Answer | undefined>;

type Reply = { readonly value?: unknown; readonly error?: string };

function startModule(module: string) {
  const script = fileURLToPath(new URL('../../bench/quality/families/serve.py', import.meta.url));
  const env = { ...process.env, OMP_NUM_THREADS: '1', OPENBLAS_NUM_THREADS: '1' };
  const child = spawn(python, ['-B', script, module], { env, stdio: ['pipe', 'pipe', 'inherit'] });
  // Without Python, the output ends at once.
  child.on('error', () => {});
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const read = async () => {
    const line = await lines.next();
    return (line.done === true ? { error: 'no Python' } : JSON.parse(line.value)) as Reply;
  };
  const isReady = read().then(({ error }) => {
    if (error) console.log(`LEFT OUT: the peers of ${module}: ${error} (${pythonHint})\n`);
    return error === undefined;
  });
  return { child, read, isReady };
}

export function startPeers() {
  const modules = new Map<string, ReturnType<typeof startModule>>();
  const ask: AskPeer = async <Answer>(module: string, request: object) => {
    if (skipsPeers) return undefined;
    if (!modules.has(module)) modules.set(module, startModule(module));
    const { child, read, isReady } = modules.get(module)!;
    if (!(await isReady)) return undefined;
    child.stdin.write(`${JSON.stringify(request)}\n`);
    const { value, error } = await read();
    if (error !== undefined) process.stderr.write(`the peer failed: ${error}\n`);
    return value as Answer | undefined;
  };
  return { ask, close: () => modules.forEach(({ child }) => child.stdin.end()) };
}

/** The peer's predictions for the test rows of a table. */
export function predictByPeer(ask: AskPeer, job: Job) {
  const { spec, table, peerOptions: options } = job;
  const output = chooseOutput(job);
  return ask<Prediction[]>('tables', {
    ...table,
    more: undefined,
    name: spec.peer,
    options,
    output,
  });
}
