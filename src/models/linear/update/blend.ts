// The update of a linear model by a batch that counts for a share of all rows. See core/warm-start/limit-update.ts.
//
// The earlier rows are gone, but the saved weights w₀ are their optimum. So a quadratic stands for their objective
// (Laplace's approximation), and the update minimizes
//
//   Σ_batch c_i loss_i(w) + ½ Σ_j (h (N σ_j² + s_j²) + λ_j) (w_j − w₀_j)²
//
// N is their weight, σ_j² a column's variance, h the loss's mean curvature, and λ_j the L2 penalty. s_j² adds one row of
// the batch, which restrains the weights of new categories, words and classes. With an L1 penalty or a constraint, a
// weight of 0 stays 0, unless it is new and a fit to the batch selects it.
import { sumBy, upTo } from '../../../base/lists.ts';
import { defaultPartitionCount } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { allocateRowValues } from '../../../engine/dataset/rows/row-values.ts';
import { muteSession } from '../../core/holdout/fold-model.ts';
import type { Session, TrainedModel } from '../../core/model.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import { readLabels } from '../../core/prepare/read-labels.ts';
import { countWeights, weightOf } from '../../core/prepare/sample-weights.ts';
import { allocateArray, f64, i32 } from '../../core/solver/buffers.ts';
import { run } from '../../core/train/run.ts';
import { findTensor, type PartialUpdate, type UpdateStart } from '../../core/warm-start/axes.ts';
import { copyFloats, replaceFloats } from '../../core/warm-start/open-scales.ts';
import { countPrimalPartitions } from '../solvers/primal/solve.ts';
import { listOpenColumns, type OpenColumn } from './columns.ts';
import { findSavedLoss, isJoint } from './loss.ts';
import { linearUpdate, padOutputs, type ListedColumns } from './program.ts';

type SavedPenalty = Partial<Readonly<Record<'C' | 'lambda' | 'l1Ratio', number>>>;

const countOutputs = (model: TrainedModel) => findTensor(model, 'weights')!.shape[1] ?? 1;

/** The fraction of L1 in the penalty. */
function readL1Ratio({ from: { facts }, request: { options } }: UpdateStart): number {
  const { lambda, l1Ratio = Number(options['l1-ratio'] ?? 0) } = facts as SavedPenalty;
  return lambda === 0 ? 0 : l1Ratio;
}

/** The saved L2 penalty, against a sum of losses. */
function readPenalty(update: UpdateStart): number {
  const { from, request } = update;
  const { C, lambda } = from.facts as SavedPenalty;
  const { seenWeight = weightOf(request.data), classes } = from.facts;
  // See mlr/binary.ts.
  const factor = from.model === 'mlr' && classes!.length === 2 ? 2 : 1;
  const ofC = C === undefined ? undefined : factor / (C * (request.data.weights?.unit ?? 1));
  return (1 - readL1Ratio(update)) * (ofC ?? (lambda === undefined ? 1 : lambda * seenWeight));
}

/** Each row has its weight times that of its class. */
function weighRows({ host: { arena } }: Session, { data, classWeights }: PartialUpdate): Samples {
  const costs = countWeights(arena, data) ?? new Float64Array(countLocalRows(data)).fill(1);
  if (data.classes.length > 0)
    readLabels(arena, data).forEach((k, row) => (costs[row]! *= classWeights[k]!));
  const sum = weightOf(data);
  return { ...data, weights: { at: allocateRowValues(arena, costs), total: sum, sum } };
}

/** The mean class weight of the earlier rows, relative to that of the batch, on which the curvature is measured. */
function compareClassWeights({ from, rows, classWeights }: PartialUpdate): number {
  const shares = from.facts.seen?.classes?.map(({ share }) => share);
  if (shares === undefined || rows.length === 0) return 1;
  const average = (parts: readonly number[]) =>
    sumBy([...parts.keys()], (k) => parts[k]! * classWeights[k]!) /
    sumBy([...parts.keys()], (k) => parts[k]!);
  return average(shares) / average(rows) || 1;
}

/** Returns a reader by column and output; the column after the last has the intercepts. Models of numbers store theirs as a fact. */
function readCoefficients({ host: { arena } }: Session, model: TrainedModel) {
  const [{ intercept }, outputs] = [model.facts, countOutputs(model)];
  const weights = copyFloats(arena, model, 'weights');
  const intercepts =
    typeof intercept === 'number' ? [intercept] : copyFloats(arena, model, 'intercept');
  return (j: number, k: number) => weights[j * outputs + k] ?? intercepts[k] ?? 0;
}

/** Rows of `padOutputs` weights, then the intercepts. A new class starts at its distance from the others in the fit to the batch. */
function createInitialWeights(session: Session, update: PartialUpdate): Float64Array {
  const { from, fitted, data, request, newClasses } = update;
  const [outputs, width] = [countOutputs(from), padOutputs(countOutputs(from))];
  const all = allocateArray(session.host, f64((data.columns + 1) * width)).fill(0);
  const [saved, batch] = [readCoefficients(session, from), readCoefficients(session, fitted)];
  const known = upTo(outputs).filter((k) => !newClasses.includes(k));
  const areRelative = isJoint(findSavedLoss(from, request.options));
  for (let j = 0; j <= data.columns; j++) {
    for (const k of known) all[j * width + k] = saved(j, k);
    for (const k of newClasses) {
      const shift = areRelative ? sumBy(known, (other) => saved(j, other) - batch(j, other)) : 0;
      all[j * width + k] = batch(j, k) + shift / known.length;
    }
  }
  return all;
}

/** Writes the open columns, and then that of the intercepts, for the program. */
function storeColumns(
  { host }: Session,
  update: PartialUpdate,
  { open, initial }: { readonly open: readonly OpenColumn[]; readonly initial: Float64Array },
): ListedColumns {
  const { from, fitted, request, share, newClasses, rows, lowersAbsent } = update;
  const { options, data } = request;
  const [outputs, width] = [countOutputs(from), padOutputs(countOutputs(from))];
  const earlier = (compareClassWeights(update) * weightOf(data) * (1 - share)) / share;
  const keepsZeros = readL1Ratio(update) > 0 || options['non-negative'] === true;
  const [batchWeights, penalty] = [copyFloats(host.arena, fitted, 'weights'), readPenalty(update)];
  const ones = { centre: 0, square: 1, batchSquare: 1, penaltyScale: 0 };
  const all = [...open, { index: data.columns, isNew: false, ...ones }];
  const sumSquares = ({ index, isNew, square, batchSquare }: OpenColumn, k: number) => {
    const isNewClass = newClasses.includes(k);
    const isSelected = isNew && batchWeights[index * outputs + k] !== 0;
    const isFixed =
      index === data.columns
        ? options['fit-intercept'] === false
        : keepsZeros && initial[index * width + k] === 0 && !isSelected;
    if (isFixed || k >= outputs) return Infinity;
    if (lowersAbsent && (index < data.columns || rows[k]! > 0)) return Infinity;
    return batchSquare + (isNewClass || square === 0 ? 0 : earlier * square);
  };
  const store = (length: number, value: (column: OpenColumn, k: number) => number) => {
    const array = allocateArray(host, f64(all.length * length));
    for (let at = 0; at < array.length; at++)
      array[at] = value(all[Math.floor(at / length)]!, at % length);
    return array.byteOffset;
  };
  const list = allocateArray(host, i32(all.length));
  list.set(all.map(({ index }) => index));
  return {
    count: all.length,
    list: list.byteOffset,
    centres: store(1, ({ centre }) => centre),
    penalties: store(1, ({ penaltyScale }) => penalty * penaltyScale),
    squares: store(width, sumSquares),
    saved: store(width, ({ index }, k) => initial[index * width + k]!),
  };
}

/** The updated weights and intercepts. The intercepts make up for what rounding and a constraint do to the weights. */
async function solveUpdate(session: Session, update: PartialUpdate) {
  const [{ world }, { from, request, data }] = [session, update];
  const [outputs, width] = [countOutputs(from), padOutputs(countOutputs(from))];
  const open = await listOpenColumns(session, update, data);
  const initial = createInitialWeights(session, update);
  const options = {
    ...storeColumns(session, update, { open, initial }),
    loss: findSavedLoss(from, request.options),
    labelScale: data.labelScale ?? 1,
    outputs,
    initial: initial.byteOffset,
  };
  const partitions =
    request.partitions ??
    (world.size === 1 ? countPrimalPartitions(data) : undefined) ??
    defaultPartitionCount(world);
  const { buffers } = await run(muteSession(session), linearUpdate, {
    data: weighRows(session, update),
    options,
    partitions,
  });
  const read = (j: number, k: number) => buffers.weights[j * width + k]!;
  const least = request.options['non-negative'] === true ? 0 : -Infinity;
  const weights = new Float32Array(data.columns * outputs).map((_, at) =>
    Math.max(least, read(Math.floor(at / outputs), at % outputs)),
  );
  const intercepts = Float32Array.from({ length: outputs }, (_, k) => {
    let intercept = read(data.columns, k);
    for (const { index, centre } of open)
      intercept += centre * (read(index, k) - weights[index * outputs + k]!);
    return intercept;
  });
  return { weights, intercepts };
}

/** These facts describe the objective of the saved weights, or the earlier rows better than the batch can. */
const lastingFacts = ['C', 'lambda', 'l1Ratio', 'loss', 'columnScales', 'isUncoupled', 'interval'];

function combineFacts(update: PartialUpdate): TrainedModel['facts'] {
  const { from, fitted, request, newClasses } = update;
  const hasGrown = request.from!.facts.features !== request.data.columns || newClasses.length > 0;
  const lasting = hasGrown ? lastingFacts : [...lastingFacts, 'estimates'];
  const select = ({ facts }: TrainedModel, isLasting: boolean) =>
    Object.entries(facts).filter(([name]) => lasting.includes(name) === isLasting);
  return Object.fromEntries([...select(fitted, false), ...select(from, true)]);
}

export async function blendLinear(session: Session, update: PartialUpdate): Promise<TrainedModel> {
  const [{ arena }, { from, fitted, newClasses }] = [session.host, update];
  const mark = arena.mark();
  const { weights, intercepts } = await solveUpdate(session, update);
  arena.release(mark);
  const facts = {
    ...combineFacts(update),
    ...(typeof fitted.facts.intercept === 'number' && { intercept: intercepts[0]! }),
    ...('nonzeros' in fitted.facts && { nonzeros: weights.filter(Boolean).length }),
  };
  // A map to probabilities has no room for a new class.
  const mapped = newClasses.length > 0 ? fitted : from;
  const calibration = copyFloats(
    arena,
    findTensor(mapped, 'calibration') ? mapped : fitted,
    'calibration',
  );
  return replaceFloats(
    arena,
    { ...fitted, facts },
    { weights, calibration, intercept: intercepts },
  );
}
