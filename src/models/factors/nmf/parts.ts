// Parts described by their largest columns: for the table at the end of a training, and for `perpetuum topics`.
import type {
  ListingRequest,
  TopicRow,
  TopicsSummary,
  TopicsListing,
} from '../../core/predict/listings.ts';
import { throwConfigError, SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { tensorAddress } from '../../core/warm-start/warm-start-checks.ts';
import type { TrainedModel, ColumnFacts } from '../../core/model.ts';
import { largestIndices } from '../../../base/floats.ts';

type Parts = Pick<Samples, 'columns' | 'columnNames' | 'base'> & {
  /** Address of rank × columns f32. */
  readonly parts: number;
  /** Each part's share of the sum of all values. */
  readonly shares: readonly number[];
};

const viewPart = (
  arena: Arena,
  { parts, columns }: Pick<Parts, 'parts' | 'columns'>,
  part: number,
) => arena.f32.subarray(parts / 4 + part * columns, parts / 4 + (part + 1) * columns);

const sumValues = (values: Float32Array) => values.reduce((sum, value) => sum + value, 0);

/** Each part's share of the sum of all values. `weights`: Σ w of each part. */
export function computePartShares(
  arena: Arena,
  { weights, ...parts }: Pick<Parts, 'parts' | 'columns'> & { readonly weights: readonly number[] },
): number[] {
  const sizes = weights.map((weight, part) => weight * sumValues(viewPart(arena, parts, part)));
  const total = sizes.reduce((sum, size) => sum + size, 0);
  return sizes.map((size) => (total > 0 ? size / total : 0));
}

const sortBySize = ({ shares }: Parts) =>
  [...shares.keys()].sort((a, b) => shares[b]! - shares[a]! || a - b);

/** The largest columns of a part, with their values. */
function findTopColumns(arena: Arena, parts: Parts, part: number, count: number) {
  const values = viewPart(arena, parts, part);
  const columns = largestIndices(values, count);
  const columnName = (j: number) => parts.columnNames[j] ?? String(j + parts.base);
  return columns.map((j) => ({ word: columnName(j), weight: values[j]!, column: j }));
}

const defaultTableSize = { show: 20, words: 10 };

/** True if the table has at least one feature that is not text. */
const hasNonTextFeatures = ({ schema }: Pick<Samples, 'schema'>) =>
  schema?.features.some(({ kind }) => kind !== 'words') === true;

/** The parts as the result of a training. */
export function summarizeParts(
  arena: Arena,
  parts: Parts & Pick<Samples, 'schema'>,
): TopicsSummary {
  return {
    rows: createPartRows(arena, parts),
    ...(hasNonTextFeatures(parts) && { ofColumns: true }),
  };
}

/** Rows of the table, with the largest parts first. */
function createPartRows(
  arena: Arena,
  parts: Parts,
  { show, words } = defaultTableSize,
): TopicRow[] {
  return sortBySize(parts)
    .slice(0, show)
    .map((part) => ({
      topic: part,
      share: parts.shares[part]!,
      words: findTopColumns(arena, parts, part, words).map(({ word }) => word),
    }));
}

/** @throws ERR_CONFIG for a part that does not exist, or if a page or documents are requested */
export function listParts(
  arena: Arena,
  trained: TrainedModel<ColumnFacts & Pick<Parts, 'shares'>>,
  { ask, page, data }: ListingRequest,
): TopicsListing {
  const { facts } = trained;
  const parts = {
    ...facts,
    columns: facts.features,
    parts: tensorAddress(trained, 'parts'),
  };
  const nComponents = facts.shares.length;
  if (page !== undefined || data !== undefined) {
    throwConfigError('an nmf model has no documents and no page: remove those arguments');
  }
  const { topic, show, words } = ask;
  if (topic !== undefined && topic >= nComponents) {
    throw new SystemError(
      'ERR_CONFIG',
      msg`--topic must be from 0 to ${nComponents - 1}, got ${topic}`,
    );
  }
  const shown = topic === undefined ? sortBySize(parts).slice(0, show) : [topic];
  const totals = facts.shares.map((_, part) => sumValues(viewPart(arena, parts, part)));
  const overallShare = (column: number) =>
    facts.shares.reduce((sum, share, part) => {
      const value = viewPart(arena, parts, part)[column]!;
      return sum + (share * value) / Math.max(totals[part]!, Number.MIN_VALUE);
    }, 0);
  const details = shown.map((part) => ({
    topic: part,
    share: facts.shares[part]!,
    nearest: [],
    documents: [],
    words: findTopColumns(arena, parts, part, words).map(({ word, weight, column }) => {
      const share = weight / totals[part]!;
      const lift = share / overallShare(column);
      return { word, weight: share, lift, relevance: 0.6 * Math.log(share) + 0.4 * Math.log(lift) };
    }),
  }));
  const rows = topic === undefined ? createPartRows(arena, parts, { show, words }) : [];
  return { rows, details, ...(hasNonTextFeatures(facts) && { ofColumns: true }) };
}
