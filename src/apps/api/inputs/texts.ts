// Loads a program's texts as a corpus. They are written as CSV or Matrix Market in shared memory, for the readers of files.
import { configError } from '../../../base/errors.ts';
import { formatCsvRow } from '../../../data/convert/tables/cells.ts';
import { loadCorpus, type LoadedCorpus } from '../../../data/load-corpus.ts';
import type { JobHost } from '../../../engine/supervisor/host.ts';
import { createPacer, forEachInTurn } from '../hosts/slices.ts';
import { readOnHost, tableName } from '../tables/load-table.ts';
import { forEachRow, isStream } from '../tables/sources.ts';
import type { TextOptions } from '../../../data/corpus/options.ts';
import { corpusOptions, stopWordsType, wordOptions } from '../../../jobs/options/input-options.ts';
import { toOptionKeys, type OptionKeys } from '../options/resolve-options.ts';
import { tableInternals, type DataTable } from '../tables/data-table.ts';
import { findIndices, upTo } from '../../../base/lists.ts';
import {
  checkShape,
  countMatrixColumns,
  countMatrixRows,
  isSparse,
  countStoredNumbers,
  readDenseRow,
  type Numbers,
} from './matrix.ts';
import { isMatrix } from './rows.ts';
import { isList } from '../../../data/cells/values.ts';
import { mapInSteps, cellCost, forEachInSteps, type Steps } from '../../../base/steps.ts';
import { checkSignal } from '../options/abort-options.ts';
import { computeFromRows } from './row-list.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { warn } from '../calls/warnings.ts';

/** Texts in a list, in a table with one column of strings, or in an iterable or async iterable, which is read once. Node also takes a dense or sparse matrix of word counts. */
export type Texts =
  | readonly string[]
  | Numbers
  | Pick<DataTable, 'columns' | 'dtypes'>
  | (object & (Iterable<string> | AsyncIterable<string>));

/** A row of word counts: the number of `words`, and the pairs of an index and a count that is not 0. */
type Counts = { readonly words: number; readonly entries: readonly (readonly [number, number])[] };

/** Texts, or rows of word counts. */
export type Documents = readonly (string | Counts)[];

export const textOptionKeys: OptionKeys<TextOptions> = {
  ...toOptionKeys({ ...wordOptions, phrases: corpusOptions.phrases }),
  stopWords: stopWordsType,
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

/** The sampler assigns whole tokens. Most TF-IDF weights are below 1/2, so plain or random rounding would lose their words. */
function roundCount(count: number): number {
  if (!Number.isInteger(count))
    warn(
      'LatentDirichletAllocation rounds fractional word counts, to at least 1: pass raw counts rather than weights such as TF-IDF',
      'ROUNDED_COUNTS',
    );
  return Math.max(1, Math.round(count));
}

/** @throws ERR_CONFIG unless the rows have one length, and only non-negative numbers */
function copyCounts(X: Numbers): Steps<Documents> {
  const words = countMatrixColumns(X);
  if (countMatrixRows(X) > 0) checkShape(X);
  const readEntries = (row: number): [number, number][] | undefined => {
    if (isSparse(X)) {
      const [first, last] = [X.rowStart[row]!, X.rowStart[row + 1]!];
      return upTo(last - first).map((i) => [X.index[first + i]!, X.value[first + i]!]);
    }
    const cells = readDenseRow(X, row);
    if (!isList(cells) || cells.length !== words) return undefined;
    return findIndices(cells, (count) => count !== 0).map((word) => [word, cells[word]!]);
  };
  const isWord = (word: number) => Number.isInteger(word) && word >= 0 && word < words;
  const isEntry = ([word, count]: [number, number]) =>
    isWord(word) && Number.isFinite(count) && count >= 0;
  const rows = countMatrixRows(X);
  return mapInSteps(
    rows,
    4 * cellCost * (1 + countStoredNumbers(X) / (rows || 1)),
    (row): Counts => {
      const entries = readEntries(row);
      if (entries?.every(isEntry)) {
        const present = entries.filter(([, count]) => count > 0);
        return { words, entries: present.map(([word, count]) => [word, roundCount(count)]) };
      }
      const found = entries?.find((entry) => !isEntry(entry));
      if (found && !isWord(found[0]))
        throw configError(
          `each index of row ${row} must be a column from 0 to ${words - 1}`,
          found[0],
        );
      const rule = `row ${row} must have ${words} word counts, which are non-negative numbers`;
      throw configError(rule, found ? `${found[1]} in column ${found[0]}` : 'another length');
    },
  );
}

/** A document of the same kind with one known word. */
export const createKnownDocument = (
  [like]: Documents,
  vocabulary: readonly string[],
): Documents[number] =>
  typeof like === 'object' ? { ...like, entries: [[0, 1]] } : (vocabulary[0] ?? '');

/** Calls `use` with a copy of the texts as a list: at once, unless they are a stream. @throws ERR_CONFIG */
export async function withTextList<T>(
  texts: Texts,
  signal: AbortSignal | undefined,
  use: (list: Documents) => Promise<T>,
): Promise<T> {
  checkSignal(signal, texts);
  const areCounts = Array.isArray(texts)
    ? isList(texts[0]) && typeof texts[0][0] === 'number'
    : typeof texts === 'object' && !tableInternals.has(texts) && isMatrix(texts);
  if (areCounts) return use(await computeFromRows(texts, signal, (X) => copyCounts(X as Numbers)));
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
    const text = texts[i]!;
    const line =
      typeof text === 'string'
        ? `${formatCsvRow([text])}\n`
        : text.entries.map(([word, count]) => `${i + 1} ${word + 1} ${count}\n`).join('');
    chunk += line;
    if (chunk.length >= CHUNK_CHARACTERS) {
      chunks.push(encoder.encode(chunk));
      chunk = '';
    }
    return pace(8 + line.length / 16);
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
  const load = async (header: string, format: typeof options) => {
    const given = new Map([[tableName, await formatTexts(header, texts, options.signal)]]);
    return readOnHost(host, (reader) =>
      loadCorpus([tableName], { ...options, ...format, given }, reader),
    );
  };
  if (typeof texts[0] !== 'object')
    return load('text', {
      format: 'csv',
      delimiter: ',',
      header: true,
      tidy: false,
      textColumn: 'text',
    });
  const { words } = texts[0];
  const vocabulary = upTo(words).map((word) => `x${word}`);
  const known = options.like?.vocabulary;
  if (known && known.join() !== vocabulary.join()) {
    const kind = known.every((word, j) => word === `x${j}`)
      ? `${known.length} word counts`
      : 'texts';
    throw configError(`the documents must be like those of fit: ${kind}`, `${words} counts`);
  }
  let entries = 0;
  const count = (row: number) => (entries += (texts[row] as Counts).entries.length);
  await runCooperatively(forEachInSteps(texts.length, cellCost, count), options.signal);
  const header = `%%MatrixMarket matrix coordinate integer general\n${texts.length} ${words} ${entries}`;
  return { ...(await load(header, { format: 'mtx', stopWords: 'none' })), vocabulary, base: 0 };
}
