// How many updates each schedule needs to reach a fixed duality gap, and the effect of the filter for correlated
// variables (Lee et al. 2014, Bradley et al. 2011). The task: lasso predicts the year of a speech from its words.
import { maxBy } from '../../../base/lists.ts';
import { lineChart } from '../chart/lines.ts';
import { linearScale, logScale } from '../../../base/chart/scale.ts';
import { seedsText, splitArgs, type Drawing, type ReportSettings, type Figure } from '../figure.ts';
import { findTrainResult, listProgress, type Results, type Run } from '../run.ts';
import { medianRange, formatMedianRange, type Point } from '../median-range.ts';

/** `dynamic` has the paper's priorities. Those of `reset` come from gradients that the gap checks compute anyway. */
const schedules = {
  dynamic: { name: 'dynamic', style: 3, args: ['--priority', 'last-change'] },
  static: { name: 'static', style: 0, args: ['--schedule', 'static'] },
  random: { name: 'random', style: 1, args: ['--schedule', 'random'] },
  reset: { name: 'dynamic, with full gradients', style: 2, args: [] },
} as const;
type Schedule = keyof typeof schedules;
const scheduleNames = Object.keys(schedules) as readonly Schedule[];

/** Duality gap at which runs end, as a share of the objective at zero weights. */
const chooseTolerance = ({ quick }: ReportSettings) => (quick ? 0.03 : 0.01);
/** Number of simultaneous updates that diverges without the filter. */
const largePhase = 128;
/** The gain in updates that counts as clear. */
const minUpdateRatio = 2;

function lassoRun(
  settings: ReportSettings,
  seed: number,
  extraArgs: readonly string[],
  label: string,
): Run {
  const table = '--label year --text text --drop party --alpha-ratio 0.1 --updates independent';
  return {
    args: [
      ...splitArgs('train lasso'),
      settings.data('sotu.tsv.gz'),
      ...splitArgs(table),
      ...extraArgs,
      ...splitArgs(`--tol ${chooseTolerance(settings)} --threads 1 --random-state ${seed}`),
    ],
    label: `lasso, ${label}, seed ${seed}`,
    cost: 4,
  };
}

const scheduled = (settings: ReportSettings, seed: number, schedule: Schedule) =>
  lassoRun(settings, seed, schedules[schedule].args, schedules[schedule].name);

/** The same run, timed with nothing else running; a quick report only counts updates. */
const timedRun = (settings: ReportSettings, seed: number, schedule: Schedule): Run => ({
  ...scheduled(settings, seed, schedule),
  timed: 'alone',
});

/** A static schedule is deterministic, so one seed is enough. */
const listSeeds = ({ seeds }: ReportSettings, schedule: Schedule) =>
  schedule === 'static' ? seeds.slice(0, 1) : seeds;

const noFilter = ['--dependency-threshold', '1'];
const undamped = '--no-damping';
/** Ways to keep many simultaneous updates from diverging. The first two take full steps, and differ in the filter. */
const largePhaseVariants = {
  filtered: [undamped],
  unfiltered: [...noFilter, undamped],
  damped: noFilter,
} as const;

function largePhaseRun(
  settings: ReportSettings,
  seed: number,
  variant: keyof typeof largePhaseVariants,
): Run {
  return lassoRun(
    settings,
    seed,
    ['--phase-size', String(largePhase), ...largePhaseVariants[variant]],
    variant,
  );
}

/**
 * The curve of the duality gap, in per cent, over the number of updates. It shows the current model, not the best so
 * far. Computing the gap reads every variable, so it counts as one update per variable.
 */
function readGapCurve(results: Results, run: Run): readonly Point[] {
  const lines = results.of(run);
  const { gapScale = 1 } = findTrainResult(lines);
  const variables = countVariables(results, run);
  return listProgress(lines).map(
    ({ updates = 0, gap = 0, objective = 0, latest = objective }, i) => {
      const now = gap + latest - objective;
      return { x: (updates + (i + 1) * variables) / 1000, y: (100 * now) / gapScale };
    },
  );
}

function countVariables(results: Results, run: Run): number {
  const { metrics, nIter } = findTrainResult(results.of(run));
  return Math.round((metrics['updates'] ?? 0) / nIter);
}

/** `10^76`, rounded down. */
const powerText = (times: number) => `10^${Math.floor(Math.log10(times))}`;

/** Updates of a whole run, in thousands. */
const last = ({ points }: Curve) => points.at(-1)!.x;

type Curve = { readonly seed: number; readonly points: readonly Point[] };

/** The runs with many updates at once. */
function collectLargePhase(
  settings: ReportSettings,
  results: Results,
  variant: keyof typeof largePhaseVariants,
) {
  const runs = settings.seeds.map((seed) => largePhaseRun(settings, seed, variant));
  const diverged = runs.filter(
    (run) => findTrainResult(results.of(run)).stalled === 'divergence',
  ).length;
  const curves = runs.map((run, i): Curve => {
    return { seed: settings.seeds[i]!, points: readGapCurve(results, run) };
  });
  return { curves, diverged, worst: maxBy(curves, ({ points }) => points.at(-1)!.y) };
}

type LargePhaseResult = ReturnType<typeof collectLargePhase>;

/** Each schedule's curves, and the other schedules' updates and time relative to the dynamic one. */
function compare(settings: ReportSettings, results: Results) {
  const readCurves = (schedule: Schedule) =>
    listSeeds(settings, schedule).map((seed): Curve => {
      return { seed, points: readGapCurve(results, scheduled(settings, seed, schedule)) };
    });
  const series = scheduleNames.map((schedule) => {
    const { name, style } = schedules[schedule];
    return { name, style, runs: readCurves(schedule) };
  });
  const divide = (more: Schedule, fewer: Schedule) => {
    const runs = readCurves(more);
    return medianRange(readCurves(fewer).map((run, i) => last(runs[i % runs.length]!) / last(run)));
  };
  const readSeconds = (schedule: Schedule, seed: number) =>
    findTrainResult(results.of(timedRun(settings, seed, schedule))).seconds.train;
  const slower = settings.quick
    ? undefined
    : medianRange(
        settings.seeds.map((seed) => readSeconds('random', seed) / readSeconds('dynamic', seed)),
      );
  return {
    series,
    fixed: divide('static', 'dynamic'),
    fixedOverReset: divide('static', 'reset'),
    random: divide('random', 'dynamic'),
    reset: divide('random', 'reset'),
    slower,
  };
}

/** The caption text that compares the ways to keep many simultaneous updates from diverging. */
function describeLargePhases({
  safe,
  bold,
  damped,
}: Readonly<Record<'safe' | 'bold' | 'damped', LargePhaseResult>>) {
  const medianUpdates = ({ curves }: LargePhaseResult) => medianRange(curves.map(last)).middle;
  const worst = `, to ${powerText(bold.worst / 100)} times the initial objective`;
  return (
    `With those priorities and undamped (${undamped}), ${largePhase} parallel updates diverge without the filter (${noFilter.join(' ')}) in ` +
    `${bold.diverged} of ${bold.curves.length} runs${bold.diverged > 0 ? worst : ''}; with it in ${safe.diverged}. ` +
    `Damping alone, the default, diverges in ${damped.diverged}, and needs ` +
    `${(medianUpdates(damped) / medianUpdates(safe)).toFixed(1)} times the updates of the filter.`
  );
}

function draw(settings: ReportSettings, results: Results): Drawing {
  const { series, fixed, fixedOverReset, random, reset, slower } = compare(settings, results);
  const [safe, bold, damped] = (['filtered', 'unfiltered', 'damped'] as const).map((variant) =>
    collectLargePhase(settings, results, variant),
  ) as [LargePhaseResult, LargePhaseResult, LargePhaseResult];
  const variables = countVariables(results, scheduled(settings, settings.seeds[0]!, 'dynamic'));
  const text = (value: number) => value.toFixed(1);
  /** Axes for these runs; `to`: the largest gap. */
  const axesFor = (runs: readonly Curve[], to: number) => ({
    x: {
      label: 'updates, thousands',
      scale: linearScale({ from: 0, to: maxBy(runs.map(last)) }),
    },
    y: {
      label: 'duality gap, % of the initial objective',
      scale: logScale({ from: 0.01, to }),
    },
  });
  const level = {
    at: 100 * chooseTolerance(settings),
    name: 'tolerance',
    side: 'above',
  } as const;
  return {
    finding: `A random schedule needs ${text(random.middle)} times the updates of a dynamic one`,
    detail:
      `Median and range over seeds: ${formatMedianRange(random, text)}; for a static schedule, ${formatMedianRange(fixed, text)}. ` +
      (slower
        ? `In real time a random one takes ${formatMedianRange(slower, text)} times as long. `
        : '') +
      `All have the filter. If the priorities are also reset from the full gradient of each gap check, as by default, ` +
      `a random schedule needs ${formatMedianRange(reset, text)} times the updates: that further gain is not the paper's. ` +
      `A duality gap check reads all ${variables.toLocaleString('en-US')} words, and is counted as an update of each. ` +
      describeLargePhases({ safe, bold, damped }),
    holds:
      Math.min(random.low, reset.low, fixedOverReset.low) >= minUpdateRatio &&
      fixed.low > 1 &&
      safe.diverged === 0 &&
      bold.diverged > 0,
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
        title: `${largePhase} at once`,
        ...axesFor(safe.curves, 10_000),
        series: [
          { name: 'with the filter', style: 2, runs: safe.curves, diverged: safe.diverged > 0 },
          { name: 'without the filter', style: 4, runs: bold.curves, diverged: bold.diverged > 0 },
        ],
        level,
      }),
    ],
  };
}

export function updatesBySchedule(settings: ReportSettings): Figure {
  const few = { ...settings, seeds: settings.seeds.slice(0, settings.quick ? 1 : 3) };
  return {
    id: 'schedules',
    rule:
      `with every seed, a random schedule needs at least ${minUpdateRatio} times the updates of either dynamic one, a static one ` +
      `more than the dynamic one and ${minUpdateRatio} times those with full gradients, and undamped updates ` +
      'diverge only without the filter',
    measure: 'counts',
    claim:
      'Prioritizing variables that still change saves updates; correlated variables must not be updated in parallel.',
    method:
      'Lasso on 6,720 speech excerpts, predicting the year from the words. Each variable is updated independently.',
    varied: `--schedule static and random; --priority; --phase-size ${largePhase}; seeds ${seedsText(few.seeds)}`,
    runs: [
      ...scheduleNames.flatMap((name) =>
        listSeeds(few, name).map((seed) => scheduled(few, seed, name)),
      ),
      ...few.seeds.flatMap((seed) =>
        (['filtered', 'unfiltered', 'damped'] as const).map((variant) =>
          largePhaseRun(few, seed, variant),
        ),
      ),
      ...(settings.quick ? [] : few.seeds).flatMap((seed) => [
        timedRun(few, seed, 'dynamic'),
        timedRun(few, seed, 'random'),
      ]),
    ],
    draw: (results) => draw(few, results),
  };
}
