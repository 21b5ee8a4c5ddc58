// class-layout.ts for a model in a host's memory.
import type { Arena } from '../../engine/memory/arena.ts';
import type { TrainedModel } from '../core/model.ts';
import { moveClasses } from './class-layout.ts';
import { viewTensorValues } from './weights.ts';

/** Kernels read whole vectors, so tensors are followed by zeros. */
const paddingBytes = 64;

/** The model with these `classes`, which include its own. Its tensors do not change: those with classes are copied. */
export function moveClassesOnHost<Trained extends TrainedModel>(
  arena: Arena,
  trained: Trained,
  classes: readonly string[],
): Trained {
  const viewed = trained.tensors.map(({ name, shape, at, type }) => {
    const count = shape.reduce((all, size) => all * size, 1);
    return { name, shape, values: viewTensorValues(arena, at, count, type) };
  });
  const moved = moveClasses({ ...trained, tensors: viewed }, classes);
  const tensors = trained.tensors.map((tensor, t) => {
    const { shape, values } = moved.tensors[t]!;
    if (values === viewed[t]!.values) return tensor;
    const at = arena.allocate(values.byteLength + paddingBytes);
    arena.wipe(at, values.byteLength + paddingBytes);
    viewTensorValues(arena, at, values.length, tensor.type).set(values);
    return { ...tensor, shape, at };
  });
  return { ...trained, facts: moved.facts, tensors };
}
