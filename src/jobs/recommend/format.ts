// The output of the recommend job, as text, JSON lines or a table with a row for each item. Lists are formatted a batch at a time.
import { csvCell, type WatchEscapes } from '../../base/files/csv.ts';
import { printable } from '../../base/printable.ts';
import type { ScoredItem } from '../../models/core/model.ts';
import type { RecommendJob } from '../job.ts';
import type { RowLayout, TypedRows } from '../writers/table-writer.ts';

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
  /** What unknown users get, such as "most popular items". */
  readonly fallback?: string;
  /** See `createLastBatch`. */
  readonly done?: object;
};

function formatHeading(of: RankedList['of'], fallback: ListBatch['fallback']): string {
  if ('like' in of) return `like ${printable(of.like)}`;
  return `${printable(of.user)}${of.known ? '' : ` (unknown user: ${fallback})`}`;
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
function* formatText(batch: ListBatch, isFirstBatch: boolean): Generator<string> {
  const { lists, getItemId, fallback } = batch;
  const formatItem = cacheItems((item) => printable(getItemId(item)));
  for (const [i, { of, items }] of lists.entries()) {
    if (i > 0 || !isFirstBatch) yield '';
    yield formatHeading(of, fallback);
    const width = String(items.length).length;
    for (const [j, { item, score }] of items.entries()) {
      yield `  ${String(j + 1).padStart(width)}  ${score.toFixed(3)}  ${formatItem(item)}`;
    }
    if (items.length === 0) yield '  no items are left';
  }
}

const formatJsonValue = (value: unknown): string => printable(JSON.stringify(value));

/** The same precision as for predictions. */
const formatScore = (score: number, offsetDigits = 0) =>
  Number.isFinite(score) ? Number(score.toPrecision(6 + offsetDigits)) : null;

/** An object for each item. With --json its keys are `rank` and `similarTo`, and otherwise those of `listFields`. */
function* formatJson(
  { lists, getItemId, offsetDigits }: ListBatch,
  { isEvent, json }: { readonly isEvent: boolean; readonly json: boolean },
): Generator<string> {
  const rank = json ? 'rank' : 'place';
  const formatItem = cacheItems((item) => formatJsonValue(getItemId(item)));
  for (const { of, items } of lists) {
    const head = formatJsonValue({
      ...(isEvent && { event: 'item' }),
      ...(json && 'like' in of ? { similarTo: of.like } : of),
    }).slice(0, -1);
    for (const [i, { item, score }] of items.entries()) {
      yield `${head},"${rank}":${i + 1},"item":${formatItem(item)},"score":${formatScore(score, offsetDigits)}}`;
    }
  }
}

/** The columns of a table. `isSimilar`: the lists are those of items, not of users. */
const listFields = (isSimilar: boolean): TypedRows['fields'] => [
  { name: isSimilar ? 'like' : 'user', type: { kind: 'string' } },
  ...(isSimilar ? [] : [{ name: 'known', type: { kind: 'boolean' } } as const]),
  { name: 'place', type: { kind: 'integer', bits: 32, isSigned: true } },
  { name: 'item', type: { kind: 'string' } },
  { name: 'score', type: { kind: 'float', bits: 64 } },
];

function* formatCsv(
  { lists, getItemId, offsetDigits }: ListBatch,
  escape: (text: string) => string,
): Generator<string> {
  const formatItem = cacheItems((item) => escape(getItemId(item)));
  for (const { of, items } of lists) {
    const head = 'like' in of ? escape(of.like) : `${escape(of.user)},${of.known}`;
    for (const [i, { item, score }] of items.entries())
      yield `${head},${i + 1},${formatItem(item)},${formatScore(score, offsetDigits) ?? ''}`;
  }
}

function tabulateLists({ lists, getItemId }: ListBatch, isSimilar: boolean): TypedRows {
  const getId = cacheItems(getItemId);
  const [owners, known, ranks, ids, scores]: [string[], boolean[], number[], string[], number[]] = [
    [],
    [],
    [],
    [],
    [],
  ];
  for (const { of, items } of lists) {
    for (const [i, { item, score }] of items.entries()) {
      owners.push('like' in of ? of.like : of.user);
      known.push('known' in of && of.known);
      ranks.push(i + 1);
      ids.push(getId(item));
      scores.push(score);
    }
  }
  const columns = [owners, ...(isSimilar ? [] : [known]), ranks, ids, scores];
  return {
    rows: owners.length,
    fields: listFields(isSimilar),
    read: (first, last) => columns.map((values) => values.slice(first, last)),
  };
}

/** Lines are joined into chunks of about this size. Each chunk is one message or write. */
const chunkChars = 1 << 16;

function* toChunks(lines: Iterable<string>): Generator<Uint8Array> {
  let chunk = '';
  for (const line of lines) {
    chunk += line + '\n';
    if (chunk.length < chunkChars) continue;
    yield Buffer.from(chunk);
    chunk = '';
  }
  if (chunk !== '') yield Buffer.from(chunk);
}

/** The batch that ends the output. It has no rows; among JSON events, it is the event `done`. */
export const createLastBatch = (done: object): ListBatch => ({
  lists: [],
  getItemId: String,
  done,
});

export function layOutLists(
  { as, json, raw, items = [] }: Pick<RecommendJob, 'as' | 'json' | 'raw' | 'items'>,
  watch?: WatchEscapes,
): RowLayout<ListBatch> {
  const escape = (text: string) => {
    watch?.(text);
    return csvCell(text, raw === true);
  };
  const isSimilar = items.length > 0;
  function* listLines(batch: ListBatch, isFirst: boolean): Generator<string> {
    if (as === 'csv') {
      if (isFirst)
        yield listFields(isSimilar)
          .map(({ name }) => name)
          .join(',');
      yield* formatCsv(batch, escape);
    } else if (as === 'jsonl') yield* formatJson(batch, { isEvent: false, json });
    else if (!json) yield* formatText(batch, isFirst);
    else
      yield* batch.done
        ? [formatJsonValue({ event: 'done', ...batch.done })]
        : formatJson(batch, { isEvent: true, json });
  }
  return {
    toText: (batch, isFirst) => toChunks(listLines(batch, isFirst)),
    toColumns: (batch) => tabulateLists(batch, isSimilar),
  };
}
