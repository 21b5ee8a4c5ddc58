// k-means: clusters of rows, each around a centre.
//
//   objective   `formula` below, the inertia
//
// The solver is Lloyd's algorithm (1982). With --batch-size it is mini-batch k-means (Sculley 2010): after each batch,
// each centre moves to the mean of all its rows so far. The initial centres (seeds) are rows, drawn in proportion to
// their squared distance from earlier seeds. k-means++ (Arthur 2007) draws one row at a time. k-means‖ (Bahmani 2012)
// draws many at a time, and k-means++ then selects among them. A warm start begins with the model's centres, and
// --centers with centres from a file. Neither needs seeds or restarts.
import { SystemError } from '../../base/errors.ts';
import { partitionsFor } from '../../base/world.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { checkShape, tensorAt } from '../core/begin.ts';
import { defineModel } from '../core/define.ts';
import type { Learnt } from '../core/learnt.ts';
import type { Session, TrainedModel, TrainRequest } from '../core/model.ts';
import { bufferBytes } from '../core/needs.ts';
import {
  alikeFlag,
  choice,
  integer,
  orAuto,
  text,
  type ValuesOf,
  valuesOf,
  leastFall,
} from '../core/options.ts';
import { partSums } from '../../engine/dataset/rows/parts.ts';
import {
  bufferOf,
  cellsOf,
  endedBy,
  entriesOf,
  hasEndedEarly,
  limitsOf,
  run,
} from '../core/run.ts';
import type { ColumnFacts } from '../explain/fields.ts';
import { seeing } from '../core/seen.ts';
import { isOfOneScale, momentBytes, scalesOf } from '../core/parallel/moments.ts';
import { columnOf } from '../../engine/dataset/rows/columns.ts';
import { chooseClusters, clustersMax } from './choose.ts';
import { describeClusters } from './describe.ts';
import { kmeansProgram } from './lloyd.ts';
import { unauditedLockStep } from '../core/unused.ts';
import { weightsInMemory, weightsOption } from '../core/weighing.ts';

const usualLimits = { passes: 300, tolerance: 1e-5 };
/** Word counts with at least `wordsMin` columns get `textRestarts` runs by default. */
const [wordsMin, textRestarts] = [1000, 5];

const options = {
  clusters: orAuto(integer('number of clusters', { default: 8, min: 1, max: 100_000 })),
  centers: text('table with the first centres, in place of --clusters', { placeholder: 'FILE' }),
  seeding: choice(
    'first centres are rows far apart; parallel: drawn many at once (k-means‖); kmeans++: one by one',
    ['parallel', 'kmeans++'],
  ),
  restarts: integer('number of runs from other centres; the best one counts', {
    min: 1,
    max: 999,
    defaultText: '1; 5 for texts',
  }),
  batchSize: integer('rows in a mini-batch; 0: all rows', { default: 0, min: 0, max: 1e9 }),
  standardize: alikeFlag('scale numbers to the same spread, so that units do not matter'),
  ...weightsOption,
};

/** Default number of runs: for texts, a single run often ends with a topic split into two clusters. */
const restartsFor = (data: Samples) =>
  data.columns >= wordsMin && isOfOneScale(data) ? textRestarts : 1;

type Request = TrainRequest<Samples, ValuesOf<typeof options>>;

/** The nearest centre of each row, and its distance. */
async function nearestCentres(session: Session, trained: TrainedModel, data: Samples) {
  const [, means] = await scalesOf(session, data, false);
  const clusters = trained.facts['clusters'] as number;
  const places = [tensorAt(trained, 'scales'), means, tensorAt(trained, 'centres')] as const;
  const once = { restarts: 1, passes: 1, tolerance: 0 };
  const given = { ...valuesOf(options, {}), ...once, clusters, places };
  const partitions = partitionsFor(session.world);
  const done = await run(session, kmeansProgram, { data, partitions, options: given });
  const [inertia = NaN] = cellsOf(session, done, 'results');
  const { i32, f32 } = session.host.arena;
  const [first, near] = [bufferOf(done, 'nearest') / 4, bufferOf(done, 'near') / 4];
  return {
    inertia,
    best: i32.subarray(first, first + data.rows),
    /** Squared distances of the rows from their centres. */
    apart: f32.subarray(near, near + data.rows),
  };
}

/** Centres from a file, dense and in the units of the data. */
async function readCentres(session: Session, { columns }: Samples, path: string) {
  if (session.readRows === undefined) {
    throw new SystemError('ERR_CONFIG', '--centers names a file, which cannot be read here');
  }
  const { arena } = session.host;
  const rows = await session.readRows(path);
  const at = arena.allocate((rows.rows * columns + 4) * 4);
  for (let j = 0; j < columns; j++) {
    columnOf(arena, rows, j).forEach((value, k) => (arena.f32[at / 4 + k * columns + j] = value));
  }
  return { clusters: rows.rows, centres: at };
}

/** The number of clusters, and the address of the initial centres (0 if they are to be drawn). */
async function begin(session: Session, { data, from, options: given }: Request) {
  const { clusters, centers } = given;
  if (centers !== undefined) return readCentres(session, data, centers);
  if (from === undefined) return { clusters, centres: 0 };
  checkShape(from, 'clusters', clusters);
  return { clusters, centres: tensorAt(from, 'centres') };
}

type Clustered = Learnt & { readonly objective: number };

/** Number of runs for each number of clusters that is tried. */
const triedRestarts = 3;

/** Tries several numbers of clusters, then trains again with the best number. */
async function trainAuto(session: Session, request: Request): Promise<Clustered> {
  const { data, options: given } = request;
  const { host } = session;
  const { restarts = Math.max(triedRestarts, restartsFor(data)) } = given;
  const train = (clusters: number) =>
    trainClusters(session, { ...request, options: { ...given, restarts, clusters } });
  const tried = await chooseClusters(data.rows, async (clusters) => {
    if (clusters > 2 && (await hasEndedEarly(session))) return undefined;
    const mark = host.arena.mark();
    const { objective } = await train(clusters);
    host.arena.release(mark);
    return objective;
  });
  return { ...(await train(tried.chosen)), tried };
}

async function trainClusters(session: Session, request: Request): Promise<Clustered> {
  const { data, options: given, seed } = request;
  const { partitions, ...limits } = limitsOf(session, request, usualLimits);
  const { clusters, centres } = await begin(session, request);
  if (clusters === 'auto') return trainAuto(session, request);
  if (clusters > data.rows && request.from === undefined) {
    const rule = `--clusters must be at most the number of rows, ${data.rows}`;
    throw new SystemError('ERR_CONFIG', `${rule}, got ${clusters}`);
  }
  const [scales, means] = await scalesOf(session, data, given.standardize, request.from);
  const places = [scales, means, centres] as const;
  const restarts = given.restarts ?? restartsFor(data);
  const own = { ...given, clusters, restarts, ...limits, places };
  const stepNs = (entriesOf(data) * clusters) / 8;
  const ask = { data, seed, partitions, options: own, stepNs };
  const done = await run(session, kmeansProgram, ask);
  const results = cellsOf(session, done, 'results');
  const [objective = NaN, count = 0, fall = 0] = results;
  return {
    run: done,
    facts: {
      clusters,
      sizes: Array.from(results.subarray(3, 3 + clusters)),
      ...(data.weights !== undefined && { areWeights: true }),
    },
    tensors: { centres: bufferOf(done, 'best'), scales },
    objective,
    passes: count,
    ...endedBy(fall, limits),
  };
}

export const kmeans = defineModel({
  name: 'kmeans',
  summary: 'groups of similar rows (clustering)',
  formula: [
    'Σ_i w_i min_k ‖s (x_i − c_k)‖²',
    'c_k: centres; s = 1, or 1/deviation of numbers with --standardize; w_i: weight of the row',
  ].join('\n'),
  purpose: 'patterns',
  everyday: ['clusters', 'standardize', 'weights', 'restarts'],
  ...({ input: 'samples', labels: 'none', noProbabilities: 'a row is in one cluster' } as const),
  options,
  defaultPasses: usualLimits.passes,
  tolerance: leastFall(usualLimits.tolerance),
  unused: ({ centers }) => {
    const why = centers !== undefined && 'with --centers';
    return { ...unauditedLockStep, clusters: why, seeding: why, restarts: why };
  },
  startsAnew({ clusters, centers }) {
    if (centers !== undefined) return '--centers has the first centres';
    return clusters === 'auto' ? 'the number of clusters follows from the data' : undefined;
  },
  mustNotSpill({ batchSize, weights }) {
    if (weights !== undefined) return weightsInMemory;
    return batchSize > 0 ? '--batch-size keeps rows' : undefined;
  },
  needs(sketched, given) {
    const clusters = given.clusters === 'auto' ? clustersMax : given.clusters;
    const options = { ...given, clusters, restarts: 1, passes: 1, tolerance: 0, places: [0, 0, 0] };
    const partitions = partitionsFor({ threads: [sketched.threads] });
    return momentBytes(sketched) + bufferBytes(kmeansProgram, sketched, { options, partitions });
  },
  state(stored) {
    stored.floats('centres', [stored.count('clusters', 1), stored.count('features', 1)]);
    stored.floats('scales', [stored.count('features', 1)]);
  },
  axes: () => ({
    tensors: { centres: { column: 1, keepsAbsent: true }, scales: { column: 0, initial: 1 } },
  }),
  sampleWeights: { scale: 'given' },
  train: seeing(trainClusters),
  factors: 'centres',
  async clusters(session, trained, { data, most }) {
    const clusters = trained.facts['clusters'] as number;
    const facts = trained.facts as unknown as ColumnFacts;
    const count = async (rows: Samples) => {
      const counts = new Int32Array(clusters);
      const { best } = await nearestCentres(session, trained, rows);
      for (const cluster of best) counts[cluster]! += 1;
      return counts;
    };
    // Cluster sizes are row counts or sums of row weights. Models saved by older versions lack them.
    const known = trained.facts['sizes'] as readonly number[] | undefined;
    const areRows = data !== undefined || trained.facts['areWeights'] !== true;
    const sizes = data === undefined ? known : await count(data);
    const first = tensorAt(trained, 'centres') / 4;
    const { f32 } = session.host.arena;
    const centres = f32.subarray(first, first + clusters * facts.features);
    return describeClusters(facts, centres, { sizes, areRows, most });
  },
  async predict(session, trained, data) {
    const { best, apart } = await nearestCentres(session, trained, data);
    const classes = Array.from({ length: trained.facts['clusters'] as number }, (_, k) => `${k}`);
    const distance = (row: number) => Number(Math.sqrt(apart[row]!).toPrecision(6));
    return { kind: 'classes', classes, best, beside: [{ name: 'distance', of: distance }] };
  },
  async evaluate(session, trained, data) {
    const [inertia = 0] = await partSums(session, data, async (part) => {
      return [(await nearestCentres(session, trained, part)).inertia];
    });
    return { inertia, meanDistance: inertia / data.rows };
  },
});
