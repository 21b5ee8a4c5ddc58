// Real time on this machine, in addition to the virtual time of the other figures: two host processes, alone and
// beside a program that keeps a core busy.
import { maxBy, minBy } from '../../../base/lists.ts';
import { barChart } from '../chart/bars.ts';
import {
  seedsText,
  splitArgs,
  type Drawing,
  type ReportSettings,
  type Figure,
  type SeriesStyle,
} from '../figure.ts';
import { findTrainResult, type Results, type Run } from '../run.ts';
import { medianRange, formatMedianRange } from '../median-range.ts';

const policies = [
  { name: 'bsp', options: 'bsp', style: 0 },
  { name: 'ssp, s = 8', options: 'ssp --staleness 8', style: 1 },
  { name: 'essp, s = 8', options: 'essp --staleness 8', style: 2 },
] as const satisfies readonly { name: string; options: string; style: SeriesStyle }[];
/** Limits for the claim: essp's time relative to bsp, and the relative difference between final objectives. */
const maxRatio = { time: 0.95, apart: 0.01 } as const;
type LoadCondition = NonNullable<Run['timed']>;

const listConditions = ({ quick }: ReportSettings): readonly LoadCondition[] =>
  quick ? ['alone'] : ['alone', 'under CPU load'];

function createRun(
  { quick, data }: ReportSettings,
  { name, options }: (typeof policies)[number],
  timed: LoadCondition,
  seed: number,
): Run {
  const steps = `--solver sgd --batch-size 512 --max-iter ${quick ? 3 : 20} --learning-rate 1 --threads 1`;
  const how = splitArgs(`${steps} --random-state ${seed} --consistency ${options}`);
  const args = [...splitArgs('launch --local 2 -- train mlr'), data('a9a.gz'), ...how];
  return { args, label: `two real hosts, ${name}`, cost: quick ? 1.5 : 5, timed };
}

function draw(settings: ReportSettings, results: Results): Drawing {
  const { seeds, quick } = settings;
  const conditions = listConditions(settings);
  const byPolicy = policies.map((policy) => ({
    ...policy,
    runs: conditions.map((timed) =>
      seeds.map((seed) => findTrainResult(results.of(createRun(settings, policy, timed, seed)))),
    ),
  }));
  const series = byPolicy.map(({ name, style, runs }) => {
    return {
      name,
      style,
      values: runs.map((seedRuns) => seedRuns.map((run) => run.seconds.train)),
    };
  });
  /** A policy's time relative to bsp, which is `series[0]`. */
  const share = (policy: number, at: number) =>
    medianRange(seeds.map((_, i) => series[policy]!.values[at]![i]! / series[0]!.values[at]![i]!));
  const [alone, ssp] = [share(2, 0), share(1, 0)];
  const beside = quick ? undefined : share(2, 1);
  const objectives = byPolicy.flatMap(({ runs }) => runs.flat().map(({ objective }) => objective));
  const apart = maxBy(objectives) / minBy(objectives) - 1;
  const text = (value: number) => value.toFixed(2);
  const busy =
    beside &&
    `; with another process occupying a core, the ratio is ${formatMedianRange(beside, text)}`;
  return {
    finding: `Two real hosts with essp take ${formatMedianRange(alone, text)} of the time of bsp`,
    detail:
      `Parentheses give the range over seeds${busy ?? ''}. With ssp, where readers request values and ` +
      `wait, it is ${formatMedianRange(ssp, text)}. All end with objectives within ${(100 * apart).toFixed(2)}% ` +
      'of each other.',
    holds: Math.max(alone.middle, beside?.middle ?? 0) <= maxRatio.time && apart <= maxRatio.apart,
    charts: [
      barChart({
        id: 'real',
        title: 'real time, two single-threaded processes',
        labels: ['machine load', 'training time, s'],
        groups: conditions,
        series,
        seeds,
      }),
    ],
  };
}

export function realHosts(settings: ReportSettings): Figure {
  const { seeds } = settings;
  return {
    id: 'real',
    draw: (results) => draw(settings, results),
    rule:
      `essp takes at most ${maxRatio.time} of the time of bsp, and all objectives are within ${100 * maxRatio.apart}% of ` +
      'each other',
    measure: 'real time',
    claim: 'Simulated results carry over to real processes.',
    method: 'Two host processes on this machine, over its loopback; loading is not counted.',
    varied: `--consistency and --staleness; seeds ${seedsText(seeds)}`,
    runs: seeds.flatMap((seed) =>
      listConditions(settings).flatMap((timed) =>
        policies.map((policy) => createRun(settings, policy, timed, seed)),
      ),
    ),
  };
}
