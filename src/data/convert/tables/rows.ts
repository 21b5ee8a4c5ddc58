// Records and lists as rows of a table.
import { stripKeyMarks } from './json-text.ts';
import type { Cell } from './cells.ts';
import { createColumnMerger, type MergedColumns, type RecordVisitor } from './columns.ts';
import type { LoadNote, OpenTask } from '../../tasks.ts';
import type { Fields } from '../../cells/extended-json.ts';
import { selectListCells, TagDetector } from '../../cells/integer-tags.ts';
import { isSparkVector, requireSparkVector } from '../../cells/lists.ts';
import { formatList, formatListCell, isVectorItem } from '../../cells/values.ts';

export type FlatteningRules = {
  /** Joins the items of a list of strings; by default they are tags (cells/lists.ts). */
  readonly between?: string | undefined;
  /** Reads the wrappers of Extended JSON and Spark's vectors as nested objects, as the model was trained. */
  readonly keepsWrappers?: boolean | undefined;
  /** True if a column keeps its lists of numbers in one cell. If absent, `mergeColumns` finds the columns of tags. */
  readonly isListCell?: ((name: string, list: readonly unknown[]) => boolean) | undefined;
};

/** The rule that gives a file the known columns of a model, or of another file. */
export function matchListCells(knownColumns: Iterable<string>): FlatteningRules['isListCell'] {
  const cells = selectListCells(knownColumns);
  return (name) => cells.has(stripKeyMarks(name));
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

/**
 * Passes the cells of a value to `put`. An object or a vector gets one column per member (`size.width`, `x.0`). Any
 * other list becomes one text. @throws ERR_DATA for a vector of Spark that cannot be expanded
 */
export function flattenValue(
  name: string,
  value: unknown,
  put: (column: string, cell: Cell) => void,
  rules: FlatteningRules = {},
): void {
  if (typeof value !== 'object' || value === null || value instanceof Date) {
    put(name, value as Cell);
    return;
  }
  const isVector = name !== '' && rules.keepsWrappers !== true && isSparkVector(value as Fields);
  const content = isVector ? requireSparkVector(`"${name}"`, value as Fields) : value;
  const list = ArrayBuffer.isView(content) ? [...(content as Float64Array)] : content;
  if (Array.isArray(list) && !list.every(isVectorItem)) {
    put(name, formatList(list, rules.between));
    return;
  }
  if (Array.isArray(list) && rules.isListCell?.(name, list)) {
    put(name, formatListCell(list));
    return;
  }
  const members = Object.entries(list);
  // brain.js examples give their class as {"output": {"black": 1}}.
  const [[only, share] = ['', 0], ...others] = members;
  if (name === 'output' && share === 1 && others.length === 0 && !Array.isArray(list)) {
    put(name, stripKeyMarks(only));
    return;
  }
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
  const observe = (name: string, list: readonly unknown[]) => {
    if (!detectors.has(name)) detectors.set(name, new TagDetector());
    detectors.get(name)!.add(list);
    return false;
  };
  const merger = createColumnMerger(path);
  await scan({ ...rules, isListCell: rules.isListCell ?? observe }, (record) => merger.add(record));
  const tags = [...detectors]
    .filter(([, { hasTags }]) => hasTags)
    .map(([name]) => stripKeyMarks(name));
  if (tags.length === 0) return { columns: merger.end(), rules };
  return mergeColumns(path, { ...rules, isListCell: matchListCells(tags) }, scan);
}

/** Warns if the last column, the default label, is ambiguous because the records order their keys differently. */
export function warnOfAmbiguousLabel(
  path: string,
  { names, rival }: MergedColumns,
): readonly LoadNote[] {
  if (rival === undefined) return [];
  const [last, other] = [names.at(-1) ?? '', rival].map((name) => `"${name}"`);
  const text = `${path}: the records order their keys differently: using ${last} as the last column, not ${other}`;
  return [{ text: `${text}; choose the target with --label`, doubt: true }];
}
