// Speed-up of training on all cores of this machine. The baselines are probes that only compute or only read memory,
// because threads share hardware and cannot reach a linear speed-up.
import { lastItem } from '../../../base/assert.ts';
import { barChart } from '../chart/bars.ts';
import {
  seedsText,
  splitArgs,
  type Datum,
  type Drawing,
  type ReportSettings,
  type Figure,
} from '../figure.ts';
import { findTrainResult, type Results, type Run } from '../run.ts';
import { medianRange, formatMedianRange } from '../median-range.ts';
import type { Rates } from '../../profiler/rates.ts';

/** Each job runs for a second or more, so that the 0.1 s for starting threads hardly affects the speed-up. */
const listJobs = ({ quick, data }: ReportSettings) =>
  [
    ['lda', data('sotu.tsv.gz'), ...splitArgs('--n-components 100 --max-iter 60')],
    ['random-forest', data('a9a.gz'), '--n-estimators', quick ? '30' : '100'],
    ['kmeans', data('a9a.gz'), '--n-clusters', '500'],
  ]
    .slice(0, quick ? 2 : 3)
    .map((args) => ({ name: args[0]!, args }));

const ceilings = [
  { name: 'computing', rate: 'operations' },
  { name: 'memory', rate: 'randomLoads' },
] as const satisfies readonly { name: string; rate: keyof Rates }[];

/** Speed-up that training must reach, relative to the speed-up of the compute probe. */
const minEfficiency = 0.75;

const listRounds = ({ quick }: ReportSettings) => (quick ? [1] : [1, 2, 3, 4]);

const createRun = (
  { threads }: ReportSettings,
  { name, args }: ReturnType<typeof listJobs>[number],
  count: number,
  round: number,
): Run => ({
  args: ['train', ...args, ...splitArgs(`--threads ${count} --random-state ${round}`)],
  label: `${name} on ${count} of ${threads} threads`,
  cost: 2,
  timed: 'alone',
});

function draw(settings: ReportSettings, results: Results): Drawing {
  const { threads } = settings;
  const readSeconds = (run: Run) => findTrainResult(results.of(run)).seconds.train;
  const machine = ceilings.map(({ name, rate }) => {
    return { name, values: results.machine.map(({ one, all }) => all[rate] / one[rate]) };
  });
  const trained = listJobs(settings).map((job) => ({
    name: job.name,
    values: listRounds(settings).map(
      (round) =>
        readSeconds(createRun(settings, job, 1, round)) /
        readSeconds(createRun(settings, job, threads, round)),
    ),
  }));
  const all = [...machine, ...trained];
  const spreads = all.map(({ name, values }) => ({ name, ...medianRange(values) }));
  const computing = spreads[0]!;
  const [worst, ...others] = spreads.slice(ceilings.length).sort((a, b) => a.middle - b.middle);
  const text = (value: number) => value.toFixed(2);
  const summaries = spreads.map((summary) => `${summary.name} ${formatMedianRange(summary, text)}`);
  const busy = ' Other processes were using the CPU: rerun on an idle machine.';
  const missing = (items: readonly unknown[]) => items.map(() => undefined);
  return {
    finding:
      `${threads} threads train ${text(worst!.middle)} to ${text(lastItem(others).middle)} times as fast as one; ` +
      `pure computation is ${text(computing.middle)} times as fast`,
    detail:
      `Speedup over one thread: ${summaries.join(', ')}.` +
      (computing.low < 0.75 * computing.high ? busy : ''),
    holds: worst!.middle >= minEfficiency * computing.middle,
    charts: [
      {
        ...barChart({
          id: 'threads',
          title: `speedup on ${threads} threads`,
          labels: ['work', 'speedup'],
          groups: all.map(({ name }) => name),
          series: [
            {
              name: 'hardware limit',
              style: 0,
              values: [...machine.map(({ values }) => values), ...missing(trained)],
            },
            {
              name: 'training',
              style: 2,
              values: [...missing(machine), ...trained.map(({ values }) => values)],
            },
          ],
          seeds: [],
        }),
        data: all.flatMap(({ name: x, values }) =>
          values.map((y, i): Datum => ({
            chart: 'threads',
            series: 'speed-up',
            seed: i + 1,
            x,
            y,
          })),
        ),
      },
    ],
  };
}

export function speedByThreads(settings: ReportSettings): Figure {
  const { threads } = settings;
  const rounds = listRounds(settings);
  return {
    id: 'threads',
    draw: (results) => draw(settings, results),
    rule: `every job reaches at least ${minEfficiency} of the speedup of pure computation`,
    measure: 'real time',
    claim: 'Training scales with the number of cores.',
    method:
      'Wall time, excluding loading. Two probes run on one thread and on all: multiply-adds in registers, ' +
      'and random memory reads.',
    varied: `--threads 1 and ${threads}; seeds ${seedsText(rounds)}`,
    runs: rounds.flatMap((round) =>
      listJobs(settings).flatMap((job) =>
        [threads, 1].map((count) => createRun(settings, job, count, round)),
      ),
    ),
  };
}
