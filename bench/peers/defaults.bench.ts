// Scores of all models with their defaults, on sixty public tables, beside those of scikit-learn, XGBoost and LightGBM:
// means of five folds, the same for all.
//
//   score      accuracy of classes, R² of numbers
//   mean rank  among all programs of a table, 1 is best
//   behind     how far below the best peer of its kind, in standard errors of the folds' differences
//
// Boosting is also compared with LightGBM in test loss, on these tables and on larger ones with time splits, group splits,
// many classes and interacting categories. Neither program is told the time or group column.
//
// Tables take turns in two halves: `tuned` may be looked at when a default is chosen, `judged` says whether it was right.
// The tables come with Debian's r-cran-* packages, the peers with environment.yml: see scripts/.
// PERPETUUM_BENCH_ROWS chooses what is measured (result-cache.ts): rows are called `defaults MODEL TABLE`, peers `defaults peers TABLE`,
// `defaults MLP TABLE` and `defaults native TABLE`. MovieLens is read from movielens-100k/u.data.gz in PERPETUUM_BENCH_DATA.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assert } from '../../src/base/assert.ts';
import { parseCommandLine } from '../../src/apps/cli/arguments/parse.ts';
import type { JobHooks } from '../../src/jobs/job.ts';
import { trainJob } from '../../src/jobs/train/train.ts';
import { catalogue } from '../../src/models/catalogue.ts';
import { createInlineHost } from '../../src/jobs/host/inline-host.ts';
import { smoke, table as print } from '../bench.ts';
import { work } from './data.ts';
import { run, scripts } from './images.ts';
import { loadOrMeasure } from './result-cache.ts';
import { python } from './python.ts';
import { exportRTables, type RTable } from './r-tables.ts';

const folds = smoke ? 2 : 5;

/** Models with the peers that are of their kind. */
const kinds = {
  boosting: ['XGBoost', 'LightGBM', 'HistGradientBoosting'],
  'random-forest': ['RandomForest'],
  neighbours: ['KNeighbors'],
  dnn: ['MLP'],
  svm: ['linear'],
  mlr: ['linear'],
  svr: ['linear'],
  lasso: ['linear'],
  'elastic-net': ['linear'],
} as const satisfies Record<string, readonly string[]>;
type Model = keyof typeof kinds;
const models = smoke ? (['boosting', 'mlr'] as const) : (Object.keys(kinds) as Model[]);
const forNumbers: readonly Model[] = ['svr', 'lasso', 'elastic-net'];
const forClasses: readonly Model[] = ['svm', 'mlr'];

type Table = RTable & {
  /** Only the large tables have one. */
  readonly splitBy?: 'random' | 'time' | 'group';
};
/** Scores of one fold: R² and RMSE, or accuracy and, where there are probabilities, log loss. */
type Score = readonly [score: number, loss?: number | null];

const folder = join(work, 'defaults');
mkdirSync(folder, { recursive: true });

function exported(): readonly Table[] {
  if (smoke) {
    const cells = (i: number) => `${i % 7},${(i * i) % 11},${i % 7 > 3 ? 'yes' : 'no'}`;
    const rows = Array.from({ length: 60 }, (_, i) => cells(i));
    writeFileSync(join(folder, 'made.csv'), ['a,b,c', ...rows].join('\n'));
    return [{ name: 'made', label: 'c', numbers: false }];
  }
  return exportRTables(folder);
}

function exportLargeTables(): readonly Table[] {
  if (smoke) return [{ ...exported()[0]!, splitBy: 'time' }];
  const ratings = join(process.env['PERPETUUM_BENCH_DATA'] ?? '', 'movielens-100k/u.data.gz');
  const output = run('Rscript', [`${scripts}large-tables.R`, folder, ratings], 1);
  return output
    .trim()
    .split('\n')
    .map((line) => {
      const [name = '', label = '', kind, splitBy] = line.split(' ');
      return { name, label, numbers: kind === 'number', splitBy } as Table;
    });
}

/** The fold in which each row is tested. Time splits test only the second half of the rows. */
function assignTestFolds(rows: readonly string[], splitBy: Table['splitBy']): readonly number[] {
  if (splitBy === 'time')
    return rows.map((_, i) => Math.floor((2 * folds * i) / rows.length) - folds);
  if (splitBy !== 'group') return rows.map((_, i) => i % folds);
  const groups = rows.map((row) => row.slice(0, row.indexOf(',')));
  const numbers = new Map([...new Set(groups)].map((group, i) => [group, i]));
  return groups.map((group) => numbers.get(group)! % folds);
}

/** Files of a table for each fold: rows to train on, rows to test on. */
function split({ name, splitBy }: Table): readonly (readonly [string, string])[] {
  const [head, ...rows] = readFileSync(join(folder, `${name}.csv`), 'utf8')
    .trimEnd()
    .split('\n');
  const testFolds = assignTestFolds(rows, splitBy);
  return Array.from({ length: folds }, (_, fold) => {
    const part = (word: string, isIn: (testFold: number) => boolean) => {
      const file = join(folder, `${name}.${fold}.${word}.csv`);
      writeFileSync(file, [head, ...rows.filter((_, i) => isIn(testFolds[i]!))].join('\n'));
      return file;
    };
    return [
      part('train', (other) => (splitBy === 'time' ? other < fold : other !== fold)),
      part('test', (other) => other === fold),
    ];
  });
}

const hooks: JobHooks = {
  signal: new AbortController().signal,
  onEvent: () => undefined,
  makeHost: (options) => createInlineHost(options),
};

/** Runs the jobs of command lines in this process: another one would take longer to start than most take to train. */
async function ours(
  model: Model,
  { label, numbers, splitBy }: Table,
  files: ReturnType<typeof split>,
) {
  const scores: Score[] = [];
  for (const [train, test] of files) {
    const line = ['train', model, train, '--test', test, '--label', label, '--threads', '1'];
    // Ratings from 1 to 5 could be classes too.
    if (numbers && splitBy !== undefined) line.push('--task', 'regression');
    const request = parseCommandLine(line, catalogue);
    assert(request.kind === 'job' && request.job.command === 'train', 'the line is a training');
    const { metrics } = await trainJob(request.job, hooks);
    scores.push([
      metrics['accuracy'] ?? metrics['r2'] ?? NaN,
      metrics['logLoss'] ?? metrics['rmse'] ?? null,
    ]);
  }
  return scores;
}

const mean = (values: readonly number[]) => values.reduce((sum, v) => sum + v, 0) / values.length;

/** Distance of `own` below `peer`, in standard errors of their difference. */
function behind(own: readonly Score[], peer: readonly Score[]): number {
  const apart = own.map(([score], i) => peer[i]![0] - score);
  const middle = mean(apart);
  const spread = Math.sqrt(mean(apart.map((d) => (d - middle) ** 2)) / Math.max(1, folds - 1));
  return middle / Math.max(spread, 1e-3);
}

type TableScores = {
  readonly table: Table;
  readonly scores: ReadonlyMap<string, readonly Score[]>;
};

const measurePeers = (group: string, table: Table, files: ReturnType<typeof split>) =>
  loadOrMeasure(`defaults ${group} ${table.name}`, () => {
    const args = [group, table.label, table.numbers ? 'number' : 'class', ...files.flat()];
    const output = run(python, [`${scripts}defaults.py`, ...args], 1);
    return JSON.parse(output) as Record<string, readonly Score[]>;
  });

const results: TableScores[] = [];
for (const table of (await loadOrMeasure('defaults tables', exported)) ?? []) {
  const files = split(table);
  const scores = new Map<string, readonly Score[]>();
  const others = table.numbers ? forClasses : forNumbers;
  for (const model of models.filter((name) => !others.includes(name))) {
    const own = await loadOrMeasure(`defaults ${model} ${table.name}`, () =>
      ours(model, table, files),
    );
    if (own !== undefined) scores.set(model, own);
  }
  for (const group of smoke ? [] : ['peers', 'MLP']) {
    const peers = await measurePeers(group, table, files);
    for (const [name, own] of Object.entries(peers ?? {})) scores.set(name, own);
  }
  if (scores.size > 0) results.push({ table, scores });
}

const meanScore = (scores: readonly Score[]) => mean(scores.map(([score]) => score));

function report(half: string, own: readonly TableScores[]): void {
  const names = [...new Set(own.flatMap(({ scores }) => [...scores.keys()]))];
  const rows = names.map((name) => {
    const at = own.filter(({ scores }) => scores.has(name));
    const ranks = at.map(({ scores }) => {
      const mine = meanScore(scores.get(name)!);
      return 1 + [...scores.values()].filter((other) => meanScore(other) > mine).length;
    });
    const losses = at
      .filter(({ table }) => !table.numbers)
      .flatMap(({ scores }) => scores.get(name)!.map(([, loss]) => loss ?? NaN));
    const known = losses.filter((loss) => !Number.isNaN(loss));
    const peers = name in kinds ? kinds[name as Model] : [];
    const gaps = at.flatMap(({ table, scores }) => {
      const apart = peers.flatMap((peer) => {
        const theirs = scores.get(peer);
        return theirs === undefined ? [] : [behind(scores.get(name)!, theirs)];
      });
      return apart.length === 0 ? [] : [{ name: table.name, gap: Math.max(...apart) }];
    });
    const worst = gaps.reduce((a, b) => (b.gap > a.gap ? b : a), { name: '', gap: -Infinity });
    const more = gaps.filter(({ gap }) => gap > 1).length;
    return {
      rank: mean(ranks),
      cells: [
        name,
        mean(ranks).toFixed(1),
        known.length === 0 ? '' : mean(known).toFixed(3),
        Number.isFinite(worst.gap) ? `${more} of ${gaps.length}` : '',
        Number.isFinite(worst.gap) ? `${worst.gap.toFixed(1)} (${worst.name})` : '',
      ],
    };
  });
  const head = ['', 'mean rank', 'log loss', 'more than 1 behind', 'most behind'];
  const sorted = rows.sort((a, b) => a.rank - b.rank).map(({ cells }) => cells);
  print(`${half}: ${own.length} tables`, head, sorted);
}

report(
  'tuned',
  results.filter((_, i) => i % 2 === 0),
);
if (results.length > 1)
  report(
    'judged',
    results.filter((_, i) => i % 2 === 1),
  );
const names = [...new Set(results.flatMap(({ scores }) => [...scores.keys()]))];
const line = ({ table, scores }: TableScores) => [
  table.name,
  ...names.map((name) => (scores.has(name) ? meanScore(scores.get(name)!).toFixed(3) : '')),
];
print('scores', ['', ...names], results.map(line));

/** Prints the mean test loss of boosting beside LightGBM's. `scores` has those that are measured already. */
async function compareLosses(title: string, tables: readonly TableScores[]): Promise<void> {
  const rows: string[][] = [];
  for (const { table, scores } of tables) {
    const files = split(table);
    const own =
      scores.get('boosting') ??
      (await loadOrMeasure(`defaults boosting ${table.name}`, () =>
        ours('boosting', table, files),
      ));
    const peer = smoke ? undefined : (await measurePeers('native', table, files))?.['LightGBM'];
    if (own === undefined || peer === undefined) continue;
    const losses = [own, peer].map((all) => mean(all.map(([, loss]) => loss ?? NaN)));
    rows.push([
      table.name,
      table.splitBy ?? 'random',
      table.numbers ? 'RMSE' : 'log loss',
      ...losses.map((loss) => String(Number(loss.toPrecision(4)))),
      (losses[0]! / losses[1]!).toFixed(3),
    ]);
  }
  if (rows.length > 0) print(title, ['', 'split', 'loss', 'boosting', 'LightGBM', 'ratio'], rows);
}

const largeTables = (await loadOrMeasure('defaults large tables', exportLargeTables)) ?? [];
await compareLosses(
  'test loss: large tables',
  largeTables.map((table) => ({ table, scores: new Map() })),
);
await compareLosses('test loss: small tables', results);
