// Predicts and evaluates samples with softmax weights; mlr, logistic and svm all use it. Every host reads its own
// rows, in a separate run.
import { together } from '../../../base/together.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { RunResult } from '../../../engine/supervisor/host.ts';
import { tensorAt } from '../../core/begin.ts';
import type { Session, TrainedModel } from '../../core/model.ts';
import type { ClassPredictions } from '../../core/predictions.ts';
import { bufferOf, runHere, totalsOf } from '../../core/run.ts';
import { mlrEvaluate, type MlrEvaluateOptions } from './evaluate.ts';
import { mlrShape } from './shape.ts';

/** The facts that a classifier needs for prediction, besides its weights. */
export type ClassFacts = {
  readonly classes: readonly string[];
  readonly features: number;
  readonly base: number;
  readonly scale: number;
  readonly storage: Samples['storage'];
  readonly intercept: boolean;
  readonly columnNames: readonly string[];
};

export type Softmax = Omit<MlrEvaluateOptions, 'probabilities'>;
/** `known`: rows whose label is a class of the model; the others have no loss and count as wrong. */
type Totals = { loss: number; known: number; wrong: number };

/** Addresses of a model's f32 weights and intercepts. `width`: the number of classes that have weights. */
export type Places = Readonly<Record<'weights' | 'intercept' | 'width', number>>;

/** Copies softmax weights into the layout that kernels read: padded rows, with the intercepts in the last row. */
export function placeWeights(
  session: Session,
  { width, ...places }: Places,
  { features, intercept, classes }: Pick<ClassFacts, 'features' | 'intercept' | 'classes'>,
): Softmax {
  const { arena, kernels } = session.host;
  const { rows, rowBytes } = mlrShape({ columns: features, classes }, intercept);
  const at = arena.allocate(rows * rowBytes);
  arena.wipe(at, rows * rowBytes);
  // A two-class model may store weights for the second class only.
  const first = at + (classes.length - width) * 4;
  const packed = width * 4;
  kernels.rows_repack(features, packed, packed, rowBytes, places.weights, first);
  const last = first + features * rowBytes;
  if (intercept) kernels.rows_repack(1, packed, packed, rowBytes, places.intercept, last);
  return { weights: at, intercept, classes };
}

export const placesOf = (trained: TrainedModel): Places => ({
  weights: tensorAt(trained, 'weights'),
  intercept: tensorAt(trained, 'intercept'),
  width: trained.tensors.find(({ name }) => name === 'weights')?.shape[1] ?? 1,
});

export const placeSoftmax = (session: Session, trained: TrainedModel): Softmax =>
  placeWeights(session, placesOf(trained), trained.facts as ClassFacts);

/** Evaluates the rows of this host: a run of this host alone. */
async function evaluateHere(
  session: Session,
  data: Samples,
  options: MlrEvaluateOptions,
): Promise<{ readonly run: RunResult; readonly sums: Totals }> {
  const run = await runHere(session, mlrEvaluate, { data, options });
  const [loss = 0, known = 0, wrong = 0] = totalsOf(session, run, 3);
  return { run, sums: { loss, known, wrong } };
}

/** Adds up the results of all hosts. */
function totalOf(shares: readonly Totals[]): Totals {
  const total = (of: (share: Totals) => number) =>
    shares.reduce((sum, share) => sum + of(share), 0);
  return {
    loss: total(({ loss }) => loss),
    known: total(({ known }) => known),
    wrong: total(({ wrong }) => wrong),
  };
}

/** Evaluates the rows of all hosts. */
export async function evaluateAt(
  session: Session,
  data: Samples,
  softmax: Softmax,
): Promise<Totals> {
  return together(session.world, 'scores', async (talk) => {
    const { sums } = await evaluateHere(session, data, { ...softmax, probabilities: false });
    return totalOf(await talk.exchange(sums));
  });
}

/** Predicts each row's class and, on request, its probabilities. */
export async function predictWith(
  session: Session,
  data: Samples,
  softmax: MlrEvaluateOptions,
): Promise<ClassPredictions> {
  const { run } = await evaluateHere(session, data, softmax);
  const { classes, probabilities } = softmax;
  const { i32, f32 } = session.host.arena;
  const view = <T extends Int32Array | Float32Array>(cells: T, name: string, count: number) => {
    const at = bufferOf(run, name) / 4;
    return cells.subarray(at, at + count) as T;
  };
  return {
    kind: 'classes',
    classes,
    best: view(i32, 'classes', data.rows),
    ...(probabilities && {
      probabilities: view(f32, 'probabilities', data.rows * classes.length),
    }),
  };
}
