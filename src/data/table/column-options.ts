// Resolves the options that name columns of a table (--label, --drop, --text, …) to column indices.
import { SystemError } from '../../base/errors.ts';
import type { SamplesOptions } from '../load/sample-options.ts';
import type { CsvShape } from '../probe/shapes.ts';
import { defaultLabel, type DefaultLabel } from './default-label.ts';
import type { ColumnFacts } from './facts.ts';
import { findColumn, findColumns } from './find-columns.ts';
import { habitsOf } from './numbers.ts';
import { fieldsOf } from './targets.ts';

/** The use of each column, by index, as the options say. */
export type ColumnUses = {
  /** The column to predict, if it is a single one. `doubt`: a warning if it was guessed. */
  readonly target: ColumnFacts | undefined;
  readonly doubt: string | undefined;
  /** The columns to predict, if there are several. */
  readonly targets: readonly number[];
  /** Index of the column with each row's group, or −1. */
  readonly group: number;
  /** The option that gives a column a special role, such as row weights. */
  readonly roles: ReadonlyMap<number, string>;
  isPredicted(at: number): boolean;
  isUsed(at: number): boolean;
  /** The type that the options prescribe; undefined if it is inferred. */
  kindOf(at: number): 'text' | 'categorical' | 'numeric' | undefined;
};

/**
 * Maps column indices to the option that gives them a special role, such as row weights or groups.
 * @throws ERR_CONFIG
 */
const rolesOf = (
  columns: readonly ColumnFacts[],
  { rowColumns = {}, group }: SamplesOptions,
): ReadonlyMap<number, string> =>
  new Map(
    Object.entries({ ...rowColumns, ...(group !== undefined && { group }) }).map(
      ([option, name]) => [findColumn(columns, name, option), option] as const,
    ),
  );

/** Index of the column with each row's group; −1 if the options name none. @throws ERR_CONFIG */
export function groupAt(
  columns: readonly ColumnFacts[],
  { group }: SamplesOptions,
  label: number | undefined,
): number {
  if (group === undefined) return -1;
  const at = findColumn(columns, group, 'group');
  if (at !== label) return at;
  const rule = `--group ${group} names the column to predict`;
  throw new SystemError('ERR_CONFIG', `${rule}: --label names another one`);
}

/** @throws ERR_CONFIG for a column that the table does not have */
export function resolveColumnOptions(
  columns: readonly ColumnFacts[],
  shape: CsvShape,
  options: SamplesOptions,
): ColumnUses {
  const { label = 'last', labels, table = {} } = options;
  const find = (option: 'categorical' | 'numeric' | 'text' | 'drop' | 'columns') =>
    findColumns(columns, table[option], option);
  const targets = fieldsOf(columns, options);
  const drop = find('drop');
  const roles = rolesOf(columns, options);
  const chooseLabel = (): Partial<DefaultLabel> => {
    if (label !== 'last') return { column: columns[findColumn(columns, label, 'label')] };
    if (labels === 'none') return {};
    const habits = habitsOf(columns, table, shape);
    const others = new Map([...[...drop].map((at) => [at, 'drop'] as const), ...roles]);
    return defaultLabel(columns, { habits, table, named: shape.hasHeader, roles: others });
  };
  const { column: target, doubt } = targets.length === 0 ? chooseLabel() : {};
  const kinds = (['text', 'categorical', 'numeric'] as const).map(
    (kind) => [kind, find(kind)] as const,
  );
  const only = find('columns');
  const group = groupAt(columns, options, target?.at);
  return {
    target,
    doubt,
    targets,
    isPredicted: (at) => at === target?.at || targets.includes(at),
    group,
    roles,
    isUsed: (at) => at !== group && !drop.has(at) && (only.size === 0 || only.has(at)),
    kindOf: (at) =>
      kinds.find(([, own]) => own.has(at))?.[0] ?? (roles.has(at) ? 'numeric' : undefined),
  };
}
