// Parts described by their largest columns: for the table at the end of a training, and for `perpetuum topics`.
import type { ListingRequest, TopicRow, TopicsDone, TopicsListing } from '../../core/listings.ts';
import { refuse, SystemError } from '../../../base/errors.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { tensorAt } from '../../core/begin.ts';
import type { TrainedModel } from '../../core/model.ts';
import { largestIndices } from '../../../base/floats.ts';

type Parts = Pick<Samples, 'columns' | 'columnNames' | 'base'> & {
  /** Address of rank × columns f32. */
  readonly parts: number;
  /** Each part's share of the sum of all values. */
  readonly shares: readonly number[];
};

const rowOf = (arena: Arena, { parts, columns }: Pick<Parts, 'parts' | 'columns'>, part: number) =>
  arena.f32.subarray(parts / 4 + part * columns, parts / 4 + (part + 1) * columns);

const sumOf = (values: Float32Array) => values.reduce((sum, value) => sum + value, 0);

/** Each part's share of the sum of all values. `weights`: Σ w of each part. */
export function partShares(
  arena: Arena,
  { weights, ...parts }: Pick<Parts, 'parts' | 'columns'> & { readonly weights: readonly number[] },
): number[] {
  const sizes = weights.map((weight, part) => weight * sumOf(rowOf(arena, parts, part)));
  const all = sizes.reduce((sum, size) => sum + size, 0);
  return sizes.map((size) => (all > 0 ? size / all : 0));
}

const bySize = ({ shares }: Parts) =>
  [...shares.keys()].sort((a, b) => shares[b]! - shares[a]! || a - b);

/** The largest columns of a part, with their values. */
function largest(arena: Arena, parts: Parts, part: number, count: number) {
  const values = rowOf(arena, parts, part);
  const found = largestIndices(values, count);
  const nameOf = (j: number) => parts.columnNames[j] ?? String(j + parts.base);
  return found.map((j) => ({ word: nameOf(j), weight: values[j]!, column: j }));
}

const usual = { show: 20, words: 10 };

/** True if the table has at least one feature that is not text. */
const isOfColumns = ({ schema }: Pick<Samples, 'schema'>) =>
  schema?.features.some(({ kind }) => kind !== 'words') === true;

/** The parts as the result of a training. */
export function partsDone(arena: Arena, parts: Parts & Pick<Samples, 'schema'>): TopicsDone {
  return { rows: partRows(arena, parts), ...(isOfColumns(parts) && { ofColumns: true }) };
}

/** Rows of the table, with the largest parts first. */
function partRows(arena: Arena, parts: Parts, { show, words } = usual): TopicRow[] {
  return bySize(parts)
    .slice(0, show)
    .map((part) => ({
      topic: part,
      share: parts.shares[part]!,
      words: largest(arena, parts, part, words).map(({ word }) => word),
    }));
}

/** @throws ERR_CONFIG for a part that does not exist, or if a page or documents are requested */
export function partsListing(
  arena: Arena,
  trained: TrainedModel,
  { ask, page, data }: ListingRequest,
): TopicsListing {
  const { facts } = trained;
  const own = facts as Pick<Parts, 'columnNames' | 'base' | 'shares'> &
    Pick<Samples, 'schema'> & { features: number };
  const parts = { ...own, columns: own.features, parts: tensorAt(trained, 'parts') };
  const rank = own.shares.length;
  if (page !== undefined || data !== undefined) {
    refuse('a model of nmf has no documents and no page: leave them out');
  }
  const { topic, show, words } = ask;
  if (topic !== undefined && topic >= rank) {
    throw new SystemError('ERR_CONFIG', `--topic is a number from 0 to ${rank - 1}, got ${topic}`);
  }
  const shown = topic === undefined ? bySize(parts).slice(0, show) : [topic];
  const totals = own.shares.map((_, part) => sumOf(rowOf(arena, parts, part)));
  const everywhere = (column: number) =>
    own.shares.reduce((sum, share, part) => {
      const value = rowOf(arena, parts, part)[column]!;
      return sum + (share * value) / Math.max(totals[part]!, Number.MIN_VALUE);
    }, 0);
  const details = shown.map((part) => ({
    topic: part,
    share: own.shares[part]!,
    near: [],
    documents: [],
    words: largest(arena, parts, part, words).map(({ word, weight, column }) => {
      const share = weight / totals[part]!;
      const lift = share / everywhere(column);
      return { word, weight: share, lift, relevance: 0.6 * Math.log(share) + 0.4 * Math.log(lift) };
    }),
  }));
  const rows = topic === undefined ? partRows(arena, parts, { show, words }) : [];
  return { rows, details, ...(isOfColumns(own) && { ofColumns: true }) };
}
