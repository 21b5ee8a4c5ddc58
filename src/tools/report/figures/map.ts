// Time to get near the optimum with essp, relative to bsp, as a function of push time and message latency. In
// simulation it depends only on their ratio. Runs on real hosts place this machine on the map and check the simulation.
import { maxBy } from '../../../base/lists.ts';
import { logScale } from '../../../base/chart/scale.ts';
import type { SimulatedPolicy } from '../../../jobs/job.ts';
import { planeChart, type Band } from '../chart/plane.ts';
import {
  seedsText,
  splitArgs,
  type Datum,
  type Drawing,
  type ReportSettings,
  type Figure,
} from '../figure.ts';
import { findTrainResult, listPolicies, type Results, type Run } from '../run.ts';
import { medianRange, type MedianRange } from '../median-range.ts';
import { findConvergencePoint } from './reached.ts';
import { scenes, type Scene } from './simulated.ts';
import { readOptimum, optimumRun, listTrainings, type Training } from './trainings.ts';

/** Staleness bound in clocks: the default for four hosts. */
const staleness = 2;
/** Ratios of message latency to push time (1 ms), each with its value for --latency. */
const latencyRatios = [
  { ratio: 0.01, latency: '10us' },
  { ratio: 0.1, latency: '100us' },
  { ratio: 1, latency: '1ms' },
  { ratio: 10, latency: '10ms' },
  { ratio: 100, latency: '100ms' },
] as const;
type LatencyRatio = (typeof latencyRatios)[number];
const listLatencyRatios = ({ quick }: ReportSettings) =>
  quick ? latencyRatios.slice(1, 4) : latencyRatios;
/** Each training gets a map without stalls. One map with stalls is enough: stalls cost all models about the same. */
const listMaps = (settings: ReportSettings) => {
  const [baseline, stalls] = scenes;
  const trainings = listTrainings(settings);
  const all = trainings.map((training) => ({ training, scene: baseline as Scene }));
  return settings.quick ? all : [...all, { training: trainings[0]!, scene: stalls as Scene }];
};

/** Limits on essp's time relative to bsp: `gain` where latency is at least the push time, `loss` everywhere. */
const maxTimeRatio = { gain: 0.8, loss: 1.1 } as const;

function createSimulation(
  settings: ReportSettings,
  training: Training,
  {
    scene,
    price,
    seed,
  }: { readonly scene: Scene; readonly price: LatencyRatio; readonly seed: number },
): Run {
  const network = splitArgs(`simulate --hosts 4 --push 1ms --latency ${price.latency}`);
  const policies = splitArgs(`--sim-seed ${seed} --only bsp,essp:${staleness} -- train`);
  const job = [...training.job(settings), ...training.steps, '--random-state', String(seed)];
  return {
    args: [...network, ...scene.options, ...policies, ...job],
    label: `${training.name}, messages of ${price.latency}`,
    cost: training.cost,
  };
}

const realHosts = [1, 2, 2] as const;
const realPolicies = ['bsp', 'bsp', 'essp'] as const;

/** Three real runs: one host, two hosts with bsp, and two hosts with essp. */
function realRuns(
  settings: ReportSettings,
  { name, job, steps }: Training,
  seed: number,
): readonly Run[] {
  return realHosts.map((hosts, i) => {
    const policy = realPolicies[i]!;
    const lag = policy === 'essp' ? ['--staleness', String(staleness)] : [];
    const how = ['--threads', '1', '--random-state', String(seed), '--consistency', policy, ...lag];
    const train = ['train', ...job(settings), ...steps, ...how];
    return {
      args: hosts === 1 ? train : ['launch', '--local', String(hosts), '--', ...train],
      label: `${name}, ${hosts === 1 ? 'one real host' : `two real hosts, ${policy}`}`,
      cost: 1.5,
      timed: 'alone',
    };
  });
}

const realSeeds = ({ quick, seeds }: ReportSettings) => seeds.slice(0, quick ? 1 : 3);

/** A training's measured push time and latency in ms, and essp's training time relative to bsp. */
function readMeasurements(settings: ReportSettings, results: Results, training: Training) {
  const runs = realSeeds(settings).map((seed) => {
    const [one, bsp, essp] = realRuns(settings, training, seed).map((run) =>
      findTrainResult(results.of(run)),
    );
    const pushMs = (1000 * one!.seconds.train) / (2 * bsp!.clocks);
    // Each bsp clock waits for one round trip to the owners of the rows, so a message takes half of the wait.
    const messageMs = Math.max(0, (1000 * bsp!.seconds.train) / bsp!.clocks - pushMs) / 2;
    return { pushMs, messageMs, share: essp!.seconds.train / bsp!.seconds.train };
  });
  const median = (read: (run: (typeof runs)[number]) => number) =>
    medianRange(runs.map(read)).middle;
  return {
    pushMs: median((run) => run.pushMs),
    messageMs: median((run) => run.messageMs),
    share: median((run) => run.share),
  };
}

type RatioResult = {
  readonly price: LatencyRatio;
  readonly shares: readonly number[];
  readonly totalTimeRatio: MedianRange;
};

/** For each ratio and seed: essp's time to get near the optimum, relative to bsp. */
function collectRatios(
  settings: ReportSettings,
  results: Results,
  training: Training,
  scene: Scene,
) {
  const { near } = readOptimum(settings, results, training);
  const timeToOptimum = (row: SimulatedPolicy) =>
    findConvergencePoint(row, near, ({ seconds }) => seconds);
  return listLatencyRatios(settings).map((price): RatioResult => {
    const rows = settings.seeds.map((seed) =>
      listPolicies(results.of(createSimulation(settings, training, { scene, price, seed }))),
    );
    const shares = rows.map(([bsp, essp]) => {
      const time = timeToOptimum(bsp!);
      // If bsp itself never gets near the optimum, the seed must not count in favour of essp.
      return Number.isFinite(time) ? timeToOptimum(essp!) / time : Infinity;
    });
    // Both policies have the same number of clocks in the whole training: only their pace differs.
    const totalTimeRatio = medianRange(rows.map(([bsp, essp]) => essp!.seconds / bsp!.seconds));
    return { price, shares, totalTimeRatio };
  });
}

const text = (value: number) => (Number.isFinite(value) ? value.toFixed(2) : 'never');

function toBand({ price: { ratio }, shares }: RatioResult): Band {
  const { middle } = medianRange(shares);
  const strength = Math.min(1, Math.abs(Math.log2(Math.min(4, middle))) / 1.6);
  return { ratio, text: text(middle), look: middle < 1 ? 2 : 1, strength: 0.06 + 0.5 * strength };
}

/** essp's total training time relative to bsp at any ratio, interpolated between the simulated ratios. */
function interpolateRatio(ratios: readonly RatioResult[], ratio: number): number {
  const after = ratios.findIndex(({ price }) => price.ratio >= ratio);
  if (after <= 0) return ratios.at(after)!.totalTimeRatio.middle;
  const [low, high] = [ratios[after - 1]!, ratios[after]!];
  const share = Math.log(ratio / low.price.ratio) / Math.log(high.price.ratio / low.price.ratio);
  return (
    low.totalTimeRatio.middle + share * (high.totalTimeRatio.middle - low.totalTimeRatio.middle)
  );
}

const axis = () => logScale({ from: 0.01, to: 100 });

type ByRatio = readonly { readonly ratio: number; readonly share: number }[];

/** For each ratio: takes each training's median over the seeds, and returns the worst of these medians. */
const worstByRatio = (all: readonly (readonly RatioResult[])[]): ByRatio =>
  all[0]!.map(({ price: { ratio } }, i) => {
    return {
      ratio,
      share: maxBy(all, (ratios) => medianRange(ratios[i]!.shares).middle),
    };
  });

const formatRatios = (all: ByRatio) =>
  all.map(({ ratio, share }) => `${ratio}: ${text(share)}`).join(', ');

function draw(settings: ReportSettings, results: Results): Drawing {
  const maps = listMaps(settings).map(({ training, scene }) => {
    return { training, scene, seen: collectRatios(settings, results, training, scene) };
  });
  const filterScene = (id: Scene['id']) =>
    maps.flatMap(({ scene, seen }) => (scene.id === id ? [seen] : []));
  const [baseline, stalls] = [worstByRatio(filterScene('calm')), filterScene('stalls')[0]];
  const expensive = maxBy(baseline, ({ ratio, share }) => (ratio < 1 ? 0 : share));
  const greatest = maxBy(baseline, ({ share }) => share);
  const finding = Number.isFinite(expensive)
    ? `Where a message takes as long as a push or longer, stale reads need at most ${text(expensive)} of the time of bsp`
    : 'Stale reads do not always converge';
  const measured = listTrainings(settings).map((training, i) => {
    const point = readMeasurements(settings, results, training);
    const simulated = interpolateRatio(maps[i]!.seen, point.messageMs / point.pushMs);
    return { ...point, name: training.name, said: simulated };
  });
  const real = measured.map(
    ({ name, pushMs, messageMs, share, said }) =>
      `${name} ${text(share)}, simulated ${text(said)} (push ${text(pushMs)} ms, message ${text(messageMs)} ms)`,
  );
  return {
    finding,
    detail:
      `For each ratio of latency to push time, the worst job's time relative to bsp is ${formatRatios(baseline)}.` +
      `${stalls === undefined ? '' : ` While hosts stall, the first job needs ${formatRatios(worstByRatio([stalls]))}.`} ` +
      `Training time on two real hosts, relative to bsp: ${real.join('; ')}.`,
    holds: expensive <= maxTimeRatio.gain && greatest <= maxTimeRatio.loss,
    charts: maps.map(({ training: { name }, scene, seen }, i) => {
      const { pushMs: x, messageMs: y, share } = measured[i % measured.length]!;
      const isBaseline = scene.id === 'calm';
      const panel = {
        title: isBaseline ? name : `${name}, while hosts stall`,
        description: finding,
        x: { label: 'compute per clock, ms', scale: axis() },
        y: { label: 'network latency, ms', scale: axis() },
      };
      const simulations = seen.flatMap(({ price, shares }) =>
        shares.map((y, at): Datum => {
          return { chart: scene.name, series: name, seed: settings.seeds[at]!, x: price.ratio, y };
        }),
      );
      const real = { chart: 'real hosts', series: name, x: y / x, y: share };
      return {
        svg: planeChart(
          panel,
          seen.map(toBand),
          isBaseline ? [{ x, y, text: `real: ${text(share)}` }] : [],
        ),
        keys: [
          { name: 'stale reads are faster', look: 2, mark: 'bar' },
          { name: 'bsp is faster', look: 1, mark: 'bar' },
        ],
        data: [
          ...simulations.filter((one) => Number.isFinite(one.y)),
          ...(isBaseline ? [real] : []),
        ],
      };
    }),
  };
}

export function latencyMap(settings: ReportSettings): Figure {
  const { seeds } = settings;
  const trainings = listTrainings(settings);
  const latencies = listLatencyRatios(settings).map(({ latency }) => latency);
  return {
    id: 'map',
    claim: 'Stale reads help when network latency is comparable to compute time.',
    rule:
      `for every job, as the median over seeds, essp needs at most ${maxTimeRatio.gain} of the time of bsp wherever a message takes as ` +
      `long as a push or longer, and nowhere more than ${maxTimeRatio.loss}, when no host stalls`,
    measure: 'virtual time',
    method:
      'Time until the objective is within 0.1% of its optimum, essp relative to bsp. The axes are ' +
      'the compute time of one clock and the one-way network latency. Dots are measured on this machine.',
    varied:
      `--latency ${latencies.join(', ')}; ${trainings.length} jobs; seeds ${seedsText(seeds)} in --random-state and --sim-seed; ` +
      'one of them with --straggler, too',
    runs: [
      ...listMaps(settings).flatMap(({ training, scene }) =>
        listLatencyRatios(settings).flatMap((price) =>
          seeds.map((seed) => createSimulation(settings, training, { scene, price, seed })),
        ),
      ),
      ...trainings.map((training) => optimumRun(settings, training)),
      ...trainings.flatMap((training) =>
        realSeeds(settings).flatMap((seed) => realRuns(settings, training, seed)),
      ),
    ],
    draw: (results) => draw(settings, results),
  };
}
