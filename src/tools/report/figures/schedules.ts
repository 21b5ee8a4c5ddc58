// How many updates each schedule needs to reach a fixed duality gap, and the effect of the filter for correlated
// variables (Lee et al. 2014, Bradley et al. 2011). The task: lasso predicts the year of a speech from its words.
import { lineChart } from '../chart/lines.ts';
import { linear, logarithmic } from '../../../base/chart/scale.ts';
import { seedsText, words, type Drawn, type Extent, type Figure } from '../figure.ts';
import { doneOf, progressOf, type Results, type Run } from '../run.ts';
import { spreadOf, spreadText, type Point } from '../spread.ts';

const schedules = [
  { name: 'dynamic', look: 2 },
  { name: 'static', look: 0 },
  { name: 'random', look: 1 },
] as const;
type Schedule = (typeof schedules)[number]['name'];
const unfiltered = { name: 'dynamic, without the filter', look: 4 } as const;

/** Duality gap at which runs end, as a share of the objective at zero weights. */
const toleranceOf = ({ quick }: Extent) => (quick ? 0.03 : 0.01);
/** Number of simultaneous updates that diverges without the filter. */
const crowd = 128;
/** The claim holds if the other schedules need at least this many times the updates of the dynamic one. */
const timesLeast = 2;

function lassoRun(extent: Extent, seed: number, own: readonly string[], label: string): Run {
  const table = '--label year --text text --drop party --lambda-ratio 0.1 --updates independent';
  return {
    args: [
      ...words('train lasso'),
      extent.data('sotu.tsv.gz'),
      ...words(table),
      ...own,
      ...words(`--tolerance ${toleranceOf(extent)} --threads 1 --seed ${seed}`),
    ],
    label: `lasso, ${label}, seed ${seed}`,
    cost: 4,
  };
}

const scheduled = (extent: Extent, seed: number, schedule: Schedule) =>
  lassoRun(extent, seed, ['--schedule', schedule], `${schedule} schedule`);

/** The same run, timed with nothing else running; a quick report only counts updates. */
const timedOf = (extent: Extent, seed: number, schedule: Schedule): Run => ({
  ...scheduled(extent, seed, schedule),
  timed: 'alone',
});

/** A static schedule is deterministic, so one seed is enough. */
const seedsOf = ({ seeds }: Extent, schedule: Schedule) =>
  schedule === 'static' ? seeds.slice(0, 1) : seeds;

const open = ['--dependency-threshold', '1'];
const undamped = '--no-damping';
/** Ways to keep many simultaneous updates from diverging. The first two take full steps, and differ in the filter. */
const crowds = {
  filtered: [undamped],
  unfiltered: [...open, undamped],
  damped: open,
} as const;

function crowded(extent: Extent, seed: number, how: keyof typeof crowds): Run {
  return lassoRun(extent, seed, ['--phase-size', String(crowd), ...crowds[how]], how);
}

/**
 * The curve of the duality gap, in per cent, over the number of updates. It shows the current model, not the best so
 * far. Computing the gap reads every variable, so it counts as one update per variable.
 */
function courseOf(results: Results, run: Run): readonly Point[] {
  const lines = results.of(run);
  const { gapScale = 1 } = doneOf(lines);
  const variables = variablesOf(results, run);
  return progressOf(lines).map(({ updates = 0, gap = 0, objective = 0, latest = objective }, i) => {
    const now = gap + latest - objective;
    return { x: (updates + (i + 1) * variables) / 1000, y: (100 * now) / gapScale };
  });
}

function variablesOf(results: Results, run: Run): number {
  const { metrics, passes } = doneOf(results.of(run));
  return Math.round((metrics['updates'] ?? 0) / passes);
}

/** `10^76`, rounded down. */
const powerText = (times: number) => `10^${Math.floor(Math.log10(times))}`;

/** Updates of a whole run, in thousands. */
const last = ({ points }: Course) => points.at(-1)!.x;

type Course = { readonly seed: number; readonly points: readonly Point[] };

/** The runs with many updates at once. */
function crowdOf(extent: Extent, results: Results, how: keyof typeof crowds) {
  const runs = extent.seeds.map((seed) => crowded(extent, seed, how));
  const diverged = runs.filter((run) => doneOf(results.of(run)).stalled === 'divergence').length;
  const courses = runs.map((run, i): Course => {
    return { seed: extent.seeds[i]!, points: courseOf(results, run) };
  });
  return { courses, diverged, worst: Math.max(...courses.map(({ points }) => points.at(-1)!.y)) };
}

type Crowd = ReturnType<typeof crowdOf>;

/** Each schedule's curves, and the other schedules' updates and time relative to the dynamic one. */
function compare(extent: Extent, results: Results) {
  const series = schedules.map(({ name, look }) => {
    const runs = seedsOf(extent, name).map((seed): Course => {
      return { seed, points: courseOf(results, scheduled(extent, seed, name)) };
    });
    return { name, look, runs };
  });
  const times = (other: number) =>
    spreadOf(
      series[0]!.runs.map((dynamic, i) => {
        const { runs } = series[other]!;
        return last(runs[i % runs.length]!) / last(dynamic);
      }),
    );
  const secondsOf = (schedule: Schedule, seed: number) =>
    doneOf(results.of(timedOf(extent, seed, schedule))).seconds.train;
  const slower = extent.quick
    ? undefined
    : spreadOf(extent.seeds.map((seed) => secondsOf('random', seed) / secondsOf('dynamic', seed)));
  return { series, fixed: times(1), random: times(2), slower };
}

/** The caption text that compares the ways to keep many simultaneous updates from diverging. */
function crowdText({ safe, bold, damped }: Readonly<Record<'safe' | 'bold' | 'damped', Crowd>>) {
  const updatesOf = ({ courses }: Crowd) => spreadOf(courses.map(last)).middle;
  const worst = `, to ${powerText(bold.worst / 100)} times the first objective`;
  return (
    `With steps of full length (${undamped}) ${crowd} at once diverge without the filter (${open.join(' ')}) in ` +
    `${bold.diverged} of ${bold.courses.length} runs${bold.diverged > 0 ? worst : ''}; with it in ${safe.diverged}. ` +
    `Shorter steps alone, which are the default, diverge in ${damped.diverged}, and need ` +
    `${(updatesOf(damped) / updatesOf(safe)).toFixed(1)} times the updates of the filter.`
  );
}

function draw(extent: Extent, results: Results): Drawn {
  const { series, fixed, random, slower } = compare(extent, results);
  const [safe, bold, damped] = (['filtered', 'unfiltered', 'damped'] as const).map((how) =>
    crowdOf(extent, results, how),
  ) as [Crowd, Crowd, Crowd];
  const variables = variablesOf(results, scheduled(extent, extent.seeds[0]!, 'dynamic'));
  const text = (value: number) => value.toFixed(1);
  /** Axes for these runs; `to`: the largest gap. */
  const axesFor = (runs: readonly Course[], to: number) => ({
    x: {
      label: 'updates, thousands',
      scale: linear({ from: 0, to: Math.max(...runs.map(last)) }),
    },
    y: {
      label: 'duality gap, % of the first objective',
      scale: logarithmic({ from: 0.01, to }),
    },
  });
  const level = {
    at: 100 * toleranceOf(extent),
    name: 'the gap asked for',
    side: 'above',
  } as const;
  return {
    finding: `A random schedule needs ${text(random.middle)} times the updates of a dynamic one`,
    detail:
      `Over the seeds ${spreadText(random, text)}, a static one ${spreadText(fixed, text)}. ` +
      (slower
        ? `In real time a random one takes ${spreadText(slower, text)} times as long. `
        : '') +
      `A certificate looks at all ${variables.toLocaleString('en-US')} words, and is counted as an update of each. ` +
      crowdText({ safe, bold, damped }),
    isShown:
      Math.min(fixed.low, random.low) >= timesLeast && safe.diverged === 0 && bold.diverged > 0,
    charts: [
      lineChart({
        id: 'schedules',
        title: '32 at once',
        ...axesFor(
          series.flatMap(({ runs }) => runs),
          100,
        ),
        series,
        level,
      }),
      lineChart({
        id: 'at once',
        title: `${crowd} at once`,
        ...axesFor(safe.courses, 10_000),
        series: [
          { name: 'dynamic', look: 2, runs: safe.courses, diverged: safe.diverged > 0 },
          { ...unfiltered, runs: bold.courses, diverged: bold.diverged > 0 },
        ],
        level,
      }),
    ],
  };
}

export function schedulesOfUpdates(extent: Extent): Figure {
  const few = { ...extent, seeds: extent.seeds.slice(0, extent.quick ? 1 : 3) };
  return {
    id: 'schedules',
    rule:
      `other schedules need at least ${timesLeast} times the updates with every seed, and undamped updates ` +
      'diverge only without the filter',
    measure: 'counts',
    claim:
      'Variables that still move are worth more updates; those that depend on each other must not be updated ' +
      'at once.',
    method:
      'Lasso on 6,720 pieces of speeches: their year, from their words. Each variable is updated alone.',
    varied: `--schedule static and random; --phase-size ${crowd}; seeds ${seedsText(few.seeds)}`,
    runs: [
      ...schedules.flatMap(({ name }) =>
        seedsOf(few, name).map((seed) => scheduled(few, seed, name)),
      ),
      ...few.seeds.flatMap((seed) =>
        (['filtered', 'unfiltered', 'damped'] as const).map((how) => crowded(few, seed, how)),
      ),
      ...(extent.quick ? [] : few.seeds).flatMap((seed) => [
        timedOf(few, seed, 'dynamic'),
        timedOf(few, seed, 'random'),
      ]),
    ],
    draw: (results) => draw(few, results),
  };
}
