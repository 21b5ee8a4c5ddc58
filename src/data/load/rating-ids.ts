// Parses files of ratings, and turns the ids of users and items into indices from 0. Integer ids in a narrow range are
// shifted; other ids are numbered by a hash table (ids.ts).
import { promisify } from 'node:util';
import { inflate } from 'node:zlib';
import { allReduceBits } from '../../base/collective.ts';
import type { Ratings } from '../../engine/dataset/dataset.ts';
import { allocateRatingReader } from '../../engine/dataset/rows/rating-reader.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { toFault } from '../../base/errors.ts';
import { withCode, type Message } from '../../base/message.ts';
import { maxBy, sumBy } from '../../base/lists.ts';
import { maxIdSpan } from '../probe/id-span.ts';
import type { Probes } from '../probe/shapes.ts';
import type { ParsedBlock } from '../tasks.ts';
import { sampleJointly } from './chunk-sample.ts';
import type { Extent } from './parse-totals.ts';
import { parseFiles, requireRows, type ParsedFiles } from './files.ts';
import type { FilePlan } from './parse-tasks.ts';
import { assignIdIndices, remapToIntegers, type IdMapping, type IdColumn } from './ids.ts';
import type { RatingsOptions } from './rating-options.ts';
import {
  createIntegerIdPlan,
  createTextIdPlans,
  reportSkippedLines,
  selectIdMapping,
  type Side,
} from './rating-plans.ts';
import { isSharded, gatherShards, type Session } from './session.ts';

/** Parses this host's share of the files, or all of them if every host holds all ratings. */
const parseRatings = (session: Session, plans: readonly FilePlan[]) =>
  parseFiles(session, plans, isSharded(session) ? 'shared' : 'whole');

/** The user or item column of every block of this host. */
const listIdColumns = (pieces: readonly ParsedBlock[], side: Side): IdColumn[] =>
  pieces
    .filter(({ isStored }) => isStored)
    .map(({ rows: n, target, index }) => ({ n, at: side === 'user' ? target : index }));

/** The span of integer ids, from the smallest to the largest. */
export function computeIdRange(extent: Extent, side: Side): IdMapping {
  const base = side === 'user' ? extent.lowest : extent.lowestItem;
  const last = side === 'user' ? extent.highest : extent.highestItem;
  return { base, size: last - base + 1 };
}

/** Parsed ratings, whose ids are numbered. `skipped`: warnings about lines that were left out. */
type IndexedRatings = Readonly<Record<Side, IdMapping>> & {
  readonly parsed: ParsedFiles;
  readonly skipped: readonly Message[];
};

/** Reads ids as integers; undefined if some ids are not integers, or if they are too sparse in their range. */
export async function readIntegerIds(
  session: Session,
  probes: Probes,
  options: RatingsOptions,
): Promise<IndexedRatings | undefined> {
  const { like } = options;
  const matrices = probes.flatMap(({ shape }) => (shape?.kind === 'mtx' ? [shape] : []));
  const plans = probes.map((probe) => createIntegerIdPlan(probe, options));
  // An earlier fault of another host must arrive here: below it would be taken for an error in the ids.
  await gatherShards(session, null);
  const parsed = await parseRatings(session, plans).catch((error: unknown) => {
    // On a data error, fall back to `readTextIds`. It accepts any id, and reports the error if it is a real one.
    if (matrices.length > 0 || toFault(error).code !== 'ERR_DATA') throw error;
  });
  if (parsed === undefined) return undefined;
  const { pieces, rows } = parsed;
  requireRows(rows, probes[0].path);
  const resolveSide = (side: Side): IdMapping => {
    if (like !== undefined) return selectIdMapping(like, side);
    if (matrices.length === 0) return computeIdRange(parsed.extent, side);
    return { base: 1, size: maxBy(matrices, (one) => (side === 'user' ? one.rows : one.columns)) };
  };
  const read = { user: resolveSide('user'), item: resolveSide('item'), parsed, skipped: [] };
  const isSparse = Math.max(read.user.size, read.item.size) > maxIdSpan(rows);
  if (isSparse && like === undefined && matrices.length === 0) return undefined;
  for (const side of ['user', 'item'] as const) {
    const step = { op: 'i32_rebase', base: read[side].base, count: read[side].size } as const;
    await session.steps(listIdColumns(pieces, side).map(({ n, at }) => ({ ...step, n, x: at })));
  }
  return read;
}

/** Reads ids of any kind, and maps them to indices: the training data's with `like`, else new ones. */
export async function readTextIds(
  session: Session,
  probes: Probes,
  options: RatingsOptions,
  timed: boolean,
): Promise<IndexedRatings> {
  const { plans, tables } = await createTextIdPlans(session, probes, options, timed);
  const parsed = await parseRatings(session, plans);
  const skipped = await reportSkippedLines(session, plans, parsed);
  requireRows(parsed.rows, probes[0].path, parsed.rowCounts);
  const indexSide = async (side: Side) => {
    const ids = listIdColumns(parsed.pieces, side);
    if (options.like === undefined) return assignIdIndices(session, tables[side], ids, parsed.rows);
    const known = selectIdMapping(options.like, side);
    if (known.texts === undefined) await remapToIntegers(session, tables[side], ids, known);
    return known;
  };
  return { parsed, skipped, user: await indexSide('user'), item: await indexSide('item') };
}

/**
 * Estimates the ratings from a sample of all hosts, and counts its users and items: the span of integer ids, or else those
 * that occur. Undefined if the sample is invalid.
 */
export async function sampleRatings(session: Session, probes: Probes, options: RatingsOptions) {
  const mark = session.arena.mark();
  const { plans, tables } = await createTextIdPlans(session, probes, options, false);
  const sample = await sampleJointly(session, plans, { keepsBlocks: true });
  const countIds = async (side: Side, { blocks, rows }: NonNullable<typeof sample>) =>
    (await assignIdIndices(session, tables[side], listIdColumns(blocks, side), rows)).size;
  const sizes = sample && {
    count: sample.rows,
    users: await countIds('user', sample),
    items: await countIds('item', sample),
  };
  session.arena.release(mark);
  return sizes;
}

/** Not 0 for each id of the training data that has ratings. Undefined if all have, as texts do, or if that is not known. */
async function markRated(session: Session, { like, training }: RatingsOptions, side: Side) {
  const { arena, world, comm } = session;
  if (like![`${side}Ids`] !== undefined) return undefined;
  const packed = side === 'user' ? like!.userRated : like!.itemRatings;
  if (packed !== undefined) {
    const bytes = await promisify(inflate)(Buffer.from(packed, 'base64')).catch(() => undefined);
    return side === 'user' ? bytes : bytes && new Int32Array(new Uint8Array(bytes).buffer);
  }
  if (training === undefined || training.seen?.[`${side}s`] === training[`${side}s`])
    return undefined;
  const marks = new Uint8Array(training[`${side}s`]);
  forEachId(arena, training, side, (id) => (marks[id] = 1));
  if (training.countsByHost !== undefined) await allReduceBits(world, comm, marks);
  return marks;
}

function forEachId(arena: Arena, data: Ratings, side: Side, visit: (id: number) => void): void {
  const mark = arena.mark();
  const reader = allocateRatingReader(arena, data);
  for (const block of data.blocks) {
    const at = reader.read(block, [side])[side] / 4;
    for (let k = 0; k < block.count; k++) visit(arena.i32[at + k]!);
  }
  arena.release(mark);
}

/** A warning about ids that the training data does not have. An integer between its ids has a row, but may be one. */
export async function unknownIdWarnings(session: Session, data: Ratings, options: RatingsOptions) {
  const { like, values } = options;
  if (like === undefined) return [];
  const own = { user: 0, item: 0 };
  for (const side of ['user', 'item'] as const) {
    const rated = await markRated(session, options, side);
    forEachId(
      session.arena,
      data,
      side,
      (id) => (own[side] += Number(id < 0 || rated?.[id] === 0)),
    );
  }
  const hosts = await gatherShards(session, own);
  const [users, items] = [sumBy(hosts, ({ user }) => user), sumBy(hosts, ({ item }) => item)];
  if (users === 0 && items === 0) return [];
  const what = values === 'ignored' ? 'pairs' : 'ratings';
  const unknown = `${what} have a user and ${items} an item not in the training set`;
  return [
    withCode('UNKNOWN_CATEGORY', `${users} ${unknown}; the model has learnt nothing about those`),
  ];
}
