// Frees the memory of a finished training before the next one begins.
import type { Arena } from '../../../engine/memory/arena.ts';
import { tensorBytes } from '../../store/tensors.ts';
import { copyTensor } from '../../store/windows.ts';
import type { Tensor } from '../model.ts';

/** Copies the tensors, and frees all memory after `mark`. Returns a function that puts them into any arena. */
export function takeTensors(arena: Arena, mark: number, tensors: readonly Tensor[]) {
  const copies = tensors.map((tensor) =>
    tensor.lay
      ? new Uint8Array(copyTensor(arena, tensor).buffer)
      : arena.u8.slice(tensor.at, tensor.at + tensorBytes(tensor)),
  );
  arena.release(mark);
  return (target: Arena): readonly Tensor[] =>
    tensors.map(({ lay: _, pick: __, ...tensor }, i) => {
      const at = target.allocate(copies[i]!.length + 16);
      target.u8.set(copies[i]!, at);
      return { ...tensor, at };
    });
}

/** Moves the tensors down to `mark`, and frees all other memory after it. */
export const keepOnly = (arena: Arena, mark: number, tensors: readonly Tensor[]) =>
  takeTensors(arena, mark, tensors)(arena);
