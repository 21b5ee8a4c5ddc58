// Pairs of similar and of dissimilar rows. They are drawn according to the labels, or read from files with two
// zero-based row indices per line.
import { readFile } from 'node:fs/promises';
import { concatLists, pushAll } from '../../../base/lists.ts';
import { SystemError } from '../../../base/errors.ts';
import { decodeSettings } from '../../../base/text-decoder.ts';
import { createPrng, type Prng } from '../../../base/prng.ts';
import { collective } from '../../../base/collective.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';
import type { Pairs } from './program.ts';
import { cellCost, forEachInSteps, type Steps } from '../../../base/steps.ts';

function allocatePairs({ host }: Session, rows: ArrayLike<number>, choices = 1): Pairs {
  const at = host.arena.allocate(Math.max(16, rows.length * 4));
  host.arena.i32.set(rows, at / 4);
  return { at, count: rows.length / (1 + choices), choices };
}

/** Pairs of rows that are in the arena. */
export const asPairs = ({ byteOffset, length }: Int32Array): Pairs => ({
  at: byteOffset,
  count: length / 2,
  choices: 1,
});

/** Number of candidates for the second row of a pair; the candidate nearest to the first row is taken. */
const candidateCount = 20;

/** Row numbers by label; rows without a label are left out. */
function* groupRowsByLabel({ host }: Session, data: Samples): Steps<number[][]> {
  const groups = data.classes.map((): number[] => []);
  let row = 0;
  for (const { rows, target } of data.blocks)
    yield* forEachInSteps(rows, cellCost, (i) => {
      groups[host.arena.i32[target / 4 + i]!]?.push(row);
      row += 1;
    });
  return groups.filter((group) => group.length > 0);
}

const allowPairs = (groups: readonly number[][]) =>
  groups.length > 1 && groups.some((group) => group.length > 1);

/** True if the labels allow pairs of both kinds. */
export function* hasPairs(session: Session, data: Samples): Steps<boolean> {
  return allowPairs(yield* groupRowsByLabel(session, data));
}

const pickRandom = (prng: Prng, rows: readonly number[]) => rows[prng.below(rows.length)]!;

/**
 * The second row of a dissimilar pair is found by rejection sampling. For a class with more than this share of the
 * rows, that would take over 100 draws on average, so partners of its rows are drawn from the other classes only.
 */
const maxClassShare = 0.99;

/** Draws `count` same-class and `count` different-class pairs. @throws ERR_DATA if the labels allow no such pairs */
export function* drawPairs(
  session: Session,
  data: Samples,
  { count, randomState }: { readonly count: number; readonly randomState: number },
): Steps<{ readonly near: Pairs; readonly far: Pairs }> {
  const groups = yield* groupRowsByLabel(session, data);
  const multiRowGroups = groups.filter((group) => group.length > 1);
  if (!allowPairs(groups)) {
    const rule = 'dml needs pairs of rows from the same class and from different classes';
    throw new SystemError('ERR_DATA', `${rule}: the labels have ${groups.length} with rows`);
  }
  const prng = createPrng(randomState, 31);
  const rows = concatLists(groups);
  const repeated = concatLists(multiRowGroups);
  const groupByRow = new Int32Array(data.rows);
  groups.forEach((group, g) => group.forEach((row) => (groupByRow[row] = g)));
  yield;
  const dominantGroup = groups.findIndex(({ length }) => length > maxClassShare * rows.length);
  const minorityRows = rows.filter((row) => groupByRow[row] !== dominantGroup);
  const createList = () => new Int32Array(count * (1 + candidateCount));
  const [near, far] = [createList(), createList()];
  let at = 0;
  yield* forEachInSteps(count, cellCost * candidateCount, () => {
    const row = pickRandom(prng, repeated);
    const first = pickRandom(prng, rows);
    const [sameClassRows, firstGroup] = [groups[groupByRow[row]!]!, groupByRow[first]!];
    const others = firstGroup === dominantGroup ? minorityRows : rows;
    [near[at], far[at]] = [row, first];
    at += 1;
    for (const end = at + candidateCount; at < end; at++) {
      let [other, dissimilarRow] = [row, first];
      while (other === row) other = pickRandom(prng, sameClassRows);
      while (groupByRow[dissimilarRow] === firstGroup) dissimilarRow = pickRandom(prng, others);
      [near[at], far[at]] = [other, dissimilarRow];
    }
  });
  return {
    near: allocatePairs(session, near, candidateCount),
    far: allocatePairs(session, far, candidateCount),
  };
}

function parsePairs(path: string, text: string, rows: number): number[] {
  const indices: number[] = [];
  text.split(/\r?\n/).forEach((line, i) => {
    if (line.trim() === '') return;
    const pair = line.trim().split(/[\s,;]+/);
    const numbers = pair.map(Number);
    const isValid = numbers.every((row) => Number.isInteger(row) && row >= 0 && row < rows);
    if (pair.length !== 2 || !isValid) {
      const rule = `a line must have two row indices, 0 to ${rows - 1}`;
      throw new SystemError('ERR_DATA', `${path}:${i + 1}:1: ${rule}, got "${line.slice(0, 80)}"`);
    }
    pushAll(indices, numbers);
  });
  if (indices.length > 0) return indices;
  throw new SystemError('ERR_DATA', `${path}:1:1: expected at least one pair of rows, got none`);
}

/** Turns positions in the source into rows. It leaves out the pairs with a row that was skipped or held out. */
function locatePairs(
  { warn }: Session,
  path: string,
  positions: number[],
  { rowNumbers }: Samples,
) {
  if (rowNumbers === undefined) return positions;
  const rows = new Map(Array.from(rowNumbers, (position, row) => [position, row]));
  const located = positions.map((position) => rows.get(position));
  const used = located.filter(
    (row, i): row is number => row !== undefined && located[i ^ 1] !== undefined,
  );
  const reason = 'have a row that is skipped or held out';
  if (used.length === 0) throw new SystemError('ERR_DATA', `${path}: all pairs ${reason}`);
  const lost = (positions.length - used.length) / 2;
  if (lost > 0) warn(`${path}: dropped ${lost} pairs that ${reason}`);
  return used;
}

/** Reads the pairs of a file on rank 0. @throws ERR_CONFIG, ERR_DATA */
export async function readPairs(session: Session, path: string, data: Samples): Promise<Pairs> {
  const { world } = session;
  // Without counts, rows may have been skipped after the last one.
  const hasGaps = data.rowNumbers?.some((position) => position >= data.rows) === true;
  const rows = (data.rowNumbers && data.rowCounts?.read) ?? (hasGaps ? 2 ** 31 : data.rows);
  const indices = await collective(world, 'pairs', async (comm) => {
    const read = () =>
      readFile(path).catch((cause: unknown) => {
        const { message } = cause as Error;
        throw new SystemError('ERR_CONFIG', `${path} cannot be read: ${message}`, { cause });
      });
    const localIndices =
      world.rank === 0 ? parsePairs(path, decodeSettings(await read(), path), rows) : [];
    return (await comm.allGather(localIndices))[0]!;
  });
  return allocatePairs(session, locatePairs(session, path, indices, data));
}
