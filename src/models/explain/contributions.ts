// Writes a table of how much each cell contributes to its row's score. The table's columns are row, mean, score, and
// one for each column of the data file.
import { dirname, resolve } from 'node:path';
import { SystemError } from '../../base/errors.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { csvCell } from '../../base/files/csv.ts';
import { formatRows } from '../../base/files/format-rows.ts';
import { makeFolder, openAtomicFile } from '#node/base/files/atomic-file';
import type { Session } from '../core/model.ts';
import type { Explainer } from './explanation.ts';
import { iterateShapValues, listShapFeatures, type ShapPart } from './shap-values.ts';

const digits = 6;

/** Formats the lines of a part, whose first row has the index `first`. */
function formatPart(
  { baseValue, values, flat }: ShapPart,
  first: number,
  offsetDigits: number,
): Uint8Array {
  const leading = values.flatMap((row, i) => [
    first + i + 1,
    baseValue,
    row.reduce((sum, x) => sum + x, baseValue),
  ]);
  const cell = { before: ',', source: 0, escape: 'csv' } as const;
  const fields = [
    { ...cell, before: '', index: 0 },
    ...[1, 2].map((index) => ({ ...cell, index, digits: digits + offsetDigits })),
    ...Array.from(values[0]!, (_, index) => ({ ...cell, source: 1, index, digits })),
  ];
  return formatRows({
    rows: values.length,
    sources: [leading, flat],
    fields,
    after: '',
    ifEmpty: '',
  });
}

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
    let first = 0;
    for await (const part of iterateShapValues(session, explainer, data)) {
      await file.write(formatPart(part, first, offsetDigits));
      first += part.values.length;
    }
    await file.finish();
  } finally {
    await file.discard();
  }
}
