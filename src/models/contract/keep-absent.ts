// After a warm start, restores the parameters of the columns and classes that the batch lacks. The batch says nothing
// about them, but a penalty shrinks the former to 0, and a classifier learns never to predict the latter.
import type { Samples } from '../../data/dataset.ts';
import type { Arena } from '../../memory/arena.ts';
import { momentsOf } from '../moments.ts';
import { findTensor, splitShape, viewFloats, type Axes, type TensorAxes } from './axes.ts';
import type { Session, Tensor, TrainedModel } from './model.ts';
import { placed } from './row-columns.ts';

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

/** Restores the columns that are 0 in all rows of all hosts. */
export async function keepAbsentColumns(
  session: Session,
  update: Update,
  { data, axes }: { readonly data: Samples; readonly axes: Axes },
): Promise<void> {
  const { arena } = session.host;
  const pick = ({ column, keepsAbsent }: TensorAxes) => (keepsAbsent === true ? column : undefined);
  const pairs = [...pairTensors(arena, update, axes, pick)];
  if (pairs.length === 0) return;
  const mark = arena.mark();
  const moments = await momentsOf(session, data);
  const centre = findTensor(update.from, axes.centre ?? '');
  for (let j = 0; j < data.columns; j++) {
    if (moments.squares(j) !== 0 || (centre && arena.f32[centre.at / 4 + j] !== 0)) continue;
    for (const { before, after, outer, length, inner } of pairs) {
      for (let o = 0; o < outer; o++) {
        const first = (o * length + j) * inner;
        after.set(before.subarray(first, first + inner), first);
      }
    }
  }
  arena.release(mark);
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
    return { ...tensor, at: placed(arena, biases) };
  });
  return { ...from, tensors };
}

/**
 * Restores the classes without rows. The batch determines only the differences among its own classes, so these are
 * shifted together until the mean of the saved ones is as before. `rows`: by class. `known`: number of saved classes.
 */
export function keepAbsentClasses(
  arena: Arena,
  update: Update,
  { rows, known, axes }: { rows: readonly number[]; known: number; axes: Axes },
): void {
  if (!rows.includes(0)) return;
  const anchors = [...rows.keys()].filter((k) => k < known && rows[k]! > 0);
  for (const pair of pairTensors(arena, update, axes, (tensor) => tensor.class)) {
    const { before, after, outer, length, inner } = pair;
    for (let line = 0; line < outer * inner; line++) {
      const first = Math.floor(line / inner) * length * inner + (line % inner);
      let shift = 0;
      for (const k of anchors) shift += after[first + k * inner]! - before[first + k * inner]!;
      shift /= anchors.length || 1;
      for (let k = 0, at = first; k < length; k++, at += inner) {
        after[at] = rows[k] === 0 ? before[at]! : after[at]! - shift;
      }
    }
  }
}
