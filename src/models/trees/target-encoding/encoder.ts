// Target encoding of columns with more categories than a byte holds. A category is replaced by the bin of its target
// statistics (statistics.ts). A training row gets the statistics of the other folds, and a held-out row those of the
// training rows, so no row's bin depends on its own label.
//
// With one statistic the bins are usually ordered, and trees split at thresholds. Otherwise the bins
// are frequent categories and clusters of rare ones, and trees split them into sets. The model stores each category's
// bin (../encodings.ts). Boosting also splits on the categories themselves: blocks.ts.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { MAX_CODES } from '../../../engine/dataset/schema.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { findTensor } from '../../core/warm-start/axes.ts';
import type { Session, Tensor, TrainedModel } from '../../core/model.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import { countWeights } from '../../core/prepare/sample-weights.ts';
import { visitSample } from '../../core/holdout/visit-sample.ts';
import { toBinIndex, type Encoding } from '../encodings.ts';
import type { Groups } from '../groups.ts';
import { locateWarmStartTrees } from '../table.ts';
import { declareColumn, overwriteColumn, writeStrided, type BinnedTable } from './binned-column.ts';
import { buildCategoryBlocks, type CategoryBlocks } from './blocks.ts';
import { readResponses, type ResponseOptions } from './responses.ts';
import { findSparseValue, type TrainingBins } from './rows.ts';
import {
  areBinsOrdered,
  computePrior,
  fitBinTable,
  foldCount,
  type Categories,
} from './statistics.ts';
import { attachEncodings, viewEncodings } from './tensor.ts';
import {
  encodeHoldout,
  findFold,
  planFolds,
  isHeldOut,
  type Holdout,
} from '../../core/holdout/inner-splits.ts';
import type { TreesMetadata } from '../stored.ts';

type EncoderOptions = BinnedTable &
  ResponseOptions & {
    readonly seed: number;
    /** True to keep the categories' identity too: blocks.ts. */
    readonly hasBlocks?: boolean;
    /** The model of a warm start. Its trees keep their encodings. */
    readonly from: TrainedModel<TreesMetadata> | undefined;
    /** The rows of a group stay in one fold. */
    readonly groups?: Groups | undefined;
  };

type Column = Categories & { readonly column: number };

/** Reads the columns to encode. Missing values are the last category. */
async function readColumns(session: Session, data: Samples): Promise<readonly Column[]> {
  const columns = (data.schema?.features ?? []).flatMap((feature) => {
    if (feature.kind !== 'code' || feature.categories.length <= MAX_CODES) return [];
    const codes = new Uint32Array(countLocalRows(data));
    return [{ column: feature.to, codes, count: feature.categories.length + 1 }];
  });
  if (columns.length === 0) return columns;
  await visitSample(
    session,
    data,
    1,
    ({ localIndex, cells, from, count: entries, columns: indices }) => {
      for (const { column, codes, count } of columns) {
        const code = indices
          ? findSparseValue(column, { indices, values: cells }, [from, from, entries])
          : cells[from + column]!;
        codes[localIndex] = toBinIndex(code, count);
      }
    },
  );
  return columns;
}

/** The fold of each of this host's rows; `foldCount` for a held-out row. */
async function assignFolds(
  session: Session,
  data: Samples,
  { seed, groups, ...holdout }: Holdout & Pick<EncoderOptions, 'seed' | 'groups'>,
): Promise<Uint8Array> {
  const { arena } = session.host;
  const rule = encodeHoldout(holdout, seed, data.first);
  const plan = { ...(await planFolds(session, data, { count: foldCount, seed })), seed };
  const assign = (row: number) =>
    isHeldOut(arena, rule, row) ? foldCount : findFold(arena, plan, data.first + row);
  const folds = new Uint8Array(countLocalRows(data));
  if (groups === undefined) return folds.map((_, row) => assign(row));
  const { i32 } = arena;
  for (let at = groups.starts / 4; at < groups.starts / 4 + groups.count; at++)
    folds.fill(assign(i32[at]!), i32[at], i32[at + 1]);
  return folds;
}

/** The bin of each row, from the result of `fitBinTable`. */
function lookUpBins(table: Uint8Array, codes: Uint32Array, folds: Uint8Array): Uint8Array {
  const bins = new Uint8Array(folds.length);
  for (let row = 0; row < bins.length; row++)
    bins[row] = table[codes[row]! * (foldCount + 1) + folds[row]!]!;
  return bins;
}

export type EncodedColumns = {
  readonly facts: { readonly targetEncoded: true };
  readonly trainingBins: TrainingBins;
  readonly blocks: CategoryBlocks | undefined;
  /** Points the new splits on these columns to their encodings, in place. Returns the tensor of the encodings. */
  redirectSplits(trees: readonly Tensor[]): readonly Tensor[];
};

function redirectSplits(
  arena: Arena,
  tensors: readonly Tensor[],
  {
    added,
    blocks,
    features,
    from,
  }: Pick<EncoderOptions, 'from'> & {
    readonly added: readonly Encoding[];
    readonly blocks: CategoryBlocks | undefined;
    readonly features: number;
  },
): readonly Tensor[] {
  const earlier = from ? viewEncodings(arena, from) : [];
  const { at, shape } = findTensor({ tensors }, 'nodes')!;
  const first = locateWarmStartTrees(from)?.nodes ?? 0;
  const nodes = arena.i32.subarray(at / 4 + 4 * first, at / 4 + 4 * shape[0]!);
  const isSplit = new Uint8Array(features + (blocks?.encodings.length ?? 0));
  for (let i = 0; i < nodes.length; i += 4) if (nodes[i]! >= 0) isSplit[nodes[i]!] = 1;
  const [targets, encodings] = [Int32Array.from(isSplit.keys()), [...earlier]];
  const append = (column: number, encoding: Encoding) => {
    targets[column] = features + encodings.length;
    encodings.push(encoding);
  };
  blocks?.encodings.forEach((encoding, j) => {
    if (isSplit[features + j] === 1) append(features + j, encoding);
  });
  for (const encoding of added) append(encoding.column, encoding);
  for (let i = 0; i < nodes.length; i += 4) if (nodes[i]! >= 0) nodes[i] = targets[nodes[i]!]!;
  return attachEncodings(arena, [], encodings);
}

export type TargetEncoder = {
  /** Writes the bins of the encoded columns for a run that holds out these rows. All hosts must call it. */
  encode(holdout: Holdout): Promise<EncodedColumns>;
};

/** Returns undefined if the data has no column to encode. */
export async function createTargetEncoder(
  session: Session,
  data: Samples,
  options: EncoderOptions,
): Promise<TargetEncoder | undefined> {
  const {
    host: { arena },
    world,
  } = session;
  const columns = await readColumns(session, data);
  if (columns.length === 0) return undefined;
  const isLegacy = session.checkpointer?.hasLegacyTrees === true;
  const categories = Math.max(...columns.map(({ count }) => count));
  const responses = readResponses(arena, data, { ...options, categories, isLegacy });
  const style = isLegacy ? 'legacy' : options.hasBlocks === true ? 'blocks' : 'alone';
  for (const column of columns)
    declareColumn(arena, options.binned, column.column, areBinsOrdered(responses, column, style));
  const rowCount = countLocalRows(data);
  const trainingBins = {
    at: arena.allocate(rowCount * columns.length + 16),
    columns: columns.length,
  };
  return {
    async encode({ held, heldFrom, heldMask }) {
      const rows = {
        responses,
        folds: await assignFolds(session, data, { ...options, held, heldFrom, heldMask }),
      };
      const prior = await computePrior(world, rows);
      const added: Encoding[] = [];
      for (const [j, { column, codes, count }] of columns.entries()) {
        const table = await fitBinTable(world, { ...rows, ...prior, style }, { codes, count });
        const bins = Uint8Array.from(
          { length: count },
          (_, code) => table[code * (foldCount + 1) + foldCount]!,
        );
        const rowBins = lookUpBins(table, codes, rows.folds);
        writeStrided(arena.u8, rowBins, { first: trainingBins.at + j, stride: columns.length });
        overwriteColumn(arena, options, {
          column,
          rowBins,
          zeroBin: bins[0]!,
        });
        added.push({ column, bins });
      }
      const [features, { folds }] = [data.columns, rows];
      const blocks =
        style === 'blocks'
          ? await buildCategoryBlocks(arena, world, {
              columns,
              features,
              folds,
              weights: countWeights(arena, data),
            })
          : undefined;
      const model = { added, blocks, features, from: options.from };
      return {
        facts: { targetEncoded: true },
        trainingBins,
        blocks,
        redirectSplits: (trees) => redirectSplits(arena, trees, model),
      };
    },
  };
}
