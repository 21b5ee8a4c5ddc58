// `handleInvalid: 'null'` in a pipeline: the rows for which a step gives null are left out, so that later steps never see them.
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { pickMetadata, takeMetadata, type RowMetadata } from '../inputs/row-metadata.ts';
import type { MetadataOptions } from '../inputs/row-values.ts';
import type { AbortOptions } from '../options/abort-options.ts';

/** The results of `apply` for the rows that are not null, in their places. `options` has the metadata as lists. */
export async function applyToValidRows(
  rows: readonly unknown[],
  options: MetadataOptions & AbortOptions,
  apply: (rows: unknown[], metadata: RowMetadata) => Promise<unknown>,
): Promise<unknown[]> {
  const valid = Int32Array.from(rows.keys()).filter((row) => rows[row] !== null);
  const results = new Array<unknown>(rows.length).fill(null);
  if (valid.length === 0) return results;
  const taking = takeMetadata(pickMetadata(options) as RowMetadata, valid);
  const metadata = await runCooperatively(taking, options.signal);
  const found = (await apply(
    Array.from(valid, (row) => rows[row]),
    metadata,
  )) as unknown[];
  for (const [i, row] of valid.entries()) results[row] = found[i];
  return results;
}
