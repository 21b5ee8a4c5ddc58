// Every synchronous call of the library at ten times its usual size, beside scikit-learn, XGBoost, LightGBM or pandas. The
// programs take turns on one thread. Times are processor times, and each figure is the median of the turns.
//
//   --calls REGEX    only the calls whose name or size matches
//   --project DIR    measures another built project, such as a release
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { digits, parameter, reportFailure, table } from './bench.ts';
import { isInstalled } from './peers/programs.ts';
import { python, pythonHint } from './peers/python.ts';
import { importLibrary } from './quality/library.ts';
import type { Call } from './synchronous/call.ts';
import { calls } from './synchronous/calls.ts';
import { startPeer } from './synchronous/peer.ts';

const { values: options } = parseArgs({
  options: {
    calls: { type: 'string', default: '' },
    project: { type: 'string', default: fileURLToPath(new URL('../..', import.meta.url)) },
    smoke: { type: 'boolean' },
  },
});
const maxRatio = 3;
const turns = parameter('turns', 1, 5);
/** A turn repeats a short call for at least this long. */
const turnMs = parameter('turnMs', 0, 40);
/** A call that takes longer gets a single turn, without a warm-up. */
const longMs = 3000;

type Timer = (repeats: number) => number | Promise<number>;

const createTimer = (run: () => unknown) => (repeats: number) => {
  const start = process.cpuUsage();
  for (let i = 0; i < repeats; i++) run();
  const { user, system } = process.cpuUsage(start);
  return (user + system) / 1000;
};

/** Warms up, and returns a function that takes a turn and gives the ms of one call. */
async function warmUp(time: Timer): Promise<() => Promise<number>> {
  const first = await time(1);
  if (first > longMs) return () => Promise.resolve(first);
  let repeats = 1;
  while ((await time(repeats)) < turnMs) repeats *= 2;
  return async () => (await time(repeats)) / repeats;
}

const median = (values: readonly number[]) => values.toSorted((a, b) => a - b)[values.length >> 1]!;

const library = await importLibrary(options.project);
const folder = mkdtempSync(join(tmpdir(), 'perpetuum-bench-'));
const probe = [python, '-c', 'import lightgbm, pandas, sklearn, xgboost'];
const peer = isInstalled('scikit-learn', probe, pythonHint) ? startPeer(folder) : undefined;

async function measure(call: Call) {
  const { inputs, run } = await call.prepare(library, folder);
  if (call.peer) await peer?.prepare(call.peer, inputs);
  const takeTurn = await warmUp(createTimer(run));
  const takePeerTurn = call.peer && peer && (await warmUp(peer.time));
  const [ours, theirs]: [number[], number[]] = [[], []];
  for (let turn = 0; turn < turns; turn++) {
    ours.push(await takeTurn());
    theirs.push((await takePeerTurn?.()) ?? NaN);
  }
  return [ours, theirs, ours.map((ms, turn) => ms / theirs[turn]!)].map(median);
}

process.removeAllListeners('warning');
const [rows, slow]: [string[][], string[]] = [[], []];
for (const call of calls) {
  const title = `${call.name} (${call.size})`;
  if (!new RegExp(options.calls).test(title)) continue;
  await reportFailure(title, async () => {
    const figures = await measure(call);
    rows.push([`\`${call.name}\``, call.size, ...figures.map(digits)]);
    console.error(`${title}: ${figures.map(digits).join(', ')}`);
    if (figures[2]! > maxRatio) slow.push(title);
  });
}
peer?.close();
await library.close();
rmSync(folder, { recursive: true });
table(
  'Synchronous calls, ms of processor time',
  ['call', 'size', 'Perpetuum', 'peer', 'ratio'],
  rows,
);
console.log(`Above ${maxRatio} times the peer's time: ${slow.join(', ') || 'none'}.`);
