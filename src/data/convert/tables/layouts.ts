// Rewrites a table with an unusual layout (probe/layout.ts), so that it has one line per sample or rating.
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
import { isCommentLine } from '../../tidy/comments.ts';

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
    if (number >= labels.dataLine && !isCommentLine(line, labels.tidying))
      texts.push(splitCells(line, delimiter)[column] ?? '');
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

export async function convertLayout(task: OpenTask): Promise<ConversionResult> {
  const { layer, delimiter, tidying } = task.beside
    ? await createLabelJoin(task, task.beside)
    : rebuildLayout(task);
  const { was, names, doubt = false, firstLine, take, end } = layer;
  const notes = layer.notes.map((text): LoadNote => ({ text: msg`${task.path}: ${text}`, doubt }));
  for (const text of tidying?.notes ?? [])
    notes.push({ text: msg`${task.path}: ${text}`, doubt: true });
  await withOutput(task, async ({ row }) => {
    if (names !== 'first' && names.length > 0) row(names);
    const encoding = await forEachLine(task, delimiter, (line, number) => {
      if (number < firstLine || line.trim() === '' || isCommentLine(line, tidying)) return;
      take(splitCells(line, delimiter), row, number);
    });
    notes.push(...encoding, ...(end?.(row) ?? []).map((text) => ({ text, doubt: true })));
  });
  return {
    content: 'table',
    names: names === 'first' || names.length > 0,
    isReport: true,
    was,
    notes,
  };
}
