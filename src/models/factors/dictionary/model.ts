// Sparse coding: rows as sums of a few atoms out of many (Olshausen and Field 1996).
//
//   objective   `formula` below
//
// The dictionary D begins with rows of the data, or in a warm start with the model's dictionary. It is updated after
// every pass, or after batches (Mairal et al. 2010). New rows get their codes by the same lasso, by orthogonal
// matching pursuit or by a threshold.
import { partitionsFor } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { checkShape, tensorAt } from '../../core/begin.ts';
import { defineModel } from '../../core/define.ts';
import type { Learnt } from '../../core/learnt.ts';
import type { Session, TrainedModel, TrainRequest } from '../../core/model.ts';
import { bufferBytes } from '../../core/needs.ts';
import { choice, flag, integer, leastFall, number, type ValuesOf } from '../../core/options.ts';
import { partSums } from '../../../engine/dataset/rows/parts.ts';
import { bufferOf, entriesOf, limitsOf } from '../../core/run.ts';
import { judgeConvergence } from '../factorize/convergence.ts';
import type { FactorizeOptions } from '../factorize/layout.ts';
import { codingBy, encodeRows, factorize, relativeError } from '../factorize/codes.ts';
import { factorizeRows } from '../factorize/program.ts';
import { spreadOf, tellOfScales } from '../../core/parallel/moments.ts';
import { unauditedLockStep } from '../../core/unused.ts';
import { weightsInMemory, weightsOption } from '../../core/weighing.ts';

const usualLimits = { passes: 50, tolerance: 1e-3 };

const options = {
  atoms: integer('number of vectors that rows are composed of', {
    default: 100,
    min: 1,
    max: 1000,
  }),
  lambda: number('penalty λ on the codes: larger values leave fewer nonzero', {
    default: 1,
    min: 0,
    max: 1e9,
  }),
  nonNegative: flag('atoms and codes are not negative', false),
  batchSize: integer('rows in a mini-batch; 0: all rows', { default: 0, min: 0, max: 1e9 }),
  transform: choice(
    'how new rows get their codes; lasso: as in training; omp: orthogonal matching pursuit; threshold: products with the atoms, less λ',
    ['lasso', 'omp', 'threshold'],
  ),
  nonzeros: integer('with --transform omp: maximum number of nonzero codes of a row', {
    min: 1,
    max: 1000,
    defaultText: 'a tenth of the atoms',
  }),
  ...weightsOption,
};

type Facts = {
  readonly atoms: number;
  readonly lambda: number;
  readonly nonNegative: boolean;
  readonly transform: FactorizeOptions['coder'];
  readonly nonzeros: number;
};

const optionsFor = ({ atoms: rank, lambda, nonNegative, nonzeros }: Omit<Facts, 'transform'>) => ({
  ...({ rank, loss: 'frobenius', solver: 'coordinate', atoms: true } as const),
  signed: !nonNegative,
  l1: lambda,
  l2: 0,
  nonzeros,
});

/** Codes of rows for given atoms. */
function solve(session: Session, trained: TrainedModel, data: Samples) {
  const facts = trained.facts as Facts;
  const first = tensorAt(trained, 'dictionary');
  return encodeRows(session, data, { ...optionsFor(facts), coder: facts.transform, first });
}

type Request = TrainRequest<Samples, ValuesOf<typeof options>>;

async function trainRows(session: Session, request: Request): Promise<Learnt> {
  const { data, options: given, seed, from } = request;
  const { partitions, ...limits } = limitsOf(session, request, usualLimits);
  const { atoms, lambda, nonNegative, batchSize, transform } = given;
  if (from !== undefined) checkShape(from, 'atoms', atoms);
  if (data.storage === 'f32') {
    const { deviations } = await spreadOf(session, data);
    const remedy = 'atoms describe those that vary most; bring all to one scale in the data';
    tellOfScales(session, data, { deviations, remedy });
  }
  const nonzeros = Math.min(atoms, given.nonzeros ?? Math.ceil(atoms / 10));
  const facts = { atoms, lambda, nonNegative, transform, nonzeros };
  const first = from === undefined ? 0 : tensorAt(from, 'dictionary');
  const own = { coder: 'lasso', batchSize, first, fresh: from === undefined } as const;
  const result = await factorize(session, data, {
    seed,
    partitions,
    stepNs: entriesOf(data) * atoms,
    options: { ...optionsFor(facts), ...own, ...limits, leastGain: 0 },
  });
  const { done, objective, passes, left, squares } = result;
  return {
    run: done,
    facts,
    tensors: { dictionary: bufferOf(done, 'parts') },
    objective,
    passes,
    metrics: metricsOf([objective, left, squares], data.weights?.total ?? data.rows),
    ...(await judgeConvergence(session, data, { ...result, ...limits, isDivergence: false })),
  };
}

/** Relative error ‖X − C D‖ / ‖X‖, and the mean objective of a row, which can be compared between data sets. */
const metricsOf = (
  [objective = NaN, left = NaN, squares = NaN]: readonly number[],
  rows: number,
) => ({
  error: relativeError(left, squares),
  meanObjective: objective / rows,
});

export const sparseCoding = defineModel({
  name: 'sparse-coding',
  needsOrigin: 'sparse-coding adds up its atoms from zero',
  summary: 'rows as sums of a few atoms out of many (dictionary learning)',
  formula: [
    'Σ_i w_i (½ ‖x_i − Dᵀ c_i‖² + λ Σ |c_i|)',
    '‖d_t‖ ≤ 1 for each atom; with --non-negative C, D ≥ 0; w_i: weight of the row',
  ].join('\n'),
  purpose: 'patterns',
  everyday: ['atoms', 'lambda', 'nonNegative', 'weights'],
  ...({ input: 'samples', labels: 'none' } as const),
  options,
  defaultPasses: usualLimits.passes,
  tolerance: leastFall(usualLimits.tolerance),
  unused: ({ transform }) => ({
    ...unauditedLockStep,
    nonzeros: transform !== 'omp' && 'without --transform omp',
  }),
  mustNotSpill: ({ weights }) => (weights === undefined ? undefined : weightsInMemory),
  // A mini-batch is a contiguous slice of each partition.
  shuffles: (given) => Number(given['batch-size'] ?? 0) > 0,
  needs(sketched, { atoms: rank }) {
    const partitions = partitionsFor({ threads: [sketched.threads] });
    const options = { rank, atoms: true, coder: 'lasso', first: 0 };
    return bufferBytes(factorizeRows, sketched, { options, partitions });
  },
  state(stored) {
    const [atoms, features] = [stored.count('atoms', 1), stored.count('features', 1)];
    stored.number('lambda');
    stored.flag('nonNegative');
    stored.choice('transform', ['lasso', 'omp', 'threshold']);
    stored.count('nonzeros', 1);
    stored.floats('dictionary', [atoms, features]);
  },
  axes: () => ({ tensors: { dictionary: { column: 1, keepsAbsent: true, isNormalized: true } } }),
  sampleWeights: { scale: 'given' },
  train: trainRows,
  ...codingBy({ name: 'atom', count: 'atoms', tensor: 'dictionary', solve }),
  async evaluate(session, trained, data) {
    const sums = await partSums(session, data, async (part) => {
      const { objective, left, squares } = await solve(session, trained, part);
      return [objective, left, squares];
    });
    return { ...metricsOf(sums, data.rows), objective: sums[0]! };
  },
});
