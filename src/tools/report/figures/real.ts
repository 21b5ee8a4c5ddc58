// Real time on this machine, in addition to the virtual time of the other figures: two host processes, alone and
// beside a program that keeps a core busy.
import { barChart } from '../chart/bars.ts';
import { seedsText, words, type Drawn, type Extent, type Figure, type Look } from '../figure.ts';
import { doneOf, type Results, type Run } from '../run.ts';
import { spreadOf, spreadText } from '../spread.ts';

const policies = [
  { name: 'bsp', options: 'bsp', look: 0 },
  { name: 'ssp, s = 8', options: 'ssp --staleness 8', look: 1 },
  { name: 'essp, s = 8', options: 'essp --staleness 8', look: 2 },
] as const satisfies readonly { name: string; options: string; look: Look }[];
/** Limits for the claim: essp's time relative to bsp, and the relative difference between final objectives. */
const most = { time: 0.95, apart: 0.01 } as const;
type Company = NonNullable<Run['timed']>;

const companyOf = ({ quick }: Extent): readonly Company[] =>
  quick ? ['alone'] : ['alone', 'beside a busy program'];

function runOf(
  { quick, data }: Extent,
  { name, options }: (typeof policies)[number],
  timed: Company,
  seed: number,
): Run {
  const steps = `--solver sgd --batch-size 512 --passes ${quick ? 3 : 20} --learning-rate 1 --threads 1`;
  const how = words(`${steps} --seed ${seed} --consistency ${options}`);
  const args = [...words('launch --local 2 -- train mlr'), data('a9a.gz'), ...how];
  return { args, label: `two real hosts, ${name}`, cost: quick ? 1.5 : 5, timed };
}

function draw(extent: Extent, results: Results): Drawn {
  const { seeds, quick } = extent;
  const company = companyOf(extent);
  const seen = policies.map((policy) => ({
    ...policy,
    runs: company.map((timed) =>
      seeds.map((seed) => doneOf(results.of(runOf(extent, policy, timed, seed)))),
    ),
  }));
  const series = seen.map(({ name, look, runs }) => {
    return { name, look, values: runs.map((own) => own.map((run) => run.seconds.train)) };
  });
  /** A policy's time relative to bsp, which is `series[0]`. */
  const share = (policy: number, at: number) =>
    spreadOf(seeds.map((_, i) => series[policy]!.values[at]![i]! / series[0]!.values[at]![i]!));
  const [alone, asking] = [share(2, 0), share(1, 0)];
  const beside = quick ? undefined : share(2, 1);
  const objectives = seen.flatMap(({ runs }) => runs.flat().map(({ objective }) => objective));
  const apart = Math.max(...objectives) / Math.min(...objectives) - 1;
  const text = (value: number) => value.toFixed(2);
  const busy = beside && `; beside a program that keeps a core busy ${spreadText(beside, text)}`;
  return {
    finding: `Two real hosts with essp take ${spreadText(alone, text)} of the time of bsp`,
    detail:
      `In brackets is the range over the seeds${busy ?? ''}. With ssp, whose readers ask for values and ` +
      `wait, it is ${spreadText(asking, text)}. All end with objectives within ${(100 * apart).toFixed(2)} % ` +
      'of each other.',
    isShown: Math.max(alone.middle, beside?.middle ?? 0) <= most.time && apart <= most.apart,
    charts: [
      barChart({
        id: 'real',
        title: 'real time, two processes of one thread',
        labels: ['the machine', 'seconds of training'],
        groups: company,
        series,
        seeds,
      }),
    ],
  };
}

export function realHosts(extent: Extent): Figure {
  const { seeds } = extent;
  return {
    id: 'real',
    draw: (results) => draw(extent, results),
    rule:
      `essp takes at most ${most.time} of the time of bsp, and all objectives are within ${100 * most.apart} % of ` +
      'each other',
    measure: 'real time',
    claim: 'What holds on virtual time holds on real machines.',
    method: 'Two host processes on this machine, over its loopback; loading is not counted.',
    varied: `--consistency and --staleness; seeds ${seedsText(seeds)}`,
    runs: seeds.flatMap((seed) =>
      companyOf(extent).flatMap((timed) =>
        policies.map((policy) => runOf(extent, policy, timed, seed)),
      ),
    ),
  };
}
