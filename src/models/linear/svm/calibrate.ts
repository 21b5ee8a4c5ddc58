// Platt scaling: turns the scores of a support vector machine into probabilities. Each fold is scored by a machine
// trained on the other folds. Logistic regression on these scores gives the map to probabilities: p = σ(a z + b) for
// two classes (Platt 1999), softmax(Mᵀz + m) for more.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { tensorAddress } from '../../core/warm-start/warm-start-checks.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import { weightOf } from '../../core/prepare/sample-weights.ts';
import { solveMargin, type MarginProblem } from './solve.ts';
import { planFolds, writeFoldMask } from '../../core/holdout/inner-splits.ts';
import type { ClassWeights } from '../../core/prepare/class-weights.ts';
import { computeRowCosts } from '../shared/class-weights.ts';
import { countPrimalPartitions } from '../solvers/primal/solve.ts';
import { computeMachineScores, scoreStride } from './scores.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';

type Request = Omit<TrainRequest<Samples>, 'options'> & {
  readonly options: { readonly calibrationFolds: number };
};
/** Scores of this host's rows, `width` f32 each. `at`: where row 0 would be, even if another host has that row. */
type Scores = { readonly at: number; readonly width: number };
type Machine = {
  readonly problem: MarginProblem;
  readonly classWeights: ClassWeights;
  /** Number of scores per row. */
  readonly width: number;
};

/** A data set with the same rows and labels, whose features are the scores at `at`. */
function scoresAsSamples(
  data: Samples,
  { at, width }: Scores,
  weights: Samples['weights'],
): Samples {
  const stride = scoreStride(width);
  let row = data.first;
  const blocks = data.blocks.map((block) => {
    const x = at + row * stride * 4;
    row += block.rows;
    return { ...block, x, nonzeros: block.rows * width };
  });
  return {
    kind: 'samples',
    storage: 'f32',
    rows: data.rows,
    first: data.first,
    columns: width,
    stride,
    nonzeros: data.rows * width,
    scale: 1,
    base: 0,
    classes: data.classes,
    columnNames: [],
    blocks,
    ...(weights && { weights }),
  };
}

/** The model that learns the map: its code is only loaded for a calibration. */
const loadMapModel = async (width: number) =>
  width === 1
    ? (await import('../logistic/model.ts')).logistic
    : (await import('../mlr/model.ts')).mlr;

/** Fits the map from scores to classes. Returns its address: M, then m, (width + 1) × width f32 in all. */
export async function fitScoreMap(
  session: Session,
  request: Omit<TrainRequest<Samples>, 'options'>,
  scores: Scores,
  { lambda, weights }: { readonly lambda: number; readonly weights?: Samples['weights'] },
): Promise<number> {
  const { arena } = session.host;
  const { data, test: _, from: __, ...common } = request;
  const { width } = scores;
  const model = await loadMapModel(width);
  // Fit the map silently: only the machines' objective and passes are reported.
  const silent: Session = {
    ...session,
    arrived: undefined,
    warn: () => undefined,
    onProgress: () => undefined,
    onEvent: (event, thread) => event.kind !== 'progress' && session.onEvent(event, thread),
  };
  // Several hosts fit the map on the partitions of the features. A host that resumes their job must do the same.
  const hasMovedToOneHost = session.world.size === 1 && (session.checkpointer?.hosts ?? 1) > 1;
  const fitResult = await model.train(silent, {
    ...common,
    partitions: request.partitions ?? (hasMovedToOneHost ? countPrimalPartitions(data) : undefined),
    test: undefined,
    maxIter: undefined,
    tol: undefined,
    data: scoresAsSamples(data, scores, weights),
    options: { lambda },
    replayed: undefined,
  });
  const map = arena.allocate((width + 1) * width * 4);
  const copy = (name: string, rows: number, to: number) => {
    const from = tensorAddress(fitResult.trained, name);
    arena.copy(to, from, rows * width * 4);
  };
  copy('weights', width, map);
  copy('intercept', 1, map + width * width * 4);
  return map;
}

/** Fits the map from scores to probabilities by cross-validation; returns its address. */
export async function calibrate(
  session: Session,
  request: Request,
  { problem, classWeights, width }: Machine,
): Promise<number> {
  const { arena, kernels } = session.host;
  const { data, options, randomState } = request;
  const cells = data.rows * scoreStride(width);
  const scores = arena.allocate(cells * 4);
  arena.wipe(scores, cells * 4);
  const folds = await planFolds(session, data, { count: options.calibrationFolds, randomState });
  const [rows, rowBytes] = [countLocalRows(data), scoreStride(width) * 4];
  const mask = arena.allocate(rows * 8);
  for (let index = 0; index < folds.count; index++) {
    const mark = arena.mark();
    const training = await computeRowCosts(session, data, classWeights);
    writeFoldMask(
      { arena, kernels, seed: randomState },
      { ...folds, index },
      { first: data.first, last: data.first + rows, mask },
    );
    kernels.mask_weigh(rows, mask, training.weights.at);
    const { tensors } = await solveMargin(session, { ...request, data: training }, problem);
    const all = await computeMachineScores(session, data, { ...tensors, width });
    for (let row = 0, at = data.first * rowBytes; row < rows; row++, at += rowBytes) {
      if (arena.f64[mask / 8 + row] === 0) arena.copy(scores + at, all + at, rowBytes);
    }
    arena.release(mark);
  }
  const { weights } = data;
  return fitScoreMap(
    session,
    request,
    { at: scores, width },
    { lambda: 1 / weightOf(data), ...(weights && { weights }) },
  );
}
