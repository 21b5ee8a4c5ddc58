// Topic sampling with a rotation schedule (Lee et al. 2014). Many parts are sampled in parallel, each with a stale copy
// of the topic totals. With one part the sampler is exact.
import { maxBy, minBy } from '../../../base/lists.ts';
import { lastItem } from '../../../base/assert.ts';
import { lineChart, type Series } from '../chart/lines.ts';
import { linearScale, logScale } from '../../../base/chart/scale.ts';
import { seedsText, splitArgs, type Drawing, type ReportSettings, type Figure } from '../figure.ts';
import { listProgress, type Results, type Run } from '../run.ts';
import { medianRange, formatMedianRange, type Point } from '../median-range.ts';

const partitionings = [
  { parts: 1, name: '1 part', style: 0 },
  { parts: 16, name: '16 parts', style: 1 },
  { parts: 64, name: '64 parts', style: 2 },
] as const;
type Partitioning = (typeof partitionings)[number];

const interval = 2;
/** Limit for the claim, both on the relative difference between likelihoods and on the drift Δ. */
const maxError = 0.01;

const choosePasses = ({ quick }: ReportSettings) => (quick ? 12 : 40);
const listPartitionings = ({ quick }: ReportSettings) =>
  partitionings.filter(({ parts }) => !quick || parts !== 16);

function createRun(settings: ReportSettings, { parts, name }: Partitioning, seed: number): Run {
  const passes = choosePasses(settings);
  const options = `--n-components 20 --max-iter ${passes} --evaluate-interval ${interval} --partitions ${parts}`;
  return {
    args: [
      ...splitArgs('train lda'),
      settings.data('sotu.tsv.gz'),
      ...splitArgs(`${options} --threads 1 --random-state ${seed}`),
    ],
    label: `lda, ${name}, seed ${seed}`,
    cost: 1.5 + passes * (0.05 + 0.001 * parts),
  };
}

/** The curve of a reported metric over the passes. */
const readCurve = (results: Results, run: Run, name: 'logLikelihood' | 'drift') =>
  listProgress(results.of(run)).flatMap(({ iteration: x = 0, [name]: y }): Point[] =>
    y === undefined ? [] : [{ x, y }],
  );

function draw(settings: ReportSettings, results: Results): Drawing {
  const passes = choosePasses(settings);
  const buildSeries = (name: 'logLikelihood' | 'drift') =>
    listPartitionings(settings).map((partitioning): Series => {
      const runs = settings.seeds.map((seed) => {
        return { seed, points: readCurve(results, createRun(settings, partitioning, seed), name) };
      });
      return { name: partitioning.name, style: partitioning.style, runs };
    });
  const [models, drifts] = [buildSeries('logLikelihood'), buildSeries('drift')];
  const ends = models.map(({ runs }) => medianRange(runs.map(({ points }) => points.at(-1)!.y)));
  // Skip the run with one part: it has no drift.
  const late = drifts
    .slice(1)
    .flatMap(({ runs }) => runs.flatMap(({ points }) => points.slice(-5).map(({ y }) => y)));
  const apart = maxBy(ends, (end) => Math.abs(end.middle / ends[0]!.middle - 1));
  const [one, many] = [ends[0], lastItem(ends)];
  const text = (value: number) => value.toFixed(2).replace('-', '−');
  // Scale the y axis without the first fifth of the passes: its steep rise would make all curves look the same.
  const likelihoods = models
    .flatMap(({ runs }) => runs.flatMap(({ points }) => points))
    .filter(({ x }) => x >= passes / 5)
    .map(({ y }) => y);
  const heights = { from: minBy(likelihoods), to: maxBy(likelihoods) };
  const x = { label: 'iterations', scale: linearScale({ from: 0, to: passes }) };
  return {
    finding: `Log-likelihood per token is ${text(many.middle)} with 64 parallel samplers, and ${text(one!.middle)} with one`,
    detail:
      `Median and range over seeds: ${formatMedianRange(many, text)} and ${formatMedianRange(one!, text)}. In the last iterations, the error in a sampler's ` +
      `topic totals is ${offText(late)}, on a scale of 0 to 2. A single sampler has no error.`,
    holds: apart <= maxError && maxBy(late) <= maxError,
    charts: [
      lineChart({
        id: 'likelihood',
        title: 'the model',
        x,
        y: { label: 'log-likelihood per token', scale: linearScale(heights) },
        series: models,
      }),
      lineChart({
        id: 'drift',
        title: 'error Δ of the topic totals, 0 to 2',
        x,
        y: { label: 'maximum Δ per iteration', scale: logScale({ from: 1e-4, to: 0.1 }) },
        series: drifts.slice(1),
      }),
    ],
  };
}

export function topicsByRotation(all: ReportSettings): Figure {
  const settings = { ...all, seeds: all.seeds.slice(0, 3) };
  const selected = listPartitionings(settings);
  return {
    id: 'topics',
    draw: (results) => draw(settings, results),
    rule: `likelihoods end within ${100 * maxError}% of each other, and Δ below ${maxError}`,
    measure: 'counts',
    claim:
      'Model-parallel sampling over disjoint words matches the quality of a sequential sampler.',
    method:
      'Latent Dirichlet allocation with 20 topics on 6,720 speech excerpts; the seeds show the random variation.',
    varied: `--partitions ${selected.map(({ parts }) => parts).join(', ')}; seeds ${seedsText(settings.seeds)}`,
    runs: selected
      .flatMap((partitioning) =>
        settings.seeds.map((seed) => createRun(settings, partitioning, seed)),
      )
      .reverse(),
  };
}

const offText = (late: readonly number[]) => {
  const maxDrift = maxBy(late);
  return maxDrift < 1e-3 ? 'less than 0.001' : `at most ${Number(maxDrift.toPrecision(1))}`;
};
