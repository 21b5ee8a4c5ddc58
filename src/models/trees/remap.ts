// Adapts saved trees to the extended columns of a warm start. Splits follow their columns, and a new category goes
// where unknown categories went: with the missing values, or with their own code.
import { pushAll } from '../../base/lists.ts';
import { pairFeatures, type Schema } from '../../engine/dataset/schema.ts';
import { allocateIntegers } from '../../engine/memory/integer-arrays.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { findTensor, type Remapping } from '../core/warm-start/axes.ts';
import type { Tensor, TrainedModel } from '../core/model.ts';
import type { Encoding } from './encodings.ts';
import { createSplitTest } from './one-row.ts';
import { nodeFlags, type TreesMetadata } from './stored.ts';
import { attachEncodings, viewEncodings } from './target-encoding/tensor.ts';
import { extractMember, prefixTensors } from './members.ts';
import { listQuantileMembers } from './quantiles.ts';

/** Words of a set of categories: a bit for each of 256 codes. */
const setWords = 8;

/** The numbers of categories before and after, and the code of unknown ones, for each saved column that has gained some. */
function findGrownColumns(saved: Schema, extended: Schema) {
  const grown = new Map<number, readonly [before: number, after: number, other: number]>();
  for (const [feature, other] of pairFeatures(saved, extended)) {
    if (feature.kind !== 'code' || other.kind !== 'code') continue;
    const sizes = [
      feature.categories.length,
      other.categories.length,
      feature.otherCode ?? NaN,
    ] as const;
    if (sizes[1] > sizes[0]) grown.set(feature.to, sizes);
  }
  return grown;
}

/** Extends an encoding to `count` categories. The new ones get the bin of the missing values. */
function extendBins({ bins }: Encoding, count = bins.length - 1): Uint8Array {
  const extended = new Uint8Array(count + 1).fill(bins.at(-1)!);
  extended.set(bins);
  return extended;
}

function remapEnsemble(
  arena: Arena,
  from: TrainedModel<TreesMetadata>,
  { data, columns }: Remapping,
): readonly Tensor[] {
  const grown = findGrownColumns(from.facts.schema!, data.schema!);
  const { features } = from.facts;
  const encodings = viewEncodings(arena, from).map((encoding) => ({
    column: columns[encoding.column]!,
    bins: extendBins(encoding, grown.get(encoding.column)?.[1]),
  }));
  const areInPlace =
    columns.every((to, column) => to === column) &&
    (encodings.length === 0 || data.columns === features);
  if (grown.size === 0 && areInPlace) return from.tensors;
  const [nodes, starts, words] = ['nodes', 'starts', 'words'].map((name) => {
    const { at, shape } = findTensor(from, name)!;
    return arena.i32.slice(at / 4, at / 4 + shape[0]! * (shape[1] ?? 1));
  }) as [Int32Array, Int32Array, Int32Array];
  const goesLeft = createSplitTest({ nodes, words });
  const [newStarts, newWords] = [starts.slice(), [] as number[]];
  for (let tree = 0; 2 * tree + 2 < starts.length; tree++) {
    const [first = 0, list = 0, last = 0, end = 0] = starts.subarray(2 * tree, 2 * tree + 4);
    const newList = newWords.length;
    for (const word of words.subarray(list, end)) newWords.push(word);
    for (let at = 4 * first; at < 4 * last; at += 4) {
      const [column, flags] = [nodes[at]!, nodes[at + 3]!];
      if (column < 0) continue;
      nodes[at] = column < features ? columns[column]! : column - features + data.columns;
      const sizes = grown.get(column);
      if (sizes === undefined) continue;
      const set = new Int32Array(Math.max(setWords, Math.ceil(sizes[1] / 32)));
      for (let code = 0; code < sizes[1] || code <= sizes[2]; code++) {
        if (goesLeft(code < sizes[0] ? code : sizes[2], at, list))
          set[code >> 5]! |= 1 << (code & 31);
      }
      // Splits of imported models may be thresholds, or sets of another size: these get a new set.
      if (set.length > setWords) {
        nodes[at + 1] = newWords.length - newList;
        nodes[at + 3] = (flags & nodeFlags.missingLeft) | nodeFlags.category | nodeFlags.sized;
        pushAll(newWords, [set.length, ...set]);
        continue;
      }
      if ((flags & ~nodeFlags.missingLeft) !== nodeFlags.category) {
        nodes[at + 1] = newWords.length - newList;
        nodes[at + 3] = (flags & nodeFlags.missingLeft) | nodeFlags.category;
      }
      set.forEach((word, i) => (newWords[newList + nodes[at + 1]! + i] = word));
    }
    newStarts[2 * tree + 3] = newWords.length;
  }
  const changed: Readonly<Record<string, Partial<Tensor>>> = {
    nodes: { at: allocateIntegers(arena, nodes) },
    starts: { at: allocateIntegers(arena, newStarts) },
    words: { at: allocateIntegers(arena, newWords), shape: [newWords.length] },
  };
  const tensors = from.tensors.map((tensor) => ({ ...tensor, ...changed[tensor.name] }));
  return attachEncodings(arena, tensors, encodings);
}

export function remapTrees(
  arena: Arena,
  from: TrainedModel<TreesMetadata>,
  remapping: Remapping,
): readonly Tensor[] {
  if (from.facts.quantiles === undefined) return remapEnsemble(arena, from, remapping);
  return listQuantileMembers(from.facts).flatMap((member) =>
    prefixTensors(member.prefix, remapEnsemble(arena, extractMember(from, member), remapping)),
  );
}
