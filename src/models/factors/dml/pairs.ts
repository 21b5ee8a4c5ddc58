// Pairs of similar and of dissimilar rows. They are drawn according to the labels, or read from files with two
// zero-based row indices per line.
import { readFile } from 'node:fs/promises';
import { SystemError } from '../../../base/errors.ts';
import { createPrng, type Prng } from '../../../base/prng.ts';
import { together } from '../../../base/together.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';
import type { Pairs } from './program.ts';

function placePairs({ host }: Session, rows: ArrayLike<number>, choices = 1): Pairs {
  const at = host.arena.allocate(Math.max(16, rows.length * 4));
  host.arena.i32.set(rows, at / 4);
  return { at, count: rows.length / (1 + choices), choices };
}

/** Number of candidates for the second row of a pair; the candidate nearest to the first row is taken. */
const choices = 20;

/** Row numbers by label; rows without a label are left out. */
function groupsOf({ host }: Session, data: Samples): number[][] {
  const groups = data.classes.map((): number[] => []);
  let row = 0;
  for (const { rows, target } of data.blocks) {
    for (const label of host.arena.i32.subarray(target / 4, target / 4 + rows)) {
      groups[label]?.push(row);
      row += 1;
    }
  }
  return groups.filter((group) => group.length > 0);
}

const oneOf = (prng: Prng, rows: readonly number[]) => rows[prng.below(rows.length)]!;

/**
 * The second row of a dissimilar pair is found by rejection sampling. For a class with more than this share of the
 * rows, that would take over 100 draws on average, so partners of its rows are drawn from the other classes only.
 */
const commonMost = 0.99;

/** Draws `count` same-class and `count` different-class pairs. @throws ERR_DATA if the labels allow no such pairs */
export function drawPairs(
  session: Session,
  data: Samples,
  { count, seed }: { readonly count: number; readonly seed: number },
): { readonly near: Pairs; readonly far: Pairs } {
  const groups = groupsOf(session, data);
  const several = groups.filter((group) => group.length > 1);
  if (groups.length < 2 || several.length === 0) {
    const rule = 'dml learns from rows of the same and of different classes';
    throw new SystemError('ERR_DATA', `${rule}: the labels have ${groups.length} with rows`);
  }
  const prng = createPrng(seed, 31);
  const [rows, repeated] = [groups.flat(), several.flat()];
  const groupOf = new Int32Array(data.rows);
  groups.forEach((group, g) => group.forEach((row) => (groupOf[row] = g)));
  const common = groups.findIndex(({ length }) => length > commonMost * rows.length);
  const uncommon = rows.filter((row) => groupOf[row] !== common);
  const lists = () => new Int32Array(count * (1 + choices));
  const [near, far] = [lists(), lists()];
  for (let at = 0; at < near.length;) {
    const row = oneOf(prng, repeated);
    const first = oneOf(prng, rows);
    const [like, own] = [groups[groupOf[row]!]!, groupOf[first]!];
    const others = own === common ? uncommon : rows;
    [near[at], far[at]] = [row, first];
    at += 1;
    for (const end = at + choices; at < end; at++) {
      let [other, strange] = [row, first];
      while (other === row) other = oneOf(prng, like);
      while (groupOf[strange] === own) strange = oneOf(prng, others);
      [near[at], far[at]] = [other, strange];
    }
  }
  return { near: placePairs(session, near, choices), far: placePairs(session, far, choices) };
}

function parse(path: string, text: string, rows: number): number[] {
  const found: number[] = [];
  text.split(/\r?\n/).forEach((line, i) => {
    if (line.trim() === '') return;
    const pair = line.trim().split(/[\s,;]+/);
    const numbers = pair.map(Number);
    const holds = numbers.every((row) => Number.isInteger(row) && row >= 0 && row < rows);
    if (pair.length !== 2 || !holds) {
      const rule = `a line must have the numbers of two rows, 0 to ${rows - 1}`;
      throw new SystemError('ERR_DATA', `${path}:${i + 1}:1: ${rule}, got "${line.slice(0, 80)}"`);
    }
    found.push(...numbers);
  });
  if (found.length > 0) return found;
  throw new SystemError('ERR_DATA', `${path}:1:1: there must be a pair of rows, got none`);
}

/** Reads the pairs of a file on rank 0. @throws ERR_CONFIG, ERR_DATA */
export async function readPairs(session: Session, path: string, rows: number): Promise<Pairs> {
  const { world } = session;
  const found = await together(world, 'pairs', async (talk) => {
    const read = () =>
      readFile(path, 'utf8').catch((cause: unknown) => {
        const { message } = cause as Error;
        throw new SystemError('ERR_CONFIG', `${path} cannot be read: ${message}`, { cause });
      });
    const own = world.rank === 0 ? parse(path, await read(), rows) : [];
    return (await talk.exchange(own))[0]!;
  });
  return placePairs(session, found);
}
