// Stores a block whose arrays lie in one piece of memory: one that has come from another host, or some rows of a spill file.
import type { SampleBlock, Samples } from '../../../engine/dataset/dataset.ts';
import { withSpill } from '#node/engine/dataset/spill/file';
import { toFileLocation } from '../../../engine/dataset/spill/locations.ts';
import type { Arena } from '../../../engine/memory/arena.ts';

/** `fileBytes`: the size of the data's spill file so far. */
export type BlockStore = { readonly arena: Arena; readonly data: Samples; fileBytes: number };

/** A block whose memory has moved by `shift` bytes. Addresses that its storage does not use stay 0. */
function relocateBlock({ storage }: Samples, block: SampleBlock, shift: number): SampleBlock {
  const move = (name: 'x' | 'rowStart' | 'index' | 'value') =>
    (name === 'x') === (storage === 'csr') ? 0 : block[name] + shift;
  return {
    ...block,
    ...(block.exact !== undefined && { exact: block.exact + shift }),
    target: block.target + shift,
    x: move('x'),
    rowStart: move('rowStart'),
    index: move('index'),
    value: move('value'),
  };
}

/** Stores the `copy` of a block that began at `mark`, and returns its new addresses. */
export function storeBlock(
  store: BlockStore,
  copy: Uint8Array,
  block: SampleBlock,
  mark: number,
): SampleBlock {
  const { arena, data, fileBytes: fileOffset } = store;
  const keep = (from: number, bytes: number) => {
    const at = arena.allocate(bytes + 16);
    arena.u8.set(copy.subarray(from - mark, from - mark + bytes), at);
    return at;
  };
  if (data.spill === undefined) return relocateBlock(data, block, keep(mark, copy.length) - mark);
  withSpill({ u8: copy }, { spill: data.spill, mode: 'write' }, (file) =>
    file.write({ fileOffset, address: 0, bytes: copy.length }),
  );
  store.fileBytes += copy.length;
  const { rows, target, rowStart } = block;
  return {
    ...relocateBlock(data, block, toFileLocation(fileOffset) - mark),
    target: keep(target, 4 * rows),
    ...(data.storage === 'csr' && { rowStart: keep(rowStart, 4 * rows + 4) }),
  };
}
