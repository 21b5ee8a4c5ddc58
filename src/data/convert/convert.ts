// Converts a file that the parsers cannot read directly. The code for each format is imported on first use.
import { isCompressed } from '../../base/packed-formats.ts';
import { openBytes, type ByteReader } from '../../base/files/bytes.ts';
import { readColumnCell, readZonedCell } from '../columns/cells.ts';
import type { ColumnFile, ColumnReader } from '../columns/source.ts';
import type { ColumnCellTypes } from '../columns/batch.ts';
import { compactColumn, readCellTypes, repeatText, simplifyColumn } from '../columns/transform.ts';
import { toDamagedFileError } from './errors.ts';
import { withTableOutput } from './saved-values.ts';
import type { ConversionResult, OpenTask } from '../tasks.ts';

/** Converts a file of a binary format. Errors of its decoder mean that the file is damaged. */
async function convertBinary(
  task: OpenTask,
  convert: (task: OpenTask, file: ByteReader) => Promise<ConversionResult>,
) {
  const file = openBytes(task.place);
  try {
    return await convert(task, file);
  } catch (error) {
    throw toDamagedFileError(task.path, error);
  } finally {
    file.close();
  }
}

/** Opens a file as typed columns. */
export async function openColumnFile(
  format: 'parquet' | 'arrow' | 'npy',
  source: ColumnFile,
): Promise<ColumnReader> {
  if (format === 'npy')
    return (await import('./tables/arrays.ts')).openNpy(source.path, source.file);
  if (format === 'arrow') return (await import('./tables/arrow.ts')).openArrow(source);
  return (await import('./tables/parquet.ts')).openParquet(source);
}

/** Writes a Parquet or Arrow file as CSV, for the reader of documents, and for special layouts. */
async function convertColumns(task: OpenTask, file: ByteReader): Promise<ConversionResult> {
  const format = task.wrapping === 'arrow' ? 'arrow' : 'parquet';
  const reader = await openColumnFile(format, { ...task, file });
  const readCell = task.purpose === 'samples' ? readZonedCell : readColumnCell;
  let cellTypes: ColumnCellTypes | undefined;
  const values = await withTableOutput(task, reader.headings, async (output, save) => {
    for (const chunk of reader.describe().chunks) {
      for await (const { rows, columns } of reader.read(chunk, () => true)) {
        cellTypes ??= readCellTypes(reader.headings ?? [], columns);
        save?.(
          rows,
          columns.map((column) => compactColumn(simplifyColumn(column ?? repeatText('', rows)))),
        );
        for (let row = 0; row < rows; row++)
          output.row(columns.map((column) => column && readCell(column, row)));
      }
    }
  });
  return {
    content: 'table',
    names: true,
    was: format === 'arrow' ? 'Arrow' : 'Parquet',
    notes: [],
    original: { values, cellTypes, emptyColumns: reader.emptyColumns },
  };
}

export async function runConversion(task: OpenTask): Promise<ConversionResult> {
  const { wrapping } = task;
  if (wrapping === 'gzip' || isCompressed(wrapping)) {
    return convertBinary(task, (await import('./compression/unpack.ts')).unpack);
  }
  switch (wrapping) {
    case 'zip':
      return convertBinary(task, (await import('./compression/archive.ts')).convertArchive);
    case 'arrow':
    case 'parquet':
      return convertBinary(task, convertColumns);
    case 'npy':
      return convertBinary(task, (await import('./tables/arrays.ts')).convertNpy);
    case 'json':
      return (await import('./tables/json.ts')).convertJson(task);
    case 'arff':
      return (await import('./tables/arff.ts')).convertArff(task);
    case 'layout':
      return (await import('./tables/layouts.ts')).convertLayout(task);
    case 'columns':
      return (await import('./tables/rearrange.ts')).rearrangeColumns(task);
    case 'labelled':
      return (await import('./tables/fasttext.ts')).convertFastText(task);
    case 'text':
      return (await import('./rewrite.ts')).rewriteText(task);
  }
}
