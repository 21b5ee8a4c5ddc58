// Ratings from files: triples `user item rating`, or a Matrix Market coordinate matrix. Every host reads all ratings:
// the number of ratings of each user and item decides which ones a host needs.
import { assert } from '../base/assert.ts';
import { SystemError } from '../base/errors.ts';
import type { IdTexts, RatingNames, Ratings } from './dataset.ts';
import { mtxTriples } from './load/coordinates.ts';
import {
  parseFiles,
  probeFiles,
  requireFormat,
  requireRows,
  type Parsed,
  type PlacedPiece,
} from './load/files.ts';
import { numberIds, openTable, useIntegers, type Numbered } from './load/ids.ts';
import { houseRatings } from './load/rating-housing.ts';
import { arePlain, integerPlan, isOfPairs, namedPlans } from './load/rating-plans.ts';
import { withSession, type Host, type Session } from './load/session.ts';
import { leftOut } from './load/left-out.ts';
import { completed } from './load/shares.ts';
import { mergedNotes, type Way } from './pairs.ts';
import { spanMax } from './probe/ratings.ts';
import { freeBytes } from './spill/places.ts';
import { timesFrom } from './probe/roles.ts';
import type { Format, Probe, RatingsShape } from './probe/shapes.ts';
import type { RatingsFacts, RatingsOptions } from './load/rating-options.ts';
import { leastOf, mostOf, sumOf } from './lists.ts';
import type { Step } from './tasks.ts';

export type LoadedRatings = Ratings & {
  readonly format: Format;
  /** Notes on changes to the ratings. */
  readonly notes: readonly string[];
  readonly warnings: readonly string[];
};

/** Number of users and items and the ids of the first ones. */
function extentOf(probes: readonly Probe[], pieces: readonly PlacedPiece[]) {
  const shapes = probes.flatMap(({ shape }) => (shape?.kind === 'mtx' ? [shape] : []));
  if (shapes.length > 0) {
    const users = Math.max(...shapes.map(({ rows }) => rows));
    const items = Math.max(...shapes.map(({ columns }) => columns));
    return { users, items, userBase: 1, itemBase: 1 };
  }
  const userBase = leastOf(pieces, ({ lowest }) => lowest);
  const itemBase = leastOf(pieces, ({ lowestItem }) => lowestItem);
  const users = mostOf(pieces, ({ highest }) => highest) - userBase + 1;
  const items = mostOf(pieces, ({ highestItem }) => highestItem) - itemBase + 1;
  return { users, items, userBase, itemBase };
}

function rebase(pieces: readonly PlacedPiece[], extent: Sided): Step[] {
  const { users, items, userBase, itemBase } = extent;
  return pieces.flatMap(({ rows: n, target, index }) => [
    { op: 'i32_rebase', n, base: userBase, count: users, x: target },
    { op: 'i32_rebase', n, base: itemBase, count: items, x: index },
  ]);
}

/** Reports ids that the training data does not have. */
async function unknownIds(
  session: Session,
  pieces: readonly PlacedPiece[],
  { like, values }: RatingsOptions,
): Promise<string[]> {
  if (like === undefined) return [];
  const steps = pieces.flatMap(({ rows: n, target, index }): Step[] => [
    { op: 'i32_count', n, a: -1, x: target },
    { op: 'i32_count', n, a: -1, x: index },
  ]);
  const counts = await session.steps(steps);
  const sum = (side: number) => counts.reduce((all, n, i) => all + (i % 2 === side ? n : 0), 0);
  const [users, items] = [sum(0), sum(1)];
  if (users === 0 && items === 0) return [];
  const what = values === 'ignored' ? 'pairs' : 'ratings';
  const unknown = `${what} have a user and ${items} an item that the training data does not have`;
  return [`${users} ${unknown}; the mean and the other one's bias stand in for them`];
}

type Sided = Pick<LoadedRatings, 'users' | 'items' | 'userBase' | 'itemBase'> &
  Pick<Ratings, 'userIds' | 'itemIds'>;

/** Combines blocks with the known users and items. */
async function finish(
  session: Session,
  read: {
    readonly probes: readonly Probe[];
    readonly parsed: Parsed;
    readonly sides: Sided;
    readonly left?: readonly string[];
  },
  options: RatingsOptions,
): Promise<LoadedRatings> {
  const { probes, parsed, sides, left = [] } = read;
  const { spill } = session;
  const { pieces, rows: count } = parsed;
  const [{ format, shape, path }] = probes as readonly [Probe];
  const minimum = leastOf(pieces, (piece) => piece.minimum);
  const notes = new Set(probes.flatMap((p) => (p.shape?.kind === 'ratings' ? p.shape.notes : [])));
  if (minimum >= timesFrom && shape?.kind === 'ratings') {
    notes.add(`${path}: ratings of ${minimum} and more look like times; --rating names a column`);
  }
  return {
    kind: 'ratings',
    format,
    count,
    ...sides,
    ...(shape?.kind === 'ratings' && { columns: namesOf(shape) }),
    mean: sumOf(pieces, ({ sum }) => sum) / count,
    minimum,
    maximum: mostOf(pieces, ({ maximum }) => maximum),
    blocks: pieces.map(({ rows, target: user, index: item, value, x: time }) => {
      return { count: rows, user, item, value, ...(time !== 0 && { time }) };
    }),
    ...(spill && { spill: { ...completed(spill), arrayBytes: spill.arrayBytes ?? 0 } }),
    notes: [],
    warnings: [...notes, ...left, ...(await unknownIds(session, pieces, options))],
  };
}

/** Columns by name, or by number. */
function namesOf({ names, columns }: RatingsShape): RatingNames {
  const { user, item, rating } = columns;
  const name = (column: number) => names[column] || String(column);
  return { user: name(user), item: name(item), ...(rating >= 0 && { rating: name(rating) }) };
}

/** Reads ids as integers; undefined if some ids are no integers, or if they are few for their span. */
async function loadIntegers(
  session: Session,
  probes: readonly Probe[],
  options: RatingsOptions,
): Promise<LoadedRatings | undefined> {
  const { like } = options;
  const isMtx = probes[0]?.format === 'mtx';
  const plans = probes.map((p) => (isMtx ? mtxTriples(p) : integerPlan(p, options)));
  const parsed = await parseFiles(session, plans).catch((error: unknown) => {
    // The reader of ids of any kind reports errors, if there are any.
    const isData = error instanceof SystemError && error.code === 'ERR_DATA';
    if (isMtx || !isData) throw error;
    return undefined;
  });
  if (parsed === undefined) return undefined;
  requireRows(parsed.rows, probes[0]?.path ?? '');
  const sides = like ?? extentOf(probes, parsed.pieces);
  const { users, items, userBase, itemBase } = sides;
  const span = Math.max(users, items);
  if (like === undefined && !isMtx && span > spanMax(parsed.rows)) return undefined;
  await session.steps(rebase(parsed.pieces, sides));
  return finish(session, { probes, parsed, sides: { users, items, userBase, itemBase } }, options);
}

/** Users or items of the training data, or of the table of ids. */
async function numberSide(
  session: Session,
  side: 'user' | 'item',
  read: { readonly table: number; readonly parsed: Parsed },
  like: RatingsFacts | undefined,
): Promise<Numbered> {
  const { pieces, rows } = read.parsed;
  const columns = pieces.map(({ rows: n, target, index }) => {
    return { n, at: side === 'user' ? target : index };
  });
  if (like === undefined) return numberIds(session, read.table, columns, rows);
  const known = {
    size: side === 'user' ? like.users : like.items,
    base: side === 'user' ? like.userBase : like.itemBase,
  };
  const texts = like[`${side}Ids`];
  if (texts !== undefined) return { ...known, texts };
  await useIntegers(session, read.table, columns, known);
  return known;
}

/** Ids of any kind. */
async function loadNamed(
  session: Session,
  probes: readonly Probe[],
  options: RatingsOptions & { readonly timed: boolean },
): Promise<LoadedRatings> {
  const { like } = options;
  const table = (size = 0, texts?: IdTexts) =>
    openTable(session, texts === undefined ? undefined : { size, texts });
  const users = await table(like?.users, like?.userIds);
  const items = await table(like?.items, like?.itemIds);
  const plans = await namedPlans(session, probes, { users, items }, options);
  const parsed = await parseFiles(session, plans);
  const left = leftOut(plans, parsed);
  requireRows(parsed.rows, probes[0]?.path ?? '');
  const user = await numberSide(session, 'user', { table: users, parsed }, like);
  const item = await numberSide(session, 'item', { table: items, parsed }, like);
  const sides = {
    users: user.size,
    userBase: user.base,
    items: item.size,
    itemBase: item.base,
    ...(user.texts !== undefined && { userIds: user.texts }),
    ...(item.texts !== undefined && { itemIds: item.texts }),
  };
  return finish(session, { probes, parsed, sides, left }, options);
}

/** Frees what an attempt has taken to read the files. */
function discard({ arena, spill }: Session, mark: number): void {
  arena.release(mark);
  if (spill !== undefined) freeBytes(spill);
}

async function readAll(
  session: Session,
  probes: readonly Probe[],
  options: RatingsOptions & { readonly timed: boolean },
): Promise<LoadedRatings> {
  const { like, timed } = options;
  const hasTexts = like?.userIds !== undefined || like?.itemIds !== undefined;
  if (!arePlain(probes) || hasTexts || timed) return loadNamed(session, probes, options);
  const mark = session.arena.mark();
  const integers = await loadIntegers(session, probes, options);
  if (integers !== undefined) return integers;
  discard(session, mark);
  return loadNamed(session, probes, options);
}

/**
 * Ratings, with a single rating for each pair if `repeated` is set. Files with several ratings of a pair are read
 * again, with times.
 */
async function load(
  session: Session,
  probes: readonly Probe[],
  options: RatingsOptions,
): Promise<LoadedRatings> {
  const { repeated: wanted } = options;
  if (wanted === undefined) return readAll(session, probes, { ...options, timed: false });
  const { arena, spill, control } = session;
  const hasTimes = probes.every(({ shape }) => shape?.kind === 'ratings' && shape.time >= 0);
  const mark = arena.mark();
  const readWith = async (timed: boolean, way: Way | undefined) => {
    const read = await readAll(session, probes, { ...options, timed });
    const before = arena.mark();
    const { users, items, blocks, spill: file, minimum } = read;
    const data = { users, items, blocks, minimum, ...(file && { spill: file }) };
    const found = await session.ask({ kind: 'pairs', control, data, way, room: spill?.room });
    arena.release(before);
    if (found === 'refused') return undefined;
    const { seen, merged } = found;
    if (merged === undefined || way === undefined) return { ...read, seen };
    const { repeated: _r, returned: _, ...ratings } = merged;
    requireRows(ratings.count, probes[0]?.path ?? '');
    return { ...read, ...ratings, seen, notes: mergedNotes(merged, way) };
  };
  if (wanted === 'latest' && hasTimes) {
    const read = await readWith(false, undefined);
    if (read !== undefined) return read;
    discard(session, mark);
  }
  const way = wanted === 'sum' ? 'sum' : hasTimes ? 'latest' : 'mean';
  const read = await readWith(way === 'latest', way);
  assert(read !== undefined, 'there is a way to merge');
  return read;
}

/**
 * Loads ratings into the arena.
 *
 *     const train = await loadRatings(['ratings.csv'], {}, { arena, pool });
 *     const test = await loadRatings(['test.csv'], { like: train }, { arena, pool });
 *
 * Lines are `user item rating`, or have their columns' names above them; other columns are skipped.
 * Ids are any texts. Small integers keep their order, the smallest is index 0; others are numbered
 * as they come. Files follow one another. With `host.world` all its hosts call this at once.
 * @throws ERR_DATA `file:line:column: rule; found "text"` for the first violation in file order,
 *   ERR_CONFIG for a format that has no ratings, and for columns that may be several things,
 *   ERR_LIMIT when the memory is full, ERR_ABORTED.
 */
export async function loadRatings(
  paths: readonly string[],
  options: RatingsOptions,
  host: Host,
): Promise<LoadedRatings> {
  const { delimiter, header, columns: roles, like, repeated, unknown } = options;
  // The format csv means a table, which ratings are by default.
  const format = options.format === 'csv' ? 'ratings' : options.format;
  if (format !== undefined) requireFormat(format, ['ratings', 'mtx'], 'ratings');
  const ask = {
    purpose: 'ratings' as const,
    format,
    delimiter,
    header,
    roles,
    unknown,
    counts: repeated === 'sum',
    usual: like?.columns,
  };
  return withSession(host, options, async (session) => {
    const probes = await probeFiles(session, paths, ask);
    requireFormat(probes[0].format, ['ratings', 'mtx'], 'ratings');
    session.expect(probes.reduce((sum, probe) => sum + probe.bytes, 0));
    const areEvents = options.values === 'optional' && probes.every(isOfPairs);
    const housed = await houseRatings(session, probes, { ...options, areEvents });
    if (!areEvents) return load(housed, probes, options);
    return { ...(await load(housed, probes, { ...options, repeated: 'sum' })), areEvents };
  });
}
