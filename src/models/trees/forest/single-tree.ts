// One tree of a saved forest, as the contents of a decision tree. ../stored.ts has the layout.
import type { NamedTensor } from '../../store/tensors.ts';
import type { TreesMetadata } from '../stored.ts';

type Forest<Facts> = { readonly facts: Facts; readonly tensors: readonly NamedTensor[] };

/** The tensors are views of the forest's. */
export function extractTree<Facts extends TreesMetadata>(
  { facts, tensors }: Forest<Facts & { readonly outOfBag?: unknown }>,
  tree: number,
) {
  const starts = tensors.find(({ name }) => name === 'starts')!.values;
  const [first = 0, list = 0, last = 0, end = 0] = starts.subarray(2 * tree, 2 * tree + 4);
  const takeRows = (tensor: NamedTensor, from: number, to: number): NamedTensor => {
    const [, width = 1] = tensor.shape;
    const values = tensor.values.subarray(from * width, to * width);
    return { ...tensor, shape: tensor.shape.with(0, to - from), values };
  };
  const own = tensors.flatMap((tensor): readonly NamedTensor[] => {
    const { name } = tensor;
    if (name === 'nodes' || name === 'notes') return [takeRows(tensor, first, last)];
    if (name === 'words') return [takeRows(tensor, list, end)];
    if (name !== 'starts') return name === 'encodings' ? [tensor] : [];
    return [{ ...tensor, shape: [2, 2], values: Int32Array.of(0, 0, last - first, end - list) }];
  });
  const { interval: _, outOfBag: __, ...common } = facts;
  return { facts: { ...common, trees: 1 }, tensors: own };
}
