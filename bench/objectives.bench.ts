// Custom objectives and several quantiles in boosting, on drawn tables: against the built-in loss, against LightGBM with the
// same function, and against a fit for each quantile. Fits take turns on one thread, and times are processor times.
//
//   --seed N         draws other tables
//   --parts REGEX    only some of: log-loss, hosts, lightgbm, quantiles
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { sumBy, upTo } from '../src/base/lists.ts';
import type { GradientBoostingOptions, ObjectiveBatch } from '../src/index.ts';
import { digits, parameter, reportFailure, table } from './bench.ts';
import { run } from './command.ts';
import { isInstalled } from './peers/programs.ts';
import { python, pythonHint } from './peers/python.ts';
import { importLibrary } from './quality/library.ts';
import { createRandom } from './quality/random.ts';

const { values: options } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    parts: { type: 'string', default: '' },
    smoke: { type: 'boolean' },
  },
});
const project = fileURLToPath(new URL('../..', import.meta.url));
const library = await importLibrary(project);
const folder = mkdtempSync(join(tmpdir(), 'perpetuum-bench-'));
const fixed = { nEstimators: parameter('rounds', 3, 100), maxDepth: 6, threads: 1 };

function logLoss({ labels, scores, weights, gradients, hessians }: ObjectiveBatch) {
  for (let i = 0; i < labels.length; i++) {
    const p = 1 / (1 + Math.exp(-scores[i]!));
    gradients[i] = weights[i]! * (p - labels[i]!);
    hessians[i] = weights[i]! * p * (1 - p);
  }
}

/** With γ = 2. */
function focal({ labels, scores, weights, gradients, hessians }: ObjectiveBatch) {
  for (let i = 0; i < labels.length; i++) {
    const sign = 2 * labels[i]! - 1;
    const p = 1 / (1 + Math.exp(-sign * scores[i]!));
    const [q, log] = [1 - p, Math.log(p)];
    const inner = 2 * p * log - q;
    gradients[i] = weights[i]! * sign * q * q * inner;
    hessians[i] = weights[i]! * p * q * q * (q * (2 * log + 3) - 2 * inner);
  }
}

function asymmetric({ labels, scores, weights, gradients, hessians }: ObjectiveBatch) {
  for (let i = 0; i < labels.length; i++) {
    hessians[i] = weights[i]! * (scores[i]! < labels[i]! ? 5 : 1);
    gradients[i] = hessians[i]! * (scores[i]! - labels[i]!);
  }
}

/** The probability of the label, from the log odds of 1. */
const toProbability = (y: number, score: number) => 1 / (1 + Math.exp((1 - 2 * y) * score));
const rowLosses = {
  log: (y: number, score: number) => -Math.log(toProbability(y, score)),
  focal: (y: number, score: number) => (1 - toProbability(y, score)) ** 2 * rowLosses.log(y, score),
  asymmetric: (y: number, score: number) => ((score < y ? 5 : 1) * (score - y) ** 2) / 2,
};

type Rows = { readonly X: number[][]; readonly y: number[] };
type Shape = { readonly rows: number; readonly columns: number; readonly hasClasses: boolean };

/** The target is a sum of waves in products of two columns. Its noise is skewed, and varies with the first column. */
function drawTable(
  { rows, columns, hasClasses }: Shape,
  stream: number,
): readonly [train: Rows, test: Rows] {
  const random = createRandom(Number(options.seed), stream);
  const terms = upTo(12).map(
    () => [random.below(columns), random.below(columns), random.normal(), random.normal()] as const,
  );
  const drawLabel = (x: readonly number[]) => {
    const signal =
      sumBy(terms, ([a, b, size, phase]) => size * Math.sin(x[a]! * (1 + x[b]! / 2) + phase)) / 2;
    if (hasClasses) return Number(random.chance(toProbability(1, 2 * signal - 1.5)));
    return signal + Math.exp(0.4 * (x[0]! + random.normal())) * random.normal();
  };
  const draw = (count: number) => {
    const X = upTo(count).map(() => upTo(columns).map(() => Math.fround(random.normal())));
    return { X, y: X.map(drawLabel) };
  };
  return [draw(parameter('rows', 300, rows)), draw(parameter('test rows', 100, 20_000))];
}

async function measure<T>(call: () => Promise<T>) {
  const start = process.cpuUsage();
  const result = await call();
  const { user, system } = process.cpuUsage(start);
  return { result, seconds: (user + system) / 1e6 };
}

/** The raw scores of the test rows, and the time of the fit. */
async function fit(
  [{ X, y }, test]: readonly [Rows, Rows],
  hasClasses: boolean,
  more: GradientBoostingOptions,
) {
  const all = { ...fixed, ...more };
  if (!hasClasses) {
    const { result, seconds } = await measure(() =>
      new library.GradientBoostingRegressor(all).fit(X, y),
    );
    return { seconds, scores: await result.predict(test.X) };
  }
  const { result, seconds } = await measure(() =>
    new library.GradientBoostingClassifier(all).fit(X, y),
  );
  return { seconds, scores: await result.decisionFunction<number>(test.X) };
}

const averageLoss = (
  { y }: Rows,
  scores: readonly number[],
  loss: (y: number, score: number) => number,
) => sumBy(scores.map((score, i) => loss(y[i]!, score))) / y.length;
const median = (values: readonly number[]) => values.toSorted((a, b) => a - b)[values.length >> 1]!;
const large = { rows: 200_000, columns: 28, hasClasses: true };

function writeModule(): string {
  const path = join(folder, 'log-loss.mjs');
  writeFileSync(path, `export const objective = ${logLoss.toString()}`);
  return path;
}

async function compareLogLoss() {
  const data = drawTable(large, 0);
  const routes = Object.entries({
    'built in': {},
    inline: { objective: logLoss },
    module: { objective: writeModule() },
  });
  const turns: Awaited<ReturnType<typeof fit>>[][] = [];
  for (let turn = 0; turn < parameter('turns', 1, 5); turn++) {
    turns.push([]);
    for (const [, route] of routes)
      turns[turn]!.push(await fit(data, true, route as GradientBoostingOptions));
  }
  const losses = turns[0]!.map(({ scores }) => averageLoss(data[1], scores, rowLosses.log));
  const lines = routes.map(([name], i) => [
    name,
    losses[i]!.toFixed(5),
    (losses[i]! / losses[0]!).toFixed(4),
    digits(median(turns.map((turn) => turn[i]!.seconds))),
    digits(median(turns.map((turn) => turn[i]!.seconds / turn[0]!.seconds))),
  ]);
  table(
    `Log loss on ${data[0].y.length} rows`,
    ['objective', 'test loss', 'ratio', 'seconds', 'ratio'],
    lines,
  );
}

async function compareHosts() {
  const [{ X, y }] = drawTable(large, 0);
  const data = join(folder, 'rows.csv');
  const header = [...upTo(large.columns).map((j) => `x${j}`), 'y'];
  writeFileSync(
    data,
    [header, ...X.map((x, i) => [...x.map((value) => value.toFixed(4)), y[i]])].join('\n'),
  );
  const { threads, ...trees } = fixed;
  const job = {
    model: 'boosting',
    data,
    label: 'y',
    threads,
    options: { ...trees, objective: writeModule() },
  };
  const lines: string[][] = [];
  for (const hosts of [1, 3])
    lines.push([
      String(hosts),
      (await library.train({ ...job, partitions: 12, ...(hosts > 1 && { hosts }) })).modelHash,
    ]);
  table('Log loss in a module', ['hosts', 'model hash'], lines);
}

async function compareLightGbm() {
  if (!isInstalled('LightGBM', [python, '-c', 'import lightgbm, scipy'], pythonHint)) return;
  const lines: string[][] = [];
  for (const [name, objective] of [
    ['focal', focal],
    ['asymmetric', asymmetric],
  ] as const) {
    for (const [rows, columns] of [
      [5000, 8],
      [20_000, 20],
      [60_000, 12],
    ] as const) {
      const data = drawTable({ rows, columns, hasClasses: name === 'focal' }, 1 + lines.length);
      for (const [i, { X, y }] of data.entries())
        writeFileSync(
          join(folder, i === 0 ? 'train' : 'test'),
          Float64Array.from(X.flatMap((x, row) => [...x, y[row]!])),
        );
      const ours = await fit(data, name === 'focal', { objective });
      const script = join(project, 'bench/peers/scripts/objectives.py');
      const { output } = run(python, [
        script,
        name,
        folder,
        String(columns),
        String(fixed.nEstimators),
      ]);
      const theirs = JSON.parse(/^\{.*/m.exec(output)?.[0] ?? output) as typeof ours;
      const [own = 0, peer = 0] = [ours, theirs].map(({ scores }) =>
        averageLoss(data[1], scores, rowLosses[name]),
      );
      const losses = [own.toFixed(5), peer.toFixed(5), (own / peer).toFixed(4)];
      lines.push([
        name,
        `${rows} × ${columns}`,
        ...losses,
        digits(ours.seconds),
        digits(theirs.seconds),
      ]);
    }
  }
  table(
    'The same function in LightGBM',
    ['loss', 'table', 'test loss', 'LightGBM', 'ratio', 'seconds', 'LightGBM'],
    lines,
  );
}

/** With all defaults, so each level has its trials. */
async function compareQuantiles() {
  const countCrossed = (all: readonly number[][]) =>
    all.filter((row) => row.some((x, i) => x < row[i - 1]!)).length;
  const cases = [
    [500, [0.05, 0.25, 0.5, 0.75, 0.95]],
    [3000, [0.8, 0.9, 0.95]],
    [20_000, [0.1, 0.5, 0.9]],
  ] as const;
  const lines: string[][] = [];
  for (const [rows, levels] of cases) {
    const [{ X, y }, test] = drawTable({ rows, columns: 8, hasClasses: false }, 100 + lines.length);
    const fitLevels = (quantile: number | readonly number[]) =>
      new library.GradientBoostingRegressor({
        ...(options.smoke && fixed),
        threads: 1,
        quantile,
      }).fit(X, y);
    const joint = await (await fitLevels(levels)).predict(test.X, { quantiles: true });
    const columns: number[][] = [];
    for (const level of levels) columns.push(await (await fitLevels(level)).predict(test.X));
    const separate = joint.map((_, row) => columns.map((column) => column[row]!));
    const [own = [], other = []] = [joint, separate].map((all) =>
      levels.map((alpha, k) =>
        library.meanPinballLoss(
          test.y,
          all.map((row) => row[k]!),
          { alpha },
        ),
      ),
    );
    const ratios = [sumBy(own) / sumBy(other), Math.max(...own.map((loss, k) => loss / other[k]!))];
    const crossed = [joint, separate].map((all) => String(countCrossed(all)));
    lines.push([
      String(rows),
      levels.join(', '),
      ...crossed,
      ...ratios.map((ratio) => ratio.toFixed(4)),
    ]);
  }
  const header = [
    'rows',
    'levels',
    'crossed test rows',
    'in separate fits',
    'ratio of pinball losses',
    'at the worst level',
  ];
  table('Several quantiles in one model', header, lines);
}

const parts = {
  'log-loss': compareLogLoss,
  hosts: compareHosts,
  lightgbm: compareLightGbm,
  quantiles: compareQuantiles,
};
for (const [name, compare] of Object.entries(parts))
  if (new RegExp(options.parts).test(name)) await reportFailure(name, compare);
await library.close();
rmSync(folder, { recursive: true });
