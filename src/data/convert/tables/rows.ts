// Records and lists as rows of a table.
import { isDate } from '../../../base/built-ins.ts';
import { stripKeyMarks } from './json-text.ts';
import type { Cell } from './cells.ts';
import { createColumnMerger, type MergedColumns, type RecordVisitor } from './columns.ts';
import type { LoadNote, OpenTask } from '../../tasks.ts';
import type { Fields } from '../../cells/extended-json.ts';
import {
  areIntegerTexts,
  nameTagColumn,
  selectListCells,
  TagDetector,
} from '../../cells/integer-tags.ts';
import type { KeySelection } from '../../cells/sparse-keys.ts';
import { classifyNested, formatList, formatListCell } from '../../cells/values.ts';
import { msg } from '../../../base/message.ts';

export type FlatteningRules = {
  readonly keys?: KeySelection | undefined;
  /** Joins the items of a list of strings; by default they are tags (cells/lists.ts). */
  readonly between?: string | undefined;
  /** Reads the wrappers of Extended JSON and Spark's vectors as nested objects, as the model was trained. */
  readonly keepsWrappers?: boolean | undefined;
  /** True if a column keeps its lists of numbers in one cell. If undefined, its lists decide. */
  readonly isListCell?:
    | ((name: string, list: ArrayLike<unknown>) => boolean | undefined)
    | undefined;
};

/** The rule that gives a file the known columns of a model, or of another file. A `nameTagColumn` is undecided. */
export function matchListCells(knownColumns: Iterable<string>): FlatteningRules['isListCell'] {
  const cells = selectListCells(knownColumns);
  return (marked) => {
    const name = stripKeyMarks(marked);
    return cells.has(name) || (cells.has(nameTagColumn(name)) ? undefined : false);
  };
}

/** Lists of strings are words in documents, and purchased items, which may contain spaces, in ratings. */
export const chooseFlatteningRules = ({
  purpose,
  keepsWrappers,
  knownColumns = purpose === 'samples' ? undefined : [],
}: Pick<OpenTask, 'purpose' | 'knownColumns' | 'keepsWrappers'>): FlatteningRules => ({
  between: purpose === 'samples' ? undefined : purpose === 'ratings' ? ' | ' : ' ',
  keepsWrappers,
  isListCell: knownColumns && matchListCells(knownColumns),
});

/** brain.js examples give their class as {"output": {"black": 1}}. */
export const mayHoldClass = (name: string, members: number): boolean =>
  name === 'output' && members === 1;

/** Passes the cells of a value to `put`, in columns such as `size.width` and `x.0`. @throws ERR_DATA: see `classifyNested` */
export function flattenValue(
  name: string,
  value: unknown,
  put: (column: string, cell: Cell) => void,
  rules: FlatteningRules = {},
): void {
  if (typeof value !== 'object' || value === null || isDate(value)) {
    put(name, value as Cell);
    return;
  }
  // A whole record is never a vector of Spark.
  const nested = classifyNested(
    value as Fields,
    name === '' ? { keepsWrappers: true } : rules,
    () => `"${name}"`,
  );
  if (nested.kind === 'list') {
    const items = [...nested.items];
    const isTable = rules.between === undefined && items.some((item) => typeof item === 'string');
    if (!isTable || rules.isListCell?.(name, items) || !areIntegerTexts(items))
      return put(name, formatList(items, rules.between));
  }
  if (nested.kind === 'vector' && rules.isListCell?.(name, nested.items))
    return put(name, formatListCell([...nested.items]) || null);
  const members = Object.entries(nested.kind === 'record' ? nested.members : nested.items);
  if (nested.kind === 'record' && mayHoldClass(name, members.length) && members[0]![1] === 1)
    return put(name, stripKeyMarks(members[0]![0]));
  for (const [key, item] of members) {
    flattenValue(name === '' ? key : `${name}.${key}`, item, put, rules);
  }
}

/**
 * Finds the columns of a file, and the rules that flatten its records to them. `scan` passes each record to `add`. It is
 * called again if some lists turn out to be tags.
 */
export async function mergeColumns(
  path: string,
  rules: FlatteningRules,
  scan: (rules: FlatteningRules, add: (record: RecordVisitor) => void) => Promise<void> | void,
): Promise<{ readonly columns: MergedColumns; readonly rules: FlatteningRules }> {
  const detectors = new Map<string, TagDetector>();
  const observe = (name: string, list: ArrayLike<unknown>) => {
    const known = rules.isListCell?.(name, list);
    if (known !== undefined) return known;
    if (!detectors.has(name)) detectors.set(name, new TagDetector());
    detectors.get(name)!.add(list);
    return false;
  };
  const merger = createColumnMerger(path, rules.keys);
  await scan({ ...rules, isListCell: observe }, (record) => merger.add(record));
  const tags = [...detectors]
    .filter(([, { hasTags }]) => hasTags)
    .map(([name]) => stripKeyMarks(name));
  if (tags.length === 0) return { columns: merger.end(), rules };
  const isListCell = (name: string, list: ArrayLike<unknown>) =>
    rules.isListCell?.(name, list) ?? tags.includes(stripKeyMarks(name));
  return mergeColumns(path, { ...rules, isListCell }, scan);
}

/** Warns if the last column, the default label, is ambiguous because the records order their keys differently. */
export function warnOfAmbiguousLabel(
  path: string,
  { names, rival }: MergedColumns,
): readonly LoadNote[] {
  if (rival === undefined) return [];
  const [last, other] = [names.at(-1) ?? '', rival].map((name) => `"${name}"`);
  const text = `${path}: the records order their keys differently: using ${last} as the last column, not ${other}`;
  return [{ text: msg`${text}; choose the target with --label`, doubt: true }];
}
