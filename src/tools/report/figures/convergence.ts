// The objective of the global model against time and against clocks, for three policies, with and without
// stragglers (Ho et al. 2013, Dai et al. 2015).
import { maxBy, minBy } from '../../../base/lists.ts';
import type { SimulatedPolicy } from '../../../jobs/job.ts';
import { lineChart, type Series } from '../chart/lines.ts';
import { linearScale, logScale } from '../../../base/chart/scale.ts';
import { seedsText, type Drawing, type ReportSettings, type Figure } from '../figure.ts';
import { findPolicy, type Line, type Results } from '../run.ts';
import { medianRange, formatMedianRange, type MedianRange } from '../median-range.ts';
import { findConvergencePoint } from './reached.ts';
import { policies, scenes, simulation, simulations } from './simulated.ts';
import { income, readOptimum, optimumRun } from './trainings.ts';

type XAxis = {
  readonly id: 'time' | 'clocks';
  readonly label: string;
  readonly read: (moment: SimulatedPolicy['objectives'][number]) => number;
};
const time: XAxis = { id: 'time', label: 'virtual time, s', read: ({ seconds }) => seconds };
/** The mean clock of all workers, not the clock of the slowest: updates of the workers that are ahead count, too. */
const clocks: XAxis = {
  id: 'clocks',
  label: 'mean clocks per worker',
  read: ({ clocksMean }) => clocksMean,
};

/** The simulation of a seed. */
type SeedRun = { readonly seed: number; readonly lines: readonly Line[] };
type Compared = { readonly ssp: MedianRange; readonly essp: MedianRange };

/** Time or clocks until a policy comes near the optimum, relative to bsp, over all seeds. */
function shares(seedRuns: readonly SeedRun[], near: number, { read: readX }: XAxis): Compared {
  const ratio = (consistency: 'ssp' | 'essp') =>
    medianRange(
      seedRuns.map(({ lines }) => {
        const reached = (name: string) =>
          findConvergencePoint(findPolicy(lines, name), near, readX);
        return reached(consistency) / reached('bsp');
      }),
    );
  return { ssp: ratio('ssp'), essp: ratio('essp') };
}

/** Each policy's curves of the objective minus its optimum, `optimum`. */
function buildSeries(
  seedRuns: readonly SeedRun[],
  optimum: number,
  xAxis: XAxis,
): readonly Series[] {
  return policies.map(({ name, consistency, style }) => {
    const runs = seedRuns.map(({ seed, lines }) => {
      const points = findPolicy(lines, consistency).objectives.map((moment) => {
        return { x: xAxis.read(moment), y: Math.max(1e-5, moment.objective - optimum) };
      });
      return { seed, points };
    });
    return { name, style, runs };
  });
}

const factor = (range: MedianRange) =>
  formatMedianRange(range, (value) => (Number.isFinite(value) ? value.toFixed(2) : 'never'));

/** The claim holds if essp's time and clocks, relative to bsp, are within these limits. */
const maxRatio = {
  time: { stalls: 0.8, baseline: 1.05 },
  clocks: { stalls: 1.1, baseline: 1.1 },
} as const;

function describeFinding(
  { id }: XAxis,
  baseline: Compared,
  stalls: Compared,
): Omit<Drawing, 'charts'> {
  const both = (name: 'ssp' | 'essp') =>
    `${factor(stalls[name])} while hosts stall, and ${factor(baseline[name])} when none does`;
  const detail =
    `Ratio of essp to bsp in the ${id} needed to get within 0.1% of the optimum: ` +
    `${both('essp')}. With ssp it is ${both('ssp')}.`;
  const [whileStalling, greatest] = [
    stalls.essp.middle,
    Math.max(baseline.essp.middle, stalls.essp.middle),
  ];
  if (!Number.isFinite(greatest)) {
    return { detail, finding: 'essp does not converge', holds: false };
  }
  const finding =
    id === 'time'
      ? `When hosts stall, essp converges in ${whileStalling.toFixed(2)} of the time of bsp`
      : `To converge, essp needs at most ${greatest.toFixed(2)} times the clocks of bsp`;
  const holds =
    whileStalling <= maxRatio[id].stalls && baseline.essp.middle <= maxRatio[id].baseline;
  return { detail, finding, holds };
}

function draw(settings: ReportSettings, xAxis: XAxis, results: Results): Drawing {
  const { least: optimum, near } = readOptimum(settings, results, income);
  const seedRuns = scenes.map((scene) =>
    settings.seeds.map((seed): SeedRun => {
      return { seed, lines: results.of(simulation(settings, scene, seed)) };
    }),
  );
  const series = seedRuns.map((sceneRuns) => buildSeries(sceneRuns, optimum, xAxis));
  const all = series.flat().flatMap(({ runs }) => runs.flatMap(({ points }) => points));
  const axes = {
    x: {
      label: xAxis.label,
      scale: linearScale({ from: 0, to: maxBy(all, ({ x }) => x), ticks: 6 }),
    },
    y: {
      label: 'suboptimality',
      scale: logScale({ from: 0.6 * minBy(all, ({ y }) => y), to: 0.5 }),
    },
  };
  const level = { at: near - optimum, name: 'convergence threshold', side: 'below' } as const;
  const [baseline, stalls] = seedRuns.map((sceneRuns) => shares(sceneRuns, near, xAxis)) as [
    Compared,
    Compared,
  ];
  return {
    ...describeFinding(xAxis, baseline, stalls),
    charts: scenes.map(({ name }, i) =>
      lineChart({ id: name, title: name, ...axes, series: series[i]!, level }),
    ),
  };
}

const common = (settings: ReportSettings, xAxis: XAxis) => ({
  id: xAxis.id,
  rule:
    `essp needs at most ${maxRatio[xAxis.id].stalls} of the ${xAxis.id} of bsp while hosts stall, and ` +
    `${maxRatio[xAxis.id].baseline} when none does, as the median over seeds`,
  varied: `seeds ${seedsText(settings.seeds)} in --random-state and --sim-seed; without --straggler`,
  runs: [...simulations(settings), optimumRun(settings, income)],
  draw: (results: Results) => draw(settings, xAxis, results),
});

export const convergenceInTime = (settings: ReportSettings): Figure => ({
  ...common(settings, time),
  claim: 'Bounded staleness hides stragglers: the same model in less time.',
  measure: 'virtual time',
  method:
    'Logistic regression by SGD on four simulated hosts: real data and updates, virtual time. A push takes five times as ' +
    'long as a message. The objective is evaluated on the server shards, off the clock.',
});

export const convergenceInClocks = (settings: ReportSettings): Figure => ({
  ...common(settings, clocks),
  claim: 'Staleness costs little: a clock with stale reads makes nearly as much progress.',
  measure: 'counts',
  method: 'The same runs, plotted against the mean number of clocks per worker.',
});
