// Files whose splits are hard to get right on several hosts, for tests that compare them with one host.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import { parseCommandLine } from '../../src/apps/cli/arguments/parse.ts';
import { formatMessage } from '../../src/base/message.ts';
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import type { HoldoutEvaluation } from '../../src/jobs/evaluate/holdout-types.ts';
import type { JobEvent, TrainJob } from '../../src/jobs/job.ts';
import type { Metrics } from '../../src/models/core/options/options.ts';
import { trainable } from './registry.ts';
import { trainOnSite, type TrainingSite } from './resumed.ts';

const vocabulary = 'river bridge boat fish water market price bank money trade'.split(' ');

/**
 * Rows sorted by `day`, so the last host has the latest ones. Patients recur on all hosts. The class `rare` of `kind` is
 * only in the first rows. `count` has few distinct numbers, which stratify a split, and `size` has too many for that.
 */
function listTableRows(rows: number, seed: number): string[] {
  const { uniform, below } = createPrng(seed);
  return upTo(rows).map((row) => {
    const [a, b] = [below(1000) / 1000, below(1000) / 1000];
    const sick = a + b + uniform() > 1.7 ? 'yes' : 'no';
    const kind = row < 3 ? 'rare' : a + uniform() > 1 ? 'high' : 'low';
    const [count, size] = [1 + Math.floor(12 * a * uniform()), 1e6 + a + b * uniform()];
    const weight = (1 + below(9)) / 3;
    return [Math.floor(row / 4), `p${below(40)}`, a, b, weight, kind, count, size, sick].join();
  });
}

const header = 'day,patient,a,b,weight,kind,count,size,sick';

/** Trains on one host, or on simulated ones, which never leave a training to rank 0. `@name` is a file of `folder`. */
export async function trainInFolder(folder: string, words: readonly string[], site: TrainingSite) {
  const line = words.map((word) => word.replace(/^@/, `${folder}/`));
  const { job } = parseCommandLine(['train', ...line], trainable) as { job: TrainJob };
  const warnings: string[] = [];
  const onEvent = (event: JobEvent) =>
    event.kind === 'warning' && warnings.push(formatMessage(event.text));
  const done = await trainOnSite(job, site, () => ({ onEvent }));
  // Only a single host looks for a harder split.
  const { harderSplit: _, ...scores }: Partial<HoldoutEvaluation> = done.test ?? {};
  return { hash: done.modelHash, scores, best: done.bestModel, warnings, done };
}

/** The names of the metrics that differ by more than this relative tolerance, or that only one result has. */
export const listDifferentMetrics = (
  a: Metrics = {},
  b: Metrics = {},
  tolerance = 1e-12,
): string[] =>
  Object.keys({ ...a, ...b })
    .filter(
      (name) =>
        !Object.is(a[name], b[name]) &&
        !(Math.abs(a[name]! - b[name]!) <= tolerance * Math.abs(a[name]!)),
    )
    .map((name) => `${name} ${a[name]} ${b[name]}`);

/** The folder of the files, which is there until the test file ends. */
export function writeSplitData(name: string): string {
  const folder = mkdtempSync(join(tmpdir(), `perpetuum-${name}-`));
  test.after(() => rmSync(folder, { recursive: true }));
  const write = (file: string, lines: readonly string[]) =>
    writeFileSync(join(folder, file), `${lines.join('\n')}\n`);
  const { below } = createPrng(7);
  const rows = listTableRows(300, 1);
  write('rows.csv', [header, ...rows]);
  write('few.csv', [header, ...rows.slice(0, 24)]);
  write('later.csv', [header, ...listTableRows(60, 2)]);
  write('many.csv', [header, ...listTableRows(10_500, 3)]);
  mkdirSync(join(folder, 'parts'));
  for (const [i, first] of [0, 10, 200].entries())
    write(`parts/${i}.csv`, [header, ...rows.slice(first, [10, 200, 300][i])]);
  write(
    'clicks.svm',
    upTo(200).map(() => {
      const values = upTo(4).map(() => below(10));
      const label = Number(values[0]! + below(6) > 7);
      return [label, ...values.map((value, j) => `${10 * j + value + 1}:1`)].join(' ');
    }),
  );
  write(
    'similar.txt',
    upTo(20).map((i) => `${i + 1} ${i + 30}`),
  );
  write(
    'dissimilar.txt',
    upTo(20).map((i) => `${i + 1} ${i + 60}`),
  );
  // Square images of 16 pixels.
  write(
    'pixels.csv',
    upTo(90).map((i) => [...upTo(16).map((j) => below(100) + 9 * j * (i % 2)), i % 2].join()),
  );
  write('ratings.csv', [
    'user,item,rating',
    ...upTo(600).map((i) => `u${i % 30},i${Math.floor(i / 30)},${1 + below(9) / 2}`),
  ]);
  write('texts.tsv', [
    'label\tyear\tname\ttext',
    ...upTo(60).map((i) => {
      const text = upTo(9).map(() => vocabulary[below(6) + 4 * (i % 2)]);
      return [i % 2 === 0 ? 'water' : 'money', 2000 + (i % 5), `n${i}`, text.join(' ')].join('\t');
    }),
  ]);
  return folder;
}
