// Ratings from files: triples `user item rating`, or a Matrix Market coordinate matrix. Every host reads all ratings:
// the number of ratings of each user and item decides which ones a host needs.
import { toFault } from '../base/errors.ts';
import type { RatingNames, Ratings } from './dataset.ts';
import { parseFiles, probeFiles, requireFormat, requireRows, type Parsed } from './load/files.ts';
import { numberIds, useIntegers, entriesOf, type Numbered, type IdColumn } from './load/ids.ts';
import {
  integerPlan,
  isOfPairs,
  namedPlans,
  leftOut,
  haveIntegers,
  sideIn,
  type Side,
} from './load/rating-plans.ts';
import { withSession, type Host, type Session } from './load/session.ts';
import { completed } from './load/shares.ts';
import { mergedNotes, type Way } from './pairs.ts';
import { spanMax } from './probe/ratings.ts';
import { freeBytes } from './spill/places.ts';
import { timesFrom } from './probe/roles.ts';
import type { Format, RatingsShape, Probes } from './probe/shapes.ts';
import type { RatingsOptions } from './load/rating-options.ts';
import { leastOf, mostOf, sumOf } from './lists.ts';
import type { Piece } from './tasks.ts';
import { houseRows, isDecided } from './load/housing.ts';

export type LoadedRatings = Ratings & {
  readonly format: Format;
  /** Notes on changes to the ratings. */
  readonly notes: readonly string[];
  readonly warnings: readonly string[];
};

/** The ids of one side in all blocks. */
const idsIn = (pieces: readonly Piece[], side: Side): IdColumn[] =>
  pieces.map(({ rows: n, target, index }) => ({ n, at: side === 'user' ? target : index }));

/** The span of integer ids, from the smallest to the largest. */
function spanOf(pieces: readonly Piece[], side: Side): Numbered {
  const base = leastOf(pieces, (piece) => (side === 'user' ? piece.lowest : piece.lowestItem));
  const last = mostOf(pieces, (piece) => (side === 'user' ? piece.highest : piece.highestItem));
  return { base, size: last - base + 1 };
}

/** Parsed ratings, whose ids are numbered. `left`: warnings about lines that were left out. */
type Read = Readonly<Record<Side, Numbered>> & {
  readonly parsed: Parsed;
  readonly left: readonly string[];
};

/** Reads ids as integers; undefined if some ids are not integers, or if they are too sparse in their range. */
async function readIntegers(
  session: Session,
  probes: Probes,
  options: RatingsOptions,
): Promise<Read | undefined> {
  const { like } = options;
  const matrices = probes.flatMap(({ shape }) => (shape?.kind === 'mtx' ? [shape] : []));
  const plans = probes.map((probe) => integerPlan(probe, options));
  const parsed = await parseFiles(session, plans).catch((error: unknown) => {
    // On a data error, fall back to `readNamed`. It accepts any id, and reports the error if it is a real one.
    if (matrices.length > 0 || toFault(error).code !== 'ERR_DATA') throw error;
  });
  if (parsed === undefined) return undefined;
  const { pieces, rows } = parsed;
  requireRows(rows, probes[0].path);
  const sideOf = (side: Side): Numbered => {
    if (like !== undefined) return sideIn(like, side);
    if (matrices.length === 0) return spanOf(pieces, side);
    return { base: 1, size: mostOf(matrices, (one) => (side === 'user' ? one.rows : one.columns)) };
  };
  const read = { user: sideOf('user'), item: sideOf('item'), parsed, left: [] };
  const isWide = Math.max(read.user.size, read.item.size) > spanMax(rows);
  if (isWide && like === undefined && matrices.length === 0) return undefined;
  for (const side of ['user', 'item'] as const) {
    const step = { op: 'i32_rebase', base: read[side].base, count: read[side].size } as const;
    await session.steps(idsIn(pieces, side).map(({ n, at }) => ({ ...step, n, x: at })));
  }
  return read;
}

/** Reads ids of any kind, and maps them to indices: the training data's with `like`, else new ones. */
async function readNamed(
  session: Session,
  probes: Probes,
  options: RatingsOptions,
  timed: boolean,
): Promise<Read> {
  const { plans, tables } = await namedPlans(session, probes, options, timed);
  const parsed = await parseFiles(session, plans);
  const left = leftOut(plans, parsed);
  requireRows(parsed.rows, probes[0].path);
  const numbered = async (side: Side) => {
    const ids = idsIn(parsed.pieces, side);
    if (options.like === undefined) return numberIds(session, tables[side], ids, parsed.rows);
    const known = sideIn(options.like, side);
    if (known.texts === undefined) await useIntegers(session, tables[side], ids, known);
    return known;
  };
  return { parsed, left, user: await numbered('user'), item: await numbered('item') };
}

/** Reports ids that the training data does not have. */
async function unknownIds(session: Session, { pieces }: Parsed, { like, values }: RatingsOptions) {
  if (like === undefined) return [];
  const count = async (side: Side) => {
    const ids = idsIn(pieces, side);
    return sumOf(
      await session.steps(ids.map(({ n, at }) => ({ op: 'i32_count', n, a: -1, x: at }))),
    );
  };
  const [users, items] = [await count('user'), await count('item')];
  if (users === 0 && items === 0) return [];
  const what = values === 'ignored' ? 'pairs' : 'ratings';
  const unknown = `${what} have a user and ${items} an item that the training data does not have`;
  return [`${users} ${unknown}; the mean and the other one's bias stand in for them`];
}

/** Columns by name, or by number. */
function namesOf({ names, columns: { user, item, rating } }: RatingsShape): RatingNames {
  const name = (column: number) => names[column] || String(column);
  return { user: name(user), item: name(item), ...(rating >= 0 && { rating: name(rating) }) };
}

/** Frees the memory and the spill space of an abandoned attempt to read the files. */
function discard({ arena, spill }: Session, mark: number): void {
  arena.release(mark);
  if (spill !== undefined) freeBytes(spill);
}

/** All ratings of the files. `timed`: with their times. */
async function readAll(
  session: Session,
  probes: Probes,
  options: RatingsOptions,
  timed = false,
): Promise<LoadedRatings> {
  const { arena, spill } = session;
  const mark = arena.mark();
  const mayBeIntegers = !timed && haveIntegers(probes, options);
  const integers = mayBeIntegers ? await readIntegers(session, probes, options) : undefined;
  if (integers === undefined) discard(session, mark);
  const { parsed, left, user, item } =
    integers ?? (await readNamed(session, probes, options, timed));
  const { pieces, rows: count } = parsed;
  const [{ format, shape, path }] = probes;
  const minimum = leastOf(pieces, (piece) => piece.minimum);
  const notes = new Set(probes.flatMap((p) => (p.shape?.kind === 'ratings' ? p.shape.notes : [])));
  if (minimum >= timesFrom && shape?.kind === 'ratings') {
    notes.add(`${path}: ratings of ${minimum} and more look like times; --rating names a column`);
  }
  return {
    kind: 'ratings',
    format,
    count,
    users: user.size,
    userBase: user.base,
    items: item.size,
    itemBase: item.base,
    ...(user.texts && { userIds: user.texts }),
    ...(item.texts && { itemIds: item.texts }),
    ...(shape?.kind === 'ratings' && { columns: namesOf(shape) }),
    mean: sumOf(pieces, ({ sum }) => sum) / count,
    minimum,
    maximum: mostOf(pieces, ({ maximum }) => maximum),
    blocks: pieces.map(({ rows, target, index, value, x: time }) => {
      return { count: rows, user: target, item: index, value, ...(time !== 0 && { time }) };
    }),
    ...(spill && { spill: { ...completed(spill), arrayBytes: spill.arrayBytes ?? 0 } }),
    notes: [],
    warnings: [...notes, ...left, ...(await unknownIds(session, parsed, options))],
  };
}

/**
 * Reads ratings, and merges repeated (user, item) pairs by `way`. If `way` is undefined and a pair repeats, the files
 * are read again with their times, and the latest rating counts.
 */
async function readPairs(
  session: Session,
  probes: Probes,
  options: RatingsOptions,
  way?: Way,
): Promise<LoadedRatings> {
  const { arena, spill, control } = session;
  const before = arena.mark();
  const data = await readAll(session, probes, options, way === 'latest');
  const mark = arena.mark();
  const found = await session.ask({ kind: 'pairs', control, data, way, room: spill?.room });
  arena.release(mark);
  if (found === 'refused') {
    discard(session, before);
    return readPairs(session, probes, options, 'latest');
  }
  const { seen, merged } = found;
  if (merged === undefined || way === undefined) return { ...data, seen };
  const { repeated: _r, returned: _, ...ratings } = merged;
  requireRows(ratings.count, probes[0].path);
  return { ...data, ...ratings, seen, notes: mergedNotes(merged, way) };
}

/**
 * Returns the session to read the ratings in: one that spills to a file, if `housing` asks for it. The numbers of
 * ratings, users and items are estimated from a few chunks.
 */
async function houseRatings(
  session: Session,
  probes: Probes,
  options: RatingsOptions,
  areEvents: boolean,
) {
  if (!isDecided(probes, options.housing)) return session;
  const mark = session.arena.mark();
  const named =
    !haveIntegers(probes, options) && (await namedPlans(session, probes, options, false));
  const plans = named ? named.plans : probes.map((probe) => integerPlan(probe, options));
  const housed = await houseRows(session, plans, options.housing, ({ pieces, rows: count }) => {
    const sizeOf = (side: Side) => {
      if (named) return entriesOf(session, named.tables[side]);
      // If their span is too large for integers, ids are numbered as texts, and their number is unknown.
      const { size } = spanOf(pieces, side);
      return size > 0 && size <= spanMax(count) ? size : 1;
    };
    const unknown = { userBase: 0, itemBase: 0, mean: 0, minimum: 0, maximum: 0 };
    const sides = { users: sizeOf('user'), items: sizeOf('item') };
    return { kind: 'ratings', count, ...sides, ...unknown, areEvents };
  });
  session.arena.release(mark);
  return housed;
}

/**
 * Loads ratings into the arena.
 *
 *     const train = await loadRatings(['ratings.csv'], {}, { arena, pool });
 *     const test = await loadRatings(['test.csv'], { like: train }, { arena, pool });
 *
 * Lines are `user item rating`, or a header names the columns. Other columns are skipped.
 * Ids are any texts. Small integers keep their order, and the smallest gets index 0. Other ids are numbered
 * in order of appearance. Files are concatenated. With `host.world`, all hosts call this at once.
 * @throws ERR_DATA `file:line:column: rule; found "text"` for the first violation in file order,
 *   ERR_CONFIG for a format that has no ratings, and for ambiguous columns,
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
  const hints = { roles, unknown, counts: repeated === 'sum', usual: like?.columns };
  const ask = { purpose: 'ratings', format, delimiter, header, ...hints } as const;
  return withSession(host, options, async (session) => {
    const probes = await probeFiles(session, paths, ask);
    requireFormat(probes[0].format, ['ratings', 'mtx'], 'ratings');
    session.expect(sumOf(probes, ({ bytes }) => bytes));
    const areEvents = options.values === 'optional' && probes.every(isOfPairs);
    const housed = await houseRatings(session, probes, options, areEvents);
    if (areEvents) return { ...(await readPairs(housed, probes, options, 'sum')), areEvents };
    if (repeated === undefined) return readAll(housed, probes, options);
    if (repeated === 'sum') return readPairs(housed, probes, options, 'sum');
    const hasTimes = probes.every(({ shape }) => shape?.kind === 'ratings' && shape.time >= 0);
    return readPairs(housed, probes, options, hasTimes ? undefined : 'mean');
  });
}
