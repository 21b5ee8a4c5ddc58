// Training of networks: the scaling of the data, the program, and the choice of the best weights.
//
//   min (1/n) Σ_i loss(f(x_i), y_i) + λ/2 Σ_l ‖W_l‖²
//
// x are scaled columns (scaling.ts). The loss is −ln softmax of the class; for numbers ½ e² or Huber's, with the
// error e in standard deviations of y; for an autoencoder the mean over all columns. Training by mini-batches
// (program.ts) has no certificate of convergence; held-out rows decide which pass was the best. A warm start
// continues with the model's weights and scales (resolve.ts limits the update), and never returns a worse model.
import type { LinkedHosts } from '../../base/link.ts';
import { sumBy, upTo } from '../../base/lists.ts';
import { throwConfigError, SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import type { ImageShape, Samples } from '../../engine/dataset/dataset.ts';
import { withTarget } from '../../engine/dataset/targets.ts';
import { averageMetrics } from '../metrics/compare.ts';
import { windowBytes } from '../../engine/dataset/rows/windows.ts';
import { checkShape, tensorAddress } from '../core/warm-start/warm-start-checks.ts';
import { preferSingleHost } from '../core/parallel/single-host.ts';
import { joinValidation, stopMetric } from '../core/holdout/holdout.ts';
import type { FitResult } from '../core/train/fit-result.ts';
import { requireClasses } from '../core/prepare/labels.ts';
import { withInitialRows } from '../store/initial-rows.ts';
import type { Session, TrainedModel, TrainRequest, TargetsFacts } from '../core/model.ts';
import { estimateBufferBytes, type SizeEstimate } from '../core/train/size-estimate.ts';
import type { Metrics } from '../core/options/options.ts';
import { mergeTargets } from '../core/save/targets.ts';
import { lockStep, run, type TypedRun } from '../core/train/run.ts';
import { momentBytes } from '../core/parallel/moments.ts';
import { countLocalMembers } from './worker-group.ts';
import { estimateStepNs } from './network.ts';
import { countPasses, locateBestWeights } from './best-pass.ts';
import type { Augmentation } from './augmentation.ts';
import {
  chooseBatchSize,
  chooseHoldoutShare,
  type NetOptionValues,
  type NetSettings,
} from './options.ts';
import { netTrain } from './program.ts';
import { planLocalSteps } from './rounds.ts';
import { computeScaling, computeTargetStats } from './scaling.ts';
import {
  labelWithRowIndices,
  countAllOutputs,
  writeTargets,
  separateNets,
  targetTask,
} from './multi-target.ts';
import { loadCustomKernels } from './custom-kernels.ts';
import { countRowGroups, layOutActivations } from './activations.ts';
import { evaluateNet } from './predict.ts';
import { dropObsoleteParts } from './obsolete-parts.ts';
import { countSteps, type NetBuffers, type NetOptions } from './state.ts';
import { lossFromFacts, netFromFacts, type NetFacts } from './stored.ts';
import { createWarmStartRows, exportWeights } from './tensors.ts';
import { planDutyCycle } from './duty-cycle.ts';
import type { MultiTargets } from './loss.ts';
import { computeClassLogits } from '../core/prepare/class-logits.ts';
import { averageWithSaved } from '../core/warm-start/shared-layers.ts';
import { addSeenWeight } from '../core/warm-start/evidence.ts';
import { exportHistory, loadHistory } from './adam-history.ts';
import { withWinograd } from './winograd.ts';
import { planHoldout, type Holdout } from '../core/holdout/inner-splits.ts';

export type NetRequest = TrainRequest<Samples, NetOptionValues, NetFacts>;

/** The settings in which dnn and cnn differ. */
export type NetDesign = {
  readonly name: string;
  /** The hidden layers, and the image shape of the input. */
  readonly shape: Pick<NetFacts, 'hiddenLayerSizes' | 'layers' | 'image'>;
  /** Data augmentation: random shifts and flips of images. */
  readonly motion?: Augmentation;
  readonly minPasses: number;
};

export const formatImageShape = ({ width, height, channels }: ImageShape): string =>
  `${width}x${height}x${channels}`;

/** Up to this many columns, sparse rows are unpacked: the first layer then reads dense rows. */
export const maxDenseColumns = 4096;

type CheckedOptions = Pick<NetOptionValues, 'task' | 'loss' | 'optimizer' | 'batchNorm'>;

function checkData(
  name: string,
  data: Samples,
  { task, loss, optimizer, batchNorm }: CheckedOptions,
): void {
  if (data.targets !== undefined) return checkTargets(name, data, { loss, optimizer, batchNorm });
  const K = data.classes.length;
  if (task === 'classification') requireClasses(name, data);
  const isClassLoss = loss === 'softmax' || loss === 'logistic';
  if (loss !== 'auto' && isClassLoss !== (task === 'classification')) {
    throwConfigError(
      msg`--loss ${loss} is for ${isClassLoss ? 'classes' : 'numbers'}, got --task ${task}`,
    );
  }
  if (loss === 'logistic' && K > 2) {
    throwConfigError(
      msg`--loss logistic is for binary classification, but the data has ${K} classes: use softmax`,
    );
  }
  if (batchNorm && optimizer === 'adarevision') {
    throwConfigError(msg`--batch-norm needs --optimizer adam or momentum, got adarevision`);
  }
}

function checkTargets(name: string, data: Samples, options: Omit<CheckedOptions, 'task'>): void {
  if (options.loss === 'logistic') {
    throwConfigError(msg`--loss logistic supports only one target: use softmax`);
  }
  for (const target of data.targets ?? []) {
    checkData(name, withTarget(data, target), { ...options, task: targetTask(target) });
  }
}

/** Facts of the model that follow from the data's shape and the options. */
function deriveShapeFacts(
  {
    classes,
    columns,
    storage,
    targets = [],
  }: Pick<Samples, 'classes' | 'columns' | 'storage' | 'targets'>,
  { task, activation, loss }: NetOptionValues,
  shape: NetDesign['shape'],
) {
  const defaultLoss = task === 'classification' ? 'softmax' : 'squared';
  const kind: NetFacts['loss'] =
    loss === 'auto' ? defaultLoss : loss === 'squared_error' ? 'squared' : loss;
  const outputs = {
    classification: kind === 'logistic' ? 1 : classes.length,
    regression: targets.length === 0 ? 1 : countAllOutputs(targets),
    autoencoder: columns,
  };
  return {
    ...shape,
    task,
    activation,
    loss: kind,
    outputs: outputs[task],
    classes: task === 'classification' ? classes : [],
    features: columns,
    sparse:
      storage === 'csr' && columns > maxDenseColumns && task !== 'autoencoder' && !shape.image,
  };
}

/** `isRobust`: outliers do not affect the scaling of targets. */
type TrainerOptions = NetDesign & {
  readonly validationFraction: number;
  readonly isRobust: boolean;
};

/** Facts of the model before training. */
async function createFacts(
  session: Session,
  { data, options, from }: NetRequest,
  { shape, isRobust }: Pick<TrainerOptions, 'shape' | 'isRobust'>,
): Promise<NetFacts> {
  const shaped = deriveShapeFacts(data, options, shape);
  const kernels = loadCustomKernels(netFromFacts(shaped), options.kernels, from?.facts);
  const facts = { ...shaped, ...(kernels !== undefined && { kernels }) };
  if (from === undefined) {
    const unscaled = { mean: 0, deviation: 1 };
    const isNumber = options.task === 'regression' && data.targets === undefined;
    return {
      ...facts,
      ...(isNumber ? await computeTargetStats(session, data, isRobust) : unscaled),
    };
  }
  const saved = from.facts;
  const { mean, deviation } = saved;
  const formatLayers = ({ layers, hiddenLayerSizes }: NetDesign['shape']) =>
    layers ?? hiddenLayerSizes.join();
  const formatImageSize = ({ image }: NetDesign['shape']) =>
    image ? formatImageShape(image) : 'none';
  checkShape({ facts: { image: formatImageSize(saved) } }, 'image', formatImageSize(facts));
  const option = from.model === 'dnn' ? 'hiddenLayerSizes' : 'layers';
  checkShape({ facts: { [option]: formatLayers(saved) } }, option, formatLayers(facts));
  checkShape(from, 'activation', facts.activation);
  // Another loss can change the number of outputs: for two classes, the logistic loss has one and softmax has two.
  if (saved.outputs !== facts.outputs) checkShape(from, 'loss', facts.loss);
  // A network that centres its columns cannot read sparse rows, however many columns the batch adds.
  return { ...facts, mean, deviation, sparse: facts.sparse && saved.sparse };
}

/** The objective that the header of this file states. */
async function computeObjective(
  session: Session,
  trained: TrainedModel<NetFacts>,
  data: Samples,
  weightDecay: number,
) {
  const { loss, metrics } = await evaluateNet(session, trained, data);
  return { objective: loss + computePenalty(session, trained, weightDecay), metrics };
}

/** λ/2 Σ ‖W‖² */
function computePenalty(
  { host }: Session,
  trained: TrainedModel<NetFacts>,
  weightDecay: number,
): number {
  const { f32_sum_squares } = host.kernels;
  const weights = trained.tensors.filter(({ name }) => name.startsWith('weights'));
  const squares = weights.reduce((sum, { shape: [rows = 0, columns = 0], at }) => {
    return sum + f32_sum_squares(rows * columns, at);
  }, 0);
  return (weightDecay / 2) * squares;
}

/** The rows of a training, with those of a validation file. */
type Split = Holdout & { readonly data: Samples };

const [minSteps, maxPasses] = [2000, 100_000];

/** The defaults of a run. Few rows get more epochs, so that there are at least `minSteps` steps. */
export function chooseRunDefaults(
  { data, held, heldFrom: rows = data.rows }: Split,
  options: NetOptionValues,
  { facts, minPasses }: { readonly facts: NetFacts; readonly minPasses: number },
) {
  const { bytes } = layOutActivations(createNet(facts, options), 1, 1);
  const { batchSize = chooseBatchSize(rows, bytes, options.task) } = options;
  const steps = countSteps(data.rows, { held, batchSize: Math.min(rows, batchSize) });
  const epochs = Math.max(minPasses, Math.ceil(minSteps / steps));
  return { batchSize, epochs, learningRate: options.optimizer === 'adam' ? 0.005 : 0.05 };
}

const createNet = (facts: NetFacts, { batchNorm, dropout }: NetOptionValues) =>
  withWinograd(netFromFacts(facts, { normed: batchNorm, keep: 1 - dropout }));

type RunSettings = Omit<NetSettings, 'validationFraction' | 'initialOutputs'>;
type ProgramInput = Pick<NetRequest, 'options' | 'partitions' | 'maxIter'> &
  Split & { readonly hosts: number; readonly several?: MultiTargets | undefined };

function createProgramOptions(
  input: ProgramInput,
  settings: RunSettings,
  { facts, motion }: Pick<NetDesign, 'motion'> & { readonly facts: NetFacts },
) {
  const { data, options, partitions, maxIter = settings.epochs, hosts, held, heldFrom } = input;
  if (maxIter > maxPasses)
    throwConfigError(msg`--max-iter must be at most ${maxPasses}, got ${maxIter}`);
  const { optimizer, momentum, schedule, warmUp, weightDecay } = options;
  const net = createNet(facts, options);
  const batchSize = Math.min(heldFrom ?? data.rows, settings.batchSize);
  const nIterNoChange = settings.keepsBestEpoch ? options.nIterNoChange : 0;
  const isHostWide = partitions === undefined;
  return {
    net,
    loss: { ...lossFromFacts(facts), ...(input.several && { target: input.several }) },
    held,
    heldFrom,
    batchSize,
    optimizer,
    weightDecay,
    nIterNoChange,
    evalMetric: nIterNoChange === 0 ? undefined : stopMetric(options.evalMetric, options.task),
    momentum,
    schedule,
    warmUp,
    learningRate: settings.learningRate,
    maxIter,
    ...(motion && { motion }),
    together: isHostWide,
    turns: planDutyCycle(net, batchSize, partitions ?? hosts),
    inPlace: isHostWide && hosts === 1 && optimizer !== 'adarevision',
  };
}

/**
 * Makes several hosts take local steps. They send every step with --partitions, whose result does not depend on the
 * hosts, and with AdaRevision, which revises single gradients.
 */
function addLocalSteps(
  hosts: number,
  { data, policy }: Pick<NetRequest, 'data' | 'policy'>,
  options: NetOptions,
): NetOptions {
  const { net, together, optimizer, maxIter } = options;
  if (hosts === 1 || !together || optimizer === 'adarevision') return options;
  const { batchSize, localSteps, rateFactor } = planLocalSteps({
    net,
    hosts,
    policy,
    batchSize: options.batchSize,
    totalSteps: maxIter * countSteps(data.rows, options),
  });
  return {
    ...options,
    batchSize,
    localSteps,
    learningRate: options.learningRate * (optimizer === 'adam' ? rateFactor : 1),
    turns: planDutyCycle(net, batchSize, 1),
    inPlace: true,
  };
}

/** For `findSingleHostOption`. */
export function findEarlyStoppingOption({
  evalMetric,
  validation,
  nIterNoChange,
}: Pick<NetOptionValues, 'evalMetric' | 'validation' | 'nIterNoChange'>): Message | undefined {
  if (evalMetric !== 'loss') return msg`--eval-metric`;
  return validation === undefined || nIterNoChange === 0 ? undefined : msg`--validation`;
}

/** For `choosePartitions`. A step is an epoch. */
export function chooseNetPartitions(
  { data, hosts }: { readonly data: Samples; readonly hosts: LinkedHosts },
  options: NetOptionValues,
  design: NetDesign,
): 1 | undefined {
  if (hosts.size === 1) return undefined;
  const net = netFromFacts(deriveShapeFacts(data, options, design.shape));
  // AdaRevision sends every mini-batch. A sparse first layer is charged alike: a batch touches few of the weights sent.
  const sendsBatches = net.sparse || options.optimizer === 'adarevision';
  const exchanges = sendsBatches ? Math.max(5, data.rows / 64) : 5;
  return preferSingleHost(data, hosts, {
    steps: 30,
    computeNs: estimateStepNs(net, data.rows),
    // Each exchange is a barrier that waits for the slowest host.
    roundTrips: 50 * exchanges,
    linkTrips: exchanges,
    bytes: 4 * exchanges * sumBy(net.layers, ({ inputs, units }) => inputs * units),
  });
}

/** Bytes that a host allocates besides its data. */
export function estimateNetMemory(
  sizeEstimate: SizeEstimate,
  options: NetOptionValues,
  design: NetDesign,
): number {
  const { data, threads, hosts = 1 } = sizeEstimate;
  const facts = { ...deriveShapeFacts(data, options, design.shape), mean: 0, deviation: 1 };
  const { nIterNoChange, validationFraction = chooseHoldoutShare(data) } = options;
  const split = { data, held: nIterNoChange === 0 ? 0 : validationFraction, heldFrom: undefined };
  const input = { ...split, options, partitions: undefined, maxIter: undefined, hosts: 1 };
  const network = { ...design, facts };
  const settings = { ...chooseRunDefaults(split, options, network), keepsBestEpoch: true };
  const plainOptions = { ...createProgramOptions(input, settings, network), means: 0, scales: 0 };
  const planned = addLocalSteps(hosts, { data, policy: lockStep }, plainOptions);
  // `data` is one host's share, and the planned batch is that of all hosts together.
  const programOptions = { ...planned, batchSize: planned.batchSize / hosts };
  const window = windowBytes(data, countSteps(data.rows, programOptions));
  return (
    momentBytes(sizeEstimate) +
    window +
    estimateBufferBytes(netTrain, sizeEstimate, { options: programOptions, partitions: threads })
  );
}

/** Estimates the work: the number of phases (two per step), and a phase's time on one thread in nanoseconds. */
function estimateWork(options: NetOptions, rows: number) {
  const { net, batchSize, maxIter } = options;
  const stepNs = estimateStepNs(net, batchSize) / 2;
  return {
    steps: 2 * maxIter * countSteps(rows, options),
    stepNs,
    groups: countRowGroups(net, batchSize),
  };
}

/**
 * The training data, and which of its rows are held out: a share (`held`), or all from an index on (`heldFrom`).
 * @throws ERR_CONFIG for --validation on several hosts
 */
function selectHoldout(
  { host, world }: Session,
  request: NetRequest,
  validationFraction: number,
): Split {
  const { data, validation, partitions, options } = request;
  if (data.targets !== undefined && (validation !== undefined || options.evalMetric !== 'loss')) {
    const rule = msg`--validation and --eval-metric support only one target`;
    throw new SystemError('ERR_CONFIG', msg`${rule}: remove them, or choose one with --label`);
  }
  if (validation === undefined || options.nIterNoChange === 0) {
    return {
      data,
      held: options.nIterNoChange === 0 ? 0 : validationFraction,
      heldFrom: undefined,
    };
  }
  if (world.size > 1 || partitions !== undefined) {
    const rule = msg`--validation is for one host without --partitions`;
    throw new SystemError(
      'ERR_CONFIG',
      msg`${rule}: use --validation-fraction, a validation fraction`,
    );
  }
  // A pass's loss is divided by the number of rows, so their weights need a mean of 1.
  const weights = validation?.weights && {
    ...validation.weights,
    sum: validation.rows,
    areWhole: false,
  };
  const scaled = validation && { ...validation, ...(weights && { weights }) };
  return joinValidation(host.arena, data, { validation: scaled, validationFraction });
}

/** Chooses the rows that a run holds out. */
async function addHoldout(
  session: Session,
  { data, randomState }: NetRequest,
  options: NetOptions,
): Promise<NetOptions> {
  const { heldMask } = await planHoldout(session, data, { ...options, randomState });
  return heldMask === undefined ? options : { ...options, heldMask };
}

/** Means and scales of the columns: from the model that training continues, or else from the data. */
async function prepareScaling(
  session: Session,
  { data, from, options }: NetRequest,
  { shape }: NetDesign,
  keepsZeros: boolean,
) {
  if (from !== undefined) {
    return { means: tensorAddress(from, 'means'), scales: tensorAddress(from, 'scales') };
  }
  const sharesScale = data.scale !== 1 || (shape.image?.height ?? 0) > 1;
  return computeScaling(session, data, {
    standardize: options.standardize,
    sharesScale,
    keepsZeros,
  });
}

/** Returns the tensors and scores of `trained`, or of the warm start's model if that is no worse. */
async function chooseBetterModel(
  session: Session,
  trained: TrainedModel<NetFacts>,
  { data, from, weightDecay }: Pick<NetRequest, 'data' | 'from'> & { readonly weightDecay: number },
) {
  const { facts, tensors } = trained;
  const fitted = await computeObjective(session, trained, data, weightDecay);
  // Compare both models by this training's loss: the warm-start model may have been trained with another.
  const warmModel = from && { ...from, facts };
  const warmScore = warmModel && (await computeObjective(session, warmModel, data, weightDecay));
  const isWorse = warmScore !== undefined && warmScore.objective <= fitted.objective;
  const { objective, metrics } = isWorse ? warmScore : fitted;
  return {
    tensors: isWorse ? from!.tensors : tensors,
    objective,
    metrics: prefixTrainMetrics(metrics),
  };
}

/** The outputs of the best constant. Numbers are standardized. */
async function computeBaseline(session: Session, data: Samples, { classes, outputs }: NetFacts) {
  if (classes.length === 0 || data.targets !== undefined) return upTo(outputs).map(() => 0);
  return computeClassLogits(session, data, outputs);
}

const addDelta = (facts: NetFacts, { relativeDelta }: NetSettings): NetFacts =>
  relativeDelta === undefined ? facts : { ...facts, relativeDelta };

const keepsHistory = ({
  isIncremental,
  options,
}: {
  readonly isIncremental?: true;
  readonly options: Pick<NetOptions, 'optimizer'>;
}) => isIncremental === true && options.optimizer === 'adam';

/** Prepares what the trials and the final training share. */
export async function createTrainer(
  session: Session,
  request: NetRequest,
  { validationFraction, ...design }: TrainerOptions,
) {
  const { data, options: modelOptions, randomState, audit, policy, from } = request;
  const { host, world } = session;
  checkData(design.name, data, modelOptions);
  const facts = await createFacts(session, request, design);
  const scaling = await prepareScaling(session, request, design, facts.sparse);
  if ((world.size > 1 || request.partitions !== undefined) && modelOptions.evalMetric !== 'loss')
    throwConfigError(msg`--eval-metric is for one host without --partitions: remove it`);
  const split = selectHoldout(session, request, validationFraction);
  const multiTargets = data.targets && (await writeTargets(session, data, design.isRobust));
  const input = { ...request, ...split, several: multiTargets, hosts: world.size };
  const initialRows = from && createWarmStartRows(host, from, createNet(facts, modelOptions));
  const program = initialRows ? withInitialRows(netTrain, initialRows) : netTrain;
  const history =
    from && keepsHistory(request) && loadHistory(host.arena, from, createNet(facts, modelOptions));
  const plan = async (settings: NetSettings): Promise<NetOptions> => {
    const options = createProgramOptions(input, settings, {
      ...design,
      facts: addDelta(facts, settings),
    });
    const startsConstant = settings.initialOutputs === 'constant' && from === undefined;
    const baseline = startsConstant ? await computeBaseline(session, data, facts) : undefined;
    const state = { ...scaling, baseline, ...(history && { history }) };
    return addLocalSteps(world.size, request, { ...options, ...state });
  };
  const start = async (own: Session, options: NetOptions) => {
    const workers = countLocalMembers(own, estimateWork(options, split.data.rows));
    return run(dropObsoleteParts(own), program, {
      data: multiTargets ? labelWithRowIndices(own.host.arena, data) : split.data,
      randomState,
      audit,
      options: await addHoldout(own, request, options),
      partitions: request.partitions ?? (world.size === 1 ? workers : sumBy(world.threads)),
      workers,
      userKernels: facts.kernels,
      // Threads of one host compute each gradient together, so nothing can be stale.
      policy: options.together && world.size === 1 ? lockStep : policy,
    });
  };
  return { ...design, facts, split, multiTargets, plan, start };
}

export type Trainer = Awaited<ReturnType<typeof createTrainer>>;

/** `finalRun`: set if a rule has needed its validation loss. */
type SharedWork = {
  readonly trainer: Trainer;
  readonly finalRun?: TypedRun<NetBuffers> | undefined;
};

/** The network with the best weights of a run. */
export async function exportNet(
  session: Session,
  { name, facts }: Pick<Trainer, 'name' | 'facts'>,
  runResult: TypedRun<NetBuffers>,
  options: NetOptions,
): Promise<TrainedModel<NetFacts>> {
  const addresses = await locateBestWeights(session, runResult, options);
  const scales = [
    { name: 'means', shape: [facts.features], at: options.means },
    { name: 'scales', shape: [facts.features], at: options.scales },
  ];
  const tensors = [...scales, ...exportWeights(session.host, options.net, addresses)];
  return { model: name, facts, tensors };
}

export async function trainNet(
  session: Session,
  request: TrainRequest<Samples, NetSettings, NetFacts>,
  { trainer, finalRun }: SharedWork,
): Promise<FitResult<NetFacts | TargetsFacts>> {
  const { data, from } = request;
  const { multiTargets } = trainer;
  const facts = addDelta(trainer.facts, request.options);
  const options = await trainer.plan(request.options);
  const runResult = finalRun ?? (await trainer.start(session, options));
  const trained = await exportNet(session, { ...trainer, facts }, runResult, options);
  const summary = { run: runResult, nIter: countPasses(runResult, options) };
  const { weightDecay } = options;
  if (multiTargets)
    return {
      ...summary,
      ...(await splitByTarget(session, trained, { data, multiTargets, weightDecay })),
    };
  const { updateShare = 1 } = request.options;
  if (from && updateShare < 1)
    averageWithSaved(session.host.arena, { from, trained }, 1 - updateShare);
  const better = await chooseBetterModel(session, trained, { ...request, weightDecay });
  const result = { ...summary, facts: { ...facts, ...addSeenWeight(request) }, ...better };
  if (!keepsHistory({ ...request, options })) return result;
  const adamSteps = (options.history?.steps ?? 0) + countSteps(data.rows, options);
  const squares = exportHistory(
    session.host.arena,
    options.net,
    runResult.buffers.moments.byteOffset,
  );
  const others = result.tensors.filter(({ name }) => !squares.some((own) => own.name === name));
  return { ...result, facts: { ...result.facts, adamSteps }, tensors: [...others, ...squares] };
}

const prefixTrainMetrics = (metrics: Metrics): Metrics =>
  Object.fromEntries(
    Object.entries(metrics).map(([name, value]) => {
      return [`train${name.charAt(0).toUpperCase()}${name.slice(1)}`, value] as const;
    }),
  );

/** Splits the network into one per target; they share all layers but the last. The objective sums their losses. */
async function splitByTarget(
  session: Session,
  trained: TrainedModel<NetFacts>,
  {
    data,
    multiTargets,
    weightDecay,
  }: { readonly data: Samples; readonly multiTargets: MultiTargets; readonly weightDecay: number },
) {
  const { arena } = session.host;
  const models = separateNets(arena, trained, { targets: data.targets!, multiTargets });
  let objective = computePenalty(session, trained, weightDecay);
  const scores: Metrics[] = [];
  for (const [t, { trained: targetModel }] of models.entries()) {
    const { loss, metrics } = await evaluateNet(
      session,
      targetModel,
      withTarget(data, data.targets![t]!),
    );
    objective += loss;
    scores.push(metrics);
  }
  return {
    ...mergeTargets(models),
    objective,
    metrics: prefixTrainMetrics(averageMetrics(scores)),
  };
}
