// Maps arbitrary user or item ids of ratings to dense numbers. Loader threads insert ids into a table in order of
// arrival (parse/ids.ts), which depends on timing. The final numbers are deterministic:
//
//   small integers   the id minus the smallest one, as if the file had been read for integers
//   anything else    in order of first appearance in the files
import { SystemError } from '../../base/errors.ts';
import { readAddress } from '../../engine/memory/address.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { Kernels } from '../../engine/memory/signatures.ts';
import type { IdTexts } from '../../engine/dataset/dataset.ts';
import { maxIdSpan } from '../probe/id-span.ts';
import { allReduceValues, internValues } from '#node/data/load/distinct-values';
import { IdTable } from '../../engine/memory/bindings/parse/ids.ts';
import { isSharded, withSession, type LoadHost, type Session } from './session.ts';
import { allocateFilled } from '../../engine/memory/integer-arrays.ts';
import { viewStruct } from '../../engine/memory/struct.ts';

/** The user or item column of a block: `n` numbers at address `at`. */
export type IdColumn = { readonly n: number; readonly at: number };

/** The numbering: `size` ids, either integers from `base` on, or `texts`. */
export type IdMapping = {
  readonly size: number;
  readonly base: number;
  readonly texts?: IdTexts | undefined;
};

/** Creates an id table: empty, or filled with the training data's ids and closed to new ones. */
export async function createIdTable(
  session: Session,
  known?: Omit<IdMapping, 'base'>,
): Promise<number> {
  const { table = 0, at = 0, bytes = 0 } = known?.texts ?? {};
  if (table !== 0) return table;
  const complete = known?.texts !== undefined;
  const lines = { at, bytes, count: complete ? known.size : 0 };
  return (await session.ask({ kind: 'ids', table: 0, lines, complete })).table;
}

const viewHeader = ({ arena }: Session, table: number) => viewStruct(arena, IdTable, table);

export const countIdEntries = (session: Session, table: number): number =>
  viewHeader(session, table).get('count');

/** Allocates the map from entries to numbers, and stores its address in the table header for the kernels. */
function allocateIdMap(session: Session, table: number): number {
  const numbers = allocateFilled(session.arena, countIdEntries(session, table), -1);
  viewHeader(session, table).set({ numbers });
  return numbers;
}

const remapColumns = (session: Session, columns: readonly IdColumn[], map: number) =>
  session.steps(columns.map(({ n, at }) => ({ op: 'i32_remap', n, map, from: at, to: at })));

/** Replaces each table entry in `columns` by its integer id minus `base`, or by a negative number if the id is unknown. */
export async function remapToIntegers(
  session: Session,
  table: number,
  columns: readonly IdColumn[],
  { base, size: count }: Pick<IdMapping, 'base' | 'size'>,
): Promise<void> {
  const map = allocateIdMap(session, table);
  await session.steps([{ op: 'ids_values', table, base, count }]);
  await remapColumns(session, columns, map);
}

/** The texts of a table, in the order of their numbers. */
async function collectIdTexts(session: Session, table: number): Promise<IdTexts> {
  const { arena } = session;
  const head = viewHeader(session, table);
  const [entries, bytes] = [head.get('count'), head.get('bytes')];
  const order = arena.allocate(entries * 4);
  const at = arena.allocate((bytes >>> 0) + entries);
  const [written = 0] = await session.steps([{ op: 'ids_texts', table, order, to: at }]);
  head.set({ isComplete: true });
  return { at, bytes: written >>> 0, table };
}

/** Replaces each table entry in `columns` by its rank in order of first appearance. */
async function numberByAppearance(session: Session, table: number, columns: readonly IdColumn[]) {
  allocateIdMap(session, table);
  // A single task, because entries must be numbered in order of appearance.
  const steps = columns.map(({ n, at }) => ({ op: 'ids_number', n, table, x: at }) as const);
  await session.ask({ kind: 'steps', control: session.control, steps, spill: session.spill });
}

/**
 * Merges the tables of all hosts into a new one, and replaces the entries in `columns` by those of the new table. Its
 * entries are in order of first appearance in the files, because the hosts' shares follow each other in rank order.
 */
async function mergeIdTables(session: Session, local: number, columns: readonly IdColumn[]) {
  await numberByAppearance(session, local, columns);
  const { at, bytes } = await collectIdTexts(session, local);
  const count = countIdEntries(session, local);
  const own = {
    size: count,
    lines: session.arena.u8.subarray(at, at + bytes),
    counts: new Uint32Array(0),
  };
  const { table } = await internValues(session, await allReduceValues(session, own));
  const lines = { at, bytes, count };
  const { entries } = await session.ask({ kind: 'ids', table, lines, complete: false });
  await remapColumns(session, columns, entries);
  return table;
}

/**
 * Replaces each table entry in `columns` by the final number of its id. `columns` must be in file order. With sharded
 * ratings, all hosts call this with their own tables and columns.
 */
export async function assignIdIndices(
  session: Session,
  parsedTable: number,
  columns: readonly IdColumn[],
  ratings: number,
): Promise<IdMapping> {
  const isMerged = isSharded(session);
  const table = isMerged ? await mergeIdTables(session, parsedTable, columns) : parsedTable;
  const head = viewHeader(session, table);
  const [areIntegers = 0] = await session.steps([{ op: 'ids_integers', table }]);
  const [base, highest] = [head.get('lowest'), head.get('highest')];
  const span = highest - base + 1;
  if (areIntegers === 1 && span <= maxIdSpan(ratings)) {
    await remapToIntegers(session, table, columns, { base, size: span });
    return { size: span, base };
  }
  if (!isMerged) await numberByAppearance(session, table, columns);
  const size = head.get(isMerged ? 'count' : 'assigned');
  return { size, base: 0, texts: await collectIdTexts(session, table) };
}

/** Copies ids into the arena, one per line. @throws ERR_CONFIG for an empty id, or one with a line break */
export function allocateIds(arena: Arena, ids: readonly string[]): IdTexts {
  for (const id of ids) {
    if (id !== '' && !/[\r\n]/.test(id)) continue;
    const rule = 'an id must be a non-empty string without line breaks';
    throw new SystemError('ERR_CONFIG', `${rule}, got ${JSON.stringify(id)}`);
  }
  const text = Buffer.from(ids.map((id) => `${id}\n`).join(''));
  const at = arena.allocate(text.length + 8);
  arena.u8.set(text, at);
  return { at, bytes: text.length, table: 0 };
}

/** Numbers of ids among `known`; −1 for an unknown id. */
export function lookUpIds(
  ids: readonly string[],
  known: { readonly size: number; readonly texts: IdTexts },
  host: LoadHost,
): Promise<readonly number[]> {
  return withSession(host, {}, async (session) => {
    const table = await createIdTable(session, known);
    const lines = { ...allocateIds(host.arena, ids), count: ids.length };
    const { entries } = await session.ask({ kind: 'ids', table, lines, complete: true });
    return Array.from(host.arena.i32.subarray(entries / 4, entries / 4 + ids.length));
  });
}

/** Texts of ids by their numbers. */
export function readIdTexts(
  { arena, kernels }: { readonly arena: Arena; readonly kernels: Kernels },
  known: IdTexts,
  numbers: Iterable<number>,
): ReadonlyMap<number, string> {
  const requested = Int32Array.from(new Set(numbers)).sort();
  const at = arena.allocate(requested.length * 12);
  const ranges = at + requested.length * 4;
  arena.i32.set(requested, at / 4);
  kernels.ids_places(known.at, requested.length, at, ranges);
  return new Map(
    Array.from(requested, (number, i) => {
      const from = readAddress(arena, ranges + 8 * i);
      const to = readAddress(arena, ranges + 8 * i + 4);
      return [number, Buffer.from(arena.u8.slice(from, to)).toString()];
    }),
  );
}
