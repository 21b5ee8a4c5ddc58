// Converts a file of JSON records to a table.
import { cellTypes, countBatchCells } from '../../columns/batch.ts';
import { buildColumn, type SimpleColumn } from '../../columns/transform.ts';
import { createLineFormatter } from '../output.ts';
import { withSavedText } from '../saved-text.ts';
import { withTableOutput, type SaveBatch } from '../saved-values.ts';
import type { Cell } from './cells.ts';
import { isLiteral, markLiteral, stripLiteralMarks } from './json-text.ts';
import { readRecords } from './records.ts';
import { chooseFlatteningRules } from './rows.ts';
import { readFileChunks } from '../../parse/stream.ts';
import { rewriteText } from '../rewrite.ts';
import type { ConversionResult, OpenTask } from '../../tasks.ts';

/** Yields the text in chunks. @throws TypeError for invalid UTF-8: the probe has only checked the start */
async function* readTextChunks({ place, control }: OpenTask): AsyncGenerator<string> {
  const decoder = new TextDecoder('utf-8', { fatal: true });
  for await (const chunk of readFileChunks({ path: place, control })) {
    yield decoder.decode(chunk, { stream: true });
  }
}

const classifyLiteral = (text: string) => {
  if (!/^-?\d+$/.test(text)) return 'date';
  return Number.isSafeInteger(Number(text)) ? 'number' : 'bigint';
};

/** A column of cells whose marked strings keep their spelling, and get their type. */
function buildMarkedColumn(cells: readonly Cell[]): SimpleColumn {
  const column = buildColumn(cells);
  if (column.type !== 'strings') return column;
  let { entryTypes } = column;
  const dictionary = (column.dictionary as readonly string[]).map((marked, i, { length }) => {
    const text = stripLiteralMarks(marked);
    if (text !== marked && isLiteral(marked))
      (entryTypes ??= new Uint8Array(length))[i] = cellTypes.indexOf(classifyLiteral(text));
    return text;
  });
  return { ...column, dictionary, entryTypes };
}

async function writeAndSave(
  rows: AsyncIterable<Cell[]>,
  write: (row: Cell[]) => string,
  save: SaveBatch,
) {
  let [batch, cells] = [[] as Cell[][], 0];
  const flush = () => {
    save(
      batch.length,
      batch[0]!.map((_, i) => buildMarkedColumn(batch.map((row) => row[i]))),
    );
    [batch, cells] = [[], 0];
  };
  for await (const row of rows) {
    const line = write(row);
    batch.push(row);
    cells += row.length + line.length / 8;
    if (cells >= countBatchCells(row.length)) flush();
  }
  if (batch.length > 0) flush();
}

/** Converts JSON to a table. @throws ERR_DATA with the line of invalid UTF-8, which `rewriteText` finds */
export async function convertJson(task: OpenTask): Promise<ConversionResult> {
  try {
    const json = {
      path: task.path,
      readChunks: () => readTextChunks(task),
      ...chooseFlatteningRules(task),
      keys: task.keys,
      ...((task.valuesFile ?? task.textFile) && { mark: markLiteral }),
    };
    const { names, emptyColumns, cellTypes, recordLines, notes, rows, describeAbsence } =
      await readRecords(json);
    const [hollowNames, formatLine] = [new Set<string>(), createLineFormatter(task)];
    const [values, text] = await withSavedText(task, { kind: 'records', names }, (saveText) =>
      withTableOutput(task, names, async (output, save) => {
        const all = rows(saveText && { save: saveText, hollowNames });
        const write = (row: Cell[]) => {
          const line = stripLiteralMarks(formatLine(row));
          output.text(line);
          return line;
        };
        if (save) return writeAndSave(all, write, save);
        for await (const row of all) write(row);
      }),
    );
    const savedText = text && { ...text, hollowNames: [...hollowNames] };
    return {
      content: 'table',
      was: 'JSON',
      original: { values, savedText, emptyColumns, cellTypes, recordLines, ...describeAbsence() },
      notes,
      ...(names !== undefined && { names: true }),
    };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_ENCODING_INVALID_ENCODED_DATA') throw error;
    return rewriteText({ ...task, wrapping: 'text' });
  }
}
