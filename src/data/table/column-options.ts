// Resolves the options that name columns of a table (--label, --drop, --text, …) to column indices.
import { SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import { splitColumnNames, type SamplesOptions } from '../load/sample-options.ts';
import type { CsvShape } from '../probe/shapes.ts';
import { chooseDefaultLabel, type DefaultLabel } from './default-label.ts';
import type { ColumnStats } from './column-stats.ts';
import { findColumn, findColumns } from './find-columns.ts';
import { inferLocale } from './numbers.ts';
import { findTargetFields } from './targets.ts';
import { matchColumns } from '../../base/column-names.ts';

/** The use of each column, by index, as the options say. */
export type ColumnUses = {
  /** The column to predict, if it is a single one. `doubt`: a warning if it was guessed. */
  readonly target: ColumnStats | undefined;
  readonly doubt: Message | undefined;
  /** The columns to predict, if there are several. */
  readonly targets: readonly number[];
  /** Index of the column with each row's group, or −1. */
  readonly group: number;
  /** The option that gives a column a special role, such as row weights. */
  readonly roles: ReadonlyMap<number, string>;
  isPredicted(at: number): boolean;
  isUsed(at: number): boolean;
  /** The type that the options prescribe; undefined if it is inferred. */
  forcedKind(at: number): 'text' | 'tags' | 'categorical' | 'numeric' | undefined;
};

/**
 * Maps column indices to the option that gives them a special role, such as row weights or groups.
 * @throws ERR_CONFIG
 */
const mapColumnRoles = (
  columns: readonly ColumnStats[],
  { rowColumns: { weights, ...offsets } = {}, group }: SamplesOptions,
): ReadonlyMap<number, string> =>
  new Map(
    Object.entries({ 'sample-weight': weights, ...offsets, group }).flatMap(([option, text]) => {
      if (text === undefined) return [];
      const isOne = option !== 'base-margin' || matchColumns(columns, text).length > 0;
      const names = splitColumnNames(text, () => isOne);
      return names.map((name) => [findColumn(columns, name, option), option] as const);
    }),
  );

/** Index of the column with each row's group; −1 if the options name none. @throws ERR_CONFIG */
export function findGroupColumn(
  columns: readonly ColumnStats[],
  { group }: SamplesOptions,
  label: number | undefined,
): number {
  if (group === undefined) return -1;
  const at = findColumn(columns, group, 'group');
  if (at !== label) return at;
  const rule = msg`--group ${group} is the target column`;
  throw new SystemError('ERR_CONFIG', msg`${rule}: choose another target with --label`);
}

/** `isInspection`: a target that would be a guess between two columns is only a warning. */
export type ColumnOptions = SamplesOptions & { readonly isInspection?: true };

/** @throws ERR_CONFIG for a column that the table does not have, and for an ambiguous target */
export function resolveColumnOptions(
  columns: readonly ColumnStats[],
  shape: CsvShape,
  options: ColumnOptions,
): ColumnUses {
  const { label = 'last', labels, table = {} } = options;
  const find = (option: 'categorical' | 'numeric' | 'text' | 'tags' | 'drop' | 'columns') =>
    findColumns(columns, table[option], option);
  const targets = findTargetFields(columns, options);
  const drop = find('drop');
  const roles = mapColumnRoles(columns, options);
  const chooseLabel = (): Partial<DefaultLabel> => {
    if (label !== 'last') return { column: columns[findColumn(columns, label, 'label')] };
    if (labels === 'none') return {};
    const locale = inferLocale(columns, table, shape);
    const others = new Map([...[...drop].map((at) => [at, 'drop'] as const), ...roles]);
    return chooseDefaultLabel(columns, { locale, table, named: shape.hasHeader, roles: others });
  };
  const { column: target, doubt, ambiguity: guess } = targets.length === 0 ? chooseLabel() : {};
  const ambiguity = labels === 'number' ? undefined : guess;
  if (ambiguity !== undefined && !options.isInspection)
    throw new SystemError('ERR_CONFIG', ambiguity);
  const kinds = (['text', 'tags', 'categorical', 'numeric'] as const).map(
    (kind) => [kind, find(kind)] as const,
  );
  const only = find('columns');
  const group = findGroupColumn(columns, options, target?.at);
  return {
    target,
    doubt: doubt ?? ambiguity,
    targets,
    isPredicted: (at) => at === target?.at || targets.includes(at),
    group,
    roles,
    isUsed: (at) => at !== group && !drop.has(at) && (only.size === 0 || only.has(at)),
    forcedKind: (at) =>
      kinds.find(([, members]) => members.has(at))?.[0] ?? (roles.has(at) ? 'numeric' : undefined),
  };
}
