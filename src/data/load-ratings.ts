// Ratings from files: triples `user item rating`, or a Matrix Market coordinate matrix. Every host reads all ratings:
// a host can tell which ratings it needs only after counting the ratings of each user and item.
import type { RatingNames, Ratings } from '../engine/dataset/dataset.ts';
import { leastOf, mostOf, sumOf } from '../base/lists.ts';
import { extendRatings } from './load/extend-ids.ts';
import { probeFiles, requireFormat, requireRows } from './load/files.ts';
import { houseRows, isDecided } from './load/housing.ts';
import { entriesOf } from './load/ids.ts';
import { readIntegers, readNamed, spanOf, unknownIdWarnings } from './load/rating-ids.ts';
import type { RatingsOptions } from './load/rating-options.ts';
import {
  haveIntegers,
  integerPlan,
  isOfPairs,
  namedPlans,
  type Side,
} from './load/rating-plans.ts';
import { withSession, type Host, type Session } from './load/session.ts';
import { completed } from './load/shares.ts';
import { mergedNotes, type Way } from './pairs.ts';
import { spanMax } from './probe/ratings.ts';
import { timesFrom } from './probe/roles.ts';
import type { Format, RatingsShape, Probes } from './probe/shapes.ts';
import { freeBytes } from '../engine/dataset/spill/places.ts';

export type LoadedRatings = Ratings & {
  readonly format: Format;
  /** Notes on changes to the ratings. */
  readonly notes: readonly string[];
  readonly warnings: readonly string[];
};

/** The names of the columns of users, items and ratings; their numbers if they have none. */
function columnNames({ names, columns: { user, item, rating } }: RatingsShape): RatingNames {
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
  const { parsed, skipped, user, item } =
    integers ?? (await readNamed(session, probes, options, timed));
  const { pieces, rows: count } = parsed;
  const [{ format, shape, path }] = probes;
  const minimum = leastOf(pieces, (piece) => piece.minimum);
  const warnings = new Set(
    probes.flatMap((p) => (p.shape?.kind === 'ratings' ? p.shape.notes : [])),
  );
  if (minimum >= timesFrom && shape?.kind === 'ratings') {
    warnings.add(
      `${path}: ratings of ${minimum} and more look like times; --rating names a column`,
    );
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
    ...(shape?.kind === 'ratings' && { columns: columnNames(shape) }),
    mean: sumOf(pieces, ({ sum }) => sum) / count,
    minimum,
    maximum: mostOf(pieces, ({ maximum }) => maximum),
    blocks: pieces.map(({ rows, target, index, value, x: time }) => {
      return { count: rows, user: target, item: index, value, ...(time !== 0 && { time }) };
    }),
    ...(spill && { spill: { ...completed(spill), arrayBytes: spill.arrayBytes ?? 0 } }),
    notes: [],
    warnings: [...warnings, ...skipped, ...(await unknownIdWarnings(session, parsed, options))],
  };
}

/**
 * Reads ratings, and merges repeated (user, item) pairs by `way`. If `way` is undefined and a pair repeats, the files
 * are read again with their times, and the latest rating counts.
 */
async function readMerged(
  session: Session,
  probes: Probes,
  options: RatingsOptions,
  way?: Way,
): Promise<LoadedRatings> {
  const { arena, spill, control } = session;
  const beforeReading = arena.mark();
  const data = await readAll(session, probes, options, way === 'latest');
  const beforeMerging = arena.mark();
  const paired = await session.ask({ kind: 'pairs', control, data, way, room: spill?.room });
  arena.release(beforeMerging);
  if (paired === 'refused') {
    discard(session, beforeReading);
    return readMerged(session, probes, options, 'latest');
  }
  const { seen, merged } = paired;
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
      // If the range of the ids is too wide, they are numbered like texts, and their count is not known yet.
      const { size } = spanOf(pieces, side);
      return size > 0 && size <= spanMax(count) ? size : 1;
    };
    const unmeasured = { userBase: 0, itemBase: 0, mean: 0, minimum: 0, maximum: 0 };
    const sides = { users: sizeOf('user'), items: sizeOf('item') };
    return { kind: 'ratings', count, ...sides, ...unmeasured, areEvents };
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
  const { like, extend } = options;
  if (like === undefined || extend !== true) return readFiles(paths, options, host, like?.columns);
  const batch = await readFiles(paths, { ...options, like: undefined }, host, like.columns);
  return extendRatings(host.arena, batch, like);
}

/** `usual`: the columns that the training data was read from. */
async function readFiles(
  paths: readonly string[],
  options: RatingsOptions,
  host: Host,
  usual: RatingNames | undefined,
): Promise<LoadedRatings> {
  const { delimiter, header, columns: roles, repeated, unknown } = options;
  // Accept the format csv as an alias: ratings are read as a table by default.
  const format = options.format === 'csv' ? 'ratings' : options.format;
  if (format !== undefined) requireFormat(format, ['ratings', 'mtx'], 'ratings');
  const hints = { roles, unknown, counts: repeated === 'sum', usual };
  const ask = { purpose: 'ratings', format, delimiter, header, ...hints } as const;
  return withSession(host, options, async (session) => {
    const probes = await probeFiles(session, paths, ask);
    requireFormat(probes[0].format, ['ratings', 'mtx'], 'ratings');
    session.expect(sumOf(probes, ({ bytes }) => bytes));
    // Lines without a rating are events: the rating of a pair is its number of lines.
    const areEvents = options.values === 'optional' && probes.every(isOfPairs);
    const housed = await houseRatings(session, probes, options, areEvents);
    if (areEvents) return { ...(await readMerged(housed, probes, options, 'sum')), areEvents };
    if (repeated === undefined) return readAll(housed, probes, options);
    if (repeated === 'sum') return readMerged(housed, probes, options, 'sum');
    const hasTimes = probes.every(({ shape }) => shape?.kind === 'ratings' && shape.time >= 0);
    return readMerged(housed, probes, options, hasTimes ? undefined : 'mean');
  });
}
