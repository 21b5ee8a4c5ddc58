// Predicts and evaluates samples with softmax weights; mlr, logistic and svm all use it. Every host reads its own
// rows, in a separate run.
import { collective } from '../../../base/collective.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { tensorAddress } from '../../core/warm-start/warm-start-checks.ts';
import type { Session, TrainedModel, ColumnFacts } from '../../core/model.ts';
import type { ClassPredictions } from '../../core/predict/predictions.ts';
import { runPass } from '../../core/train/pass.ts';
import { mlrEvaluate, type MlrEvaluateOptions } from '../mlr/evaluate.ts';
import { mlrShape } from '../mlr/shape.ts';
import type { ClassifierFacts } from './facts.ts';

/** The metadata that a classifier needs for prediction, besides its weights. */
export type Softmax = Omit<MlrEvaluateOptions, 'probabilities'>;
/** `known`: rows whose label is a class of the model; the others have no loss and count as wrong. */
type Totals = { loss: number; known: number; wrong: number };

/** Addresses of a model's f32 weights and intercepts. `width`: the number of classes that have weights. */
export type WeightAddresses = Readonly<Record<'weights' | 'intercept' | 'width', number>>;

/** Copies softmax weights into the layout that kernels read: padded rows, with the intercepts in the last row. */
export function layOutWeights(
  session: Session,
  { width, ...addresses }: WeightAddresses,
  {
    features,
    intercept,
    classes,
  }: Pick<ColumnFacts & ClassifierFacts, 'features' | 'intercept' | 'classes'>,
): Softmax {
  const { arena, kernels } = session.host;
  const { rows, rowBytes } = mlrShape({ columns: features, classes }, intercept);
  const at = arena.allocate(rows * rowBytes);
  arena.wipe(at, rows * rowBytes);
  // A two-class model may store weights for the second class only.
  const first = at + (classes.length - width) * 4;
  const packed = width * 4;
  kernels.rows_repack(features, packed, packed, rowBytes, addresses.weights, first);
  const last = first + features * rowBytes;
  if (intercept) kernels.rows_repack(1, packed, packed, rowBytes, addresses.intercept, last);
  return { weights: at, intercept, classes };
}

export const locateWeights = (trained: TrainedModel): WeightAddresses => ({
  weights: tensorAddress(trained, 'weights'),
  intercept: tensorAddress(trained, 'intercept'),
  width: trained.tensors.find(({ name }) => name === 'weights')?.shape[1] ?? 1,
});

export const loadSoftmax = (
  session: Session,
  trained: TrainedModel<ColumnFacts & ClassifierFacts>,
): Softmax => layOutWeights(session, locateWeights(trained), trained.facts);

/** Evaluates this host's rows, in a single-host run. */
async function evaluateLocal(session: Session, data: Samples, options: MlrEvaluateOptions) {
  const run = await runPass(session, mlrEvaluate, { data, options });
  const [loss = 0, known = 0, wrong = 0] = run.buffers.sums;
  return { run, sums: { loss, known, wrong } };
}

/** Adds up the results of all hosts. */
function mergeTotals(hostTotals: readonly Totals[]): Totals {
  const total = (select: (totals: Totals) => number) =>
    hostTotals.reduce((sum, totals) => sum + select(totals), 0);
  return {
    loss: total(({ loss }) => loss),
    known: total(({ known }) => known),
    wrong: total(({ wrong }) => wrong),
  };
}

/** Evaluates the rows of all hosts. */
export async function evaluateSoftmax(
  session: Session,
  data: Samples,
  softmax: Softmax,
): Promise<Totals> {
  return collective(session.world, 'scores', async (comm) => {
    const { sums } = await evaluateLocal(session, data, { ...softmax, probabilities: false });
    return mergeTotals(await comm.allGather(sums));
  });
}

/** Predicts each row's class and, on request, its probabilities. */
export async function predictSoftmax(
  session: Session,
  data: Samples,
  softmax: MlrEvaluateOptions,
): Promise<ClassPredictions> {
  const { run } = await evaluateLocal(session, data, softmax);
  const { classes, probabilities } = softmax;
  return {
    kind: 'classes',
    classes,
    best: run.buffers.classes,
    ...(probabilities && { probabilities: run.buffers.probabilities }),
  };
}

/** The weighted accuracy. `errors`: the number of misclassified rows, if known; it suffices without weights. */
export async function computeLinearAccuracy(
  session: Session,
  data: Samples,
  { hasIntercept, ...addresses }: WeightAddresses & { readonly hasIntercept: boolean },
  errors?: number,
): Promise<number> {
  if (errors !== undefined && data.weights === undefined) return (data.rows - errors) / data.rows;
  const { columns: features, classes } = data;
  const softmax = layOutWeights(session, addresses, { features, classes, intercept: hasIntercept });
  const { wrong } = await evaluateSoftmax(session, data, softmax);
  return (data.rows - wrong) / data.rows;
}
