// Finds the columns of a table that options list, by the rule of base/column-names.ts, and compares the headers of files.
import { optionTypes, requireType } from '../../base/option-types.ts';
import { msg } from '../../base/message.ts';
import { quoteExcerpt, positionedError } from '../parse/codes.ts';
import { haveSameHeadings, type CsvShape, type Probe, type Probes } from '../probe/shapes.ts';
import { groupBy, upTo } from '../../base/lists.ts';
import type { ColumnRef } from '../../engine/dataset/schema.ts';
import { toVectorName } from '../cells/lists.ts';
import { foldName, matchColumns, unknownColumnError } from '../../base/column-names.ts';

export { findColumn } from '../../base/column-names.ts';

export type NamedColumn = Required<ColumnRef>;

/** The elements of the vector that `text` names, or else the members of a struct or map. */
function matchMembers(columns: readonly NamedColumn[], text: string): readonly NamedColumn[] {
  const folded = foldName(text);
  const elements = columns.filter(({ name }) => foldName(toVectorName(name)) === folded);
  if (elements.length > 0) return elements;
  const members = columns.filter(({ name }) => name.startsWith(`${text}.`));
  if (members.length > 0) return members;
  return columns.filter(({ name }) => foldName(name).startsWith(`${folded}.`));
}

/** Finds columns; a name selects all columns that have it, or all its members. @throws ERR_CONFIG for one that does not exist. */
export function findColumns(
  columns: readonly NamedColumn[],
  requested: readonly string[] | undefined,
  option: string,
): Set<number> {
  const indices = new Set<number>();
  if (requested === undefined) return indices;
  requireType(msg`--${option}`, requested, optionTypes.columns);
  const byHeading = groupBy(columns, ({ heading }) => heading);
  const all = requested.flatMap((text) =>
    text.includes(',') && matchColumns(columns, text).length === 0 ? text.split(',') : [text],
  );
  for (const text of all.map((text) => text.trim())) {
    const exact = byHeading.get(text) ?? matchColumns(columns, text);
    const named = exact.length > 0 ? exact : matchMembers(columns, text);
    if (named.length === 0) throw unknownColumnError(columns, text, option);
    for (const { at } of named) indices.add(at);
  }
  return indices;
}

export function listNamedColumns({ names, headings, fields }: CsvShape): readonly NamedColumn[] {
  return upTo(fields).map((at) => ({ name: names[at] ?? '', heading: headings[at] ?? '', at }));
}

function requireSameHeader(first: Probe, other: Probe): void {
  const a = first.shape as CsvShape;
  const b = other.shape as CsvShape;
  if (a.fields === b.fields && haveSameHeadings(first, other)) return;
  const [expected, others] = [a, b].map(({ names }) => names.map(foldName));
  const differs = others!.findIndex((name, at) => name !== expected![at]);
  const areNamed = a.hasHeader && b.hasHeader;
  if (a.fields === b.fields && (!areNamed || differs < 0)) return;
  const moved = [...expected!].sort().join() === [...others!].sort().join();
  const rule = `the columns must be those of ${first.path}${moved ? ', in the same order' : ''}`;
  const actual =
    areNamed && differs >= 0
      ? `${quoteExcerpt(b.names[differs]!)} as column ${differs + 1}, not ${quoteExcerpt(a.names[differs] ?? '')}`
      : `${b.fields} columns`;
  throw positionedError(other.path, 1, 1, rule, actual);
}

/** Checks that all files have the same columns in the same order. @throws ERR_DATA */
export function requireSameColumns([first, ...others]: Probes): void {
  for (const other of others) requireSameHeader(first, other);
}

export const hasColumn = (shape: CsvShape, text: string): boolean =>
  matchColumns(listNamedColumns(shape), text.trim()).length === 1;
