// The table on which trees are grown: binned, weighted, with the columns that splits may use.
import { readPositiveClass } from '../metrics/positive-class.ts';
import { throwConfigError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { listClassWeights, type ClassWeight } from '../core/prepare/class-weights.ts';
import { collective } from '../../base/collective.ts';
import { isDateName } from '../../data/table/names.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { MAX_CODES, type FeatureColumn } from '../../engine/dataset/schema.ts';
import { tensorAddress } from '../core/warm-start/warm-start-checks.ts';
import type { Session, TrainedModel } from '../core/model.ts';
import { scanHosts } from '../core/parallel/host-scan.ts';
import { countLocalRows } from '../core/parallel/rows.ts';
import { balancedWeights, storeFloats } from '../core/prepare/row-columns.ts';
import { countWeights } from '../core/prepare/sample-weights.ts';
import { binRows } from './bins.ts';
import {
  treeTensorNames,
  type TreeCounts,
  type TreesMetadata,
  type TreeTensorName,
} from './stored.ts';
import { readLabels } from '../core/prepare/read-labels.ts';

/** Sizes of leaves count rows, and so do the weights. */
export const treeWeights = { scale: 'counts', dropsInvalid: true } as const;

/** The trees that a warm start continues from: their counts, and the addresses of their tensors. */
export type WarmStartTrees = TreeCounts & { readonly at: Readonly<Record<TreeTensorName, number>> };

/** Computes class weights that give every class the same total weight; returns their address. */
async function computeBalancedWeights(
  { host, world }: Session,
  data: Samples,
  weights: Float32Array | undefined,
): Promise<Float32Array> {
  const labels = readLabels(host.arena, data);
  const { total } = await scanHosts(world, data.classes.length, (counts) =>
    labels.forEach((k, row) => {
      const weight = weights?.[row] ?? 1;
      if (weight > 0) counts[k]! += weight;
    }),
  );
  return balancedWeights(total);
}

/** Columns that splits may use: those with at least two bins. */
function listSplittableColumns(
  { host }: Session,
  kinds: number,
  { columns }: Samples,
): readonly number[] {
  const splittable: number[] = [];
  for (let j = 0; j < columns; j++) {
    const kind = host.arena.i32[kinds / 4 + j]!;
    if (kind !== 1 && kind !== -1) splittable.push(j);
  }
  return splittable;
}

export function locateWarmStartTrees(
  from: TrainedModel<TreesMetadata> | undefined,
): WarmStartTrees | undefined {
  if (from === undefined) return undefined;
  const tensorLength = (name: string) =>
    from.tensors.find((tensor) => tensor.name === name)?.shape[0] ?? 0;
  const addresses = treeTensorNames.map((name) => [name, tensorAddress(from, name)]);
  const at = Object.fromEntries(addresses) as WarmStartTrees['at'];
  const trees = from.facts.trees;
  return { trees, nodes: tensorLength('nodes'), words: tensorLength('words'), at };
}

const isTime = ({ kind, name, part }: FeatureColumn): boolean =>
  part === undefined && (kind === 'date' || (kind === 'number' && isDateName(name)));

export const listTimeColumns = ({ schema }: Samples): readonly number[] =>
  (schema?.features ?? []).filter(isTime).map(({ to }) => to);

type TableOptions = {
  /** Number of columns that are interleaved in memory: see assembly/trees/bins.ts. */
  readonly width: number;
  /** True if this host can store the binned rows as lists of entries. They are stored so if all hosts can. */
  readonly sparse: boolean;
  /** Levels of all trees together; by default many. */
  readonly levels?: number;
  /** Number of training rows, which come first; undefined: all rows. */
  readonly heldFrom?: number | undefined;
  readonly countsDistinct?: boolean | undefined;
  /** Converts the sample weights to the weights used in training. */
  readonly weigh?: (weights: Float32Array) => Float32Array;
  readonly classWeight: ClassWeight;
  readonly scalePosWeight?: number | undefined;
};

/** Address of the weight of each class; 0 if all are 1. @throws ERR_CONFIG */
async function writeClassWeights(
  session: Session,
  data: Samples,
  { classWeight, scalePosWeight = 1 }: Pick<TableOptions, 'classWeight' | 'scalePosWeight'>,
  rowWeights: Float32Array | undefined,
): Promise<number> {
  const { classes } = data;
  if (classes.length === 0 || (classWeight === 'none' && scalePosWeight === 1)) return 0;
  if (scalePosWeight !== 1 && classes.length !== 2)
    throwConfigError(
      msg`--scale-pos-weight needs 2 classes, got ${classes.length}: use --class-weight`,
    );
  const weights =
    classWeight === 'balanced'
      ? await computeBalancedWeights(session, data, rowWeights)
      : Float32Array.from(listClassWeights(classWeight, classes));
  if (scalePosWeight !== 1) weights[readPositiveClass(data)]! *= scalePosWeight;
  return storeFloats(session.host.arena, weights);
}

/** Addresses of the weights of the rows and of the classes. Rows that all weigh 1 take no memory. */
async function writeWeights(
  session: Session,
  data: Samples,
  { weigh, ...byClass }: Pick<TableOptions, 'weigh' | 'classWeight' | 'scalePosWeight'>,
) {
  const [{ arena }, rows] = [session.host, countLocalRows(data)];
  const allocate = () => new Float32Array(arena.f32.buffer, arena.allocate(4 * rows + 16), rows);
  const counts = countWeights(arena, data);
  const given = counts && allocate();
  given?.set(counts!);
  const classWeights = await writeClassWeights(session, data, byClass, given);
  if (weigh) given?.set(weigh(given));
  const weights = given ?? (classWeights === 0 ? undefined : allocate().fill(1));
  return { classWeights, weights: weights?.byteOffset ?? 0 };
}

/** Bins this host's rows. `classWeights`: see `writeClassWeights`. All hosts must call it. */
export async function buildBinnedTable(
  session: Session,
  data: Samples,
  { width, sparse, levels, heldFrom, countsDistinct, ...weighting }: TableOptions,
) {
  const features = data.schema?.features ?? [];
  const choices = await collective(session.world, 'sparse', (comm) => comm.allGather(sparse));
  const weights = await writeWeights(session, data, weighting);
  const binned = await binRows(session, data, {
    width,
    levels,
    sparse: choices.every(Boolean),
    countsDistinct,
    timeColumns: listTimeColumns(data),
    trainingRows: heldFrom ?? data.rows,
    // The bins of a column with more categories are rewritten by target-encoding/encoder.ts.
    categories: features.flatMap((feature) =>
      feature.kind === 'code'
        ? [[feature.to, Math.min(MAX_CODES, feature.categories.length)] as const]
        : [],
    ),
    ...weights,
  });
  const columns = listSplittableColumns(session, binned.kinds, data);
  return { binned, columns, classWeights: weights.classWeights };
}
