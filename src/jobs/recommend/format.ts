// The output of the recommend job, as text or as JSON lines. Lists are formatted a batch at a time.
import { printable } from '../../base/printable.ts';
import type { ScoredItem } from '../../models/core/model.ts';

/** The best items for a user, or the items most similar to an item. */
export type RankedList = {
  readonly of: { readonly user: string; readonly known: boolean } | { readonly like: string };
  readonly items: readonly ScoredItem[];
};

/** Lists, and the ids of their items. */
export type ListBatch = {
  readonly lists: readonly RankedList[];
  readonly getItemId: (item: number) => string;
  /** Leading digits of a score that belong to the model's label offset. */
  readonly offsetDigits?: number;
};

function formatHeading(of: RankedList['of']): string {
  if ('like' in of) return `like ${printable(of.like)}`;
  return `${printable(of.user)}${of.known ? '' : ' (unknown user: top-rated items)'}`;
}

/** Caches the formatted ids of items: the lists of many users share most of theirs. */
function cacheItems(format: (item: number) => string): (item: number) => string {
  const cache = new Map<number, string>();
  return (item) => {
    let text = cache.get(item);
    if (text === undefined) cache.set(item, (text = format(item)));
    return text;
  };
}

/** A heading and a line for each item, best first. An empty line precedes all lists but the output's first. */
export function* formatText(
  { lists, getItemId }: ListBatch,
  isFirstBatch: boolean,
): Generator<string> {
  const formatItem = cacheItems((item) => printable(getItemId(item)));
  for (const [i, { of, items }] of lists.entries()) {
    if (i > 0 || !isFirstBatch) yield '';
    yield formatHeading(of);
    const width = String(items.length).length;
    for (const [j, { item, score }] of items.entries()) {
      yield `  ${String(j + 1).padStart(width)}  ${score.toFixed(3)}  ${formatItem(item)}`;
    }
    if (items.length === 0) yield '  no items are left';
  }
}

export const formatJsonValue = (value: unknown): string => printable(JSON.stringify(value));

/** The same precision as for predictions. */
const formatScore = (score: number, offsetDigits = 0) =>
  Number.isFinite(score) ? Number(score.toPrecision(6 + offsetDigits)) : null;

/** An object for each item: { event, user, known, place, item, score }, or with `like` in place of the user. */
export function* formatJson({ lists, getItemId, offsetDigits }: ListBatch): Generator<string> {
  const formatItem = cacheItems((item) => formatJsonValue(getItemId(item)));
  for (const { of, items } of lists) {
    const head = formatJsonValue({ event: 'item', ...of }).slice(0, -1);
    for (const [i, { item, score }] of items.entries()) {
      yield `${head},"place":${i + 1},"item":${formatItem(item)},"score":${formatScore(score, offsetDigits)}}`;
    }
  }
}
