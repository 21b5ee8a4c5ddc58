// Naive Bayes: a classifier that takes the features to be independent within each class (Maron 1961; McCallum and Nigam 1998).
//
//   objective   `formula` below; without smoothing, the estimates minimize it
//   update      one pass sums x and x² for each class. A warm start adds its sums to the model's, so batches give the same
//               model as all their rows at once.
import { SystemError } from '../../base/errors.ts';
import { sumBy, upTo } from '../../base/lists.ts';
import { msg } from '../../base/message.ts';
import { defaultPartitionCount } from '../../base/world.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { allocateIntegers } from '../../engine/memory/integer-arrays.ts';
import { defineModel } from '../core/define.ts';
import { readClassPredictions } from '../core/evaluate/scoring.ts';
import type { Session, TrainedModel, TrainRequest } from '../core/model.ts';
import { singlePassOptions } from '../core/options/unused.ts';
import { countRowPartitions, estimateRowPartitions } from '../core/parallel/partition-count.ts';
import { countSumPartitions } from '../core/parallel/single-host.ts';
import { rejectNumericLabels, requireClasses } from '../core/prepare/labels.ts';
import { chooseRangeFactor } from '../core/prepare/range-factor.ts';
import { storeFloats } from '../core/prepare/row-columns.ts';
import { resolveThenTrain, type Resolved, type Resolver } from '../core/settings/resolver.ts';
import { allocateArray, f64 } from '../core/solver/buffers.ts';
import type { FitResult } from '../core/train/fit-result.ts';
import { runPass } from '../core/train/pass.ts';
import { countEntries, run } from '../core/train/run.ts';
import { estimateBufferBytes } from '../core/train/size-estimate.ts';
import { findTensor, viewFloats } from '../core/warm-start/axes.ts';
import { copyFloats } from '../core/warm-start/open-scales.ts';
import { checkShape } from '../core/warm-start/warm-start-checks.ts';
import { addImputedVariance, countImputedRows, removeImputedVariance } from './imputed.ts';
import {
  listColumnKinds,
  options,
  resolveDistribution,
  resolvePriors,
  type Options,
} from './options.ts';
import { bayesScores, bayesSums, type Reading } from './program.ts';
import {
  columnKinds,
  countTableCells,
  distributions,
  fillTable,
  measureTable,
  undoRangeFactors,
  type BayesFacts,
  type Statistics,
} from './table.ts';

export { readStatistics } from './one-row.ts';
export { computeSmoothing, estimateProbabilities, type BayesFacts } from './table.ts';

type Saved = TrainedModel<BayesFacts>;
type Chosen = Pick<BayesFacts, 'distribution'>;
type Request<Values = Resolved<Options, Chosen>> = TrainRequest<Samples, Values, BayesFacts>;

const toReading = (
  { classes }: Pick<Samples, 'classes'>,
  { distribution, binarize = NaN }: Pick<BayesFacts, 'distribution' | 'binarize'>,
): Reading => ({
  K: classes.length,
  threshold: binarize,
  hasSquares: Number(distribution === 'gaussian'),
});

function viewStatistics(arena: Arena, model: Saved): Statistics {
  const [variances, kinds] = [findTensor(model, 'variances'), findTensor(model, 'kinds')!];
  const stored = {
    sums: viewFloats(arena, findTensor(model, 'sums')!),
    variances: variances ? viewFloats(arena, variances) : [],
    kinds: arena.i32.subarray(kinds.at / 4, kinds.at / 4 + kinds.shape[0]!),
  };
  return undoRangeFactors(stored, copyFloats(arena, model, 'rangeFactors'));
}

/** The statistics of the rows as they were read, to which a warm start adds its own. */
const viewObservedStatistics = (arena: Arena, model: Saved): Statistics =>
  removeImputedVariance(model.facts, viewStatistics(arena, model), {
    imputedRows: copyFloats(arena, model, 'imputedRows'),
    absentRows: copyFloats(arena, model, 'absentRows'),
  });

/** Each partition clears and adds the sums of all classes, so wide sparse data gets few. */
const countWidePartitions = (data: Samples) =>
  data.storage === 'csr'
    ? countSumPartitions({ ...data, columns: data.columns * data.classes.length }, 1)
    : undefined;

/** A class has its statistics of a late column as if this many of its earlier rows had those of all classes. */
const priorRows = 20;

/** For each class and column, the earlier rows that lack it because a later batch has added it. Empty if there are none. */
function countAbsentRows(arena: Arena, { data, from, newColumns }: Request): Float32Array {
  const saved = from ? copyFloats(arena, from, 'absentRows') : new Float32Array();
  const added = (data.schema?.features ?? [])
    .filter(({ to }) => newColumns?.[to] === 1)
    .flatMap(({ kind, to, missing = [] }) =>
      [kind === 'category' || kind === 'words' ? [] : to, missing].flat(),
    );
  const absent = new Float32Array(
    (saved.length || added.length) && data.classes.length * data.columns,
  );
  absent.set(saved);
  for (const j of added)
    from!.facts.classCounts.forEach((count, k) => (absent[k * data.columns + j] = count));
  return absent;
}

/**
 * Adds the statistics of a saved model to the kernel's sums. Those of a late column come from the rows that have it, and
 * are scaled to all rows.
 */
function addSaved(cells: Float64Array, { facts }: Saved, stats: Statistics, absent: Float32Array) {
  const [{ features: d, classes, classCounts }, { sums, variances }] = [facts, stats];
  const [width, K] = [cells.length / classes.length, upTo(classes.length)];
  for (let cell = 0; cell < (variances.length > 0 ? 2 : 1) * d; cell++) {
    const j = cell % d;
    const read = (k: number) => {
      const [count = 0, sum = 0] = [classCounts[k], sums[k * d + j]];
      return cell < d ? sum : count && count * variances[k * d + j]! + sum ** 2 / count;
    };
    if (!K.some((k) => absent[k * d + j]! > 0)) {
      for (const k of K) cells[k * width + 1 + cell]! += read(k);
      continue;
    }
    const parts = K.map((k) => {
      const [count = 0, lacking = 0, batch = 0] = [
        classCounts[k],
        absent[k * d + j],
        cells[k * width],
      ];
      const [rows, prior] = [Math.max(0, count - lacking), Math.min(lacking, priorRows)];
      return {
        rows,
        prior,
        batch,
        sum: count && (read(k) * (rows + prior)) / count,
        all: count + batch,
      };
    });
    const before = sumBy(parts, ({ sum }) => sum) / sumBy(parts, ({ rows, prior }) => rows + prior);
    const own = parts.map(
      ({ sum, prior }, k) => sum - prior * before + cells[k * width + 1 + cell]!,
    );
    const pooled = sumBy(own) / sumBy(parts, ({ rows, batch }) => rows + batch);
    parts.forEach(({ rows, prior, batch, all }, k) => {
      cells[k * width + 1 + cell] =
        all && (all * (own[k]! + prior * pooled)) / (rows + batch + prior);
    });
  }
  classCounts.forEach((count, k) => (cells[k * width]! += count));
}

/** The range factor of each column, by which its variances fit into f32. Empty if all are 1. */
function chooseRangeFactors(cells: Float64Array, { K, hasSquares }: Reading, d: number) {
  const sumClasses = (cell: number) => {
    let sum = 0;
    for (let k = 0; k < K; k++) sum += cells[(k * cells.length) / K + cell]!;
    return sum;
  };
  const rows = sumClasses(0);
  const factors = new Float32Array(hasSquares * d).map((_, j) => {
    const size = Math.sqrt(sumClasses(1 + d + j) / rows);
    return chooseRangeFactor({ spread: size, size });
  });
  return factors.every((factor) => factor === 1) ? new Float32Array() : factors;
}

/** Splits the kernel's sums into the class counts and the tensors. */
function splitSums(cells: Float64Array, reading: Reading, d: number) {
  const [{ K, hasSquares }, factors] = [reading, chooseRangeFactors(cells, reading, d)];
  const [sums, variances] = [new Float32Array(K * d), new Float32Array(hasSquares * K * d)];
  const classCounts = Array.from({ length: K }, (_, k) => {
    const first = (k * cells.length) / K;
    const count = cells[first]!;
    sums.set(cells.subarray(first + 1, first + 1 + d), k * d);
    for (let j = 0; j < hasSquares * d && count > 0; j++) {
      const [mean, factor = 1] = [cells[first + 1 + j]! / count, factors[j]];
      sums[k * d + j] = factor * cells[first + 1 + j]!;
      variances[k * d + j] =
        factor ** 2 * Math.max(0, cells[first + 1 + d + j]! / count - mean ** 2);
    }
    return count;
  });
  return { classCounts, sums, variances, factors };
}

/** The score is linear in the kernel's sums, so the objective needs no pass over the rows. */
function computeObjective(facts: BayesFacts, stats: Statistics, cells: Float64Array): number {
  const { features: d, classCounts } = facts;
  const { width, lines } = measureTable(facts);
  const table = fillTable(facts, stats, new Float64Array(countTableCells(facts)));
  let sum = 0;
  classCounts.forEach((count, k) => {
    const first = (k * cells.length) / classCounts.length + 1;
    sum += count * table[k]!;
    for (let line = 0; line < lines; line++)
      for (let j = 0; j < d; j++)
        sum += cells[first + line * d + j]! * table[width * (1 + lines * j + line) + k]!;
  });
  return -sum / sumBy(classCounts);
}

const needsNoCounts = (kind: number) =>
  kind === columnKinds.gaussian || kind === columnKinds.unused;

function refuseNegative({ columnNames, base }: Samples, column: number): never {
  const rule = `multinomial naive Bayes takes counts, but column ${columnNames[column] ?? column + base} has a negative value`;
  throw new SystemError(
    'ERR_DATA',
    msg`${rule}: use --distribution gaussian (GaussianNB), or drop the column`,
  );
}

const resolve = (
  _: Session,
  { data, options: values, from }: Request<Options>,
  resolver: Resolver<Chosen>,
) =>
  resolver.applyRule('bayes-distribution', {
    distribution: from?.facts.distribution ?? resolveDistribution(values, data),
  });

async function train(session: Session, request: Request): Promise<FitResult<BayesFacts>> {
  const { data, options: values, from } = request;
  const { arena } = session.host;
  const { world } = session;
  if (from === undefined) requireClasses('naive-bayes', data);
  if (from === undefined) rejectNumericLabels(data, 'a regressor, such as a linear model');
  const { distribution } = values;
  const kind = { distribution, ...(distribution === 'bernoulli' && { binarize: values.binarize }) };
  for (const [name, value] of Object.entries(from ? kind : {})) checkShape(from!, name, value);
  const reading = toReading(data, kind);
  const wide = world.size === 1 ? countWidePartitions(data) : undefined;
  const { partitions = wide ?? defaultPartitionCount(world) } = request;
  const result = await run(session, bayesSums, { data, partitions, options: reading });
  const { sums: cells, negativeColumn } = result.buffers;
  if (negativeColumn[0]! >= 0) refuseNegative(data, negativeColumn[0]!);
  const absentRows = countAbsentRows(arena, request);
  if (from) addSaved(cells, from, viewObservedStatistics(arena, from), absentRows);
  const { classCounts, sums, variances, factors } = splitSums(cells, reading, data.columns);
  const [kinds, shape] = [listColumnKinds(data, distribution), [reading.K, data.columns]];
  const facts = {
    classes: data.classes,
    features: data.columns,
    ...kind,
    classCounts,
    priors: resolvePriors(values, classCounts),
    alpha: values.alpha,
    varSmoothing: values.varSmoothing,
    hasUnits: data.schema !== undefined,
    ...(factors.length > 0 && { hasRangeFactors: true as const }),
  };
  const saved = from ? copyFloats(arena, from, 'imputedRows') : new Float32Array();
  const imputedRows = await countImputedRows(session, data, { kinds, saved });
  addImputedVariance(facts, { sums, variances, kinds }, { imputedRows, absentRows });
  const stats = undoRangeFactors({ sums, variances, kinds }, factors);
  return {
    run: result,
    facts,
    tensors: [
      { name: 'sums', shape, at: storeFloats(arena, sums) },
      { name: 'kinds', shape: [data.columns], at: allocateIntegers(arena, kinds), type: 'I32' },
      ...Object.entries({ variances, absentRows, imputedRows })
        .filter(([, values]) => values.length > 0)
        .map(([name, values]) => ({ name, shape, at: storeFloats(arena, values) })),
      ...(factors.length > 0
        ? [{ name: 'rangeFactors', shape: [data.columns], at: storeFloats(arena, factors) }]
        : []),
    ],
    nIter: 1,
    objective: computeObjective(facts, stats, cells),
  };
}

/** The tables of the models that answer small batches, by their facts. Filling one takes a logarithm for each word and class. */
const servedTables = new WeakMap<object, Float64Array>();

export const naiveBayes = defineModel<'samples', typeof options, BayesFacts>({
  name: 'naive-bayes',
  summary: 'Gaussian, multinomial or Bernoulli naive Bayes',
  traits: { family: 'bayes', duration: 'short', isBlackBox: true },
  otherNames: ['bayes'],
  formula: [
    '−(1/W) Σ_i w_i (ln P(y_i) + Σ_j ln P(x_ij | y_i))',
    'P(x_j | y): by --distribution for a number; multinomial for a category or a text',
    'w_i: sample weight; W: their sum',
  ].join('\n'),
  purpose: 'column',
  everyday: ['distribution', 'alpha', 'sampleWeight'],
  input: 'samples',
  options,
  defaultMaxIter: 1,
  needsOrigin: ({ distribution = 'gaussian' }) =>
    distribution === 'gaussian' ? undefined : 'counts are not shift-invariant',
  takesManyCategories: () => true,
  unused(values, data) {
    const distribution = resolveDistribution(values, data);
    const reason = msg`with --distribution ${distribution}`;
    return {
      ...singlePassOptions('because it needs one pass'),
      varSmoothing: distribution !== 'gaussian' && reason,
      binarize: distribution !== 'bernoulli' && reason,
      alpha:
        distribution === 'gaussian' &&
        listColumnKinds(data, distribution).every(needsNoCounts) &&
        reason,
      fitPrior: values.priors !== undefined && msg`with --priors`,
    };
  },
  mustNotSpill: () => undefined,
  countPartitions: countRowPartitions,
  choosePartitions: countWidePartitions,
  needs(estimate, values) {
    const { data } = estimate;
    const reading = toReading(data, { distribution: resolveDistribution(values, data) });
    const partitions = countWidePartitions(data) ?? estimateRowPartitions(estimate);
    const tensorBytes = 4 * reading.K * data.columns * (1 + reading.hasSquares);
    return tensorBytes + estimateBufferBytes(bayesSums, estimate, { options: reading, partitions });
  },
  state(stored) {
    const shape = [stored.texts('classes').length, stored.count('features', 1)];
    stored.choice('distribution', distributions);
    for (const name of ['classCounts', 'priors'])
      stored.check(stored.numbers(name).length === shape[0], `"${name}" must match "classes"`);
    stored.number('alpha');
    stored.number('varSmoothing');
    stored.floats('sums', shape);
    stored.integers('kinds', shape[1]!, [columnKinds.unused, shape[1]!]);
    if (stored.fact('distribution') === 'gaussian') stored.floats('variances', shape);
    if (stored.fact('hasRangeFactors') !== undefined) stored.floats('rangeFactors', [shape[1]!]);
  },
  axes: () => ({
    tensors: {
      sums: { column: 1 },
      variances: { column: 1 },
      absentRows: { column: 1 },
      imputedRows: { column: 1 },
      rangeFactors: { column: 0, initial: 1 },
    },
  }),
  sampleWeights: { scale: 'given' },
  train: resolveThenTrain(resolve, train),
  async predict(session, trained, data) {
    const { facts } = trained;
    const table = allocateArray(session.host, f64(countTableCells(facts)));
    const known = servedTables.get(facts);
    if (known) table.set(known);
    else fillTable(facts, viewStatistics(session.host.arena, trained), table);
    if (!known && session.isInline) servedTables.set(facts, table.slice());
    const options = { ...toReading(facts, facts), table: table.byteOffset };
    const stepNs = countEntries(data) * (2 + options.K / 2);
    const result = await runPass(session, bayesScores, { data, options, stepNs });
    return readClassPredictions(result, facts.classes);
  },
});
