// Topic sampling with a rotation schedule (Lee et al. 2014). Many parts are sampled in parallel, each with a stale copy
// of the topic totals. With one part the sampler is exact.
import { lastItem } from '../../../base/assert.ts';
import { lineChart, type Series } from '../chart/lines.ts';
import { linear, logarithmic } from '../../../base/chart/scale.ts';
import { seedsText, words, type Drawn, type Extent, type Figure } from '../figure.ts';
import { progressOf, type Results, type Run } from '../run.ts';
import { spreadOf, spreadText, type Point } from '../spread.ts';

const cuts = [
  { parts: 1, name: '1 part', look: 0 },
  { parts: 16, name: '16 parts', look: 1 },
  { parts: 64, name: '64 parts', look: 2 },
] as const;
type Cut = (typeof cuts)[number];

const interval = 2;
/** Limit for the claim, both on the relative difference between likelihoods and on the drift Δ. */
const most = 0.01;

const passesOf = ({ quick }: Extent) => (quick ? 12 : 40);
const cutsOf = ({ quick }: Extent) => cuts.filter(({ parts }) => !quick || parts !== 16);

function runOf(extent: Extent, { parts, name }: Cut, seed: number): Run {
  const passes = passesOf(extent);
  const options = `--topics 20 --passes ${passes} --evaluate-interval ${interval} --partitions ${parts}`;
  return {
    args: [
      ...words('train lda'),
      extent.data('sotu.tsv.gz'),
      ...words(`${options} --threads 1 --seed ${seed}`),
    ],
    label: `lda, ${name}, seed ${seed}`,
    cost: 1.5 + passes * (0.05 + 0.001 * parts),
  };
}

/** The curve of a reported metric over the passes. */
const courseOf = (results: Results, run: Run, name: 'logLikelihood' | 'drift') =>
  progressOf(results.of(run)).flatMap(({ pass: x = 0, [name]: y }): Point[] =>
    y === undefined ? [] : [{ x, y }],
  );

function draw(extent: Extent, results: Results): Drawn {
  const passes = passesOf(extent);
  const seriesOf = (name: 'logLikelihood' | 'drift') =>
    cutsOf(extent).map((cut): Series => {
      const runs = extent.seeds.map((seed) => {
        return { seed, points: courseOf(results, runOf(extent, cut, seed), name) };
      });
      return { name: cut.name, look: cut.look, runs };
    });
  const [models, drifts] = [seriesOf('logLikelihood'), seriesOf('drift')];
  const ends = models.map(({ runs }) => spreadOf(runs.map(({ points }) => points.at(-1)!.y)));
  // Skip the run with one part: it has no drift.
  const late = drifts
    .slice(1)
    .flatMap(({ runs }) => runs.flatMap(({ points }) => points.slice(-5).map(({ y }) => y)));
  const apart = Math.max(...ends.map((end) => Math.abs(end.middle / ends[0]!.middle - 1)));
  const [one, many] = [ends[0], lastItem(ends)];
  const text = (value: number) => value.toFixed(2).replace('-', '−');
  // Scale the y axis without the first fifth of the passes: its steep rise would make all curves look the same.
  const likelihoods = models
    .flatMap(({ runs }) => runs.flatMap(({ points }) => points))
    .filter(({ x }) => x >= passes / 5)
    .map(({ y }) => y);
  const heights = { from: Math.min(...likelihoods), to: Math.max(...likelihoods) };
  const x = { label: 'passes over all words', scale: linear({ from: 0, to: passes }) };
  return {
    finding: `Topics sampled in 64 parts at once end at ${text(many.middle)} per token, one by one at ${text(one!.middle)}`,
    detail:
      `Over the seeds ${spreadText(many, text)} and ${spreadText(one!, text)}. In the last passes the totals ` +
      `that a part sees are off by ${offText(late)}, where 2 is the most; one part alone sees no error.`,
    isShown: apart <= most && Math.max(...late) <= most,
    charts: [
      lineChart({
        id: 'likelihood',
        title: 'the model',
        x,
        y: { label: 'log-likelihood per token', scale: linear(heights) },
        series: models,
      }),
      lineChart({
        id: 'drift',
        title: 'the error Δ of the totals, 0 to 2',
        x,
        y: { label: 'largest Δ of a pass', scale: logarithmic({ from: 1e-4, to: 0.1 }) },
        series: drifts.slice(1),
      }),
    ],
  };
}

export function topicsByRotation(all: Extent): Figure {
  const extent = { ...all, seeds: all.seeds.slice(0, 3) };
  const own = cutsOf(extent);
  return {
    id: 'topics',
    draw: (results) => draw(extent, results),
    rule: `likelihoods end within ${100 * most} % of each other, and Δ below ${most}`,
    measure: 'counts',
    claim: 'Workers that rotate over disjoint words find topics as good as one that samples alone.',
    method:
      'Latent Dirichlet allocation with 20 topics on 6,720 pieces of speeches; the seeds show the random variation.',
    varied: `--partitions ${own.map(({ parts }) => parts).join(', ')}; seeds ${seedsText(extent.seeds)}`,
    runs: own.flatMap((cut) => extent.seeds.map((seed) => runOf(extent, cut, seed))).reverse(),
  };
}

const offText = (late: readonly number[]) => {
  const most = Math.max(...late);
  return most < 1e-3 ? 'less than 0.001' : `at most ${Number(most.toPrecision(1))}`;
};
