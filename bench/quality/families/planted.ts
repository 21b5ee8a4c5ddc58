// Jobs on data of known structure: a generator writes a file, the model trains on it, and held-out rows judge the result.
// The same problems serve the jobs over time (updates.ts).
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { upTo } from '../../../src/base/lists.ts';
import type { TrainResult } from '../../../src/index.ts';
import { judgeLosses, type Family, type JobContext, type Verdicts } from '../family.ts';
import type { Library } from '../library.ts';
import type { AskPeer } from '../peer.ts';
import { createRandom, type Random } from '../random.ts';
import type { Cell, Row } from '../table.ts';

/** All losses are those of the same held-out rows. */
export type Problem = {
  readonly name: string;
  /** The model of `train`, with its label and options. */
  readonly call: { readonly model: string } & Readonly<Record<string, unknown>>;
  readonly rows: readonly Row[];
  /** Further rows of the same distribution. */
  draw(count: number): readonly Row[];
  /** Formats rows as a file. */
  format(rows: readonly Row[]): string;
  /** The losses of the model in a folder. `rows`: those that it was trained on. */
  score(
    library: Library,
    folder: string,
    rows: readonly Row[],
  ): Promise<readonly number[]> | readonly number[];
  baseline(): readonly number[];
  truth?(): readonly number[];
  askPeer?(ask: AskPeer): Promise<readonly number[] | undefined>;
  /** Checks what the training reports. */
  check?(result: TrainResult, losses: readonly number[]): Verdicts;
};

/** `maxRows` bounds the training rows. */
export type DrawProblem = (random: Random, maxRows: number) => Problem;

export const drawRowCount = (random: Random, largest: number, maxRows: number) =>
  Math.min(maxRows, random.size(500, largest));

export const repeat = <T>(count: number, draw: () => T): T[] => upTo(count).map(draw);

/** Draws the indices of `weights` in proportion to them. */
export function createSampler(random: Random, weights: readonly number[]) {
  let total = 0;
  const sums = weights.map((weight) => (total += weight));
  return () => {
    const limit = total * random.uniform();
    let [low, high] = [0, sums.length - 1];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (sums[middle]! > limit) high = middle;
      else low = middle + 1;
    }
    return low;
  };
}

const formatDelimited = (delimiter: string, lineEnd: string) => (rows: readonly Row[]) => {
  const quote = (cell: Cell) =>
    typeof cell === 'string' && (cell.includes(delimiter) || /["\n]/.test(cell))
      ? `"${cell.replaceAll('"', '""')}"`
      : (cell ?? '');
  const lines = [Object.keys(rows[0]!), ...rows.map(Object.values)];
  return lines.map((cells) => cells.map(quote).join(delimiter) + lineEnd).join('');
};

export const tableFormats = {
  CSV: formatDelimited(',', '\n'),
  'CSV of Excel': (rows: readonly Row[]) => `\ufeff${formatDelimited(';', '\r\n')(rows)}`,
  TSV: formatDelimited('\t', '\n'),
  'JSON Lines': (rows: readonly Row[]) => rows.map((row) => `${JSON.stringify(row)}\n`).join(''),
};

export const drawFormat = (random: Random) => random.pick(Object.entries(tableFormats));

/** Trains into the folder `model`. `isUpdate`: from the model that is there. */
export async function trainProblem(
  { library, folder }: JobContext,
  problem: Problem,
  { rows, isUpdate = false }: { readonly rows: readonly Row[]; readonly isUpdate?: boolean },
) {
  const [data, out] = [join(folder, 'rows.txt'), join(folder, 'model')];
  writeFileSync(data, problem.format(rows));
  const signal = AbortSignal.timeout(120_000);
  const start = isUpdate && { warmStart: out };
  const result = await library.train({ ...problem.call, data, out, threads: 1, signal, ...start });
  return { result, out };
}

export const createPlantedFamily =
  (drawProblem: DrawProblem): Family =>
  ({ seed, number, maxRows }) => {
    const problem = drawProblem(createRandom(seed, number), maxRows);
    return {
      name: problem.name,
      async judge(context) {
        const { result, out } = await trainProblem(context, problem, problem);
        const ours = await problem.score(context.library, out, problem.rows);
        const peer = await problem.askPeer?.(context.askPeer);
        const baseline = problem.baseline();
        const { verdicts, losses } = judgeLosses({
          ours,
          peer,
          baseline,
          truth: problem.truth?.(),
        });
        const { used } = result.rowCounts!;
        const rows = used !== problem.rows.length && `${used} of ${problem.rows.length} were read`;
        return { verdicts: { ...verdicts, rows, ...problem.check?.(result, ours) }, losses };
      },
    };
  };
