// Simulations that several figures share: the same training on four hosts, once without disturbances, and once
// while one host after the other stalls.
import { splitArgs, type ReportSettings, type SeriesStyle } from '../figure.ts';
import type { Run } from '../run.ts';
import { income } from './trainings.ts';

export const scenes = [
  { id: 'calm', name: 'no stragglers', options: [] },
  {
    id: 'stalls',
    name: 'one host at a time stalls, half of the time',
    options: ['--straggler', 'transient:4clocks:50%'],
  },
] as const;
export type Scene = (typeof scenes)[number];

/** Clocks that reads may lag, with ssp and essp. */
export const staleness = 8;

export const policies = [
  { name: 'bsp', consistency: 'bsp', style: 0 },
  { name: `ssp, s = ${staleness}`, consistency: 'ssp', style: 1 },
  { name: `essp, s = ${staleness}`, consistency: 'essp', style: 2 },
] as const satisfies readonly { name: string; consistency: string; style: SeriesStyle }[];

/** The run that simulates one training under bsp, ssp and essp. */
export function simulation(settings: ReportSettings, scene: Scene, seed: number): Run {
  return {
    args: [
      ...splitArgs('simulate --hosts 4 --push 5ms --latency 1ms'),
      ...scene.options,
      ...splitArgs(`--sim-seed ${seed} --only bsp,ssp:${staleness},essp:${staleness} -- train`),
      ...income.job(settings),
      ...income.steps,
      ...splitArgs(`--random-state ${seed} --audit`),
    ],
    label: `simulated hosts, ${scene.name}, seed ${seed}`,
    cost: 2 * income.cost,
  };
}

/** The simulations for all scenes and seeds, starting with the scene with stalls. */
export const simulations = (settings: ReportSettings): readonly Run[] =>
  [...scenes].reverse().flatMap((scene) => {
    return settings.seeds.map((seed) => simulation(settings, scene, seed));
  });
