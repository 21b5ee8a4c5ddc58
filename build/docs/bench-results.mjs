// Reads the tables that the benchmarks write into bench/results.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../setup.mjs';

export const resultPath = (benchmark) => join(root, 'bench/results', `${benchmark}.md`);

/** The rows of the table whose heading starts with `title`, as lists of cells. */
export function readResultRows(benchmark, title) {
  const report = readFileSync(resultPath(benchmark), 'utf8');
  const section = report.split('\n## ').find((part) => part.startsWith(title));
  const rows = section.split('\n').filter((line) => line.startsWith('| '));
  return rows.slice(2).map((row) => row.slice(2, -2).split(' | '));
}
