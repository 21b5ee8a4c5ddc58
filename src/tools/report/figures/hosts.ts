// Training time against the number of hosts. The hosts are simulated, so there can be many, with real data and
// updates (Ho et al. 2013).
import { lastItem } from '../../../base/assert.ts';
import { lineChart, type Series } from '../chart/lines.ts';
import { logarithmic } from '../../../base/chart/scale.ts';
import { seedsText, words, type Drawn, type Extent, type Figure, type Look } from '../figure.ts';
import { policyIn, type Results, type Run } from '../run.ts';
import { spreadOf, spreadText } from '../spread.ts';
import { scenes, type Scene } from './simulated.ts';

const partitions = 64;
/** Step size at which both policies converge well: the default is three times as large. */
const calmRate = 1;
/** Speed-up that essp must reach: `calm` × the number of hosts without stalls, `stalls` × bsp's speed-up with them. */
const least = { calm: 0.7, stalls: 1.25 } as const;
const policies = [
  { name: 'bsp', consistency: 'bsp', look: 0 },
  { name: 'essp, s = 8', consistency: 'essp', look: 2 },
] as const satisfies readonly { name: string; consistency: string; look: Look }[];

const sizesOf = ({ quick }: Extent) => (quick ? [2, 8] : [2, 4, 8, 16]);

/** The calm scene needs only one seed: stalls are the only source of randomness in the time. */
const seedsOf = ({ seeds }: Extent, { id }: Scene) => seeds.slice(0, id === 'calm' ? 1 : 3);

function runOf({ data }: Extent, scene: Scene, hosts: number, seed: number): Run {
  const cluster = [...words(`--hosts ${hosts} --latency 1ms`), ...scene.options];
  const steps = `--solver sgd --batch-size 1024 --passes 1 --learning-rate ${calmRate}`;
  return {
    args: [
      'simulate',
      ...cluster,
      ...words(`--sim-seed ${seed} --only bsp,essp:8 -- train mlr`),
      data('a9a.gz'),
      ...words(`${steps} --partitions ${partitions}`),
    ],
    label: `${hosts} simulated hosts, ${scene.name}`,
    cost: hosts / 2,
  };
}

function draw(extent: Extent, results: Results): Drawn {
  const sizes = sizesOf(extent);
  const secondsOf = (scene: Scene, consistency: string, hosts: number, seed: number) =>
    policyIn(results.of(runOf(extent, scene, hosts, seed)), consistency).seconds;
  // Estimates the time of one host as twice the time of two hosts: without stalls, two hosts hardly wait.
  const unit = 2 * secondsOf(scenes[0], 'bsp', sizes[0]!, extent.seeds[0]!);
  const series = scenes.map((scene) =>
    policies.map(({ name, consistency, look }): Series => {
      const runs = seedsOf(extent, scene).map((seed) => {
        const points = sizes.map((x) => ({ x, y: unit / secondsOf(scene, consistency, x, seed) }));
        return { seed, points };
      });
      return { name, look, runs };
    }),
  );
  const [calm, stalls] = series.map((own) => {
    const [bsp, essp] = own.map(({ runs }) => spreadOf(runs.map(({ points }) => points.at(-1)!.y)));
    return { bsp: bsp!, essp: essp! };
  });
  const most = lastItem(sizes);
  const text = (value: number) => value.toFixed(1);
  const perfect: Series = {
    name: 'perfect',
    look: 3,
    runs: [{ points: sizes.map((x) => ({ x, y: x })) }],
    isGuide: true,
  };
  return {
    finding:
      `When hosts stall, ${most} do the work of ${text(stalls!.essp.middle)} with essp, not of ` +
      `${text(stalls!.bsp.middle)} as with bsp`,
    detail:
      `Over the seeds it is ${spreadText(stalls!.essp, text)} and ${spreadText(stalls!.bsp, text)}; when none ` +
      `stalls, ${text(calm!.essp.middle)} and ${text(calm!.bsp.middle)}. Two hosts with bsp that never stall ` +
      `count as two. Every host has its share of ${partitions} partitions, and pushes them one by one.`,
    isShown:
      calm!.essp.middle >= least.calm * most &&
      stalls!.essp.middle >= least.stalls * stalls!.bsp.middle,
    charts: scenes.map(({ name }, i) =>
      lineChart({
        id: name,
        title: name,
        x: { label: 'simulated hosts', scale: logarithmic({ from: 2, to: most }, sizes) },
        y: {
          label: 'speed-up, in hosts',
          scale: logarithmic({ from: 1, to: most }, [1, ...sizes]),
        },
        series: [perfect, ...series[i]!],
      }),
    ),
  };
}

export function speedByHosts(extent: Extent): Figure {
  const sizes = sizesOf(extent);
  const few = extent.seeds.slice(0, 3);
  return {
    id: 'hosts',
    draw: (results) => draw(extent, results),
    rule:
      `with essp the largest number of hosts does at least ${least.calm} of the work that it could when none ` +
      `stalls, and ${least.stalls} times that of bsp while some do`,
    measure: 'virtual time',
    claim: 'More hosts finish sooner, and stale reads keep that true when some of them stall.',
    method: 'The same training of the same partitions on more and more simulated hosts.',
    varied: `--hosts ${sizes.join(', ')}; seeds ${seedsText(few)} in --sim-seed; without --straggler, seed ${few[0]}`,
    runs: scenes
      .flatMap((scene) =>
        sizes.flatMap((hosts) =>
          [...seedsOf(extent, scene)].reverse().map((seed) => runOf(extent, scene, hosts, seed)),
        ),
      )
      .reverse(),
  };
}
