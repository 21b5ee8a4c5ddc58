// The table on which trees are grown: binned, weighted, with the columns that splits may use.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { tensorAt } from '../core/begin.ts';
import { truthOf } from '../core/evaluate.ts';
import type { Session, TrainedModel } from '../core/model.ts';
import { balancedWeights, placed } from '../core/row-columns.ts';
import { countWeights } from '../core/weighing.ts';
import { binRows } from './bins.ts';
import type { TreeCounts, TreesFacts } from './stored.ts';

/** Sizes of leaves count rows, and so do the weights. */
export const treeWeights = { scale: 'counts', dropsInvalid: true } as const;

/** The trees that a warm start continues from: their counts, and the addresses of their tensors. */
export type FirstTrees = TreeCounts & { readonly at: Readonly<Record<string, number>> };

/** Computes class weights that give every class the same total weight; returns their address. */
function balance({ host }: Session, data: Samples, weights: Float32Array | undefined): number {
  const counts = new Float64Array(data.classes.length);
  truthOf(host.arena, data).forEach((k, row) => {
    const weight = weights?.[row] ?? 1;
    if (weight > 0) counts[k]! += weight;
  });
  return placed(host.arena, balancedWeights(counts));
}

/** Columns that splits may use: those with at least two bins. */
function usable({ host }: Session, kinds: number, { columns }: Samples): readonly number[] {
  const found: number[] = [];
  for (let j = 0; j < columns; j++) {
    const kind = host.arena.i32[kinds / 4 + j]!;
    if (kind !== 1 && kind !== -1) found.push(j);
  }
  return found;
}

export function firstTrees(from: TrainedModel | undefined): FirstTrees | undefined {
  if (from === undefined) return undefined;
  const lengthOf = (name: string) =>
    from.tensors.find((tensor) => tensor.name === name)?.shape[0] ?? 0;
  const names = ['nodes', 'notes', 'starts', 'words'];
  const at = Object.fromEntries(names.map((name) => [name, tensorAt(from, name)]));
  const trees = (from.facts as TreesFacts).trees;
  return { trees, nodes: lengthOf('nodes'), words: lengthOf('words'), at };
}

type Wanted = {
  /** Number of columns that are interleaved in memory: see assembly/trees/bins.ts. */
  readonly width: number;
  /** True if the binned rows are stored as lists of entries. */
  readonly sparse?: boolean;
  /** Number of training rows, which come first; undefined: all rows. */
  readonly heldFrom?: number | undefined;
  /** Converts the sample weights to the weights used in training. */
  readonly weigh?: (weights: Float32Array) => Float32Array;
  /** True if all classes get the same total weight. `classWeight: 'balanced'` means the same. */
  readonly balanced: boolean;
  readonly classWeight: 'none' | 'balanced';
};

export async function openTable(
  session: Session,
  data: Samples,
  { width, sparse = false, heldFrom, weigh = (own) => own, balanced, classWeight }: Wanted,
) {
  const counts = countWeights(session.host.arena, data);
  const given = counts && Float32Array.from(counts);
  const features = data.schema?.features ?? [];
  const isBalanced = balanced || classWeight === 'balanced';
  const binned = await binRows(session, data, {
    width,
    sparse,
    known: heldFrom ?? data.rows,
    rowWeights: given === undefined ? 0 : placed(session.host.arena, weigh(given)),
    categories: features.flatMap((feature) =>
      feature.kind === 'code' ? [[feature.to, feature.categories.length] as const] : [],
    ),
    classWeights: isBalanced && data.classes.length > 0 ? balance(session, data, given) : 0,
  });
  return { binned, columns: usable(session, binned.kinds, data) };
}
