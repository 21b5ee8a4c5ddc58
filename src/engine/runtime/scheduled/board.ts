// The barrier of a host's workers in a collective operation, and the short lists of numbers that they pass each other
// at a barrier. Each worker writes only its own entry:
//
//   entry   clock + 1 │ barriers reached in that clock │ signature of its calls │ 0 │ two lists: length, numbers
//
// The lists alternate: a worker can be one barrier ahead of a reader of its list, but not two.
import { assert } from '../../../base/assert.ts';
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { allocateCleared, type Arena } from '../../memory/arena.ts';

/** A list has a number per host, or three for each of at most two nodes per level of the reduction tree. */
const listWords = 1 + Math.max(limits.hostsMax, 3 * 2 * 32);
const headWords = 4;
const entryWords = headWords + 2 * listWords;

export const planBoard = (arena: Arena, workers: number): number =>
  allocateCleared(arena, workers * entryWords * 4);

export const mismatchRule =
  'all workers of a clock must call the same collectives in the same order, with the same sizes';

export function openBoard({ u32 }: Arena, at: number, member: number) {
  const entry = (worker: number) => at / 4 + worker * entryWords;
  const list = (worker: number) => entry(worker) + headWords + (barriers % 2) * listWords;
  let [stamp, barriers, signature] = [0, 0, 0];
  const hasArrived = (worker: number): boolean => {
    const theirStamp = Atomics.load(u32, entry(worker));
    if (theirStamp < stamp) return false;
    // A worker that takes part cannot leave the clock before this one has passed its first barrier.
    if (barriers === 1 && (theirStamp > stamp || u32[entry(worker) + 2] !== signature)) {
      const found = `threads ${member} and ${worker} differ at clock ${stamp - 1}`;
      throw new SystemError(
        'ERR_PROGRAM',
        `${mismatchRule}, and the same "into" on a host: ${found}`,
      );
    }
    return theirStamp > stamp || Atomics.load(u32, entry(worker) + 1) >= barriers;
  };
  return {
    /** Announces this worker's calls in `clock`. */
    begin(clock: number, calls: number): void {
      [stamp, barriers, signature] = [clock + 1, 0, calls];
      Atomics.store(u32, entry(member) + 1, 0);
      Atomics.store(u32, entry(member) + 2, signature);
      Atomics.store(u32, entry(member), stamp);
    },
    arrive(words: readonly number[]): void {
      assert(words.length < listWords, 'the list fits on the board');
      barriers += 1;
      u32[list(member)] = words.length;
      u32.set(words, list(member) + 1);
      Atomics.store(u32, entry(member) + 1, barriers);
    },
    /** @throws ERR_PROGRAM if one of the first `members` workers has made other calls */
    haveArrived(members: number): boolean {
      for (let worker = 0; worker < members; worker++) if (!hasArrived(worker)) return false;
      return true;
    },
    read(worker: number): readonly number[] {
      const first = list(worker) + 1;
      return [...u32.subarray(first, first + u32[first - 1]!)];
    },
  };
}
