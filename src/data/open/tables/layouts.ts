// Rewrites a table with an unusual layout (probe/layout.ts), so that it has one line per sample or rating.
import { SystemError } from '../../../base/errors.ts';
import { assert } from '../../../base/assert.ts';
import { splitCells } from '../../probe/cells.ts';
import type { CsvShape } from '../../probe/shapes.ts';
import type { Layer, Layout } from '../../probe/layout.ts';
import type { Note, OpenTask, Opened } from '../../tasks.ts';
import { examineFile } from '../../probe/probe.ts';
import { takeLines } from '../rewrite.ts';
import { withOutput } from '../output.ts';

/** X.csv and y.csv: the labels become the last column. */
async function withLabels(
  task: OpenTask,
  beside: NonNullable<OpenTask['beside']>,
): Promise<Layout> {
  const { data, labels, place, column } = beside;
  const [own, other] = [data.shape as CsvShape, labels.shape as CsvShape];
  const by = String.fromCharCode(other.delimiter);
  const texts: string[] = [];
  await takeLines({ ...task, path: labels.path, place }, by, (line, number) => {
    if (number >= labels.dataLine) texts.push(splitCells(line, by)[column] ?? '');
  });
  // Lines at the end may be blank.
  const count = texts.findLastIndex((text) => text !== '') + 1;
  let row = 0;
  const layer: Layer = {
    was: 'two tables',
    names: own.hasHeader ? [...own.headings, other.headings[column] || 'label'] : [],
    notes: [`${labels.path} has the labels of its rows`],
    firstLine: data.dataLine,
    take: (cells, write) => write([...cells, texts[row++]]),
    end() {
      if (row === count) return;
      const rule = `${labels.path} must have a label for each row of ${data.path}`;
      throw new SystemError('ERR_DATA', `${rule}; found ${count} labels and ${row} rows`);
    },
  };
  return { layer, delimiter: String.fromCharCode(own.delimiter) };
}

/** Probes the file again to rebuild its layout, whose functions cannot be passed between threads. */
function layoutOf({ probed }: OpenTask): Layout {
  const found = probed && examineFile(probed);
  assert(found !== undefined && 'format' in found && found.layout !== undefined, 'a layout stays');
  return found.layout;
}

export async function layTable(task: OpenTask): Promise<Opened> {
  const { layer, delimiter } = task.beside ? await withLabels(task, task.beside) : layoutOf(task);
  const { was, names, doubt = false, firstLine, take, end } = layer;
  const notes = layer.notes.map((text): Note => ({ text: `${task.path}: ${text}`, doubt }));
  await withOutput(task, async ({ row }) => {
    if (names !== 'first' && names.length > 0) row(names);
    const encoding = await takeLines(task, delimiter, (line, number) => {
      if (number >= firstLine && line.trim() !== '') take(splitCells(line, delimiter), row, number);
    });
    notes.push(...encoding, ...(end?.(row) ?? []).map((text) => ({ text, doubt: true })));
  });
  return { content: 'table', names: names === 'first' || names.length > 0, was, notes };
}
