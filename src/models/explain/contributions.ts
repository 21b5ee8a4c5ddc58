// Writes a table of how much each cell contributes to its row's score. The table's columns are row, mean, score, and
// one for each column of the data file.
import { dirname, resolve } from 'node:path';
import { SystemError } from '../../base/errors.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { csvCell } from '../../base/files/csv.ts';
import { makeFolder, openAtomicFile } from '../../base/files/atomic-file.ts';
import type { Session } from '../core/model.ts';
import type { Explainer } from './explanation.ts';
import { iterateShapValues, listShapFeatures } from './shap-values.ts';

/** Characters per write. The event loop runs between writes. */
const writeLength = 2 ** 16;

const formatRounded = (x: number, moreDigits = 0) =>
  x === 0 ? '0' : String(Number(x.toPrecision(6 + moreDigits)));

/** Appends underscores to an output column's name until it differs from all columns of the data. */
const uniqueName = (name: string, taken: readonly string[]): string =>
  taken.includes(name) ? uniqueName(`${name}_`, taken) : name;

export async function writeContributions(
  session: Session,
  explainer: Explainer,
  {
    data,
    file: path,
    offsetDigits,
  }: { readonly data: Samples; readonly file: string; readonly offsetDigits: number },
): Promise<void> {
  if (explainer.isSampled === true) {
    const rule = '--rows supports only tree and linear models';
    throw new SystemError(
      'ERR_CONFIG',
      `${rule}: for other models, explain one row at a time with --row`,
    );
  }
  const names = listShapFeatures(explainer);
  const fixedColumns = ['row', 'mean', 'score'].map((name) => uniqueName(name, names));
  await makeFolder(dirname(resolve(path)));
  const file = await openAtomicFile(path, `--rows ${path}`);
  try {
    await file.write(
      `${[...fixedColumns, ...names].map((name) => csvCell(name, false)).join(',')}\n`,
    );
    let [lines, row] = ['', 0];
    for await (const { baseValue, values } of iterateShapValues(session, explainer, data)) {
      for (const adds of values) {
        const score = adds.reduce((sum, x) => sum + x, baseValue);
        const cells = [baseValue, score].map((x) => formatRounded(x, offsetDigits));
        for (const x of adds) cells.push(formatRounded(x));
        lines += `${++row},${cells.join(',')}\n`;
        if (lines.length < writeLength) continue;
        session.signal.throwIfAborted();
        await file.write(lines);
        lines = '';
      }
    }
    await file.write(lines);
    await file.finish();
  } finally {
    await file.discard();
  }
}
