// Names and fills the columns of a nested field from its values, for Parquet and Arrow files alike.
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { buildColumn, type SimpleColumn } from '../../columns/transform.ts';
import type { Cell } from './cells.ts';
import type { FieldNames } from './columns.ts';
import { flattenValue, matchListCells, mergeColumns, type FlatteningRules } from './rows.ts';

export type NestedField = {
  /** The file's name in messages. */
  readonly path: string;
  readonly rules: FlatteningRules;
  readonly name: string;
  /** True if no other field follows it. */
  readonly isLast: boolean;
};

/** For a field whose values name its columns. `scan` yields the value of each row. */
export async function nameRecordColumns(
  field: NestedField,
  scan: () => Iterable<unknown>,
): Promise<FieldNames> {
  // The merger reorders the last column of the records, so a placeholder stands for the later fields.
  const placeholder = `\0${field.name}`;
  const { columns } = await mergeColumns(field.path, field.rules, (rules, add) => {
    for (const value of scan()) {
      add((put) => {
        flattenValue(field.name, value, put, rules);
        if (!field.isLast) put(placeholder, '');
      });
    }
  });
  const names = columns.names.filter((column) => column !== placeholder);
  return { names, emptyColumns: columns.emptyColumns };
}

/** `used`: indices into the field's `names`. `isListCell`: by default, that follows from the names. */
type Selection = Pick<FlatteningRules, 'isListCell'> & {
  readonly names: readonly string[];
  readonly used: readonly number[];
  readonly isInstant: boolean;
};

export function flattenRecords(
  field: NestedField,
  values: readonly unknown[],
  { names, used, isInstant, isListCell = matchListCells(names) }: Selection,
): SimpleColumn[] {
  const rules = { ...field.rules, isListCell };
  const cells = new Map(used.map((i) => [names[i], new Array<Cell>(values.length).fill(null)]));
  for (const [row, value] of values.entries()) {
    const put = (column: string, cell: Cell) => {
      const list = cells.get(column);
      if (list !== undefined) list[row] = cell;
    };
    flattenValue(field.name, value, put, rules);
  }
  return [...cells.values()].map((list) => buildColumn(list, isInstant));
}

export function nestingError(path: string, name: string): SystemError {
  const rule = `a column can be nested at most ${limits.nestingMax} levels deep`;
  return new SystemError('ERR_DATA', `${path}: ${rule}; "${name}" is nested deeper; flatten it`);
}
