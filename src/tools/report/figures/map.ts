// Time to get near the optimum with essp, relative to bsp, as a function of push time and message latency. In
// simulation it depends only on their ratio. Runs on real hosts place this machine on the map and check the simulation.
import { logarithmic } from '../../../base/chart/scale.ts';
import type { SimulatedPolicy } from '../../../jobs/job.ts';
import { planeChart, type Band } from '../chart/plane.ts';
import { seedsText, words, type Datum, type Drawn, type Extent, type Figure } from '../figure.ts';
import { doneOf, policiesOf, type Results, type Run } from '../run.ts';
import { spreadOf, type Spread } from '../spread.ts';
import { reachedAt } from './reached.ts';
import { scenes, type Scene } from './simulated.ts';
import { optimumOf, optimumRun, trainingsOf, type Training } from './trainings.ts';

/** Staleness bound in clocks: the default for four hosts. */
const staleness = 2;
/** Ratios of message latency to push time (1 ms), each with its value for --latency. */
const prices = [
  { ratio: 0.01, latency: '10us' },
  { ratio: 0.1, latency: '100us' },
  { ratio: 1, latency: '1ms' },
  { ratio: 10, latency: '10ms' },
  { ratio: 100, latency: '100ms' },
] as const;
type Price = (typeof prices)[number];
const pricesOf = ({ quick }: Extent) => (quick ? prices.slice(1, 4) : prices);
/** Each training gets a map without stalls. One map with stalls is enough: stalls cost all models about the same. */
const mapsOf = (extent: Extent) => {
  const [calm, stalls] = scenes;
  const trainings = trainingsOf(extent);
  const all = trainings.map((training) => ({ training, scene: calm as Scene }));
  return extent.quick ? all : [...all, { training: trainings[0]!, scene: stalls as Scene }];
};

/** Limits on essp's time relative to bsp: `gain` where latency is at least the push time, `loss` everywhere. */
const most = { gain: 0.8, loss: 1.1 } as const;

function simulated(
  extent: Extent,
  training: Training,
  { scene, price, seed }: { readonly scene: Scene; readonly price: Price; readonly seed: number },
): Run {
  const network = words(`simulate --hosts 4 --push 1ms --latency ${price.latency}`);
  const policies = words(`--sim-seed ${seed} --only bsp,essp:${staleness} -- train`);
  const job = [...training.job(extent), ...training.steps, '--seed', String(seed)];
  return {
    args: [...network, ...scene.options, ...policies, ...job],
    label: `${training.name}, messages of ${price.latency}`,
    cost: training.cost,
  };
}

const realHosts = [1, 2, 2] as const;
const realPolicies = ['bsp', 'bsp', 'essp'] as const;

/** Three real runs: one host, two hosts with bsp, and two hosts with essp. */
function realRuns(extent: Extent, { name, job, steps }: Training, seed: number): readonly Run[] {
  return realHosts.map((hosts, i) => {
    const policy = realPolicies[i]!;
    const lag = policy === 'essp' ? ['--staleness', String(staleness)] : [];
    const how = ['--threads', '1', '--seed', String(seed), '--consistency', policy, ...lag];
    const train = ['train', ...job(extent), ...steps, ...how];
    return {
      args: hosts === 1 ? train : ['launch', '--local', String(hosts), '--', ...train],
      label: `${name}, ${hosts === 1 ? 'one real host' : `two real hosts, ${policy}`}`,
      cost: 1.5,
      timed: 'alone',
    };
  });
}

const realSeeds = ({ quick, seeds }: Extent) => seeds.slice(0, quick ? 1 : 3);

/** A training's measured push time and latency in ms, and essp's training time relative to bsp. */
function measuredOf(extent: Extent, results: Results, training: Training) {
  const runs = realSeeds(extent).map((seed) => {
    const [one, bsp, essp] = realRuns(extent, training, seed).map((run) => doneOf(results.of(run)));
    const pushMs = (1000 * one!.seconds.train) / (2 * bsp!.clocks);
    // Each bsp clock waits for one round trip to the owners of the rows, so a message takes half of the wait.
    const messageMs = Math.max(0, (1000 * bsp!.seconds.train) / bsp!.clocks - pushMs) / 2;
    return { pushMs, messageMs, share: essp!.seconds.train / bsp!.seconds.train };
  });
  const middle = (of: (run: (typeof runs)[number]) => number) => spreadOf(runs.map(of)).middle;
  return {
    pushMs: middle((run) => run.pushMs),
    messageMs: middle((run) => run.messageMs),
    share: middle((run) => run.share),
  };
}

type Seen = { readonly price: Price; readonly shares: readonly number[]; readonly all: Spread };

/** For each ratio and seed: essp's time to get near the optimum, relative to bsp. */
function seenOf(extent: Extent, results: Results, training: Training, scene: Scene) {
  const { near } = optimumOf(extent, results, training);
  const timeOf = (row: SimulatedPolicy) => reachedAt(row, near, ({ seconds }) => seconds);
  return pricesOf(extent).map((price): Seen => {
    const rows = extent.seeds.map((seed) =>
      policiesOf(results.of(simulated(extent, training, { scene, price, seed }))),
    );
    const shares = rows.map(([bsp, essp]) => {
      const time = timeOf(bsp!);
      // If bsp itself never gets near the optimum, the seed must not count in favour of essp.
      return Number.isFinite(time) ? timeOf(essp!) / time : Infinity;
    });
    // Both policies have the same number of clocks in the whole training: only their pace differs.
    const all = spreadOf(rows.map(([bsp, essp]) => essp!.seconds / bsp!.seconds));
    return { price, shares, all };
  });
}

const text = (value: number) => (Number.isFinite(value) ? value.toFixed(2) : 'never');

function bandOf({ price: { ratio }, shares }: Seen): Band {
  const { middle } = spreadOf(shares);
  const strength = Math.min(1, Math.abs(Math.log2(Math.min(4, middle))) / 1.6);
  return { ratio, text: text(middle), look: middle < 1 ? 2 : 1, strength: 0.06 + 0.5 * strength };
}

/** essp's total training time relative to bsp at any ratio, interpolated between the simulated ratios. */
function paceAt(seen: readonly Seen[], ratio: number): number {
  const after = seen.findIndex(({ price }) => price.ratio >= ratio);
  if (after <= 0) return seen.at(after)!.all.middle;
  const [low, high] = [seen[after - 1]!, seen[after]!];
  const share = Math.log(ratio / low.price.ratio) / Math.log(high.price.ratio / low.price.ratio);
  return low.all.middle + share * (high.all.middle - low.all.middle);
}

const axis = () => logarithmic({ from: 0.01, to: 100 });

type ByRatio = readonly { readonly ratio: number; readonly share: number }[];

/** For each ratio: takes each training's median over the seeds, and returns the worst of these medians. */
const worstOf = (all: readonly (readonly Seen[])[]): ByRatio =>
  all[0]!.map(({ price: { ratio } }, i) => {
    return { ratio, share: Math.max(...all.map((seen) => spreadOf(seen[i]!.shares).middle)) };
  });

const listed = (all: ByRatio) =>
  all.map(({ ratio, share }) => `${ratio}: ${text(share)}`).join(', ');

function draw(extent: Extent, results: Results): Drawn {
  const maps = mapsOf(extent).map(({ training, scene }) => {
    return { training, scene, seen: seenOf(extent, results, training, scene) };
  });
  const of = (id: Scene['id']) =>
    maps.flatMap(({ scene, seen }) => (scene.id === id ? [seen] : []));
  const [calm, stalls] = [worstOf(of('calm')), of('stalls')[0]];
  const expensive = Math.max(...calm.map(({ ratio, share }) => (ratio < 1 ? 0 : share)));
  const greatest = Math.max(...calm.map(({ share }) => share));
  const finding = Number.isFinite(expensive)
    ? `Where a message takes as long as a push or longer, stale reads need at most ${text(expensive)} of the time of bsp`
    : 'Stale reads do not always come near the optimum';
  const measured = trainingsOf(extent).map((training, i) => {
    const place = measuredOf(extent, results, training);
    const said = paceAt(maps[i]!.seen, place.messageMs / place.pushMs);
    return { ...place, name: training.name, said };
  });
  const real = measured.map(
    ({ name, pushMs, messageMs, share, said }) =>
      `${name} ${text(share)}, simulated ${text(said)} (push ${text(pushMs)} ms, message ${text(messageMs)} ms)`,
  );
  return {
    finding,
    detail:
      `For each ratio of latency to push time, the worst training's time relative to bsp is ${listed(calm)}.` +
      `${stalls === undefined ? '' : ` While hosts stall, the first training needs ${listed(worstOf([stalls]))}.`} ` +
      `Two real hosts took this share of the time of bsp for a whole training: ${real.join('; ')}.`,
    isShown: expensive <= most.gain && greatest <= most.loss,
    charts: maps.map(({ training: { name }, scene, seen }, i) => {
      const { pushMs: x, messageMs: y, share } = measured[i % measured.length]!;
      const isCalm = scene.id === 'calm';
      const panel = {
        title: isCalm ? name : `${name}, while hosts stall`,
        says: finding,
        x: { label: 'a push, ms', scale: axis() },
        y: { label: 'a message, ms', scale: axis() },
      };
      const simulations = seen.flatMap(({ price, shares }) =>
        shares.map((y, at): Datum => {
          return { chart: scene.name, series: name, seed: extent.seeds[at]!, x: price.ratio, y };
        }),
      );
      const real = { chart: 'real hosts', series: name, x: y / x, y: share };
      return {
        svg: planeChart(
          panel,
          seen.map(bandOf),
          isCalm ? [{ x, y, text: `real: ${text(share)}` }] : [],
        ),
        keys: [
          { name: 'stale reads are faster', look: 2, mark: 'bar' },
          { name: 'bsp is faster', look: 1, mark: 'bar' },
        ],
        data: [...simulations.filter((one) => Number.isFinite(one.y)), ...(isCalm ? [real] : [])],
      };
    }),
  };
}

export function mapOfPrices(extent: Extent): Figure {
  const { seeds } = extent;
  const trainings = trainingsOf(extent);
  const latencies = pricesOf(extent).map(({ latency }) => latency);
  return {
    id: 'map',
    claim: 'Stale reads pay where the network is not much cheaper than computing.',
    rule:
      `with each training, in the median of the seeds, essp needs at most ${most.gain} of the time of bsp wherever a message takes as ` +
      `long as a push or longer, and nowhere more than ${most.loss}, when no host stalls`,
    measure: 'virtual time',
    method:
      'Time until the objective is within 0.1 % of its optimum, essp relative to bsp. The axes are ' +
      'the compute time of one clock and the one-way network latency. Dots are measured on this machine.',
    varied:
      `--latency ${latencies.join(', ')}; ${trainings.length} trainings; seeds ${seedsText(seeds)} in --seed and --sim-seed; ` +
      'one of them with --straggler, too',
    runs: [
      ...mapsOf(extent).flatMap(({ training, scene }) =>
        pricesOf(extent).flatMap((price) =>
          seeds.map((seed) => simulated(extent, training, { scene, price, seed })),
        ),
      ),
      ...trainings.map((training) => optimumRun(extent, training)),
      ...trainings.flatMap((training) =>
        realSeeds(extent).flatMap((seed) => realRuns(extent, training, seed)),
      ),
    ],
    draw: (results) => draw(extent, results),
  };
}
