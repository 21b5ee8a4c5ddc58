// What a slow host costs: whole commands on one host, on two equal hosts, and on two of which rank 1 is stopped for half
// of every 10 ms. Each host has one thread on its own core. Against equal hosts, perfect rebalancing takes 1.33 times as
// long, and none twice. Needs Linux and two idle cores.
//
// PERPETUUM_BENCH_REPEATS: runs of each command, default 3. PERPETUUM_BENCH_ROWS selects the models that are measured.
import type { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { attempt } from '../src/base/attempt.ts';
import { digits, parameter, reportFailure, smoke, table } from './bench.ts';
import { isSelected, read, write } from './peers/result-cache.ts';
import { makeData, type DataName } from './scale-out/data.ts';
import { trainPinned } from './scale-out/hosts.ts';

const repeats = smoke ? 1 : Number(process.env['PERPETUUM_BENCH_REPEATS'] ?? 3);

/** Each is sized for about a minute on one host. */
const jobs: readonly (readonly [model: string, data: DataName, rows: number, options: string])[] = [
  ['boosting', 'particles.csv', 2_200_000, `--trees ${parameter('trees', 3, 350)}`],
  ['logistic', 'clicks.svm', 4_000_000, '--lambda 1e-6'],
  ['kmeans', 'particles.csv', 2_200_000, '--drop label --clusters 400 --passes 50 --tolerance 0'],
  ['fm', 'pairwise-clicks.svm', 4_000_000, '--rank 16 --passes 4 --lambda 0.2'],
];

function listFamily(pid: number): readonly number[] {
  const children = attempt(() => readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')) ?? '';
  return [pid, ...children.split(' ').filter(Boolean).map(Number).flatMap(listFamily)];
}

/** Stops a process and its children whenever they have run for more than half of the time. */
function halveSpeed(child: ChildProcess): void {
  let [leadMs, lastMs, isStopped] = [0, performance.now(), false];
  const timer = setInterval(() => {
    const nowMs = performance.now();
    leadMs += isStopped ? lastMs - nowMs : nowMs - lastMs;
    [lastMs, isStopped] = [nowMs, leadMs > 0];
    for (const pid of listFamily(child.pid!))
      attempt(() => process.kill(pid, isStopped ? 'SIGSTOP' : 'SIGCONT'));
  }, 5);
  child.on('exit', () => clearInterval(timer));
}

async function train(args: readonly string[], hosts: number, slowRank?: number) {
  let [rank, output] = [0, ''];
  const onSpawn = (child: ChildProcess) => {
    if (rank === 0) child.stdout!.on('data', (chunk) => (output += chunk));
    if (rank++ === slowRank) halveSpeed(child);
  };
  const { wall, done } = await trainPinned(hosts, args, { onSpawn });
  const moves = output.split('\n').filter((line) => line.includes('"event":"rebalance"'));
  for (const move of moves) process.stderr.write(`  ${move}\n`);
  return { wall, moves: moves.length, hash: done.modelHash };
}

type Turn = Readonly<Record<'one' | 'equal' | 'slow', Awaited<ReturnType<typeof train>>>>;

const cacheKey = (model: string) => `straggler ${model}`;

function formatFigures(turns: readonly Turn[]): readonly string[] {
  const median = (setup: keyof Turn) =>
    turns.map((turn) => turn[setup].wall).sort((a, b) => a - b)[turns.length >> 1]!;
  const listMoves = (setup: keyof Turn) => turns.map((turn) => turn[setup].moves).join(', ');
  const [one, equal, slow] = [median('one'), median('equal'), median('slow')];
  const isIdentical = turns.every((turn) => turn.slow.hash === turn.equal.hash);
  return [
    ...[one, equal, slow, slow / equal, one / slow].map(digits),
    listMoves('equal'),
    listMoves('slow'),
    isIdentical ? 'yes' : 'no',
  ];
}

const rows: string[][] = [];
for (const [model, data, size, options] of jobs) {
  let turns = read<readonly Turn[]>(cacheKey(model)) ?? [];
  if (isSelected(model, turns.length > 0)) {
    const args = [model, makeData(data, size), ...options.split(' ')];
    turns = [];
    await reportFailure(model, async () => {
      while (turns.length < repeats) {
        turns = [
          ...turns,
          { one: await train(args, 1), equal: await train(args, 2), slow: await train(args, 2, 1) },
        ];
        write(cacheKey(model), turns);
      }
    });
  }
  if (turns.length > 0) rows.push([model, `\`${options}\``, ...formatFigures(turns)]);
}
table(
  'One of two hosts at half speed: median seconds of the whole command',
  [
    'job',
    'options',
    '1 host',
    '2 equal',
    '1 of 2 slow',
    'slow ÷ equal',
    '1 host ÷ slow',
    'moves, equal',
    'moves, slow',
    'same hash',
  ],
  rows,
);
