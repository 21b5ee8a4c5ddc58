// Frees the memory of a finished training before the next one begins.
import type { Arena } from '../../../engine/memory/arena.ts';
import { tensorBytes } from '../../store/tensors.ts';
import { copyTensor } from '../../store/windows.ts';
import type { Tensor } from '../model.ts';

/** Moves the tensors down to `mark`, and frees all other memory after it. */
export function keepOnly(
  arena: Arena,
  mark: number,
  tensors: readonly Tensor[],
): readonly Tensor[] {
  const copies = tensors.map((tensor) =>
    tensor.lay
      ? new Uint8Array(copyTensor(arena, tensor).buffer)
      : arena.u8.slice(tensor.at, tensor.at + tensorBytes(tensor)),
  );
  arena.release(mark);
  return tensors.map(({ lay: _, pick: __, ...tensor }, i) => {
    const at = arena.allocate(copies[i]!.length + 16);
    arena.u8.set(copies[i]!, at);
    return { ...tensor, at };
  });
}
