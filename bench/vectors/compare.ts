// What the benchmarks on embeddings share: their options, their clocks, and a table with rows for each data set.
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { upTo } from '../../src/base/lists.ts';
import { digits, smoke, table } from '../bench.ts';
import { importLibrary } from '../quality/library.ts';
import { loadDataSet, sliceRows, type DataSet } from './data.ts';
import { startPeer, type Peer } from './peer.ts';

const { values } = parseArgs({
  options: {
    parts: { type: 'string' },
    data: { type: 'string', default: 'mnist,20news,fashion-mnist' },
    rows: { type: 'string', default: '70000' },
    turns: { type: 'string', default: '3' },
    smoke: { type: 'boolean' },
  },
});

export const project = fileURLToPath(new URL('../..', import.meta.url));
export const library = await importLibrary(project);

export const isRequested = (part: string) => values.parts?.split(',').includes(part) ?? true;

export async function measure<Result>(call: () => Result | Promise<Result>) {
  const [startMs, start] = [performance.now(), process.cpuUsage()];
  const result = await call();
  const { user, system } = process.cpuUsage(start);
  return { result, seconds: (user + system) / 1e6, wall: (performance.now() - startMs) / 1000 };
}

export const formatTimes = (ours: number, theirs: number) =>
  [ours, theirs, ours / theirs].map(digits);

export const timeHeader = (title: string) => [title, 'peer', 'ratio'];

/** Takes the times in turns. For each but the first: the medians of the first, of itself, and of their ratio within turns. */
export async function timeInTurns(...calls: (() => number | Promise<number>)[]) {
  const turns: number[][] = [];
  for (const turn of upTo(Number(values.turns))) {
    turns.push([]);
    for (const call of calls) turns[turn]!.push(await call());
  }
  const findMedian = (read: (turn: number[]) => number) =>
    digits(turns.map(read).sort((a, b) => a - b)[turns.length >> 1]!);
  return upTo(calls.length - 1).map((i) => [
    findMedian((turn) => turn[0]!),
    findMedian((turn) => turn[i + 1]!),
    findMedian((turn) => turn[0]! / turn[i + 1]!),
  ]);
}

/** The wall times of a fit with one thread and with two, and the speedup. */
export async function measureSpeedup(fit: (threads: number) => Promise<unknown>) {
  const time = (threads: number) => async () => (await measure(() => fit(threads))).wall;
  return (await timeInTurns(time(1), time(2)))[0]!;
}

export type Comparison = {
  readonly part: string;
  readonly title: string;
  readonly header: readonly string[];
  readonly listRows: (peer: Peer, set: DataSet) => Promise<string[][]>;
};

/** Prints a table for each requested part. A smoke run has no peer, and prints none. */
export async function compareOnDataSets(comparisons: readonly Comparison[]): Promise<void> {
  const peer = smoke ? undefined : startPeer();
  if (peer === undefined) return;
  try {
    const sets: DataSet[] = [];
    for (const name of values.data.split(',')) {
      const set = await loadDataSet(peer, name);
      if (set) sets.push({ ...set, X: sliceRows(set.X, 0, Number(values.rows)) });
    }
    for (const { part, title, header, listRows } of comparisons) {
      if (!isRequested(part)) continue;
      const rows: string[][] = [];
      for (const set of sets) {
        rows.push(...(await listRows(peer, set)));
        console.error(`${part}, ${set.name}: done`);
      }
      table(title, header, rows);
    }
  } finally {
    peer.close();
  }
}
