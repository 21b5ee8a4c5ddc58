// Rewrites a table with an unusual layout (probe/layout.ts), so that it has one line per sample or rating.
import { pushAll } from '../../../base/lists.ts';
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { assert } from '../../../base/assert.ts';
import { splitCells } from '../../probe/cells.ts';
import type { CsvShape } from '../../probe/shapes.ts';
import type { TableRewriter, TableLayout } from '../../probe/table-lines.ts';
import type { LoadNote, OpenTask, ConversionResult } from '../../tasks.ts';
import { probeWithLayout } from '../../probe/probe.ts';
import { forEachLine } from '../rewrite.ts';
import { withOutput } from '../output.ts';
import {
  createRecordFinder,
  formatSavedCells,
  normalizeCell,
  openRecordFinder,
  withSavedText,
  type SaveLines,
} from '../saved-text.ts';
import type { Cell } from './cells.ts';
import { isCommentLine } from '../../tidy/comments.ts';
import { repeatedHeadersNote } from '../../tidy/findings.ts';
import { isHeaderCopy } from '../../tidy/header-copies.ts';

/** X.csv and y.csv: the labels become the last column. */
async function createLabelJoin(
  task: OpenTask,
  labelFile: NonNullable<OpenTask['beside']>,
): Promise<TableLayout> {
  const { data, labels, place, column } = labelFile;
  const [dataShape, labelShape] = [data.shape as CsvShape, labels.shape as CsvShape];
  const delimiter = String.fromCharCode(labelShape.delimiter);
  const texts: string[] = [];
  await forEachLine({ ...task, path: labels.path, place }, delimiter, (line, number) => {
    if (number < labels.dataLine || isCommentLine(line, labels.tidying)) return;
    if (!isHeaderCopy(labels, line, number)) texts.push(splitCells(line, delimiter)[column] ?? '');
  });
  // Lines at the end may be blank.
  const count = texts.findLastIndex((text) => text !== '') + 1;
  let row = 0;
  const layer: TableRewriter = {
    was: 'two tables',
    names: dataShape.hasHeader
      ? [...dataShape.headings, labelShape.headings[column] || 'label']
      : [],
    notes: [`${labels.path} has the labels of its rows`],
    firstLine: data.dataLine,
    take: (cells, write) => write([...cells, texts[row++]]),
    end() {
      if (row === count) return;
      const rule = `${labels.path} must have a label for each row of ${data.path}`;
      throw new SystemError('ERR_DATA', `${rule}; found ${count} labels and ${row} rows`);
    },
  };
  return { layer, delimiter: String.fromCharCode(dataShape.delimiter), tidying: data.tidying };
}

/** Probes the file again to rebuild its layout, whose functions cannot be passed between threads. */
function rebuildLayout({ probed }: OpenTask): TableLayout {
  const result = probed && probeWithLayout(probed);
  assert(
    result !== undefined && 'format' in result && result.layout !== undefined,
    'a layout stays',
  );
  return result.layout;
}

/** Saves the rows of a layout with the cells of the input. A layout moves cells, so they are recognized by their text. */
function createRowSaver({ savedText }: OpenTask, delimiter: string, save: SaveLines) {
  const queue: string[] = [];
  const findRecord = savedText
    ? openRecordFinder(savedText, savedText.file.path, { delimiter, from: 1 })
    : createRecordFinder(() => queue.shift(), { kind: 'text', delimiter, firstLine: 1 });
  let spellings = new Map<Cell, string[]>();
  const restore = (cell: Cell) => {
    const found = spellings.get(cell) ?? [];
    return (found.length > 1 ? found.shift() : found[0]) ?? cell;
  };
  return {
    addLines: savedText ? undefined : (text: string) => void (text && queue.push(text)),
    startLine(number: number): void {
      spellings = new Map();
      for (const cell of findRecord(number).flat()) {
        const key = normalizeCell(cell).trim();
        if (key !== '') spellings.set(key, [...(spellings.get(key) ?? []), cell]);
      }
    },
    saveRow: (cells: readonly Cell[]) =>
      save(formatSavedCells(cells.map(restore), savedText?.isMarked ? [] : cells)),
  };
}

export async function convertLayout(task: OpenTask): Promise<ConversionResult> {
  const { layer, delimiter, tidying } = task.beside
    ? await createLabelJoin(task, task.beside)
    : rebuildLayout(task);
  const { was, names, doubt = false, firstLine, take, end } = layer;
  const notes = layer.notes.map((text): LoadNote => ({ text: msg`${task.path}: ${text}`, doubt }));
  const tidied = new Set(tidying?.notes);
  const about = { kind: 'cells', isMarked: task.savedText?.isMarked } as const;
  const [, savedText] = await withSavedText(task, about, (save) =>
    withOutput(task, async (output) => {
      const saver = save && createRowSaver(task, delimiter, save);
      const row = (cells: readonly Cell[]) => {
        output.row(cells);
        saver?.saveRow(cells);
      };
      if (names !== 'first' && names.length > 0) row(names);
      const takeLine = (line: string, number: number) => {
        if (number < firstLine || line.trim() === '' || isCommentLine(line, tidying)) return;
        // A layout may take the header itself.
        if (number > firstLine && isHeaderCopy({ path: task.path, tidying }, line, number))
          return void tidied.add(repeatedHeadersNote);
        saver?.startLine(number);
        take(splitCells(line, delimiter), row, number);
      };
      const encoding = await forEachLine(task, delimiter, takeLine, saver?.addLines);
      for (const text of tidied) notes.push({ text: msg`${task.path}: ${text}`, doubt: true });
      pushAll(notes, [...encoding, ...(end?.(row) ?? []).map((text) => ({ text, doubt: true }))]);
    }),
  );
  return {
    content: 'table',
    names: names === 'first' || names.length > 0,
    isReport: true,
    original: { savedText },
    was,
    notes,
  };
}
