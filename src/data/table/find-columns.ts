// Finds columns of a table that options name: by name, or by position from 0.
import { refuse, SystemError } from '../../base/errors.ts';
import { didYouMean } from '../../base/suggest.ts';
import { quoted, errorAt } from '../parse/codes.ts';
import type { CsvShape, Probe, Probes } from '../probe/shapes.ts';
import { folded } from './rewritten-names.ts';
import { someOf, upTo } from '../../base/lists.ts';
import type { ColumnPlace } from '../../engine/dataset/schema.ts';

export type Named = Required<ColumnPlace>;

function unknownColumn(columns: readonly Named[], text: string, option: string): SystemError {
  const names = columns.map(({ name, at }) => (name === '' ? String(at) : name));
  const known = someOf(names, 12);
  const several = text.split(',').map((name) => name.trim());
  if (option === 'label' && several.length > 1 && several.every((name) => names.includes(name))) {
    const single = '--label names one column, and a model predicts that alone';
    return new SystemError('ERR_CONFIG', `${single}, got "${text}": train a model for each`);
  }
  const rule = `--${option} must name columns of the data, or their numbers from 0`;
  const guess = didYouMean(text, names);
  return new SystemError('ERR_CONFIG', `${rule}, got "${text}"${guess}\nit has ${known}`);
}

/** The columns that `text` names: by heading, unique name, case-insensitive name if unambiguous, or index. */
function columnsNamed(columns: readonly Named[], text: string): readonly Named[] {
  const headed = columns.filter(({ heading }) => heading === text);
  if (headed.length > 0) return headed;
  const named = columns.filter(({ name }) => name === text);
  if (named.length > 0) return named;
  const like = columns.filter(({ name }) => name.toLowerCase() === text.toLowerCase());
  if (like.length === 1) return like;
  return /^\d+$/.test(text) ? columns.filter(({ at }) => at === Number(text)) : [];
}

/** Finds columns; a name selects all columns that have it. @throws ERR_CONFIG for one that does not exist. */
export function findColumns(
  columns: readonly Named[],
  wanted: readonly string[] | undefined,
  option: string,
): Set<number> {
  const found = new Set<number>();
  const names = new Set(columns.flatMap(({ name, heading }) => [name, heading]));
  const all = (wanted ?? []).flatMap((text) => (names.has(text) ? [text] : text.split(',')));
  for (const text of all.map((text) => text.trim())) {
    const named = columnsNamed(columns, text);
    if (named.length === 0) throw unknownColumn(columns, text, option);
    for (const { at } of named) found.add(at);
  }
  return found;
}

/** Finds exactly one column. @throws ERR_CONFIG if the name matches no column, or several */
export function findColumn(columns: readonly Named[], text: string, option: string): number {
  const named = columnsNamed(columns, text.trim());
  const [first] = named;
  if (first === undefined) throw unknownColumn(columns, text, option);
  if (named.length === 1) return first.at;
  const numbers = named.map(({ at }) => `--${option} ${at}`);
  const rule = `--${option}: ${named.length} columns are named ${quoted(text)}`;
  refuse(`${rule}\ntheir numbers tell them apart: ${numbers.join(', ')}`);
}

export function namedColumns({ names, headings, fields }: CsvShape): readonly Named[] {
  return upTo(fields).map((at) => ({ name: names[at] ?? '', heading: headings[at] ?? '', at }));
}

function requireLike(first: Probe, other: Probe): void {
  const a = first.shape as CsvShape;
  const b = other.shape as CsvShape;
  const [own, others] = [a, b].map(({ names }) => names.map(folded));
  const differs = others!.findIndex((name, at) => name !== own![at]);
  const areNamed = a.hasHeader && b.hasHeader;
  if (a.fields === b.fields && (!areNamed || differs < 0)) return;
  const moved = [...own!].sort().join() === [...others!].sort().join();
  const rule = `the columns must be those of ${first.path}${moved ? ', in the same order' : ''}`;
  const found =
    areNamed && differs >= 0
      ? `${quoted(b.names[differs]!)} as column ${differs + 1}, not ${quoted(a.names[differs] ?? '')}`
      : `${b.fields} columns`;
  throw errorAt(other.path, 1, 1, rule, found);
}

/** Checks that all files have the same columns in the same order. @throws ERR_DATA */
export function requireSameColumns([first, ...others]: Probes): void {
  for (const other of others) requireLike(first, other);
}
