// Sums over all partitions and hosts for each pass. A partition writes the bits of its own f64 sums to a row that no
// other partition writes, and readers add up the rows in the order of the partitions: so the totals are the same on
// any number of threads and hosts.
//
//   #sums    a row for each partition, with room for two passes, used in turn: { pass, names, 16 × f64 }
//   #names   names of the sums, as characters of JSON
import { SystemError } from '../../base/errors.ts';
import type { PushContext, TableSpec } from '../../engine/program/program.ts';

/** Numbers by name, added up over all rows of a pass. */
export type Sums = Readonly<Record<string, number>>;

const sumsMax = 16;
/** 32-bit words per pass in a table row: the pass number (from 1), a hash of the names, and the f64 sums' bits. */
const width = 2 + 2 * sumsMax;
const nameCharacters = 512;

const sumsTable = '#sums';
const namesTable = '#names';

export const sumsTables = (partitions: number): readonly TableSpec[] => [
  { name: sumsTable, rows: partitions, columns: 2 * width, type: 'i32', barrierOnly: true },
  { name: namesTable, rows: 1, columns: nameCharacters, type: 'i32', barrierOnly: true },
];

/** Reads a row of one of the two tables: in a push, or after the run. It is empty beyond the last row. */
export type ReadRow = (table: string, row: number) => ArrayLike<number>;

type Tables = Pick<PushContext<unknown, unknown>, 'table'>;

export const createPushReader =
  (ctx: Tables): ReadRow =>
  (name, row) =>
    row < ctx.table(name).rows ? ctx.table(name).get(row) : [];

const hashText = (text: string) =>
  [...text].reduce((hash, letter) => (Math.imul(hash, 31) + letter.charCodeAt(0)) | 0, 7);

const toWords = (values: readonly number[]) => new Int32Array(Float64Array.from(values).buffer);

function readNames(read: ReadRow): readonly string[] {
  const codes = Array.from(read(namesTable, 0));
  const text = codes
    .slice(0, codes.indexOf(0))
    .map((code) => String.fromCharCode(code))
    .join('');
  return text === '' ? [] : (JSON.parse(text) as string[]);
}

/**
 * Totals of one of the last two complete passes, where passes count from 1; else undefined. After a resume, that pass may have
 * had more or fewer partitions than this run.
 */
export function readPassTotals(read: ReadRow, pass: number): Sums | undefined {
  const names = readNames(read);
  const from = (pass % 2) * width;
  const totals = names.map(() => 0);
  for (let partition = 0; ; partition++) {
    const row = Int32Array.from(read(sumsTable, partition)).subarray(from, from + width);
    if (row[0] !== pass && partition === 0) return undefined;
    if (row[0] !== pass) break;
    if (row[1] === 0) continue;
    if (row[1] !== hashText(JSON.stringify(names))) {
      const rule = 'ctx.sum: all pushes must sum the same keys';
      throw new SystemError('ERR_PROGRAM', `${rule}, partition 0 has ${names.join(', ')}`);
    }
    const values = new Float64Array(row.slice(2).buffer);
    names.forEach((_, i) => (totals[i]! += values[i]!));
  }
  return Object.fromEntries(names.map((name, i) => [name, totals[i]!]));
}

/** Number of complete passes, after the run. */
export function readPassCount(read: ReadRow): number {
  const row = read(sumsTable, 0);
  return Math.max(row[0] ?? 0, row[width] ?? 0);
}

function publishNames(ctx: Tables, text: string): void {
  const table = ctx.table(namesTable);
  if (table.get(0)[0] !== 0) return;
  table.incSpan(
    0,
    0,
    Array.from(text, (letter) => letter.charCodeAt(0)),
  );
}

/** What `ctx.sum` does. @throws ERR_PROGRAM */
export function addToSums(sums: Record<string, number>, values: Sums): void {
  const invalid = Object.values(values).find((value) => typeof value !== 'number');
  if (typeof values !== 'object' || invalid !== undefined) {
    const rule = 'ctx.sum takes an object of numbers, as in ctx.sum({ loss, rows })';
    throw new SystemError('ERR_PROGRAM', `${rule}, got ${JSON.stringify(invalid ?? values)}`);
  }
  for (const name in values) sums[name] = (sums[name] ?? 0) + values[name]!;
}

/** @throws ERR_PROGRAM if the sums of a pass have too many names, or too long ones */
export function checkSumNames(names: readonly string[]): void {
  if (names.length <= sumsMax && JSON.stringify(names).length < nameCharacters) return;
  const rule = `ctx.sum has at most ${sumsMax} names of ${nameCharacters} characters`;
  throw new SystemError('ERR_PROGRAM', `${rule}, got ${names.length}`);
}

/** Collects the sums of a worker's partitions in the current pass. */
export function createPassSums() {
  const byPartition = new Map<number, Record<string, number>>();
  return {
    add(partition: number, values: Sums): void {
      const sums = byPartition.get(partition) ?? {};
      addToSums(sums, values);
      byPartition.set(partition, sums);
    },
    /** Writes the sums of a partition; called in its last push of a pass. */
    publish(ctx: Tables, partition: number, pass: number): void {
      const sums = byPartition.get(partition) ?? {};
      byPartition.delete(partition);
      const names = Object.keys(sums).sort();
      const text = JSON.stringify(names);
      checkSumNames(names);
      if (partition === 0 && names.length > 0) publishNames(ctx, text);
      const bits = toWords(names.map((name) => sums[name]!));
      const words = [pass, names.length === 0 ? 0 : hashText(text), ...bits];
      const from = (pass % 2) * width;
      const before = ctx.table(sumsTable).get(partition);
      const changes = words.map((word, i) => (word - before[from + i]!) | 0);
      ctx.table(sumsTable).incSpan(partition, from, changes);
    },
  };
}
