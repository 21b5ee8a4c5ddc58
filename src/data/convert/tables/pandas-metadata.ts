// The description of a data frame that pandas stores in Parquet and Arrow files, under the key `pandas`.
import { attempt } from '../../../base/attempt.ts';
import type { TimeUnit } from '../../cells/logical-types.ts';

function readList(json: string | undefined, key: string): readonly unknown[] {
  const list = attempt(() => (JSON.parse(json ?? '{}') as Record<string, unknown>)[key]);
  return Array.isArray(list) ? list : [];
}

/** The unit of each duration column, by name. */
export function findDurationUnits(json: string | undefined): ReadonlyMap<unknown, TimeUnit> {
  const columns = readList(json, 'columns') as readonly (Record<string, unknown> | null)[];
  return new Map(
    columns.flatMap((column) => {
      const unit = /^timedelta64\[([mun]?s)\]$/.exec(String(column?.['numpy_type']))?.[1];
      return unit === undefined ? [] : [[column!['field_name'], unit as TimeUnit]];
    }),
  );
}

export const isUnnamedIndex = (name: string): boolean => /^__index_level_\d+__$/.test(name);

/** Returns a test for the columns of the index. pandas stores them last; readers move them first, as in its CSV files. */
export function matchIndexColumns(json: string | undefined): (name: string) => boolean {
  const names = readList(json, 'index_columns');
  return (name) => isUnnamedIndex(name) || names.includes(name);
}
