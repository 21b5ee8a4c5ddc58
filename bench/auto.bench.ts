// What does `auto --ensemble` gain over `auto`, and at what cost? Twelve public tables with categories, missing cells or
// skewed labels, on which nothing of the ensemble was tuned. One thread, and a budget that ends no trial.
//
//   --tables FOLDER   has the files of bench/peers/scripts/tables.R; by default the script is run
//   --baseline FILE   the cli.js that trains the single model, for a comparison with another build
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { sumBy } from '../src/base/lists.ts';
import type { TrainDone } from '../src/jobs/job.ts';
import { digits, smoke, table } from './bench.ts';
import { parseChildSeconds, run } from './command.ts';
import { openJournal } from './journal.ts';
import { work } from './peers/data.ts';
import { exportRTables } from './peers/r-tables.ts';
import { importLibrary } from './quality/library.ts';
import { parseDone } from './scale-out/hosts.ts';

const locate = (file: string) => fileURLToPath(new URL(file, import.meta.url));
const text = { type: 'string' } as const;
const { values } = parseArgs({
  options: { tables: text, baseline: text, smoke: { type: 'boolean' } },
});
const cli = locate('../dist/cli.js');

/** The first rows of a table train, and the others test. The label is the last column. */
type Job = readonly [name: string, task: 'classification' | 'regression', trainRows: number];

const jobs: readonly Job[] = smoke
  ? [['made-up', 'regression', 12]]
  : [
      ['attrition', 'classification', 900],
      ['Chile', 'classification', 1200],
      ['credit_data', 'classification', 1500],
      ['mlc_churn', 'classification', 1800],
      ['wa_churn', 'classification', 2000],
      ['hpc_data', 'classification', 2500],
      ['Sacramento', 'regression', 700],
      ['txhousing', 'regression', 1000],
      ['ames', 'regression', 1500],
      ['diamonds', 'regression', 1800],
      ['stackoverflow', 'regression', 2000],
      ['check_times', 'regression', 2500],
    ];

const folder = join(work, 'auto');
mkdirSync(folder, { recursive: true });
if (smoke) {
  const rows = Array.from({ length: 16 }, (_, i) => `${i % 5},${2 * (i % 5) + (i % 3)}`);
  writeFileSync(join(folder, 'made-up.csv'), `x,y\n${rows.join('\n')}\n`);
} else if (values.tables === undefined) exportRTables(folder);

function splitTable([name, , trainRows]: Job) {
  const file = join(values.tables ?? folder, `${name}.csv`);
  const [header, ...rows] = readFileSync(file, 'utf8').trimEnd().split('\n');
  const write = (part: string, lines: readonly string[]) => {
    const path = join(folder, `${name}.${part}.csv`);
    writeFileSync(path, `${[header, ...lines].join('\n')}\n`);
    return path;
  };
  return {
    train: write('train', rows.slice(0, trainRows)),
    test: write('test', rows.slice(trainRows)),
  };
}

const library = await importLibrary(locate('../..'));

/** The mean processor time of a call, on 200 rows that have not warmed it up. */
async function timePredictOne(model: string, test: string): Promise<number> {
  const loaded = (await library.load(model)) as { predictOne(row: object): unknown };
  const rows = [...(await library.readTable(test, { threads: 1 }))];
  for (const row of rows.slice(-30)) loaded.predictOne(row);
  const [timed, before] = [rows.slice(0, 200), process.cpuUsage()];
  for (const row of timed) loaded.predictOne(row);
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000 / timed.length;
}

type Result = Readonly<Record<'loss' | 'seconds' | 'predictMs', number>> & {
  readonly model: string;
};

async function measure(job: Job, isEnsemble: boolean): Promise<Result> {
  const [{ train, test }, out] = [splitTable(job), join(folder, 'model')];
  const { output, failed } = run('sh', [
    ...['-c', '"$@" && times >&2', 'sh', process.execPath],
    ...[isEnsemble ? cli : (values.baseline ?? cli), 'train', 'auto', train, '--test', test],
    ...['--task', job[1], '--budget', '1h', '--threads', '1', '--out', out, '--json'],
    ...(smoke ? ['--cv', '2'] : []),
    ...(isEnsemble ? ['--ensemble'] : []),
  ]);
  if (failed) throw new Error(output);
  const done = parseDone<Pick<TrainDone, 'metrics'> & { bestModel: { model: string } }>(output);
  const { logLoss, rmse } = done.metrics;
  return {
    model: done.bestModel.model,
    loss: (logLoss ?? rmse)!,
    seconds: parseChildSeconds(output),
    predictMs: await timePredictOne(out, test),
  };
}

const journal = openJournal<Result>();
for (const job of jobs) {
  for (const side of ['single', 'ensemble'])
    await journal.measure(`${job[0]} ${side}`, () => measure(job, side === 'ensemble'));
}
await library.close();

const pairs = jobs.flatMap(([name, , rows]) => {
  const [single, ensemble] = ['single', 'ensemble'].map((side) =>
    journal.records.find(({ id }) => id === `${name} ${side}`),
  );
  return single && ensemble ? [{ name, rows, single, ensemble }] : [];
});
type Pair = (typeof pairs)[number];
const divide = (figure: 'loss' | 'seconds') => (pair: Pair) =>
  pair.ensemble[figure] / pair.single[figure];
const averageRatios = (ratio: (pair: Pair) => number) =>
  Math.exp(sumBy(pairs, (pair) => Math.log(ratio(pair))) / pairs.length);
const times = pairs.map(({ ensemble }) => ensemble.predictMs).sort((a, b) => a - b);
const medianMs = (times[(times.length - 1) >> 1]! + times[times.length >> 1]!) / 2;

table(
  'The ensemble over the single model: test log loss or RMSE, and processor time',
  ['table', 'rows', 'single model', 'its loss', 'its CPU s', 'loss', 'time', '`predictOne`, ms'],
  [
    ...pairs.map((pair) => [
      ...[pair.name, pair.rows.toLocaleString('en-US'), pair.single.model],
      ...[pair.single.loss, pair.single.seconds].map(digits),
      ...[divide('loss')(pair).toFixed(3), divide('seconds')(pair).toFixed(2)],
      pair.ensemble.predictMs.toFixed(2),
    ]),
    [
      ...['geometric mean; median of `predictOne`', '', '', '', ''],
      ...[averageRatios(divide('loss')).toFixed(3), averageRatios(divide('seconds')).toFixed(2)],
      medianMs.toFixed(2),
    ],
  ],
);
