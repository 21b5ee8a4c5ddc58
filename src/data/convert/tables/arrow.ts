// Reads an Arrow IPC file (Feather) or stream as typed columns. A chunk is one record batch, or several small ones.
//
//   messages (arrow-messages.ts)  →  arrays of a batch (arrow-arrays.ts)  →  columns of a field (arrow-fields.ts)
import { limits } from '../../../base/limits.ts';
import { groupBy, upTo } from '../../../base/lists.ts';
import type { ArrowField } from '../../cells/arrow-types.ts';
import type { Column } from '../../columns/batch.ts';
import {
  countBatchRows,
  type ColumnFile,
  type ColumnReader,
  type RowChunk,
} from '../../columns/source.ts';
import { unsupportedFeatureError } from '../errors.ts';
import { createBatchDecoder, type ArrowFile } from './arrow-arrays.ts';
import { describeNode } from './arrow-fields.ts';
import { readLayout, readMessage, type ArrowSchema, type Message } from './arrow-messages.ts';
import type { FieldNames } from './columns.ts';
import { nestingError } from './nested-columns.ts';
import { isUnnamedIndex, matchIndexColumns } from './pandas-metadata.ts';
import { chooseFlatteningRules } from './rows.ts';
import { listFields } from './schema-fields.ts';

/** The number of columns that a nested field is assumed to have until they are named. */
const SCAN_WIDTH = 1024;

export function listChunks(messages: Iterable<Message>): RowChunk[] {
  const chunks: RowChunk[] = [];
  let dictionaries: readonly Message[] = [];
  for (const message of messages) {
    const { id, isDelta, data, first, last } = message;
    if (!(data.length! >= 0 && data.length! < 2 ** 31))
      throw new RangeError('a record batch has an invalid length');
    if (id !== undefined)
      dictionaries = [...dictionaries.filter((other) => isDelta || other.id !== id), message];
    if (id !== undefined || data.length === 0) continue;
    const previous = chunks.at(-1);
    const row = previous?.last ?? 0;
    const end = row + data.length!;
    if (
      previous?.extent!.last === first &&
      last - previous.extent.first <= limits.chunkBytes &&
      end - previous.first <= countBatchRows(1)
    ) {
      chunks[chunks.length - 1] = { ...previous, last: end, extent: { ...previous.extent, last } };
    } else {
      const ranges = dictionaries.map((part) => ({ first: part.first, last: part.last }));
      chunks.push({
        first: row,
        last: end,
        extent: { first, last },
        recordBatches: { first: row, dictionaries: ranges },
      });
    }
  }
  return chunks;
}

/** The record batches of a chunk, each with its rows that belong to the chunk. */
export function* readBatches(source: ArrowFile, chunk: RowChunk) {
  const { first, dictionaries } = chunk.recordBatches!;
  const open = createBatchDecoder(
    source,
    dictionaries.map((part) => readMessage(source.file, part.first)),
  );
  for (let at = chunk.extent!.first, row = first; row < chunk.last;) {
    const message = readMessage(source.file, at);
    const rows = message.data.length!;
    yield {
      batch: open(message),
      first: Math.max(chunk.first - row, 0),
      last: Math.min(chunk.last - row, rows),
    };
    [at, row] = [message.last, row + rows];
  }
}

/** Like `readBatches`, with as many rows at a time as suit `width` columns. */
function* readSlices(source: ArrowFile, chunk: RowChunk, width: number) {
  const step = countBatchRows(width);
  for (const { batch, ...range } of readBatches(source, chunk))
    for (let { first } = range; first < range.last; first += step)
      yield { batch, first, last: Math.min(first + step, range.last) };
}

export function checkSchema(path: string, { endianness, fields }: ArrowSchema): void {
  if (endianness !== 0)
    throw unsupportedFeatureError('a big-endian Arrow file', 'write its table as Parquet');
  const isDeep = ({ type }: ArrowField, level: number): boolean =>
    level > limits.nestingMax ||
    ((type.dictionary ?? type).children ?? []).some((child) => isDeep(child, level + 1));
  const deep = fields.find((field) => isDeep(field, 1));
  if (deep !== undefined) throw nestingError(path, deep.name);
}

export async function openArrow(source: ColumnFile): Promise<ColumnReader> {
  const { path, file, owners } = source;
  const layout = readLayout(file);
  const { schema, metadata } = layout;
  checkSchema(path, schema);
  const [table, rules] = [{ path, file, schema }, chooseFlatteningRules(source)];
  const isIndex = matchIndexColumns(schema.metadata?.get('pandas'));
  const fields = [...schema.fields.entries()]
    .sort(([, a], [, b]) => Number(isIndex(b.name)) - Number(isIndex(a.name)))
    .flatMap(([column, field], i, { length }) =>
      listFields(
        { path, rules },
        describeNode(field, { name: field.name ?? '', isLast: i === length - 1 }, (batch) =>
          batch(column),
        ),
      ),
    );
  let chunks: readonly RowChunk[] | undefined;
  const getChunks = () => (chunks ??= listChunks(layout.listMessages()));
  const scan = function* () {
    for (const chunk of getChunks()) yield* readSlices(table, chunk, SCAN_WIDTH);
  };
  const lists: (FieldNames & { readonly at: number })[] = [];
  const byField = owners && groupBy(upTo(owners.length), (column) => owners[column]);
  let width = 0;
  for (const [i, field] of fields.entries()) {
    const known = byField && (byField.get(i) ?? []).map((column) => source.names![column]!);
    const list = known ? { names: known, emptyColumns: [] } : await field.listNames(scan);
    lists.push({ at: width, ...list });
    width += lists[i]!.names.length;
  }
  const names = lists.flatMap((list) => list.names);
  return {
    headings: names.map((name) => (isUnnamedIndex(name) ? '' : name)),
    width,
    emptyColumns: lists.flatMap((list) => list.emptyColumns),
    isTable: () => true,
    describe: () => ({
      names,
      owners: lists.flatMap((list, i) => list.names.map(() => i)),
      metadata,
      chunks: getChunks(),
      textBytes: Math.max(file.size, 4 * width * (getChunks().at(-1)?.last ?? 0)),
    }),
    *read(chunk, isUsed) {
      const used = lists.map((list) => upTo(list.names.length).filter((k) => isUsed(list.at + k)));
      for (const rows of readSlices(table, chunk, width)) {
        const columns = new Array<Column | undefined>(width).fill(undefined);
        for (const [i, list] of lists.entries()) {
          const read = used[i]!.length > 0 ? fields[i]!.read(rows, list.names, used[i]!) : [];
          for (const [k, column] of read.entries()) columns[list.at + used[i]![k]!] = column;
        }
        yield { rows: rows.last - rows.first, columns };
      }
    },
  };
}
