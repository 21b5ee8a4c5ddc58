// Trains on tiny files without threads, and reads the saved model back, for the oracle tests of this folder.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createPrng } from '../../../src/base/prng.ts';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import type { JobHooks } from '../../../src/jobs/job.ts';
import { runJob } from '../../../src/jobs/run-job.ts';
import type { Metrics } from '../../../src/models/core/options/options.ts';
import { parseTrainJob, trainOnSite } from '../../helpers/resumed.ts';
import { makeHost } from '../../helpers/threadless.ts';
import { readSafetensors } from '../../oracle/safetensors.ts';
import { createPath, parseJob, quietHooks } from '../invariance/jobs.ts';

/** Features, a number or the index of a class, and a sample weight. */
export type Row = { readonly x: readonly number[]; readonly y: number; readonly w: number };

/** Features with different means and scales, a positive label, and weights from 1 to 3. All are exact in float32. */
export function drawRows(count: number, columns: number, seed = 1): readonly Row[] {
  const { uniform, below } = createPrng(seed);
  return upTo(count).map(() => {
    const x = upTo(columns).map((j) => Math.fround((1 + (j % 3)) * uniform() + 0.25));
    return { x, y: Math.fround(2 + 2 * x[0]! - x[1]! + 1.5 * uniform()), w: 1 + below(3) };
  });
}

/** Cuts the labels into two or three classes of unequal size. */
export const toClasses = (rows: readonly Row[], classes: number): readonly Row[] =>
  rows.map((row) => ({ ...row, y: Number(row.y > 2.6) + Number(classes > 2 && row.y > 3.6) }));

export const average = (rows: readonly Row[], term: (row: Row, i: number) => number): number =>
  rows.reduce((total, row, i) => total + row.w * term(row, i), 0) / sumBy(rows, ({ w }) => w);

/** The weighted mean and standard deviation. */
export function measure(rows: readonly Row[], term: (row: Row) => number) {
  const mean = average(rows, term);
  return { mean, deviation: Math.sqrt(average(rows, (row) => (term(row) - mean) ** 2)) };
}

export const measureColumns = (rows: readonly Row[]) =>
  rows[0]!.x.map((_, j) => measure(rows, ({ x }) => x[j]!));

export const chunk = (values: readonly number[], width: number): number[][] =>
  upTo(values.length / width).map((i) => values.slice(i * width, (i + 1) * width));

export function writeLines(lines: readonly string[], extension = 'csv'): string {
  const path = `${createPath()}.${extension}`;
  writeFileSync(path, `${lines.join('\n')}\n`);
  return path;
}

/** The columns are x0, x1, …, w and y. */
export const writeTable = (rows: readonly Row[]): string =>
  writeLines([
    [...rows[0]!.x.map((_, j) => `x${j}`), 'w', 'y'].join(),
    ...rows.map(({ x, w, y }) => [...x, w, y].join()),
  ]);

type Line = {
  prediction?: number;
  label?: string;
  cluster?: number;
  score?: number;
  code?: number[];
  probabilities?: Record<string, number>;
};

/** For each row its code, its label and anomaly score, its class probabilities, or else its number or class. They have six digits. */
async function predict(directory: string, path: string): Promise<number[][]> {
  let text = '';
  await runJob(parseJob(`predict ${directory} ${path} --as jsonl --threads 1`), {
    ...quietHooks,
    onEvent: (event) => void (event.kind === 'output' && (text += event.text)),
  });
  return text
    .trim()
    .split('\n')
    .map((line) => {
      const { code, probabilities, prediction, label, cluster, score } = JSON.parse(line) as Line;
      if (score !== undefined) return [Number(label), score];
      return (
        code ??
        (probabilities ? Object.values(probabilities) : [Number(prediction ?? label ?? cluster)])
      );
    });
}

/** Runs `perpetuum train COMMAND PATH`. `programs` names the solvers that ran. */
export async function fitFile(command: string, path: string) {
  const [directory, programs, progress] = [createPath(), [] as string[], [] as Metrics[]];
  const hooks: Partial<JobHooks> = {
    onEvent: (event) => void (event.kind === 'progress' && progress.push(event.values)),
    makeHost(options) {
      const host = makeHost(options);
      return {
        ...host,
        run(program, ...args) {
          programs.push(program.name);
          return host.run(program, ...args);
        },
      };
    },
  };
  const job = parseTrainJob(`${command} ${path} --out ${directory}`);
  const done = await trainOnSite(job, { threads: [1] }, () => hooks);
  const read = (name: string) => readFileSync(join(directory, name));
  const { facts } = JSON.parse(read('model.json').toString()) as { facts: Record<string, unknown> };
  return {
    ...done,
    programs,
    progress,
    facts,
    tensor: (name: string) => readSafetensors(read('weights.safetensors')).get(name)?.values ?? [],
    predict: (rows?: readonly Row[]) => predict(directory, rows ? writeTable(rows) : path),
  };
}

export function fit(command: string, rows: readonly Row[]) {
  const weights = rows.every(({ w }) => w === 1) ? '--drop w' : '--sample-weight w';
  return fitFile(`${command} --label y ${weights}`, writeTable(rows));
}
