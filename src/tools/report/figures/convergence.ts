// The objective of the global model against time and against clocks, for three policies, with and without
// stragglers (Ho et al. 2013, Dai et al. 2015).
import type { SimulatedPolicy } from '../../../jobs/job.ts';
import { lineChart, type Series } from '../chart/lines.ts';
import { linear, logarithmic } from '../../../base/chart/scale.ts';
import { seedsText, type Drawn, type Extent, type Figure } from '../figure.ts';
import { policyIn, type Line, type Results } from '../run.ts';
import { spreadOf, spreadText, type Spread } from '../spread.ts';
import { reachedAt } from './reached.ts';
import { policies, scenes, simulation, simulations } from './simulated.ts';
import { income, optimumOf, optimumRun } from './trainings.ts';

type Against = {
  readonly id: 'time' | 'clocks';
  readonly label: string;
  readonly of: (moment: SimulatedPolicy['objectives'][number]) => number;
};
const time: Against = { id: 'time', label: 'virtual time, s', of: ({ seconds }) => seconds };
/** The mean clock of all workers, not the clock of the slowest: updates of the workers that are ahead count, too. */
const clocks: Against = {
  id: 'clocks',
  label: 'clocks, on average over the workers',
  of: ({ clocksMean }) => clocksMean,
};

/** The simulation of a seed. */
type Seen = { readonly seed: number; readonly lines: readonly Line[] };
type Compared = { readonly ssp: Spread; readonly essp: Spread };

/** Time or clocks until a policy comes near the optimum, relative to bsp, over all seeds. */
function shares(seen: readonly Seen[], near: number, { of: placeOf }: Against): Compared {
  const of = (consistency: 'ssp' | 'essp') =>
    spreadOf(
      seen.map(({ lines }) => {
        const reached = (name: string) => reachedAt(policyIn(lines, name), near, placeOf);
        return reached(consistency) / reached('bsp');
      }),
    );
  return { ssp: of('ssp'), essp: of('essp') };
}

/** Each policy's curves of the objective minus its optimum, `least`. */
function seriesOf(seen: readonly Seen[], least: number, against: Against): readonly Series[] {
  return policies.map(({ name, consistency, look }) => {
    const runs = seen.map(({ seed, lines }) => {
      const points = policyIn(lines, consistency).objectives.map((moment) => {
        return { x: against.of(moment), y: Math.max(1e-5, moment.objective - least) };
      });
      return { seed, points };
    });
    return { name, look, runs };
  });
}

const factor = (spread: Spread) =>
  spreadText(spread, (value) => (Number.isFinite(value) ? value.toFixed(2) : 'never'));

/** The claim holds if essp's time and clocks, relative to bsp, are within these limits. */
const most = { time: { stalls: 0.8, calm: 1.05 }, clocks: { stalls: 1.1, calm: 1.1 } } as const;

function findingOf({ id }: Against, calm: Compared, stalls: Compared): Omit<Drawn, 'charts'> {
  const both = (name: 'ssp' | 'essp') =>
    `${factor(stalls[name])} while hosts stall, and ${factor(calm[name])} when none does`;
  const detail =
    `Until the objective is within 0.1 % of the optimum, essp needs this share of the ${id} of bsp: ` +
    `${both('essp')}. With ssp it is ${both('ssp')}.`;
  const [whileStalling, greatest] = [
    stalls.essp.middle,
    Math.max(calm.essp.middle, stalls.essp.middle),
  ];
  if (!Number.isFinite(greatest)) {
    return { detail, finding: 'The model of essp does not come near the optimum', isShown: false };
  }
  const finding =
    id === 'time'
      ? `When hosts stall, essp is near the optimum after ${whileStalling.toFixed(2)} of the time of bsp`
      : `To come near the optimum, essp needs at most ${greatest.toFixed(2)} times the clocks of bsp`;
  const isShown = whileStalling <= most[id].stalls && calm.essp.middle <= most[id].calm;
  return { detail, finding, isShown };
}

function draw(extent: Extent, against: Against, results: Results): Drawn {
  const { least, near } = optimumOf(extent, results, income);
  const seen = scenes.map((scene) =>
    extent.seeds.map((seed): Seen => {
      return { seed, lines: results.of(simulation(extent, scene, seed)) };
    }),
  );
  const series = seen.map((own) => seriesOf(own, least, against));
  const all = series.flat().flatMap(({ runs }) => runs.flatMap(({ points }) => points));
  const axes = {
    x: {
      label: against.label,
      scale: linear({ from: 0, to: Math.max(...all.map(({ x }) => x)), ticks: 6 }),
    },
    y: {
      label: 'objective above the optimum',
      scale: logarithmic({ from: 0.6 * Math.min(...all.map(({ y }) => y)), to: 0.5 }),
    },
  };
  const level = { at: near - least, name: 'near the optimum', side: 'below' } as const;
  const [calm, stalls] = seen.map((own) => shares(own, near, against)) as [Compared, Compared];
  return {
    ...findingOf(against, calm, stalls),
    charts: scenes.map(({ name }, i) =>
      lineChart({ id: name, title: name, ...axes, series: series[i]!, level }),
    ),
  };
}

const common = (extent: Extent, against: Against) => ({
  id: against.id,
  rule:
    `essp needs at most ${most[against.id].stalls} of the ${against.id} of bsp while hosts stall, and ` +
    `${most[against.id].calm} when none does, in the median of the seeds`,
  varied: `seeds ${seedsText(extent.seeds)} in --seed and --sim-seed; without --straggler`,
  runs: [...simulations(extent), optimumRun(extent, income)],
  draw: (results: Results) => draw(extent, against, results),
});

export const convergenceInTime = (extent: Extent): Figure => ({
  ...common(extent, time),
  claim: 'Bounded staleness hides stragglers: the same model in less time.',
  measure: 'virtual time',
  method:
    'Logistic regression by SGD on four simulated hosts: real data and updates, virtual time. A push takes five times as ' +
    'long as a message. The model is what the owners of its rows have, judged outside of that time.',
});

export const convergenceInClocks = (extent: Extent): Figure => ({
  ...common(extent, clocks),
  claim: 'What it costs is small: a clock with stale reads is worth nearly as much.',
  measure: 'counts',
  method: 'The same runs, by the clocks that their workers have finished on average.',
});
