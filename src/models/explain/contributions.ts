// Writes a table of how much each cell contributes to its row's score. The table's columns are row, mean, score, and
// one for each column of the data file.
import { dirname, resolve } from 'node:path';
import { SystemError } from '../../base/errors.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { csvCell } from '../../base/files/csv.ts';
import { makeFolder, openAtomicFile } from '../../base/files/atomic-file.ts';
import type { Session } from '../core/model.ts';
import { buildRowIndex, storageCode, unpackBytes } from '../core/parallel/rows.ts';
import type { Explainer } from './explanation.ts';

/** Rows per write. The event loop runs between writes. */
const rowsPerWrite = 16;

const formatRounded = (x: number, moreDigits = 0) => String(Number(x.toPrecision(6 + moreDigits)));

/** Appends underscores to an output column's name until it differs from all columns of the data. */
const uniqueName = (name: string, taken: readonly string[]): string =>
  taken.includes(name) ? uniqueName(`${name}_`, taken) : name;

export async function writeContributions(
  { host, signal }: Session,
  { fields, sharesOf, isSampled }: Explainer,
  {
    data,
    file: path,
    offsetDigits,
  }: { readonly data: Samples; readonly file: string; readonly offsetDigits: number },
): Promise<void> {
  if (isSampled === true) {
    const rule = '--rows supports only tree and linear models';
    throw new SystemError(
      'ERR_CONFIG',
      `${rule}: for other models, explain one row at a time with --row`,
    );
  }
  const { arena, kernels } = host;
  const { at } = buildRowIndex(host, data, { first: 0, last: data.rows });
  const [to, work] = [arena.allocate(data.columns * 4), arena.allocate(unpackBytes(data, 0))];
  // Columns are in the order of the file, not by importance.
  const order = [...fields.keys()];
  order.sort((a, b) => fields[a]!.columns[0]! - fields[b]!.columns[0]!);
  const names = order.map((i) => fields[i]!.name);
  const fixedColumns = ['row', 'mean', 'score'].map((name) => uniqueName(name, names));
  await makeFolder(dirname(resolve(path)));
  const file = await openAtomicFile(path, `--rows ${path}`);
  try {
    await file.write(
      `${[...fixedColumns, ...names].map((name) => csvCell(name, false)).join(',')}\n`,
    );
    let lines = '';
    for (let row = 0; row < data.rows; row++) {
      const entry = at + row * 16;
      kernels.row_dense(storageCode[data.storage], entry, data.columns, data.scale, to, work);
      const { mean, adds } = await sharesOf(arena.f32.subarray(to / 4, to / 4 + data.columns));
      const score = adds.reduce((sum, x) => sum + x, mean);
      const scores = [mean, score].map((x) => formatRounded(x, offsetDigits));
      const cells = [...scores, ...order.map((i) => formatRounded(adds[i]!))];
      lines += `${row + 1},${cells.join(',')}\n`;
      if ((row + 1) % rowsPerWrite !== 0) continue;
      signal.throwIfAborted();
      await file.write(lines);
      lines = '';
    }
    await file.write(lines);
    await file.finish();
  } finally {
    await file.discard();
  }
}
