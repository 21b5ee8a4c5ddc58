// Writes a table of how much each cell contributes to its row's score. The table's columns are those of --keep,
// row, mean, score, and one for each column of the data file.
import { dirname, resolve } from 'node:path';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { escapes, formatRows } from '../../base/files/format-rows.ts';
import { makeFolder, openAtomicFile } from '#node/base/files/atomic-file';
import type { Session } from '../core/model.ts';
import type { Explainer, LeadingCells, RowsFormat } from './explanation.ts';
import { iterateShapValues, listShapFeatures, type ShapPart } from './shap-values.ts';

const digits = 6;

/** Formats some lines of a part, whose first row has the index `start`. */
function formatLines(
  { baseValue, values, flat }: ShapPart,
  { first, last, columns }: LeadingCells,
  { start, offsetDigits }: { readonly start: number; readonly offsetDigits: number },
): Uint8Array {
  const width = values[0]!.length;
  const totals = values
    .slice(first, last)
    .flatMap((row, i) => [
      start + first + i + 1,
      baseValue,
      row.reduce((sum, x) => sum + x, baseValue),
    ]);
  const cell = { before: ',', source: 0, escape: 'none' } as const;
  const fields = [
    ...columns.map((_, i) => ({ ...cell, source: 2 + i, index: 0 })),
    { ...cell, index: 0 },
    ...[1, 2].map((index) => ({ ...cell, index, digits: digits + offsetDigits })),
    ...Array.from(values[0]!, (_, index) => ({ ...cell, source: 1, index, digits })),
  ];
  return formatRows({
    rows: last - first,
    sources: [totals, flat.subarray(first * width, last * width), ...columns],
    fields: [{ ...fields[0]!, before: '' }, ...fields.slice(1)],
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
    formatHeader = (names) => names.map(escapes.csv),
    readLeading,
  }: Partial<RowsFormat> & {
    readonly data: Samples;
    readonly file: string;
    readonly offsetDigits: number;
  },
): Promise<void> {
  if (explainer.isSampled === true) {
    const rule = msg`--rows supports only tree and linear models`;
    throw new SystemError(
      'ERR_CONFIG',
      msg`${rule}: for other models, explain one row at a time with --row`,
    );
  }
  const names = listShapFeatures(explainer);
  const fixedColumns = ['row', 'mean', 'score'].map((name) => uniqueName(name, names));
  await makeFolder(dirname(resolve(path)));
  const file = await openAtomicFile(path, msg`--rows ${path}`);
  try {
    await file.write(`${formatHeader([...fixedColumns, ...names]).join(',')}\n`);
    let start = 0;
    for await (const part of iterateShapValues(session, explainer, data)) {
      const last = part.values.length;
      for await (const leading of readLeading?.(start, last) ?? [{ first: 0, last, columns: [] }])
        await file.write(formatLines(part, leading, { start, offsetDigits }));
      start += last;
    }
    await file.finish();
  } finally {
    await file.discard();
  }
}
