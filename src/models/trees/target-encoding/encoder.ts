// Target encoding of columns with more categories than a byte holds. A category is replaced by the bin of its target
// statistics (statistics.ts). A training row gets the statistics of the other folds, and a held-out row those of the
// training rows, so no row's bin depends on its own label.
//
// With one statistic the bins are usually ordered, and trees split at thresholds. Otherwise the bins
// are frequent categories and clusters of rare ones, and trees split them into sets. The model stores each category's
// bin (../encodings.ts). Boosting also splits on the categories themselves: blocks.ts.
import { maxBy } from '../../../base/lists.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { MAX_CODES } from '../../../engine/dataset/schema.ts';
import { allocateCleared, type Arena } from '../../../engine/memory/arena.ts';
import { allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import { findTensor } from '../../core/warm-start/axes.ts';
import type { Session, Tensor, TrainedModel } from '../../core/model.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import type { Encoding } from '../encodings.ts';
import type { Groups } from '../groups.ts';
import { locateWarmStartTrees } from '../table.ts';
import { declareColumn, type BinnedTable } from './binned-column.ts';
import { planCategoryBlocks, type CategoryBlocks } from './blocks.ts';
import { countCategoryRows, fitEncodings, runTasks } from './fit.ts';
import type { Column } from './program.ts';
import { describeResponses, storeResponses, type ResponseOptions } from './responses.ts';
import type { TrainingBins } from './rows.ts';
import { areBinsOrdered, foldCount, type BinStyle } from './statistics.ts';
import { attachEncodings, viewEncodings } from './tensor.ts';
import { encodeHoldout, planFolds, type Holdout } from '../../core/holdout/inner-splits.ts';
import type { TreesMetadata } from '../stored.ts';

type EncoderOptions = BinnedTable &
  ResponseOptions & {
    readonly randomState: number;
    readonly style: BinStyle;
    /** The model of a warm start. Its trees keep their encodings. */
    readonly from: TrainedModel<TreesMetadata> | undefined;
    /** The rows of a group stay in one fold. */
    readonly groups?: Groups | undefined;
  };

const listColumns = ({ schema }: Samples): readonly Column[] =>
  (schema?.features ?? []).flatMap((feature) =>
    feature.kind === 'code' && feature.categories.length > MAX_CODES
      ? [{ column: feature.to, count: feature.categories.length + 1 }]
      : [],
  );

type Context = Parameters<typeof runTasks>[0];

/** Finds the codes and the fold of each of this host's rows. */
async function readRows(
  context: Context,
  holdout: Holdout,
  { randomState, groups }: EncoderOptions,
): Promise<void> {
  const { session, data } = context;
  const rule = encodeHoldout(holdout, randomState, data.first);
  const plan = {
    ...(await planFolds(session, data, { count: foldCount, randomState })),
    randomState,
  };
  const task = { kind: 'read', rule, plan, first: data.first, groups } as const;
  await runTasks(
    context,
    Array.from({ length: session.host.threads }, () => task),
  );
}

/** Turns the codes into the entries of the blocks, in place. */
async function writeBlocks(
  context: Context,
  { tables, ...blocks }: ReturnType<typeof planCategoryBlocks>,
): Promise<CategoryBlocks> {
  const { session, data, rows } = context;
  const { arena } = session.host;
  const usual = allocateCleared(arena, data.columns + blocks.encodings.length);
  const starts = arena.allocate(4 * (countLocalRows(data) + 1));
  const mark = arena.mark();
  await runTasks(context, [
    { kind: 'entries', starts, tables: tables.map((table) => allocateIntegers(arena, table)) },
  ]);
  arena.release(mark);
  return { ...blocks, rows: { starts, entries: rows.codes, usual } };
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
export function createTargetEncoder(
  session: Session,
  data: Samples,
  options: EncoderOptions,
): TargetEncoder | undefined {
  const [{ arena }, { binned, width, style }] = [session.host, options];
  const columns = listColumns(data);
  if (columns.length === 0) return undefined;
  const categories = maxBy(columns, ({ count }) => count);
  const shape = describeResponses(data, { categories, isCompact: style === 'compact' });
  for (const column of columns)
    declareColumn(arena, binned, column.column, areBinsOrdered(shape, column, style));
  const rowCount = countLocalRows(data);
  const trainingBins = {
    at: arena.allocate(rowCount * columns.length + 16),
    columns: columns.length,
  };
  return {
    async encode(holdout) {
      const beforeCodes = arena.mark();
      const codes = arena.allocate(4 * rowCount * columns.length + 16);
      const afterCodes = arena.mark();
      const responses = storeResponses(arena, data, { ...options, shape });
      const arrays = { codes, folds: arena.allocate(rowCount + 16), trainingBins: trainingBins.at };
      const context = { session, data, rows: { binned, width, columns, responses, ...arrays } };
      await readRows(context, holdout, options);
      const added = await fitEncodings(context, style);
      const planned = planCategoryBlocks(
        style === 'blocks' ? await countCategoryRows(context) : [],
        data.columns,
      );
      const hasBlocks = planned.encodings.length > 0;
      arena.release(hasBlocks ? afterCodes : beforeCodes);
      const blocks = hasBlocks ? await writeBlocks(context, planned) : undefined;
      const model = { added, blocks, features: data.columns, from: options.from };
      return {
        facts: { targetEncoded: true },
        trainingBins,
        blocks,
        redirectSplits: (trees) => redirectSplits(arena, trees, model),
      };
    },
  };
}
