// After a warm start, restores the parameters of the columns and classes that the batch lacks. The batch says nothing
// about them, but a penalty shrinks the former to 0, and a classifier learns never to predict the latter.
import { minBy, sumBy } from '../../../base/lists.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { computeMeanAndStdDev, computeMoments } from '../parallel/moments.ts';
import { findTensor, splitShape, viewFloats, type Axes, type TensorAxes } from './axes.ts';
import type { Session, Tensor, TrainedModel } from '../model.ts';
import { storeFloats } from '../prepare/row-columns.ts';

/** The extended saved model, and the tensors after training, which are changed in place. */
type Update = { readonly from: TrainedModel; readonly tensors: readonly Tensor[] };

/** Yields the values before and after training of each tensor that has the axis that `pick` returns. */
function* pairTensors(
  arena: Arena,
  { from, tensors }: Update,
  axes: Axes,
  pick: (axes: TensorAxes) => number | undefined,
) {
  for (const tensor of tensors) {
    const axis = pick(axes.tensors?.[tensor.name] ?? {});
    const saved = findTensor(from, tensor.name);
    if (axis === undefined || String(saved?.shape) !== String(tensor.shape)) continue;
    const values = { before: viewFloats(arena, saved!), after: viewFloats(arena, tensor) };
    yield { ...values, ...splitShape(tensor.shape, axis) };
  }
}

/** A byte for each column: 1 if it is 0 in all rows of all hosts. */
export async function findAbsentColumns(session: Session, data: Samples): Promise<Uint8Array> {
  const { arena } = session.host;
  const mark = arena.mark();
  const { squares } = await computeMoments(session, data);
  const absent = new Uint8Array(data.columns).map((_, j) => Number(squares(j) === 0));
  arena.release(mark);
  return absent;
}

/** Restores the columns that the batch lacks. */
export async function keepAbsentColumns(
  session: Session,
  update: Update,
  { data, axes }: { readonly data: Samples; readonly axes: Axes },
): Promise<void> {
  const { arena } = session.host;
  const pick = ({ column, keepsAbsent }: TensorAxes) => (keepsAbsent === true ? column : undefined);
  const pairs = [...pairTensors(arena, update, axes, pick)];
  if (pairs.length === 0) return;
  const centre = findTensor(update.from, axes.centre ?? '');
  const absent = (await findAbsentColumns(session, data)).map((flag, j) =>
    centre === undefined || arena.f32[centre.at / 4 + j] === 0 ? flag : 0,
  );
  if (!absent.includes(1)) return;
  for (const { before, after, length, inner } of pairs) {
    for (let at = 0; at < after.length; at++) {
      if (absent[Math.floor(at / inner) % length] === 1) after[at] = before[at]!;
    }
  }
}

/** A bias so low that its class has the probability 0. */
const maskedBias = -1e4;

/** The model that training starts from: see `TensorAxes.masksAbsent`. `rows`: by class. */
export function maskAbsentClasses(
  arena: Arena,
  from: TrainedModel,
  { rows, axes }: { readonly rows: readonly number[]; readonly axes: Axes },
): TrainedModel {
  if (!rows.includes(0)) return from;
  const tensors = from.tensors.map((tensor) => {
    if (axes.tensors?.[tensor.name]?.masksAbsent !== true) return tensor;
    const biases = viewFloats(arena, tensor).map((bias, k) => (rows[k] === 0 ? maskedBias : bias));
    return { ...tensor, at: storeFloats(arena, biases) };
  });
  return { ...from, tensors };
}

type ClassTensor = ReturnType<typeof splitShape> & { readonly before: Float32Array };

/** Calls `visit` with the index of class 0 in each line along the class axis. Classes are `inner` apart. */
function visitLines({ outer, length, inner }: ClassTensor, visit: (first: number) => void): void {
  for (let line = 0; line < outer * inner; line++) {
    visit(Math.floor(line / inner) * length * inner + (line % inner));
  }
}

/** The squared distance between the saved parameters of two classes. `units`: a factor for each line. */
function measureDistance(
  tensors: readonly ClassTensor[],
  [a, b]: readonly [number, number],
  units: Float64Array | undefined,
): number {
  let sum = 0;
  for (const tensor of tensors) {
    const { before, inner, length } = tensor;
    visitLines(tensor, (at) => {
      const difference = before[at + a * inner]! - before[at + b * inner]!;
      sum += (difference * (units?.[at / length] ?? 1)) ** 2;
    });
  }
  return sum;
}

/** The standard deviation of each column, if the model has weights in the units of the data. All hosts must call this. */
export async function measureColumnUnits(
  session: Session,
  data: Samples,
  { tensors = {} }: Axes,
): Promise<Float64Array | undefined> {
  if (!Object.values(tensors).some(({ inDataUnits }) => inDataUnits)) return undefined;
  const mark = session.host.arena.mark();
  const { deviations } = await computeMeanAndStdDev(session, data);
  session.host.arena.release(mark);
  return deviations;
}

type ClassUpdate = {
  /** The batch's rows by class. */
  readonly rows: readonly number[];
  readonly newClasses: readonly number[];
  readonly axes: Axes;
  /** From `measureColumnUnits`. */
  readonly units?: Float64Array | undefined;
};

/**
 * Restores the classes without rows. The batch determines only the differences among its own classes, so each absent
 * class moves with the present class that was nearest to it: the boundary between the two stays where it was.
 * Weights in the units of the data are compared per standard deviation, and without their intercepts. Otherwise a column
 * far from 0, such as a date, would decide which class is nearest.
 */
export function keepAbsentClasses(
  arena: Arena,
  update: Update,
  { rows, newClasses, axes, units }: ClassUpdate,
): void {
  const tensors = [...pairTensors(arena, update, axes, (tensor) => tensor.class)];
  const compared = units
    ? [...pairTensors(arena, update, axes, (own) => (own.inDataUnits ? own.class : undefined))]
    : tensors;
  const present = [...rows.keys()].filter((k) => !newClasses.includes(k) && rows[k]! > 0);
  for (const absent of [...rows.keys()].filter((k) => rows[k] === 0)) {
    const distances = present.map((k) => measureDistance(compared, [absent, k], units));
    const least = minBy(distances, Number);
    const anchors = present.filter((_, i) => distances[i] === least);
    for (const tensor of tensors) {
      const { before, after, inner } = tensor;
      visitLines(tensor, (first) => {
        const moved = sumBy(anchors, (k) => after[first + k * inner]! - before[first + k * inner]!);
        const at = first + absent * inner;
        after[at] = before[at]! + moved / (anchors.length || 1);
      });
    }
  }
}
