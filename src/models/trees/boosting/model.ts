// Gradient boosted trees. Each round (`turn` in the code) adds a tree that corrects the trees before it. With more than
// two classes, a round adds one tree per class.
//
//   objective   `formula` below
//
// Classification uses the cross-entropy of softmax(s); with two classes, s is the log odds. Regression uses
// ½ (y − s)² or another loss: assembly/trees/gradients.ts has the formulas. The objective is computed on held-out rows
// if there are some, else on all rows. Rankings learn from pairs of rows of a group, and their objective is 1 − NDCG:
// assembly/trees/rank.ts. Trees are grown by second derivatives as in XGBoost (Chen and Guestrin 2016): λ shrinks the
// values of leaves. A warm start adds trees to a model.
import { SystemError } from '../../../base/errors.ts';
import { defaultPartitionCount } from '../../../base/world.ts';
import { countCells, type Samples } from '../../../engine/dataset/dataset.ts';
import { labellingForTask, requireClasses, resolveTask } from '../../core/labels.ts';
import { defineModel } from '../../core/define.ts';
import { withFeatureStats } from '../../core/feature-stats.ts';
import {
  classWeightOption,
  countEffectiveRows,
  countWeights,
  weightsInMemory,
  weightsOption,
} from '../../core/sample-weights.ts';
import { scanHosts } from '../../core/parallel/host-scan.ts';
import { countLocalRows, isMostlyZeros } from '../../core/parallel/rows.ts';
import { binnedBytes } from '../bins.ts';
import { findColumn } from '../../../engine/dataset/rows/columns.ts';
import { readExposures } from '../../core/row-columns.ts';
import { stopMetric, stopByOption, validationOption } from '../../core/holdout.ts';
import { checkShape } from '../../core/warm-start-checks.ts';
import type { Session, TrainedModel, TrainRequest } from '../../core/model.ts';
import { checkInterval, intervalOption, lossOptions } from '../../core/regression-loss.ts';
import {
  dataDependent,
  choice,
  flag,
  integer,
  number,
  text,
  type OptionValues,
} from '../../core/options.ts';
import { bufferAddress, viewBufferF64, run } from '../../core/run.ts';
import { evaluateTrees, predictTrees } from '../predict.ts';
import { computeRawScores } from '../score.ts';
import { arrangeRows } from '../arrange.ts';
import { remapTrees } from '../remap.ts';
import { validateStoredTrees, treeTensors, type TreesMetadata } from '../stored.ts';
import { locateWarmStartTrees, buildBinnedTable, treeWeights } from '../table.ts';
import { boostGrow } from './program.ts';
import { trainIntervalBounds } from './interval-bounds.ts';
import {
  checkLoss,
  getRowCurvature,
  inferLink,
  lossMetadata,
  resolveLossName,
  chooseLoss,
  addLossUnit,
  type Loss,
} from './loss.ts';
import { type BoostOptions, boostStepNs, isFasterOnOneHost } from './worker-group.ts';
import { lockStepUnusedOptions } from '../../core/unused.ts';

/**
 * Tables with at most this many rows are easily overfitted. For them, up to three trial trainings on part of the rows
 * first choose the number and shape of the trees.
 */
const smallRows = 10_000;
/** `standard`: default number of rounds. `found`: maximum number of rounds when a trial training chooses it. */
const rounds = { usual: 200, found: 500 };
/** Default shape of trees. Regression trees use all columns: a sample would often lack the decisive column. */
const defaultShape = { depth: 6, columnSample: 1 };
/** Depth for small tables, tuned on half of the public data sets in bench/peers/defaults. */
const smallDepth = 5;
/** Columns sampled per tree for classification on small tables. `least` and `most` bound their share of all columns. */
const columnSampling = { columns: 6, least: 0.2, most: 0.6 };
/** A second depth to try. Shapes are tried only if rows × columns × classes ≤ `maxTrialCells`, so trials take seconds. */
const [trialDepth, maxTrialCells] = [8, 500_000];
/**
 * Default minimum weight of a leaf. It is lower with many classes: a row weighs 2p (1 − p), and the class probability
 * p is then small, so leaves of a few rows would never reach the usual minimum.
 */
const defaultMinLeaf = { usual: 1, ofMany: 0.1, classes: 10 };

const options = {
  trees: integer('maximum number of rounds; each adds a tree, or one for each of several classes', {
    min: 1,
    max: 100_000,
    defaultText: `${rounds.usual}, or up to ${rounds.found} if --early-stopping chooses the number`,
  }),
  task: choice(
    'what is predicted; auto: what the labels are; ranking: the order of rows in groups',
    ['auto', 'classification', 'regression', 'ranking'],
  ),
  group: text('for rankings: column that names the group of each row', {
    placeholder: 'COLUMN',
    defaultText: 'qid',
  }),
  top: integer('for rankings: number of top places that count', { default: 10, min: 1, max: 1000 }),
  quantile: number('for numbers: predict this quantile instead of the mean', {
    above: 0,
    max: 0.9999,
  }),
  ...lossOptions,
  loss: dataDependent(
    lossOptions.loss,
    'squared; tweedie where a few numbers are much larger than the others',
  ),
  ...intervalOption,
  learningRate: number(
    'how much of each tree is added to the model: less needs more trees, and is often better',
    {
      default: 0.1,
      above: 0,
      max: 1,
    },
  ),
  depth: integer('maximum depth of a tree', {
    min: 1,
    max: 30,
    defaultText: `${defaultShape.depth}; with up to 10,000 rows ${smallDepth} or ${trialDepth}, by trial`,
  }),
  leaves: integer(
    'maximum number of leaves of a tree, grown best first; 0: as many as --depth allows',
    {
      default: 0,
      min: 0,
      max: 65_536,
    },
  ),
  minLeaf: number(
    'minimum weight of a leaf: the sum of its second derivatives, 1 per row for numbers',
    {
      above: 0,
      max: 1e9,
      defaultText: `${defaultMinLeaf.usual}; for ${defaultMinLeaf.classes} or more classes ${defaultMinLeaf.ofMany}; with --loss poisson or tweedie that of a typical row`,
    },
  ),
  lambda: number('L2 penalty on leaf values', {
    min: 0,
    max: 1e9,
    defaultText: '1; with --loss poisson or tweedie the second derivative of a typical row',
  }),
  sample: number('share of the rows that each round samples', { default: 1, above: 0, max: 1 }),
  columnSample: number('share of the columns that each tree samples', {
    above: 0,
    max: 1,
    defaultText: `${defaultShape.columnSample}; for classification with up to 10,000 rows and no --depth, about ${columnSampling.columns} columns (a share of ${columnSampling.least} to ${columnSampling.most}), or all if a trial finds that better`,
  }),
  interactions: text('groups of columns that may interact; others act alone', {
    placeholder: 'A,B;C,D',
  }),
  heldOut: number('share of the rows held out to decide when to stop', {
    default: 0,
    min: 0,
    max: 0.9,
  }),
  earlyStopping: choice(
    'auto: with up to 10,000 rows, a fifth of them first determines the number of trees',
    ['auto', 'no'],
  ),
  patience: integer('rounds without improvement on the held-out rows before it stops', {
    default: 20,
    min: 1,
    max: 100_000,
  }),
  ...validationOption,
  ...stopByOption,
  monotone: text('columns with which the prediction may only rise (+) or fall (-)', {
    placeholder: 'A:+,B:-',
  }),
  balanced: flag('the same as --class-weight balanced', false),
  ...classWeightOption,
  ...weightsOption,
};

type Options = Omit<OptionValues<typeof options>, 'task'> & { readonly task: string };

/** Parses `age:+,price:-`. @throws ERR_CONFIG */
function parseMonotone(data: Samples, { monotone, task }: Options): BoostOptions['signs'] {
  if (monotone === undefined || monotone === '') return [];
  if (task === 'classification' && data.classes.length > 2) {
    const rule = '--monotone is for numbers and two classes';
    throw new SystemError('ERR_CONFIG', `${rule}, the data has ${data.classes.length} classes`);
  }
  return monotone.split(',').map((part) => {
    const [, name = '', sign] = /^(.+):([+-])$/.exec(part.trim()) ?? [];
    if (name === '') {
      const rule = '--monotone must list columns with + or −, as in age:+,price:-';
      throw new SystemError('ERR_CONFIG', `${rule}; got "${part}"`);
    }
    return [findColumn(data, name, 'monotone'), sign === '+' ? 1 : -1] as const;
  });
}

/**
 * Parses groups of columns that may interact: `age,income;city,rooms`. Unlisted columns act alone. @throws ERR_CONFIG
 */
function parseInteractions(data: Samples, { interactions }: Options): BoostOptions['together'] {
  if (interactions === undefined || interactions === '') return undefined;
  const groups = interactions
    .split(';')
    .map((group) => group.split(',').map((name) => findColumn(data, name.trim(), 'interactions')));
  const listed = new Set(groups.flat());
  const others = Array.from({ length: data.columns }, (_, column) => column);
  return [...groups, ...others.filter((column) => !listed.has(column)).map((column) => [column])];
}

/** Histogram cells per column: one per bin and one for missing values, rounded up to a power of two. */
function countHistogramCells({ host }: Session, kinds: number, columns: number): number {
  const all = host.arena.i32.subarray(kinds / 4, kinds / 4 + columns);
  const maxBins = all.reduce((high, kind) => Math.max(high, Math.abs(kind)), 1);
  return 2 ** Math.ceil(Math.log2(maxBins + 1));
}

/** Address of the rows' initial scores, from exposures and from a warm start's model; 0 if there is neither. */
async function computeInitialScores(
  session: Session,
  data: Samples,
  {
    from,
    exposures,
  }: { readonly from: TrainedModel | undefined; readonly exposures: Float32Array | undefined },
): Promise<number> {
  const { arena } = session.host;
  if (exposures === undefined)
    return from === undefined ? 0 : computeRawScores(session, from, data);
  const rows = countLocalRows(data);
  const at = from ? await computeRawScores(session, from, data) : arena.allocate(rows * 8 + 16);
  // Stride 2: each row has its score, then its tree count.
  const scores = arena.f32.subarray(at / 4, at / 4 + 2 * rows);
  if (from === undefined) scores.fill(0);
  exposures.forEach((exposure, row) => (scores[2 * row]! += Math.log(exposure)));
  return at;
}

/** The weighted mean of the exposures of all hosts. */
async function computeMeanExposure(
  { host, world }: Session,
  data: Samples,
  exposures: Float32Array,
) {
  const weights = countWeights(host.arena, data);
  const { total } = await scanHosts(world, 2, (sums) =>
    exposures.forEach((exposure, row) => {
      sums[0]! += exposure * (weights?.[row] ?? 1);
      sums[1]! += weights?.[row] ?? 1;
    }),
  );
  return total[0]! / total[1]!;
}

/** The loss to minimize. @throws ERR_CONFIG if `from`, the model of a warm start, has a different loss */
async function resolveLoss(
  session: Session,
  data: Samples,
  args: { readonly given: Options; readonly weights: number; readonly from?: TreesMetadata },
): Promise<Loss> {
  const { given, weights, from } = args;
  // A loss that the user named for the earlier model is not inherited: it must be named again.
  const before = from?.loss ? 'sum' : from?.link;
  const baseLoss = await chooseLoss(session, data, { ...given, link: before }, weights);
  const loss = session.keeping?.hasRawLabels === true ? baseLoss : addLossUnit(baseLoss, data);
  const link = inferLink(loss);
  if (from === undefined || (link === 'quantile' && from.link === 'quantile')) return loss;
  const lossName = (facts: Pick<TreesMetadata, 'loss' | 'link'>) =>
    facts.loss?.kind ?? (facts.link === 'exp' ? 'tweedie' : 'squared');
  checkShape(
    { facts: { loss: lossName(from) } },
    'loss',
    lossName({ ...lossMetadata(loss), link }),
  );
  return loss;
}

/** Event handler for an auxiliary run: renames `objective` to `name` in its progress events. */
const renameObjective =
  (session: Session, name: string): Session['onEvent'] =>
  (event, thread) => {
    if (event.kind !== 'progress') return session.onEvent(event, thread);
    const { objective = NaN, ...others } = event.values;
    session.onEvent({ ...event, values: { ...others, [name]: objective } }, thread);
  };

/** Returns a function that runs boosting with given options. `loss` renames the objective in progress reports. */
const createTrainer =
  (
    session: Session,
    {
      data,
      seed,
      partitions = defaultPartitionCount(session.world),
    }: Pick<TrainRequest<Samples>, 'data' | 'seed' | 'partitions'>,
  ) =>
  async (unscaled: BoostOptions, loss?: string) => {
    // `minLeaf` and `lambda` are given in rows; the kernels expect them in units of the hessian.
    const { curvature = 1 } = unscaled.loss;
    const { minLeaf, lambda } = unscaled;
    const options = { ...unscaled, minLeaf: curvature * minLeaf, lambda: curvature * lambda };
    const stepNs = boostStepNs({ data, options });
    const onEvent =
      loss === undefined ? session.onEvent.bind(session) : renameObjective(session, loss);
    const runOptions = { data, seed, partitions, options, stepNs, onEvent };
    const result = await run(session, boostGrow, runOptions);
    const results = viewBufferF64(session, result, 'results');
    const [trees = 0, nodes = 0, words = 0, passes = 0, offset = 0, objective = 0] = results;
    const tensors = treeTensors({ trees, nodes, words }, (name) => bufferAddress(result, name));
    return { run: result, facts: { trees, offset }, objective, passes, tensors };
  };

/** Depth of the trees, and the share of the columns that each tree samples. */
function chooseShape(
  data: Samples,
  { task, leaves, depth, columnSample }: Options,
): Pick<BoostOptions, 'depth' | 'columnSample'> {
  const [rows, { columns }] = [countEffectiveRows(data), data];
  // With --leaves, keep the usual depth: a shallower tree might not have room for that many leaves.
  const isSmall = rows <= smallRows && task !== 'ranking' && leaves === 0;
  const samples = isSmall && depth === undefined && task === 'classification';
  const share = Math.min(
    columnSampling.most,
    Math.max(columnSampling.least, columnSampling.columns / columns),
  );
  return {
    depth: depth ?? (isSmall ? smallDepth : defaultShape.depth),
    columnSample: columnSample ?? (samples ? share : defaultShape.columnSample),
  };
}

/** The most leaves that a tree can have. `leaves`: the option. */
const countLeaves = ({ rows }: Samples, leaves: number, depth: number): number =>
  Math.min(leaves || Infinity, 2 ** depth, rows + 1);

/** 1 if rank 0 should train alone, because the table is small. */
function preferSingleHost(data: Samples, given: Options, hosts: number): number | undefined {
  const { depth } = chooseShape(data, given);
  const values = countCells(data);
  const shape = { depth, leaves: countLeaves(data, given.leaves, depth), values, hosts };
  return hosts > 1 && isFasterOnOneHost(data, shape) ? 1 : undefined;
}

/** True if a trial training chooses the number of trees: for small tables, or if a metric decides when to stop. */
const tunesRounds = (
  { earlyStopping, stopBy, task }: Pick<Options, 'earlyStopping' | 'stopBy' | 'task'>,
  data: Pick<Samples, 'rows' | 'weights'>,
): boolean =>
  earlyStopping === 'auto' &&
  task !== 'ranking' &&
  (countEffectiveRows(data) <= smallRows || stopBy !== 'loss');

/** Alternative shape options for the trials. They are tried in turn, each applied to the best options so far. */
function listTrialShapes(
  { rows, columns, classes }: Samples,
  { depth, leaves, columnSample }: Options,
  baseOptions: BoostOptions,
): readonly Partial<BoostOptions>[] {
  if (rows * columns * Math.max(1, classes.length) > maxTrialCells) return [];
  const deeper = { depth: trialDepth, leaves: Math.min(2 ** trialDepth, rows + 1) };
  return [
    ...(depth === undefined && leaves === 0 ? [deeper] : []),
    ...(columnSample === undefined && baseOptions.columnSample < 1 ? [{ columnSample: 1 }] : []),
  ];
}

/** Finds the number and shape of trees with the lowest loss on 20 % held-out rows. Also returns that loss. */
async function tuneTrees(
  session: Session,
  trainerFor: (session: Session) => ReturnType<typeof createTrainer>,
  {
    usual: baseOptions,
    alternatives,
  }: Readonly<{ usual: BoostOptions; alternatives: readonly Partial<BoostOptions>[] }>,
): Promise<{ readonly options: BoostOptions; readonly objective: number }> {
  const { arena } = session.host;
  const runTrial = async (candidate: BoostOptions, trialSession: Session) => {
    const mark = arena.mark();
    const tried = { ...candidate, turns: baseOptions.turns, held: 0.2 };
    const { passes: rounds, objective } = await trainerFor(trialSession)(tried, 'heldOutLoss');
    arena.release(mark);
    return { options: { ...candidate, turns: rounds }, objective };
  };
  const first = await runTrial(baseOptions, session);
  let best = first;
  for (const change of alternatives) {
    const trial = await runTrial(
      { ...best.options, ...change },
      { ...session, keeping: undefined },
    );
    if (trial.objective < best.objective) best = trial;
  }
  // Checkpoints are looked up by run number. Skip one number, so that a checkpoint with trees of the usual shape is
  // never resumed with a different shape.
  if (best !== first) session.keeping?.begin('');
  return best;
}

/** Maximum number of interleaved columns, chosen so that their histograms fit into the L1 cache. */
const widthMax = 24;
const chooseGroupWidth = (columns: number) => Math.ceil(columns / Math.ceil(columns / widthMax));

/** The penalty on leaf values, and the minimum weight of a leaf. */
function chooseLeafLimits({ classes, weights }: Samples, userOptions: Options, loss: Loss) {
  const row = getRowCurvature(loss);
  const rows =
    classes.length < defaultMinLeaf.classes ? defaultMinLeaf.usual : defaultMinLeaf.ofMany;
  const minLeaf =
    userOptions.minLeaf === undefined ? rows * row : userOptions.minLeaf / (weights?.unit ?? 1);
  return { lambda: userOptions.lambda ?? row, minLeaf };
}

/** The model's metadata that is known before its trees are grown. */
function createFacts<Task extends string>(
  data: Samples,
  { task, group = 'qid', top }: Pick<Options, 'group' | 'top'> & { readonly task: Task },
  loss: Loss,
) {
  const K = data.classes.length;
  return {
    task,
    classes: data.classes,
    features: data.columns,
    outputs: K > 2 ? K : 1,
    link: inferLink(loss),
    ...lossMetadata(loss),
    ...(task === 'ranking' && { group, top }),
  } as const;
}

/** Checks the request and bins its rows. Returns the model's metadata, and the options for growing its trees. */
async function prepare(
  session: Session,
  request: TrainRequest<Samples, OptionValues<typeof options>>,
) {
  const { from, passes = Infinity, partitions = defaultPartitionCount(session.world) } = request;
  const given = { ...request.options, task: resolveTask(request.data, request.options.task) };
  checkLoss(given);
  checkInterval(given);
  if (given.task === 'classification') requireClasses('boosting', request.data);
  const { task, sample, patience } = given;
  const { data, holdout, groups, bounds } = await arrangeRows(session, request.data, {
    partitions,
    validation: request.validation,
    heldOut: given.heldOut,
    top: task === 'ranking' ? given.top : undefined,
  });
  const width = chooseGroupWidth(data.columns);
  const shape = chooseShape(request.data, given);
  const stopBy = stopMetric(given.stopBy, task);
  const tunes = holdout.held === 0 && from === undefined && tunesRounds(given, request.data);
  const table = await buildBinnedTable(session, data, {
    ...given,
    ...holdout,
    width,
    sparse: isMostlyZeros(data),
  });
  const { binned, columns } = table;
  const { arena } = session.host;
  const exposures =
    data.offsets === undefined ? undefined : readExposures(arena, data, data.exposureColumn!);
  const before = from && { from: from.facts as TreesMetadata };
  const loss = await resolveLoss(session, data, { given, weights: binned.weights, ...before });
  const facts = createFacts(data, given, loss);
  const boostOptions: BoostOptions = {
    ...binned,
    outputs: facts.outputs,
    loss,
    groups,
    bounds,
    width,
    ...shape,
    ...chooseLeafLimits(data, given, loss),
    sample,
    patience,
    turns: Math.min(given.trees ?? rounds[tunes ? 'found' : 'usual'], passes),
    rate: given.learningRate,
    ...holdout,
    stopBy,
    leaves: countLeaves(data, given.leaves, shape.depth),
    columns: columns.length > 0 ? columns : [0],
    cells: countHistogramCells(session, binned.kinds, data.columns),
    signs: parseMonotone(data, given),
    together: parseInteractions(data, given),
    from: await computeInitialScores(session, data, { from, exposures }),
    offset: (from?.facts as TreesMetadata | undefined)?.offset ?? 0,
    exposure: exposures === undefined ? 1 : await computeMeanExposure(session, data, exposures),
    first: locateWarmStartTrees(from),
  };
  return {
    given,
    data,
    facts,
    own: boostOptions,
    tunes: tunes && boostOptions.turns > boostOptions.patience,
  };
}

export const boosting = defineModel({
  name: 'boosting',
  summary: 'a class or a number, by trees that correct each other',
  purpose: 'column',
  formula: [
    '(1/W) Σ_i w_i loss(y_i, s(x_i))',
    's(x) = s_0 + η Σ_t f_t(x), f_t: trees; w_i: weight of the row, W: their sum',
  ].join('\n'),
  everyday: [
    'trees',
    'learningRate',
    'depth',
    'task',
    'loss',
    'quantile',
    'interval',
    'monotone',
    'classWeight',
  ],
  ...({ input: 'samples', coded: true } as const),
  labelsBy: ({ task = 'auto', ...userOptions }) => {
    const isNumber = task === 'auto' && resolveLossName(userOptions) !== 'squared';
    return isNumber ? 'number' : labellingForTask(String(task));
  },
  groupBy: ({ task, group = 'qid' }) => (task === 'ranking' ? String(group) : undefined),
  options,
  defaultPasses: 'as many as trees',
  unused: (userOptions, data) => {
    const { task, heldOut, validation, earlyStopping, loss, interval } = userOptions;
    const hasHoldout = heldOut > 0 || validation !== undefined;
    const notRanking = task !== 'ranking' && 'without --task ranking';
    const hasClasses = task === 'auto' || task === 'classification';
    const notClasses = !hasClasses && `with --task ${task}`;
    return {
      ...lockStepUnusedOptions,
      tolerance: 'because it ends after its trees, or by --held-out',
      top: notRanking,
      balanced: notClasses,
      classWeight: notClasses,
      patience:
        !hasHoldout &&
        interval === undefined &&
        !tunesRounds(userOptions, data) &&
        'without --held-out',
      earlyStopping: validation !== undefined && 'with --validation',
      stopBy: earlyStopping === 'no' && !hasHoldout && 'without rows that decide when to stop',
      power: loss !== 'tweedie' && 'without --loss tweedie',
      delta: loss !== 'huber' && 'without --loss huber',
    };
  },
  startsAnew: ({ interval }) =>
    interval === undefined ? undefined : 'a training with --interval cannot continue from a model',
  mustNotSpill({ weights, exposure, interval, validation, task }) {
    if (weights !== undefined || exposure !== undefined) return weightsInMemory;
    if (interval !== undefined) return '--interval keeps rows';
    if (validation !== undefined) return '--validation keeps rows';
    return task === 'ranking' ? '--task ranking keeps rows' : undefined;
  },
  cutBy: preferSingleHost,
  needs(estimate) {
    const { rows, columns, classes } = estimate.data;
    const outputs = classes.length > 2 ? classes.length : 1;
    const binned = binnedBytes(estimate, {
      width: chooseGroupWidth(columns),
      sparse: isMostlyZeros(estimate.data),
    });
    // Besides the bins: scores, gradients and a row order for each output, and a row list for each thread.
    return binned + rows * (16 * outputs + 4 * estimate.threads);
  },
  state: validateStoredTrees,
  // The trees of the classes alternate, so their number is fixed.
  axes: () => ({ remap: remapTrees, fixedClasses: true }),
  sampleWeights: treeWeights,
  train: withFeatureStats(async (session, request) => {
    const { seed } = request;
    const { given, data, facts, own, tunes } = await prepare(session, request);
    const trainerFor = (trialSession: Session) => createTrainer(trialSession, { ...request, data });
    const grow = trainerFor(session);
    const trees = { usual: own, alternatives: listTrialShapes(data, given, own) };
    const best = tunes ? await tuneTrees(session, trainerFor, trees) : undefined;
    const {
      run,
      passes: rounds,
      ...fitted
    } = await grow(best?.options ?? own, best && 'trainLoss');
    const { objective } = best ?? fitted;
    const trained = { ...facts, ...fitted.facts };
    const summary = { run, objective, passes: rounds };
    const { interval: percent } = given;
    if (percent === undefined) return { ...summary, facts: trained, tensors: fitted.tensors };
    const { interval, tensors } = await trainIntervalBounds(session, {
      data,
      options: own,
      percent,
      seed,
      grow,
      toModel: (end) => ({
        model: 'boosting',
        facts: { ...trained, ...end.facts, link: 'sum' },
        tensors: end.tensors,
      }),
    });
    return {
      ...summary,
      facts: { ...trained, interval },
      tensors: [...fitted.tensors, ...tensors],
    };
  }),
  predict: predictTrees,
  async explain(...args) {
    return (await import('../explain/explain.ts')).explainTrees(...args);
  },
  evaluate: (session, trained, data) => evaluateTrees(session, trained, { data }),
});
