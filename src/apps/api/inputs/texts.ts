// Loads a program's texts as a corpus. They are written as CSV in shared memory, which the readers of files tokenize.
import { configError } from '../../../base/errors.ts';
import { formatCsvRow } from '../../../data/convert/tables/cells.ts';
import { loadCorpus, type LoadedCorpus } from '../../../data/load-corpus.ts';
import type { JobHost } from '../../../engine/supervisor/host.ts';
import { createPacer, forEachInTurn } from '../hosts/slices.ts';
import { readOnHost, tableName } from '../tables/load-table.ts';
import { forEachRow, isStream } from '../tables/sources.ts';
import type { TextOptions } from '../../../data/corpus/options.ts';
import type { OptionKeys } from '../options/resolve-options.ts';
import { tableInternals, type DataTable } from '../tables/data-table.ts';
import { isList } from '../../../data/cells/values.ts';

/** Texts in a list, in a table with one column of strings, or in an iterable or async iterable, which is read once. Node also takes a dense matrix of word counts. */
export type Texts =
  | readonly string[]
  | readonly ArrayLike<number>[]
  | Pick<DataTable, 'columns' | 'dtypes'>
  | (object & (Iterable<string> | AsyncIterable<string>));

/** Texts, or rows of word counts. */
export type Documents = readonly (string | readonly number[])[];

export const textOptionKeys: OptionKeys<TextOptions, 'minDocuments' | 'maxShare'> = {
  stopWords: true,
  minDf: true,
  maxDf: true,
  minLength: true,
  phrases: true,
};

/** Length of text that is encoded at a time. */
const CHUNK_CHARACTERS = 1 << 16;

/** @throws ERR_CONFIG unless all are strings */
function checkTexts(texts: readonly string[]): void {
  if (typeof texts === 'string')
    throw configError('texts must be a list of strings (for a file: await readTable(path))', texts);
  const invalid = Array.isArray(texts) ? texts.findIndex((text) => typeof text !== 'string') : 0;
  if (invalid >= 0) throw configError(`texts[${invalid}] must be a string`, texts[invalid]);
}

/** @throws ERR_CONFIG unless the rows have one length, and only non-negative integers */
const copyCounts = (rows: readonly number[][]): Documents =>
  rows.map((row, i) => {
    const { length } = rows[0]!;
    if (
      isList(row) &&
      row.length === length &&
      row.every((count) => Number.isInteger(count) && count >= 0)
    )
      return [...row];
    throw configError(
      `row ${i} must have ${length} word counts, which are non-negative integers`,
      row,
    );
  });

/** Calls `use` with a copy of the texts as a list: at once, unless they are a stream. @throws ERR_CONFIG */
export async function withTextList<T>(
  texts: Texts,
  signal: AbortSignal | undefined,
  use: (list: Documents) => Promise<T>,
): Promise<T> {
  if (Array.isArray(texts) && isList(texts[0]) && typeof texts[0][0] === 'number')
    return use(copyCounts(texts as number[][]));
  let list = tableInternals.get(texts)?.listTexts() ?? (texts as string[]);
  if (isStream(texts)) {
    list = [];
    await forEachRow(texts, signal, (text) => {
      list.push(text as string);
      return 1;
    });
  }
  checkTexts(list);
  return use([...list]);
}

async function formatTexts(header: string, texts: Documents, signal: AbortSignal | undefined) {
  const [pace, encoder] = [createPacer(signal), new TextEncoder()];
  const chunks: Uint8Array[] = [];
  let chunk = `${header}\n`;
  await forEachInTurn(texts.length, (i) => {
    const line = formatCsvRow([texts[i]].flat());
    chunk += `${line}\n`;
    if (chunk.length >= CHUNK_CHARACTERS) {
      chunks.push(encoder.encode(chunk));
      chunk = '';
    }
    return pace(1 + line.length / 64);
  });
  chunks.push(encoder.encode(chunk));
  const shared = new SharedArrayBuffer(chunks.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  await forEachInTurn(chunks.length, (i) => {
    new Uint8Array(shared).set(chunks[i]!, offset);
    offset += chunks[i]!.length;
    return pace(chunks[i]!.length / 64);
  });
  return shared;
}

/** Copies texts into a host as one document each, also empty ones. */
export async function loadTexts(
  host: JobHost,
  texts: Documents,
  options: Parameters<typeof loadCorpus>[1],
): Promise<LoadedCorpus> {
  const names = typeof texts[0] === 'object' ? texts[0].map((_, j) => `x${j}`).join() : undefined;
  const known = options.like?.vocabulary;
  if (names && known && names !== known.join())
    throw configError(
      'the documents must be like those of fit: texts, or as many word counts',
      texts[0],
    );
  const given = new Map([[tableName, await formatTexts(names ?? 'text', texts, options.signal)]]);
  const format = {
    format: 'csv' as const,
    delimiter: ',',
    header: true,
    tidy: false,
    textColumn: names ? undefined : 'text',
  };
  return readOnHost(host, (reader) =>
    loadCorpus([tableName], { ...options, ...format, given }, reader),
  );
}
