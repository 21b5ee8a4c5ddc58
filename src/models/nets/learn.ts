// Training of networks: the scaling of the data, the program, and the choice of the best weights.
//
//   min (1/n) Σ_i loss(f(x_i), y_i) + λ/2 Σ_l ‖W_l‖²
//
// x are scaled columns (scaling.ts). The loss is −ln softmax of the class; for numbers ½ e² or Huber's, with the
// error e in standard deviations of y; for an autoencoder the mean over all columns. Training by mini-batches
// (program.ts) has no certificate of convergence; held-out rows decide which pass was the best. A warm start
// continues with the model's weights and scales, and never returns a worse model.
import { refuse, SystemError } from '../../base/errors.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { withTarget } from '../../engine/dataset/targets.ts';
import { meansOf } from '../metrics/worth.ts';
import { windowBytes } from '../../engine/dataset/rows/windows.ts';
import type { RunResult } from '../../engine/supervisor/host.ts';
import { checkShape, tensorAt } from '../core/begin.ts';
import { joinValidation, stopMetric, type HeldOut } from '../core/held-out.ts';
import type { Learnt } from '../core/learnt.ts';
import { requireClasses } from '../core/labels.ts';
import { beginningWith } from '../store/first-rows.ts';
import type { Session, TrainedModel, TrainRequest } from '../core/model.ts';
import { bufferBytes, type Sketched } from '../core/needs.ts';
import type { Metrics } from '../core/options.ts';
import { holding } from '../core/targets.ts';
import { bufferOf, lockStep, run } from '../core/run.ts';
import { momentBytes } from '../core/parallel/moments.ts';
import { membersHere } from './crew.ts';
import { tableBytes } from './network.ts';
import type { Motion } from './motion.ts';
import {
  batchSizeFor,
  heldShare,
  needsRehearsal,
  passesFor,
  rehearsedShare,
  type Values,
} from './options.ts';
import { netTrain } from './program.ts';
import { placeScaling, targetsOf } from './scaling.ts';
import { numbered, outputsOf, placeTargets, separateNets, taskOfTarget } from './several.ts';
import { kernelsFor } from './own-kernels.ts';
import { roomsFor } from './rooms.ts';
import { evaluateNet } from './predict.ts';
import { bestPass, firstIdle, lossTable } from './pass-loss.ts';
import { tellSaved, withFactors } from './sending.ts';
import { passClocks, stepsOf, tableOf, type NetOptions } from './state.ts';
import { lossIn, netIn, type NetFacts } from './stored.ts';
import { firstRows, takeWeights } from './tensors.ts';
import { planTurns } from './turns.ts';
import type { SeveralTargets } from './loss.ts';

type Request = TrainRequest<Samples, Values>;

/** The settings in which dnn and cnn differ. */
export type Design = {
  readonly name: string;
  /** The hidden layers, and the image shape of the input. */
  readonly shape: Pick<NetFacts, 'hidden' | 'layers' | 'image'>;
  /** Data augmentation: random shifts and flips of images. */
  readonly motion?: Motion;
  readonly leastPasses: number;
};

/** Up to this many columns, sparse rows are unpacked: the first layer then reads dense rows. */
const denseMax = 4096;

type Checked = Pick<Values, 'task' | 'loss' | 'optimizer' | 'batchNorm'>;

function checkData(
  name: string,
  data: Samples,
  { task, loss, optimizer, batchNorm }: Checked,
): void {
  if (data.targets !== undefined) return checkTargets(name, data, { loss, optimizer, batchNorm });
  const K = data.classes.length;
  if (task === 'classification') requireClasses(name, data);
  const ofClasses = loss === 'softmax' || loss === 'logistic';
  if (loss !== 'auto' && ofClasses !== (task === 'classification')) {
    refuse(`--loss ${loss} is for ${ofClasses ? 'classes' : 'numbers'}, got --task ${task}`);
  }
  if (loss === 'logistic' && K > 2) {
    refuse(`--loss logistic is for two classes, the data has ${K}: use softmax`);
  }
  if (batchNorm && optimizer === 'adarevision') {
    refuse('--batch-norm needs --optimizer adam or momentum, got adarevision');
  }
}

function checkTargets(name: string, data: Samples, options: Omit<Checked, 'task'>): void {
  if (options.loss === 'logistic') {
    refuse('--loss logistic is for one column to predict: use softmax');
  }
  for (const target of data.targets ?? []) {
    checkData(name, withTarget(data, target), { ...options, task: taskOfTarget(target) });
  }
}

/** Facts of the model that follow from the data's shape and the options. */
function shapedFacts(
  {
    classes,
    columns,
    storage,
    targets = [],
  }: Pick<Samples, 'classes' | 'columns' | 'storage' | 'targets'>,
  { task, activation, loss }: Values,
  shape: Design['shape'],
) {
  const usual = task === 'classification' ? 'softmax' : 'squared';
  const kind = loss === 'auto' ? usual : loss;
  const outputs = {
    classification: kind === 'logistic' ? 1 : classes.length,
    regression: targets.length === 0 ? 1 : outputsOf(targets),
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
    sparse: storage === 'csr' && columns > denseMax && task !== 'autoencoder' && !shape.image,
  };
}

/** Facts of the model before training. */
async function factsFor(
  session: Session,
  { data, options, from }: Request,
  { shape }: Design,
): Promise<NetFacts> {
  const shaped = shapedFacts(data, options, shape);
  const kernels = kernelsFor(netIn(shaped), options.kernels, from?.facts);
  const own = { ...shaped, ...(kernels !== undefined && { kernels }) };
  if (from === undefined) {
    const plain = { mean: 0, deviation: 1 };
    const isNumber = options.task === 'regression' && data.targets === undefined;
    return { ...own, ...(isNumber ? await targetsOf(session, data, options.loss) : plain) };
  }
  const known = from.facts as NetFacts;
  const { mean, deviation } = known;
  const described = ({ layers, hidden }: Design['shape']) => layers ?? hidden.join();
  const sizeOf = ({ image }: Design['shape']) =>
    image ? `${image.width}x${image.height}x${image.channels}` : 'none';
  checkShape({ facts: { image: sizeOf(known) } }, 'image', sizeOf(own));
  checkShape({ facts: { layers: described(known) } }, 'layers', described(own));
  checkShape(from, 'activation', own.activation);
  // Another loss can change the number of outputs: for two classes, the logistic loss has one and softmax has two.
  if (known.outputs !== own.outputs) checkShape(from, 'loss', own.loss);
  // A network that centres its columns cannot read sparse rows, however many columns the batch adds.
  return { ...own, mean, deviation, sparse: own.sparse && known.sparse };
}

/** Returns a function that reads the recorded losses of a pass; undefined if passes were not evaluated. */
function lossesOf({ host }: Session, { plan }: RunResult) {
  const scores = plan.tables.find(({ name }) => name === lossTable);
  if (scores === undefined) return undefined;
  return (pass: number) => {
    const from = (scores.at + pass * scores.rowBytes) / 4;
    return host.arena.i32.subarray(from, from + scores.columns);
  };
}

const passesOf = ({ clocks, plan: { data } }: RunResult, options: NetOptions): number =>
  Math.floor(clocks / passClocks({ data, options }));

/** Addresses of the best pass's weights: in the tables if it was the last one, else in the copy. */
function bestWeights(session: Session, done: RunResult, options: NetOptions): readonly number[] {
  const { tables } = done.plan;
  const layers = options.net.layers.map((_, l) => {
    return tables.find(({ name }) => name === tableOf(l))?.at ?? 0;
  });
  const losses = lossesOf(session, done);
  const passes = passesOf(done, options);
  if (losses === undefined || bestPass(losses, passes) === passes - 1) return layers;
  return layers.map((_, l) => bufferOf(done, 'best') + tableBytes(options.net, l));
}

/** The objective that the header of this file states. */
async function objectiveOf(session: Session, trained: TrainedModel, data: Samples, lambda: number) {
  const { loss, metrics } = await evaluateNet(session, trained, data);
  return { objective: loss + penaltyOf(session, trained, lambda), metrics };
}

/** λ/2 Σ ‖W‖² */
function penaltyOf({ host }: Session, trained: TrainedModel, lambda: number): number {
  const { f32_sum_squares } = host.kernels;
  const weights = trained.tensors.filter(({ name }) => name.startsWith('weights'));
  const squares = weights.reduce((sum, { shape: [rows = 0, columns = 0], at }) => {
    return sum + f32_sum_squares(rows * columns, at);
  }, 0);
  return (lambda / 2) * squares;
}

type Asked = Pick<Request, 'data' | 'options' | 'partitions' | 'passes'> &
  HeldOut & { readonly hosts: number; readonly several?: SeveralTargets | undefined };

function programOptions(
  { data, options: given, partitions, passes, hosts, held, heldFrom, several }: Asked,
  facts: NetFacts,
  design: Design,
) {
  const { dropout, batchNorm, optimizer, learningRate, lambda, patience } = given;
  const net = netIn(facts, { normed: batchNorm, keep: 1 - dropout });
  const batchSize = batchSizeFor(heldFrom ?? data.rows, roomsFor(net, 1, 1).bytes, given);
  const batch = { held, heldFrom, batchSize };
  const isTogether = partitions === undefined;
  return {
    net,
    loss: { ...lossIn(facts), ...(several && { target: several }) },
    ...batch,
    optimizer,
    lambda,
    patience,
    stopBy: patience === 0 ? undefined : stopMetric(given.stopBy, given.task),
    momentum: given.momentum,
    schedule: given.schedule,
    warmUp: given.warmUp,
    learningRate: learningRate ?? (optimizer === 'adam' ? 0.005 : 0.05),
    passes: passesFor(stepsOf(data.rows, batch), passes, design.leastPasses),
    ...(design.motion && { motion: design.motion }),
    together: isTogether,
    turns: planTurns(net, batchSize, partitions ?? hosts),
    inPlace: isTogether && hosts === 1 && optimizer !== 'adarevision',
  };
}

/** Bytes that a training on one host allocates besides its data. */
export function netBytes(sketched: Sketched, options: Values, design: Design): number {
  const { data, threads } = sketched;
  const facts = { ...shapedFacts(data, options, design.shape), mean: 0, deviation: 1 };
  const usual = { held: heldShare(data, options), heldFrom: undefined, hosts: 1 };
  const asked = { data, options, partitions: undefined, passes: undefined, ...usual };
  const own = { ...programOptions(asked, facts, design), means: 0, scales: 0 };
  const window = windowBytes(data, stepsOf(data.rows, own));
  return (
    momentBytes(sketched) +
    window +
    bufferBytes(netTrain, sketched, { options: own, partitions: threads })
  );
}

/**
 * Finds the number of passes for data with too few rows to hold some out: a first training without a fifth of the
 * rows shows after how many passes the network overfits. The second training then uses all rows.
 */
async function rehearse(
  session: Session,
  start: (options: NetOptions) => Promise<RunResult>,
  options: NetOptions,
): Promise<NetOptions> {
  const trial = { ...options, held: rehearsedShare, isRehearsal: true } as const;
  const done = await start(trial);
  const all = passesOf(done, trial);
  const losses = lossesOf(session, done)!;
  // Checkpoints of earlier releases may have passes after `idle`. Ignore them: their learning rate was falling to 0.
  const idle = firstIdle(losses, all, options.patience) ?? all;
  return { ...options, passes: bestPass(losses, idle) + 1, patience: 0, stopBy: undefined };
}

const sumOf = (numbers: readonly number[]) => numbers.reduce((sum, n) => sum + n, 0);

/**
 * Estimates the work: the number of clocks (two per step), and a clock's time on one thread in nanoseconds. A step
 * takes three multiplications per weight and row of the batch.
 */
function workOf(options: NetOptions, rows: number) {
  const { net, batchSize, passes } = options;
  const products = net.layers.map(({ inputs, units, pixels }) => inputs * units * pixels);
  const stepNs = (1.5 * batchSize * sumOf(products)) / 20;
  return { steps: 2 * passes * stepsOf(rows, options), stepNs };
}

/**
 * The training data, and which of its rows are held out: a share (`held`), or all from an index on (`heldFrom`).
 * @throws ERR_CONFIG for --validation on several hosts
 */
function withJudges({ host, world }: Session, request: Request) {
  const { data, validation, partitions, options } = request;
  if (data.targets !== undefined && (validation !== undefined || options.stopBy !== 'loss')) {
    const rule = '--validation and --stop-by are for one column to predict';
    throw new SystemError('ERR_CONFIG', `${rule}: leave them out, or name one with --label`);
  }
  if (validation === undefined || options.patience === 0) {
    return { data, held: heldShare(data, options), heldFrom: undefined };
  }
  if (world.size > 1 || partitions !== undefined) {
    const rule = '--validation is for one host without --partitions';
    throw new SystemError('ERR_CONFIG', `${rule}: use --held-out, a share of the data`);
  }
  return joinValidation(host.arena, data, { validation, heldOut: options.heldOut });
}

/** Means and scales of the columns: from the model that training continues, or else from the data. */
async function scalingFor(
  session: Session,
  { data, from, options }: Request,
  { shape }: Design,
  keepsZeros: boolean,
) {
  if (from !== undefined) {
    return { means: tensorAt(from, 'means'), scales: tensorAt(from, 'scales') };
  }
  const areAlike = data.scale !== 1 || (shape.image?.height ?? 0) > 1;
  return placeScaling(session, data, { standardize: options.standardize, areAlike, keepsZeros });
}

export async function learn(session: Session, request: Request, design: Design): Promise<Learnt> {
  const { data, options: given, seed, audit, policy, from } = request;
  checkData(design.name, data, given);
  const facts = await factsFor(session, request, design);
  const scaling = await scalingFor(session, request, design, facts.sparse);
  const isDivided = session.world.size > 1 || request.partitions !== undefined;
  if (isDivided && given.stopBy !== 'loss') {
    const rule = '--stop-by is for one host without --partitions';
    throw new SystemError('ERR_CONFIG', `${rule}: leave it out`);
  }
  const judged = withJudges(session, request);
  const several = data.targets && (await placeTargets(session, data, request.options.loss));
  const asked = { ...request, ...judged, several, hosts: session.world.size };
  const usual: NetOptions = await withFactors(session, request, {
    ...programOptions(asked, facts, design),
    ...scaling,
  });
  const here = membersHere(session, workOf(usual, judged.data.rows));
  const workers = session.world.size === 1 ? here : sumOf(session.world.threads);
  const program =
    from === undefined
      ? netTrain
      : beginningWith(netTrain, firstRows(session.host, from, usual.net));
  const start = (options: NetOptions) =>
    run(session, program, {
      data: several ? numbered(session.host.arena, data) : judged.data,
      seed,
      audit,
      options,
      partitions: request.partitions ?? workers,
      workers: here,
      userKernels: facts.kernels,
      // Threads of one host compute each gradient together, so nothing can be stale.
      policy: options.together && session.world.size === 1 ? lockStep : policy,
    });
  const options = needsRehearsal(request) ? await rehearse(session, start, usual) : usual;
  const done = await start(options);
  const passes = passesOf(done, options);
  tellSaved(session, options, passes * stepsOf(judged.data.rows, options));
  const places = bestWeights(session, done, options);
  const scales = [
    { name: 'means', shape: [data.columns], at: scaling.means },
    { name: 'scales', shape: [data.columns], at: scaling.scales },
  ];
  const tensors = [...scales, ...takeWeights(session.host, options.net, places)];
  const trained: TrainedModel = { model: design.name, facts, tensors };
  if (several) {
    return {
      run: done,
      passes,
      ...(await separated(session, trained, { data, several, lambda: given.lambda })),
    };
  }
  const found = await objectiveOf(session, trained, data, given.lambda);
  // Compare both models by this training's loss: the warm-start model may have been trained with another.
  const first = from && { ...from, facts };
  const before = first && (await objectiveOf(session, first, data, given.lambda));
  const isWorse = before !== undefined && before.objective <= found.objective;
  const { objective, metrics } = isWorse ? before : found;
  return {
    run: done,
    facts,
    tensors: isWorse ? from!.tensors : tensors,
    objective,
    passes,
    metrics: ofTraining(metrics),
  };
}

const ofTraining = (metrics: Metrics): Metrics =>
  Object.fromEntries(
    Object.entries(metrics).map(([name, value]) => {
      return [`train${name.charAt(0).toUpperCase()}${name.slice(1)}`, value] as const;
    }),
  );

/** Splits the network into one per target; they share all layers but the last. The objective sums their losses. */
async function separated(
  session: Session,
  trained: TrainedModel,
  {
    data,
    several,
    lambda,
  }: { readonly data: Samples; readonly several: SeveralTargets; readonly lambda: number },
) {
  const { arena } = session.host;
  const models = separateNets(arena, trained, { targets: data.targets!, several });
  let objective = penaltyOf(session, trained, lambda);
  const scores: Metrics[] = [];
  for (const [t, { trained: own }] of models.entries()) {
    const { loss, metrics } = await evaluateNet(session, own, withTarget(data, data.targets![t]!));
    objective += loss;
    scores.push(metrics);
  }
  return { ...holding(models), objective, metrics: ofTraining(meansOf(scores)) };
}
