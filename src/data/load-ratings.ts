// Ratings from files: triples `user item rating`, or a Matrix Market coordinate matrix. On several hosts, each parses
// and keeps a share of the blocks, unless the option `whole` is set. Ids and statistics are the same on all hosts.
import type { RatingNames, Ratings } from '../engine/dataset/dataset.ts';
import { SystemError } from '../base/errors.ts';
import { pushAll, sumBy } from '../base/lists.ts';
import { fitRatingOffset } from './preprocessing.ts';
import { countRatings, extendRatings } from './load/extend-ids.ts';
import { probeFiles, requireFormat, requireRows } from './load/files.ts';
import { applySpillPolicy, maySpill } from './load/spill-policy.ts';
import type { PreviewedSize, SizePreview } from './load/size-preview.ts';
import { countIdEntries } from './load/ids.ts';
import {
  readIntegerIds,
  readTextIds,
  sampleRatings,
  computeIdRange,
  unknownIdWarnings,
} from './load/rating-ids.ts';
import { convertTimes, surveyTimes } from './load/rating-times.ts';
import type { RatingsOptions } from './load/rating-options.ts';
import {
  hasIntegerIds,
  createIntegerIdPlan,
  isPairsFile,
  createTextIdPlans,
  type Side,
} from './load/rating-plans.ts';
import {
  isSharded,
  gatherShards,
  withSession,
  type LoadHost,
  type Session,
} from './load/session.ts';
import { mergeShardedPairs } from './load/sharded-pairs.ts';
import { checkLoadedRows, describeSpillFile } from './load/shares.ts';
import { describeMerge, type MergeMode } from './merge-pairs.ts';
import { maxIdSpan } from './probe/id-span.ts';
import { MIN_TIMESTAMP } from './probe/roles.ts';
import type { Format, RatingsShape, Probes } from './probe/shapes.ts';
import { resetSpillFile } from '../engine/dataset/spill/locations.ts';
import { skipRows, type RowCounts } from '../base/row-counts.ts';
import { dedupeMessages, msg, type Message } from '../base/message.ts';
import { listTidyNotes } from './tidy/findings.ts';

export { countRatings };
export { chooseTimeConversion, DAY_MS } from './load/rating-times.ts';
export { readIdList } from './load/id-list.ts';
export { findRoleCandidates, isOpinionName } from './probe/roles.ts';

export type LoadedRatings = Ratings & {
  readonly format: Format;
  readonly rowCounts: RowCounts;
  /** Notes on changes to the ratings. */
  readonly notes: readonly string[];
  readonly warnings: readonly Message[];
};

/** The names of the columns of users, items and ratings; their numbers if they have none. */
function columnNames(shape: RatingsShape): RatingNames {
  const {
    names,
    columns: { user, item, rating },
    time,
    namedTime,
  } = shape;
  const name = (column: number) => names[column] || String(column);
  return {
    user: name(user),
    item: name(item),
    ...(rating >= 0 && { rating: name(rating) }),
    ...(namedTime && { time: name(time) }),
  };
}

/** Frees the memory and the spill space of an abandoned attempt to read the files. */
function discard({ arena, spill }: Session, mark: number): void {
  arena.release(mark);
  if (spill !== undefined) resetSpillFile(spill);
}

/** True if the ratings keep their times: those of --time, or those of the model that they update. */
const keepsTimes = (probes: Probes, { columns, extend }: RatingsOptions) =>
  (columns?.time !== undefined || extend === true) &&
  probes.every(({ shape }) => shape?.kind === 'ratings' && shape.namedTime !== undefined);

/** All ratings of the files. `timed`: with their times. */
async function parseAll(
  session: Session,
  probes: Probes,
  options: RatingsOptions,
  timed = false,
): Promise<LoadedRatings> {
  const { arena, spill } = session;
  const mark = arena.mark();
  const { labelOffset = 0 } = options;
  // Only the parser of text ids reads times and subtracts an offset.
  const mayBeIntegers = !timed && labelOffset === 0 && hasIntegerIds(probes, options);
  const integers = mayBeIntegers ? await readIntegerIds(session, probes, options) : undefined;
  if (integers === undefined) discard(session, mark);
  const { parsed, skipped, user, item } =
    integers ?? (await readTextIds(session, probes, options, timed));
  const { pieces, rows: count } = parsed;
  const [{ format, shape, path }] = probes;
  const { minimum, maximum } = parsed.extent;
  // Added block by block, as on a single host.
  const sums = await gatherShards(
    session,
    pieces.map(({ sum }) => sum),
  );
  const warnings = dedupeMessages([
    ...listTidyNotes(probes, parsed.rowCounts.skipped),
    ...probes.flatMap((p) => (p.shape?.kind === 'ratings' ? p.shape.notes : [])),
  ]);
  if (minimum + labelOffset >= MIN_TIMESTAMP && shape?.kind === 'ratings') {
    const doubt = msg`${path}: ratings of ${minimum + labelOffset} and above look like timestamps; choose the column with --rating`;
    const isGuessed =
      shape.names.length === 0 &&
      options.columns?.rating === undefined &&
      options.like === undefined;
    if (isGuessed && !session.given.has(path))
      throw new SystemError('ERR_DATA', msg`${doubt}, or add a header such as user,item,timestamp`);
    warnings.push(doubt);
  }
  const data: Omit<LoadedRatings, 'warnings'> = {
    kind: 'ratings',
    format,
    count,
    rowCounts: parsed.rowCounts,
    users: user.size,
    userBase: user.base,
    items: item.size,
    itemBase: item.base,
    ...(user.texts && { userIds: user.texts }),
    ...(item.texts && { itemIds: item.texts }),
    ...(shape?.kind === 'ratings' && { columns: columnNames(shape) }),
    ...(labelOffset !== 0 && { labelOffset }),
    mean: sumBy(sums.flat()) / count,
    minimum,
    maximum,
    blocks: pieces
      .filter(({ isStored }) => isStored)
      .map(({ rows, target, index, value, x: time }) => {
        return { count: rows, user: target, item: index, value, ...(time !== 0 && { time }) };
      }),
    ...(spill && { spill: { ...describeSpillFile(spill), arrayBytes: spill.arrayBytes ?? 0 } }),
    notes: [],
  };
  return {
    ...data,
    warnings: [...warnings, ...skipped, ...(await unknownIdWarnings(session, data, options))],
  };
}

/** `parseAll` with converted times, if they are kept. Dates such as 04/03/2001 are read in the order that fits more of them. */
async function readAll(
  session: Session,
  probes: Probes,
  options: RatingsOptions,
  timed = false,
): Promise<LoadedRatings> {
  if (!keepsTimes(probes, options)) return parseAll(session, probes, options, timed);
  const [mark, { path }] = [session.arena.mark(), probes[0]];
  const isAmbiguous =
    options.dayFirst === undefined &&
    probes.some(({ shape }) => shape?.kind === 'ratings' && shape.namedTime?.isAmbiguous);
  const read = async (dayFirst: boolean) => {
    discard(session, mark);
    const data = await parseAll(session, probes, { ...options, dayFirst }, true);
    return { data, times: await surveyTimes(session, data, isAmbiguous) };
  };
  let { data, times } = await read(options.dayFirst ?? true);
  if (isAmbiguous && times.missing > 0) {
    const { missing } = times;
    ({ data, times } = await read(false));
    if (times.missing >= missing) ({ data, times } = await read(true));
  }
  const warnings = [...data.warnings, ...convertTimes(session, data, { ...times, path })];
  if (isAmbiguous && !times.hasLateDay)
    warnings.push(
      msg`${path}: the times are read as day, month, year; override with --no-day-first`,
    );
  return { ...data, hasTimes: true, warnings };
}

/**
 * Reads ratings, and merges repeated (user, item) pairs by `mergeMode`. If `mergeMode` is undefined and a pair repeats, the files
 * are read again with their times, and the latest rating counts.
 */
async function readMerged(
  session: Session,
  probes: Probes,
  options: RatingsOptions,
  mergeMode?: MergeMode,
): Promise<LoadedRatings> {
  const { arena, spill, control } = session;
  const beforeReading = arena.mark();
  const data = await readAll(session, probes, options, mergeMode === 'latest');
  // Each event keeps its time, so the model adds up those of a pair.
  if (data.hasTimes && mergeMode === 'sum') return data;
  const beforeMerging = arena.mark();
  const task = {
    kind: 'pairs',
    control,
    data,
    mode: mergeMode,
    capacity: spill?.budgetBytes,
  } as const;
  const paired = isSharded(session)
    ? await mergeShardedPairs(session, data, mergeMode)
    : await session.ask(task);
  arena.release(beforeMerging);
  if (paired === 'refused') {
    discard(session, beforeReading);
    return readMerged(session, probes, options, 'latest');
  }
  const { seen, merged } = paired;
  if (merged === undefined || mergeMode === undefined) return { ...data, seen };
  const { repeated, returned, ...ratings } = merged;
  if (!data.hasTimes) ratings.blocks = ratings.blocks.map(({ time: _, ...block }) => block);
  const rowCounts = skipRows(data.rowCounts, { mergedPair: repeated, returnedPurchase: returned });
  requireRows(ratings.count, probes[0].path, rowCounts);
  return { ...data, ...ratings, seen, rowCounts, notes: describeMerge(merged, mergeMode) };
}

/** The fields of a size estimate that no sample gives. */
const unmeasured = {
  kind: 'ratings',
  userBase: 0,
  itemBase: 0,
  mean: 0,
  minimum: 0,
  maximum: 0,
} as const;

/**
 * Returns the session to read the ratings in: one that spills to a file, if `spillPolicy` asks for it. The numbers of
 * ratings, users and items are estimated from a few chunks.
 */
async function planRatingSpill(
  session: Session,
  probes: Probes,
  options: RatingsOptions,
  areEvents: boolean,
) {
  if (!maySpill(probes, options.spillPolicy)) return session;
  const mark = session.arena.mark();
  const named =
    !hasIntegerIds(probes, options) && (await createTextIdPlans(session, probes, options, false));
  const plans = named ? named.plans : probes.map((probe) => createIntegerIdPlan(probe, options));
  const loadSession = await applySpillPolicy(
    session,
    plans,
    options.spillPolicy,
    ({ extent, rows: count }) => {
      const estimateIdCount = (side: Side) => {
        if (named) return countIdEntries(session, named.tables[side]);
        // If the range of the ids is too wide, they are numbered like texts, and their count is not known yet.
        const { size } = computeIdRange(extent, side);
        return size > 0 && size <= maxIdSpan(count) ? size : 1;
      };
      const sides = { users: estimateIdCount('user'), items: estimateIdCount('item') };
      return { ...unmeasured, count, ...sides, areEvents, hasTimes: keepsTimes(probes, options) };
    },
  );
  session.arena.release(mark);
  return loadSession;
}

/** A warm start keeps the users and items of its model. */
function previewWithSavedIds(
  preview: SizePreview,
  saved: Pick<Ratings, 'users' | 'items'>,
): SizePreview {
  const addSaved = (size: PreviewedSize): PreviewedSize =>
    size.kind === 'ratings'
      ? {
          ...size,
          users: Math.max(size.users, saved.users),
          items: Math.max(size.items, saved.items),
        }
      : size;
  return (estimates) => preview(estimates.map(addSaved));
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
  host: LoadHost,
): Promise<LoadedRatings> {
  const { like, extend } = options;
  if (like === undefined) return readFiles(paths, options, host, undefined);
  const legacyTypes = like.legacyTypes ?? options.legacyTypes;
  const shifted = { ...options, legacyTypes, labelOffset: like.labelOffset ?? 0 };
  if (extend !== true) return readFiles(paths, shifted, host, like.columns);
  const preview = options.preview && previewWithSavedIds(options.preview, like);
  const batch = await readFiles(
    paths,
    { ...shifted, like: undefined, preview },
    host,
    like.columns,
  );
  return extendRatings(host.arena, batch, like, await countRatings(host, batch));
}

/** Reads the ratings, and merges repeated pairs as the options say. */
async function readProbed(
  session: Session,
  probes: Probes,
  options: RatingsOptions,
): Promise<LoadedRatings> {
  const { repeated } = options;
  // Lines without a rating are events: the rating of a pair is its number of lines.
  const areEvents = options.values === 'optional' && probes.every(isPairsFile);
  const sizes = options.preview && (await sampleRatings(session, probes, options));
  if (sizes)
    await options.preview?.([
      { ...unmeasured, ...sizes, areEvents, hasTimes: keepsTimes(probes, options) },
    ]);
  const loadSession = await planRatingSpill(session, probes, options, areEvents);
  // Pairs with ids that a model lacks cannot be merged.
  if (areEvents && (options.keepsEvents === true || options.like !== undefined))
    return { ...(await readAll(loadSession, probes, options)), areEvents };
  if (areEvents) return { ...(await readMerged(loadSession, probes, options, 'sum')), areEvents };
  if (repeated === undefined) return readAll(loadSession, probes, options);
  if (repeated === 'sum') return readMerged(loadSession, probes, options, 'sum');
  const hasTimes = probes.every(({ shape }) => shape?.kind === 'ratings' && shape.time >= 0);
  const mergeMode = hasTimes ? undefined : 'mean';
  const mark = session.arena.mark();
  const data = await readMerged(loadSession, probes, options, mergeMode);
  const mayShift =
    (options.labelOffset ?? options.needsOrigin) === undefined && data.format !== 'mtx';
  const labelOffset = mayShift ? fitRatingOffset(data) : undefined;
  if (labelOffset === undefined) return data;
  discard(loadSession, mark);
  return readMerged(loadSession, probes, { ...options, labelOffset }, mergeMode);
}

/** `trainedColumns`: the columns that the training data was read from. */
async function readFiles(
  paths: readonly string[],
  options: RatingsOptions,
  host: LoadHost,
  trainedColumns: RatingNames | undefined,
): Promise<LoadedRatings> {
  const {
    delimiter,
    header,
    columns: roles,
    repeated,
    unknown,
    legacyTypes,
    keepsEvents,
  } = options;
  // Accept the format csv as an alias: ratings are read as a table by default.
  const format = options.format === 'csv' ? 'ratings' : options.format;
  if (format !== undefined) requireFormat(format, ['ratings', 'mtx'], 'ratings');
  const hints = { roles, unknown, counts: repeated === 'sum', usual: trainedColumns, keepsEvents };
  const request = { purpose: 'ratings', format, delimiter, header, legacyTypes, ...hints } as const;
  return withSession(host, options, async (session) => {
    const probes = await probeFiles(session, paths, request);
    requireFormat(probes[0].format, ['ratings', 'mtx'], 'ratings');
    if (roles?.time !== undefined && !keepsTimes(probes, options))
      throw new SystemError(
        'ERR_CONFIG',
        msg`--time needs a table with one event per line, but ${probes[0].path} has no column of times`,
      );
    session.setTotalBytes(sumBy(probes, ({ bytes }) => bytes));
    const ratings = {
      ...(await readProbed(session, probes, options)),
      ...(legacyTypes && { legacyTypes }),
    };
    checkLoadedRows(
      session,
      paths[0]!,
      ratings.rowCounts,
      sumBy(ratings.blocks, ({ count }) => count),
    );
    if (!isSharded(session)) return ratings;
    const countsByHost: (readonly number[])[] = [];
    const counts = ratings.blocks.map(({ count }) => count);
    session.gatherAtEnd(counts, (all) => pushAll(countsByHost, all));
    return { ...ratings, countsByHost };
  });
}
