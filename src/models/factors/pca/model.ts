// Principal components: the few directions in which rows vary most (Pearson 1901).
//
//   objective   `formula` below
//
// A row becomes z = Vᵀ y; with --whiten each component is divided by its standard deviation. A warm start begins with
// the model's components.
import { partitionsFor } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { findTensor, viewFloats } from '../../core/axes.ts';
import { checkShape, tensorAt } from '../../core/begin.ts';
import { defineModel } from '../../core/define.ts';
import type { Learnt } from '../../core/learnt.ts';
import type { Session, TrainedModel, TrainRequest } from '../../core/model.ts';
import { alikeFlag, flag, integer, number, orShare, type ValuesOf } from '../../core/options.ts';
import { partSums } from '../../../engine/dataset/rows/parts.ts';
import { bufferOf, cellsOf, endedBy, limitsOf, run } from '../../core/run.ts';
import {
  columnScales,
  momentBytes,
  momentsOf,
  spreadOf,
  tellOfScales,
} from '../../core/parallel/moments.ts';
import { project } from '../project.ts';
import type { SubspaceOptions } from './subspace.ts';
import { atMostColumns, subspaceBytes, subspaceProgram } from './subspace.ts';
import { whitenFacts, whitening, type WhitenFacts } from './whiten.ts';
import { unauditedLockStep } from '../../core/unused.ts';
import { weightsInMemory, weightsOption } from '../../core/weighing.ts';

const usualLimits = { passes: 100, tolerance: 1e-3 };
const componentsMax = 10_000;

const options = {
  components: orShare(
    integer('number of components, or the share of the variance that they explain', {
      min: 1,
      max: componentsMax,
      defaultText: '10, or one for each column',
    }),
  ),
  whiten: flag('scale each component to variance 1', false),
  standardize: alikeFlag('scale numbers to the same spread, so that units do not matter'),
  ...weightsOption,
};

type Request = TrainRequest<Samples, ValuesOf<typeof options>>;

/**
 * `usual`: the default number of components.
 * `sharedMost`: the number that memory estimates assume if the user asks for a share of the variance, such as 95%.
 */
const [usual, sharedMost] = [10, 100];

/** Writes the column scales and means to the arena, and computes the total variance. */
async function placeColumns(session: Session, { data, from, options: { standardize } }: Request) {
  const { arena } = session.host;
  const { means, deviations } = await spreadOf(session, data);
  const remedy = '--standardize makes all columns count alike';
  if (!standardize && from === undefined) tellOfScales(session, data, { deviations, remedy });
  const place = (values: Float64Array) => {
    const at = arena.allocate((values.length + 4) * 4);
    arena.f32.set(values, at / 4);
    return at;
  };
  const scales = from
    ? Float64Array.from(viewFloats(arena, findTensor(from, 'scales')!))
    : columnScales(data, { deviations, standardize });
  const columnVariances = deviations.map((x, j) => (x * scales[j]!) ** 2);
  const total = columnVariances.reduce((sum, x) => sum + x, 0);
  const magnitudes = arena.allocate(data.columns * 8);
  arena.f64.set(
    means.map((mean, j) => scales[j]! * Math.sqrt(mean ** 2 + deviations[j]! ** 2)),
    magnitudes / 8,
  );
  // Dense numbers are centred before they are multiplied. Bytes and sparse rows are not, so that zeros stay 0.
  const origin = data.storage === 'f32' ? means : new Float64Array(data.columns);
  const places = { magnitudes, scales: place(scales), means: place(means), origin: place(origin) };
  return { total, columnVariances, places };
}

type Facts = WhitenFacts & { readonly components: number; readonly features: number };

const placesOf = (trained: TrainedModel) => ({
  count: trained.facts['components'] as number,
  vectors: tensorAt(trained, 'components'),
  scales: tensorAt(trained, 'scales'),
  means: tensorAt(trained, 'means'),
});

/** Address of the vectors whose products with a row are its codes; with --whiten they are scaled. */
function codingVectors({ host: { arena, kernels } }: Session, trained: TrainedModel): number {
  const { components, features, ...facts } = trained.facts as Facts;
  const vectors = tensorAt(trained, 'components');
  const factors = whitening(facts);
  if (factors === undefined) return vectors;
  const own = arena.allocate(components * features * 4 + 16);
  arena.copy(own, vectors, components * features * 4);
  factors.forEach((factor, t) => kernels.f32_scale(features, factor, own + t * features * 4));
  return own;
}

type Search = Omit<SubspaceOptions, 'components'> & {
  readonly seed: number;
  readonly partitions: number;
};

/** Finds the first `components` directions; returns their variances and the results of the run. */
async function findDirections(
  session: Session,
  data: Samples,
  { components, seed, partitions, ...options }: Search & { readonly components: number },
) {
  const own = { ...options, components };
  const done = await run(session, subspaceProgram, { data, seed, partitions, options: own });
  const [gap = NaN, count = 0, ...variances] = cellsOf(session, done, 'values').slice(
    0,
    components + 2,
  );
  return { done, gap, count, variances };
}

/** Finds the directions that explain `share` of the variance, doubling their number until they suffice. */
async function findShare(
  session: Session,
  data: Samples,
  { share, total, ...search }: Search & Readonly<Record<'share' | 'total', number>>,
) {
  const most = Math.min(data.columns, componentsMax);
  for (let components = Math.min(usual, most); ; components = Math.min(most, 2 * components)) {
    const found = await findDirections(session, data, { ...search, components });
    let [kept, enough] = [0, 0];
    while (enough < components && kept < share * total) kept += found.variances[enough++]!;
    if (kept < share * total && components < most) continue;
    return { ...found, variances: found.variances.slice(0, Math.max(1, enough)) };
  }
}

/** Eigenvalues are exact up to about this share. */
const varianceError = 1e-6;

/**
 * The variance that the components leave. A small difference of the totals would be lost in the rounding of the largest
 * variance, so it is added up by column.
 */
function residualVariance(
  columnVariances: Float64Array,
  vectors: Float32Array,
  variances: readonly number[],
): number {
  const d = columnVariances.length;
  return columnVariances.reduce((sum, all, j) => {
    const left = variances.reduce(
      (rest, variance, t) => rest - variance * vectors[t * d + j]! ** 2,
      all,
    );
    return left > varianceError * all ? sum + left : sum;
  }, 0);
}

async function train(session: Session, request: Request): Promise<Learnt> {
  const { data, options: given, seed, from } = request;
  const { partitions, ...limits } = limitsOf(session, request, usualLimits);
  const wanted = given.components ?? (from?.facts['components'] as number | undefined);
  const isShare = wanted !== undefined && wanted < 1;
  const asked = isShare ? 0 : atMostColumns(data, { option: 'components', wanted, usual });
  if (from !== undefined) checkShape(from, 'components', asked);
  const { total, columnVariances, places } = await placeColumns(session, request);
  const first = from === undefined ? 0 : tensorAt(from, 'components');
  const search = { first, ...limits, seed, partitions, ...places };
  const rest = (data.rows - 1) / data.rows;
  // The variances of the search are divided by rows − 1, but whole weights count rows too.
  const counted = data.weights?.areWhole === true ? data.weights.sum : data.rows;
  const correction = counted === data.rows ? 1 : (rest * counted) / (counted - 1);
  const { done, gap, count, variances } = isShare
    ? await findShare(session, data, { ...search, share: wanted, total: total / rest })
    : await findDirections(session, data, { ...search, components: asked });
  const components = variances.length;
  const kept = rest * variances.reduce((sum, x) => sum + x, 0);
  const shares = variances.map((variance) => (total > 0 ? (rest * variance) / total : 0));
  const vectors = session.host.arena.f32.subarray(bufferOf(done, 'vectors') / 4);
  const corrected = variances.map((variance) => correction * variance);
  const isPrecise = total - kept > 1000 * varianceError * total;
  return {
    run: done,
    facts: {
      components,
      variances: corrected,
      shares,
      ...(given.whiten && whitenFacts(corrected)),
    },
    tensors: {
      components: bufferOf(done, 'vectors'),
      means: places.means,
      scales: places.scales,
    },
    metrics: { explained: total > 0 ? Math.min(1, kept / total) : 1 },
    objective: isPrecise
      ? total - kept
      : residualVariance(
          columnVariances,
          vectors,
          variances.map((x) => rest * x),
        ),
    passes: count,
    ...endedBy(gap, limits),
  };
}

const codesOf = (facts: TrainedModel['facts']) => {
  return { name: 'component', columns: facts['components'] as number };
};

async function restore(session: Session, trained: TrainedModel, codes: Samples) {
  const { restoreSums } = await import('../restore.ts');
  const { features: columns, ...facts } = trained.facts as Facts;
  const lengths = whitening(facts)?.map((factor) => (factor > 0 ? 1 / factor : 0));
  const sum = { ...placesOf(trained), columns, ...(lengths && { lengths }) };
  return restoreSums(session, codes, sum);
}

/** Σ s² (x − mean)² over all rows and columns. */
async function varianceOf(
  session: Session,
  data: Samples,
  { means, scales }: Pick<ReturnType<typeof placesOf>, 'means' | 'scales'>,
): Promise<number> {
  const { f32 } = session.host.arena;
  const moments = await momentsOf(session, data);
  let total = 0;
  for (let j = 0; j < data.columns; j++) {
    const [mean, scale] = [f32[means / 4 + j]!, f32[scales / 4 + j]!];
    const squares = moments.squares(j) - 2 * mean * moments.sum(j) + data.rows * mean ** 2;
    total += scale ** 2 * Math.max(0, squares);
  }
  return total;
}

export const pca = defineModel({
  name: 'pca',
  summary: 'many columns as a few (principal components)',
  formula: [
    '(1/n) Σ_i w_i ‖y_i − V Vᵀ y_i‖²',
    'y = s (x − mean), VᵀV = 1; s = 1, or 1/deviation of numbers with --standardize',
    'w_i: weight of the row, 1 on average',
  ].join('\n'),
  purpose: 'patterns',
  everyday: ['components', 'standardize', 'weights'],
  ...({ input: 'samples', labels: 'none' } as const),
  options,
  defaultPasses: usualLimits.passes,
  tolerance: number('stop when ‖C v − θ v‖ ≤ tolerance · θ for each direction v of variance θ', {
    default: usualLimits.tolerance,
    min: 0,
  }),
  unused: () => unauditedLockStep,
  mustNotSpill: ({ weights }) => (weights === undefined ? undefined : weightsInMemory),
  startsAnew: ({ components = 1 }) =>
    components < 1 ? 'the number of --components follows from the data' : undefined,
  needs(sketched, { components: wanted = usual }) {
    const components = wanted < 1 ? Math.min(sharedMost, sketched.data.columns) : wanted;
    const partitions = partitionsFor({ threads: [sketched.threads] });
    return momentBytes(sketched) + subspaceBytes(sketched, { components, partitions });
  },
  state(stored) {
    const [count, features] = [stored.count('components', 1), stored.count('features', 1)];
    stored.numbers('variances');
    stored.floats('components', [count, features]);
    stored.floats('means', [features]);
    stored.floats('scales', [features]);
  },
  // Components must stay orthonormal, so absent columns cannot keep their values.
  axes: () => ({
    tensors: { components: { column: 1 }, means: { column: 0 }, scales: { column: 0, initial: 1 } },
  }),
  train,
  async predict(session, trained, data) {
    const places = placesOf(trained);
    const vectors = codingVectors(session, trained);
    const { values } = await project(session, data, { ...places, vectors });
    return { kind: 'codes', ...codesOf(trained.facts), values };
  },
  factors: 'components',
  codes: { of: codesOf, restore },
  async evaluate(session, trained, data) {
    const places = placesOf(trained);
    const total = await varianceOf(session, data, places);
    const [squares = 0] = await partSums(session, data, async (part) => {
      return [(await project(session, part, places)).squares];
    });
    return {
      explained: total > 0 ? Math.min(1, squares / total) : 1,
      distance: Math.max(0, total - squares) / data.rows,
    };
  },
});
