// Finds columns of a table that options name: by name, or by position from 0.
import { throwConfigError, SystemError } from '../../base/errors.ts';
import { optionTypes, requireType } from '../../base/option-types.ts';
import { joinMessages, msg } from '../../base/message.ts';
import { didYouMean } from '../../base/suggest.ts';
import { quoteExcerpt, positionedError } from '../parse/codes.ts';
import { haveSameHeadings, type CsvShape, type Probe, type Probes } from '../probe/shapes.ts';
import { foldName } from './rewritten-names.ts';
import { formatTruncatedList, groupBy, upTo } from '../../base/lists.ts';
import type { ColumnRef } from '../../engine/dataset/schema.ts';
import { toVectorName } from '../cells/lists.ts';

export type NamedColumn = Required<ColumnRef>;

function unknownColumnError(
  columns: readonly NamedColumn[],
  text: string,
  option: string,
): SystemError {
  const names = columns.map(({ name, at }) => (name === '' ? String(at) : name));
  const known = formatTruncatedList(names, 12);
  const several = text.split(',').map((name) => name.trim());
  if (option === 'label' && several.length > 1 && several.every((name) => names.includes(name))) {
    const single = msg`--label must name a single column for this model`;
    return new SystemError('ERR_CONFIG', msg`${single}, got "${text}": train one model per target`);
  }
  const rule = msg`--${option} must name columns of the data, or their numbers from 0`;
  const suggestion = didYouMean(text, names);
  return new SystemError('ERR_CONFIG', msg`${rule}, got "${text}"${suggestion}\nit has ${known}`);
}

/** The columns that `text` names: by heading, unique name, case-insensitive name if unambiguous, or index. */
function matchColumns(columns: readonly NamedColumn[], text: string): readonly NamedColumn[] {
  const headed = columns.filter(({ heading }) => heading === text);
  if (headed.length > 0) return headed;
  const named = columns.filter(({ name }) => name === text);
  if (named.length > 0) return named;
  const caseless = columns.filter(({ name }) => name.toLowerCase() === text.toLowerCase());
  if (caseless.length === 1) return caseless;
  return /^\d+$/.test(text) ? columns.filter(({ at }) => at === Number(text)) : [];
}

/** The elements of the vector that `text` names, or else the members of a struct or map. */
function matchMembers(columns: readonly NamedColumn[], text: string): readonly NamedColumn[] {
  const elements = columns.filter(
    ({ name }) => toVectorName(name).toLowerCase() === text.toLowerCase(),
  );
  return elements.length > 0 ? elements : columns.filter(({ name }) => name.startsWith(`${text}.`));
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
  const names = new Set(columns.flatMap(({ name, heading }) => [name, heading]));
  const byHeading = groupBy(columns, ({ heading }) => heading);
  const all = requested.flatMap((text) => (names.has(text) ? [text] : text.split(',')));
  for (const text of all.map((text) => text.trim())) {
    const exact = byHeading.get(text) ?? matchColumns(columns, text);
    const named = exact.length > 0 ? exact : matchMembers(columns, text);
    if (named.length === 0) throw unknownColumnError(columns, text, option);
    for (const { at } of named) indices.add(at);
  }
  return indices;
}

/** Finds exactly one column. @throws ERR_CONFIG if the name matches no column, or several */
export function findColumn(columns: readonly NamedColumn[], text: string, option: string): number {
  const named = matchColumns(columns, text.trim());
  const [first] = named;
  if (first === undefined) throw unknownColumnError(columns, text, option);
  if (named.length === 1) return first.at;
  const numbers = named.map(({ at }) => msg`--${option} ${at}`);
  const rule = msg`--${option}: ${named.length} columns are named ${quoteExcerpt(text)}`;
  throwConfigError(msg`${rule}\nuse a column number instead: ${joinMessages(numbers, ', ')}`);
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
