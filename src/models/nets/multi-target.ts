// Networks with several targets: the last layer has the outputs for all targets side by side, and their losses are
// added. The saved model has one network per target; they share all layers but the last.
import type { Samples, Target } from '../../engine/dataset/dataset.ts';
import { withLabelsAt, withTarget } from '../../engine/dataset/targets.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { classMetadata } from '../core/define.ts';
import type { Session, Tensor, TrainedModel } from '../core/model.ts';
import type { TargetModel } from '../core/save/targets.ts';
import { countLocalRows } from '../core/parallel/rows.ts';
import { computeTargetStats } from './scaling.ts';
import { netFromFacts, listTensorNumbers, type NetFacts } from './stored.ts';
import type { MultiTargets } from './loss.ts';

export const targetTask = ({ labels }: Target) =>
  labels === 'number' ? ('regression' as const) : ('classification' as const);

const countOutputs = ({ classes }: Target) => Math.max(classes.length, 1);

export const countAllOutputs = (targets: readonly Target[]): number =>
  targets.reduce((sum, target) => sum + countOutputs(target), 0);

/** Writes the targets of each row on this host side by side. */
export async function writeTargets(
  session: Session,
  data: Samples,
  isRobust: boolean,
): Promise<MultiTargets> {
  const { arena } = session.host;
  const { i32, f32 } = arena;
  const targets = data.targets ?? [];
  const [rows, T] = [countLocalRows(data), targets.length];
  const scales = [];
  for (const target of targets) {
    const isNumber = target.labels === 'number';
    const stats =
      isNumber && (await computeTargetStats(session, withTarget(data, target), isRobust));
    scales.push(stats || { mean: 0, deviation: 1 });
  }
  const place = arena.allocate(rows * T * 4 + 16);
  const sizes = arena.allocate(T * 4 + 16);
  for (const [t, target] of targets.entries()) {
    const { mean, deviation } = scales[t]!;
    const [from, to] = [target.place / 4, place / 4 + t];
    i32[sizes / 4 + t] = target.classes.length;
    for (let i = 0; i < rows; i++) {
      if (target.labels === 'class') i32[to + i * T] = i32[from + i]!;
      else f32[to + i * T] = (f32[from + i]! - mean) / deviation;
    }
  }
  return { count: T, sizes, place, scales };
}

/** Replaces the labels with row indices, which the kernels use to look up a row's targets. */
export function labelWithRowIndices(arena: Arena, { targets: _, ...data }: Samples): Samples {
  const rows = countLocalRows(data);
  const indices = arena.allocate(rows * 4 + 16);
  for (let i = 0; i < rows; i++) arena.i32[indices / 4 + i] = i;
  return { ...data, blocks: withLabelsAt(data.blocks, indices) };
}

/** Columns [first, first + count) of a tensor. */
function sliceColumns(
  { f32, allocate }: Arena,
  tensor: Tensor,
  first: number,
  count: number,
): Tensor {
  const units = tensor.shape.at(-1)!;
  const rows = tensor.shape.length > 1 ? tensor.shape[0]! : 1;
  const at = allocate(rows * count * 4 + 16);
  for (let row = 0; row < rows; row++) {
    const from = tensor.at / 4 + row * units + first;
    f32.set(f32.subarray(from, from + count), at / 4 + row * count);
  }
  return { ...tensor, shape: [...tensor.shape.slice(0, -1), count], at };
}

/** The network of each target. */
export function separateNets(
  arena: Arena,
  { model, facts: joint, tensors }: TrainedModel<NetFacts>,
  {
    targets,
    multiTargets,
  }: { readonly targets: readonly Target[]; readonly multiTargets: MultiTargets },
): readonly TargetModel<Tensor, NetFacts>[] {
  const last = listTensorNumbers(netFromFacts(joint)).at(-1)!;
  const isLast = ({ name }: Tensor) => name === `weights${last}` || name === `bias${last}`;
  let next = 0;
  return targets.map((target, t) => {
    const [first, outputs] = [next, countOutputs(target)];
    next += outputs;
    const task = targetTask(target);
    const loss = task === 'classification' ? ('softmax' as const) : joint.loss;
    const targetFacts = {
      ...joint,
      task,
      loss,
      outputs,
      ...classMetadata(target),
      ...multiTargets.scales[t]!,
    };
    const sliced = tensors.map((tensor) =>
      isLast(tensor) ? sliceColumns(arena, tensor, first, outputs) : tensor,
    );
    return { name: target.name, trained: { model, facts: targetFacts, tensors: sliced } };
  });
}
