// Repeated runs of a command. Each run is cached when it ends, so an interrupted benchmark loses little.
import { availableParallelism } from 'node:os';
import { upTo } from '../../src/base/lists.ts';
import { reportFailure, smoke } from '../bench.ts';
import { isSelected, read, write } from '../peers/result-cache.ts';

const defaultRepeats = smoke ? 1 : Number(process.env['PERPETUUM_BENCH_REPEATS'] ?? 3);
const resumes = process.env['PERPETUUM_BENCH_RESUME'] === '1';

export type Series<Run> = {
  readonly runs: readonly Run[];
  /** The median of a figure; NaN without runs. */
  median(figure: (run: Run) => number): number;
  /** Whether the series needs a run in this turn. */
  isDue(turn: number): boolean;
  measure(core: number): Promise<void>;
};

export function createSeries<Run>(
  name: string,
  run: (core: number) => Promise<Run>,
  repeats = defaultRepeats,
): Series<Run> {
  const cached = read<Run[]>(`runs ${name}`) ?? [];
  const selected = isSelected(name, cached.length >= repeats);
  const runs = selected && !resumes ? [] : cached;
  return {
    runs,
    median(figure) {
      const sorted = runs.map(figure).sort((a, b) => a - b);
      return runs.length === 0
        ? NaN
        : (sorted[(runs.length - 1) >> 1]! + sorted[runs.length >> 1]!) / 2;
    },
    isDue: (turn) => selected && turn < repeats && runs.length === turn,
    measure: (core) =>
      reportFailure(name, async () => {
        runs.push(await run(core));
        write(`runs ${name}`, runs);
      }),
  };
}

/** `paired` series need one core, and run two at a time. `exclusive` ones have the machine to themselves. */
type Stage = Partial<Record<'paired' | 'exclusive', readonly Series<unknown>[]>>;

/** Runs the series in turns, since the machine's speed drifts. */
export async function measureInTurns({ paired = [], exclusive = [] }: Stage): Promise<void> {
  for (let turn = 0; turn < defaultRepeats; turn++) {
    const queue = paired.filter(({ isDue }) => isDue(turn));
    const drain = async (core: number) => {
      while (queue.length > 0) await queue.shift()!.measure(core);
    };
    await Promise.all(upTo(Math.min(2, availableParallelism())).map(drain));
    for (const series of exclusive) if (series.isDue(turn)) await series.measure(0);
  }
}

/** The numbers of runs behind a row, such as `3` or `1–3`. */
export function formatRunCounts(all: readonly Series<unknown>[]): string {
  const counts = all.map(({ runs }) => runs.length).filter(Boolean);
  return counts.length === 0
    ? '0'
    : [...new Set([Math.min(...counts), Math.max(...counts)])].join('–');
}
