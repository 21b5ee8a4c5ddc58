// Training time against the number of hosts. The hosts are simulated, so there can be many, with real data and
// updates (Ho et al. 2013).
import { lastItem } from '../../../base/assert.ts';
import { lineChart, type Series } from '../chart/lines.ts';
import { logScale } from '../../../base/chart/scale.ts';
import {
  seedsText,
  splitArgs,
  type Drawing,
  type ReportSettings,
  type Figure,
  type SeriesStyle,
} from '../figure.ts';
import { findPolicy, type Results, type Run } from '../run.ts';
import { medianRange, formatMedianRange } from '../median-range.ts';
import { scenes, type Scene } from './simulated.ts';

const partitions = 64;
/** Step size at which both policies converge well: the default is three times as large. */
const baselineRate = 1;
/** Speed-up that essp must reach: `baseline` × the number of hosts without stalls, `stalls` × bsp's speed-up with them. */
const minSpeedUp = { baseline: 0.7, stalls: 1.25 } as const;
const policies = [
  { name: 'bsp', consistency: 'bsp', style: 0 },
  { name: 'essp, s = 8', consistency: 'essp', style: 2 },
] as const satisfies readonly { name: string; consistency: string; style: SeriesStyle }[];

const listHostCounts = ({ quick }: ReportSettings) => (quick ? [2, 8] : [2, 4, 8, 16]);

/** The scene without stalls needs only one seed: stalls are the only source of randomness in the time. */
const listSeeds = ({ seeds }: ReportSettings, { id }: Scene) =>
  seeds.slice(0, id === 'calm' ? 1 : 3);

function createRun({ data }: ReportSettings, scene: Scene, hosts: number, seed: number): Run {
  const cluster = [...splitArgs(`--hosts ${hosts} --latency 1ms`), ...scene.options];
  const steps = `--solver sgd --batch-size 1024 --max-iter 1 --learning-rate ${baselineRate}`;
  return {
    args: [
      'simulate',
      ...cluster,
      ...splitArgs(`--sim-seed ${seed} --only bsp,essp:8 -- train mlr`),
      data('a9a.gz'),
      ...splitArgs(`${steps} --partitions ${partitions}`),
    ],
    label: `${hosts} simulated hosts, ${scene.name}`,
    cost: hosts / 2,
  };
}

function draw(settings: ReportSettings, results: Results): Drawing {
  const sizes = listHostCounts(settings);
  const readSeconds = (scene: Scene, consistency: string, hosts: number, seed: number) =>
    findPolicy(results.of(createRun(settings, scene, hosts, seed)), consistency).seconds;
  // Estimates the time of one host as twice the time of two hosts: without stalls, two hosts hardly wait.
  const unit = 2 * readSeconds(scenes[0], 'bsp', sizes[0]!, settings.seeds[0]!);
  const series = scenes.map((scene) =>
    policies.map(({ name, consistency, style }): Series => {
      const runs = listSeeds(settings, scene).map((seed) => {
        const points = sizes.map((x) => ({
          x,
          y: unit / readSeconds(scene, consistency, x, seed),
        }));
        return { seed, points };
      });
      return { name, style, runs };
    }),
  );
  const [baseline, stalls] = series.map((sceneSeries) => {
    const [bsp, essp] = sceneSeries.map(({ runs }) =>
      medianRange(runs.map(({ points }) => points.at(-1)!.y)),
    );
    return { bsp: bsp!, essp: essp! };
  });
  const maxHosts = lastItem(sizes);
  const text = (value: number) => value.toFixed(1);
  const perfect: Series = {
    name: 'perfect',
    style: 3,
    runs: [{ points: sizes.map((x) => ({ x, y: x })) }],
    isGuide: true,
  };
  return {
    finding:
      `With stragglers, the speedup on ${maxHosts} hosts is ${text(stalls!.essp.middle)} with essp and ` +
      `${text(stalls!.bsp.middle)} with bsp`,
    detail:
      `Median and range over seeds: ${formatMedianRange(stalls!.essp, text)} and ${formatMedianRange(stalls!.bsp, text)}; when none ` +
      `stalls, ${text(baseline!.essp.middle)} and ${text(baseline!.bsp.middle)}. Two hosts with bsp that never stall ` +
      `define a speedup of 2. Each host processes its share of the ${partitions} partitions sequentially.`,
    holds:
      baseline!.essp.middle >= minSpeedUp.baseline * maxHosts &&
      stalls!.essp.middle >= minSpeedUp.stalls * stalls!.bsp.middle,
    charts: scenes.map(({ name }, i) =>
      lineChart({
        id: name,
        title: name,
        x: { label: 'simulated hosts', scale: logScale({ from: 2, to: maxHosts }, sizes) },
        y: {
          label: 'speedup',
          scale: logScale({ from: 1, to: maxHosts }, [1, ...sizes]),
        },
        series: [perfect, ...series[i]!],
      }),
    ),
  };
}

export function speedByHosts(settings: ReportSettings): Figure {
  const sizes = listHostCounts(settings);
  const few = settings.seeds.slice(0, 3);
  return {
    id: 'hosts',
    draw: (results) => draw(settings, results),
    rule:
      `on the most hosts, essp reaches at least ${minSpeedUp.baseline} of linear speedup when none ` +
      `stalls, and ${minSpeedUp.stalls} times that of bsp while some do`,
    measure: 'virtual time',
    claim:
      'More hosts reduce training time, and bounded staleness preserves the speedup when some stall.',
    method: 'The same job and partitions on an increasing number of simulated hosts.',
    varied: `--hosts ${sizes.join(', ')}; seeds ${seedsText(few)} in --sim-seed; without --straggler, seed ${few[0]}`,
    runs: scenes
      .flatMap((scene) =>
        sizes.flatMap((hosts) =>
          [...listSeeds(settings, scene)]
            .reverse()
            .map((seed) => createRun(settings, scene, hosts, seed)),
        ),
      )
      .reverse(),
  };
}
