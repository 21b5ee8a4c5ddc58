// Runs steps one at a time, each in its own process. A step appends its finished jobs to a journal (bench/journal.ts), and
// skips those that it finds there. The journal's name is a hash of all that the results depend on.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { collectImports } from '../imports.mjs';
import { hashInputs, listFiles } from '../incremental.mjs';
import { root } from '../setup.mjs';

const product = [
  'src',
  'actors',
  'assembly',
  'build/bundles',
  'build/kernels',
  'package-lock.json',
];

/** The product and this benchmark's own code, without docs and tests. */
export function listMeasuredFiles(benchmark) {
  const own = collectImports([`bench/${benchmark}.bench.ts`], (path) => path.startsWith('bench/'));
  return [...product, ...own, `bench/${benchmark}`, 'bench/peers', 'bench/programs']
    .flatMap(listFiles)
    .filter((path) => !/\.(md|pyc|tsbuildinfo)$/.test(path));
}

/** Creates the journal if necessary, and drops a line that an interruption has cut off. */
function recoverJournal(path) {
  truncateSync(path, readFileSync(path, { flag: 'a+' }).lastIndexOf('\n') + 1);
  return readFileSync(path, 'utf8');
}

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'];

/** Runs Node in a process group, so that its peers and hosts end with it. `failure` is undefined if it succeeds. */
export async function runNode(args, env, limitMs = Infinity) {
  if (limitMs <= 0) return { report: '', failure: 'out of time' };
  const stdio = ['ignore', 'pipe', 'inherit'];
  const child = spawn(process.execPath, args, { cwd: root, env, stdio, detached: true });
  let [report, failure] = ['', undefined];
  const stop = (reason) => {
    failure ??= reason;
    try {
      process.kill(-child.pid, 'SIGKILL');
    } catch {
      // No process is left.
    }
  };
  const interrupt = () => {
    stop();
    process.exit(130);
  };
  for (const signal of signals) process.on(signal, interrupt);
  const timer = limitMs < Infinity ? setTimeout(stop, limitMs, 'out of time') : undefined;
  child.stdout.setEncoding('utf8').on('data', (text) => {
    report += text;
    process.stdout.write(text);
  });
  child.on('exit', (code, signal) => stop(code === 0 ? undefined : `exit ${code ?? signal}`));
  await once(child, 'close');
  clearTimeout(timer);
  for (const signal of signals) process.off(signal, interrupt);
  return { report, failure };
}

/**
 * `conditions`: the machine, versions and seed. With a finite `minutes`, a step also ends at twice its budget, so that it
 * cannot use up the time of the others.
 */
export async function runSteps(steps, { conditions, minutes = Infinity }) {
  const folder = join(root, 'build/bench/journals');
  mkdirSync(folder, { recursive: true });
  // The steps choose their tiles. Extra certificates would slow down every start of Node.
  const env = { ...process.env, PERPETUUM_WIDE_TILES: undefined, NODE_EXTRA_CA_CERTS: undefined };
  const keys = steps.map(({ benchmark }) => hashInputs(listMeasuredFiles(benchmark), conditions));
  const outcomes = [];
  for (const [i, { name, args, minutes: budget }] of steps.entries()) {
    const path = join(folder, `${name}-${keys[i]}.jsonl`);
    const [elapsed, kept] = [process.uptime() / 60, recoverJournal(path).split('\n').length - 1];
    console.error(`== ${name}, at minute ${elapsed.toFixed(1)}; ${kept} jobs are already done`);
    const limit = minutes < Infinity ? Math.min(minutes - elapsed, 2 * budget) : Infinity;
    const outcome = await runNode(args, { ...env, PERPETUUM_BENCH_JOURNAL: path }, 60_000 * limit);
    outcomes.push({ name, ...outcome, journal: recoverJournal(path) });
  }
  return outcomes;
}
