// Fits a part of a table to the table's first part. A few rows say too little about their delimiter and their header.
import type { ProbeTask } from '../tasks.ts';
import { splitCells } from './cells.ts';
import { findCommonWidth } from './delimiter.ts';
import { readTableLines, type FileHead } from './head.ts';
import { foldName } from '../../base/column-names.ts';

/** The number of `cells` that are among the `headings`. */
export function countHeadings(cells: readonly string[], headings: readonly string[]): number {
  const names = new Set(headings.map(foldName));
  return cells.filter((cell) => cell !== '' && names.has(foldName(cell))).length;
}

/** Adds the dialect of `task.lead` to the task, if the lines have its number of fields. */
export function adoptLead(head: FileHead, task: ProbeTask): ProbeTask {
  if (task.lead === undefined) return task;
  const { format, delimiters, fields, headings } = task.lead;
  const lines = readTableLines(head);
  for (const sign of task.delimiter === undefined ? delimiters : [task.delimiter]) {
    // The probe of ratings finds `::` by itself.
    const delimiter = format === 'ratings' && sign === ':' ? undefined : sign;
    const rows = lines.map(({ text }) =>
      delimiter ? splitCells(text, delimiter) : text.split('::'),
    );
    if (findCommonWidth(rows).cells !== fields) continue;
    const first = rows.find(({ length }) => length === fields)!;
    const header = 2 * countHeadings(first, headings) > fields;
    return { ...task, format, delimiter, header, ...(!header && { headings }) };
  }
  return task;
}
