// One machine, two threads: Perpetuum beside the fastest peer for each job (environment.yml). Programs run in turns,
// and a figure is the median of five runs. PERPETUUM_BENCH_ROWS selects the jobs to measure (result-cache.ts).
//
// PERPETUUM_BENCH_DATA may have debian/, fashion-mnist/ with its four unpacked idx files, and flights-3m.parquet from
// vega-datasets. The other data is synthetic: speed/data.py.
import { existsSync } from 'node:fs';
import { digits, table } from '../bench.ts';
import { isInstalled } from './programs.ts';
import { python, pythonHint } from './python.ts';
import { loadOrMeasure } from './result-cache.ts';
import { jobs, type Job } from './speed/jobs.ts';
import { peer, type Run } from './speed/programs.ts';

const rounds = Number(process.env['PERPETUUM_BENCH_REPEATS'] ?? 5);

type Series = { readonly name: string; readonly runs: Run[] };

function measureJob(job: Job): readonly Series[] {
  const programs = job.prepare();
  const series = programs.map(({ name }): Series => ({ name, runs: [] }));
  for (let round = 0; round < rounds; round++) {
    programs.forEach((program, i) => series[i]!.runs.push(program.run()));
  }
  return series;
}

const sortFigures = ({ runs }: Series, figure: 'wall' | 'work' | 'stallMs') =>
  runs.map((run) => run[figure] ?? NaN).sort((a, b) => a - b);
const median = (series: Series, figure: 'wall' | 'work' | 'stallMs') =>
  sortFigures(series, figure)[series.runs.length >> 1]!;

function formatRows(job: Job, all: readonly Series[]): string[][] {
  return all.map((series, i) => {
    const { version, quality, stallMs } = series.runs[0]!;
    const works = sortFigures(series, 'work');
    const ratio = (figure: 'wall' | 'work') =>
      i === 0 ? '' : (median(all[0]!, figure) / median(series, figure)).toFixed(2);
    return [
      i === 0 ? job.name : '',
      version === undefined ? series.name : `${series.name} (${version})`,
      digits(median(series, 'work')),
      `${digits(works[0]!)} to ${digits(Math.max(...works))} in ${works.length}`,
      ratio('work'),
      digits(median(series, 'wall')),
      ratio('wall'),
      quality === undefined ? '' : `${job.quality} ${Number(quality.toPrecision(5))}`,
      stallMs === undefined ? '' : median(series, 'stallMs').toFixed(0),
    ];
  });
}

const rows: string[][] = [];
const probe = [python, '-c', 'import catboost, faiss, lightgbm, polars, sklearn, xgboost'];
if (isInstalled('a peer', probe, pythonHint)) {
  console.log(`The peers' BLAS: ${peer('BLAS', ['blas']).run().version}.\n`);
  for (const job of jobs) {
    const isAvailable = job.needs === undefined || existsSync(job.needs);
    const series = isAvailable && (await loadOrMeasure(`speed ${job.name}`, () => measureJob(job)));
    if (series) rows.push(...formatRows(job, series));
    else console.log(`LEFT OUT: ${job.name}\n`);
  }
}
table(
  'Median seconds on two threads; a ratio is our time ÷ that of the row',
  [
    'job',
    'program',
    'work',
    'range of runs',
    'ratio',
    'whole process',
    'ratio',
    'quality',
    'longest stall, ms',
  ],
  rows,
);
