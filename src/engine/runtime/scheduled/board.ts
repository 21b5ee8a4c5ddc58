// The barrier of a host's workers in a collective operation, and the short lists of numbers that they pass each other
// at a barrier. Each worker writes only its own entry:
//
//   entry   clock + 1 │ barriers reached in that clock │ stage │ two signatures of calls │ two lists: length, numbers
//
// Stage 0 is the push, and each function of `afterCollectives` is another. The signatures alternate, and so do the
// lists: a worker can be one stage or one barrier ahead of a reader, but not two.
import { assert } from '../../../base/assert.ts';
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { allocateCleared, type Arena } from '../../memory/arena.ts';

/** A list has a number per host, or three for each of at most two nodes per level of the reduction tree. */
const listWords = 1 + Math.max(limits.hostsMax, 3 * 2 * 32);
const headWords = 5;
const entryWords = headWords + 2 * listWords;

export const planBoard = (arena: Arena, workers: number): number =>
  allocateCleared(arena, workers * entryWords * 4);

export const mismatchRule =
  'all workers of a clock must call the same collectives in the same order, with the same sizes';

export function openBoard({ u32 }: Arena, at: number, member: number) {
  const entry = (worker: number) => at / 4 + worker * entryWords;
  const list = (worker: number) => entry(worker) + headWords + (barriers % 2) * listWords;
  const signatureAt = (worker: number) => entry(worker) + 3 + (stage % 2);
  /** `firstBarrier`: the number of the first barrier of this stage. */
  let [stamp, stage, barriers, firstBarrier, signature] = [0, 0, 0, 1, 0];
  const hasArrived = (worker: number): boolean => {
    const theirStamp = Atomics.load(u32, entry(worker));
    if (theirStamp < stamp) return false;
    if (theirStamp === stamp && Atomics.load(u32, entry(worker) + 2) < stage) return false;
    // A worker that takes part cannot leave the clock before this one has passed the first barrier of a stage.
    if (
      barriers === firstBarrier &&
      (theirStamp > stamp || u32[signatureAt(worker)] !== signature)
    ) {
      const found = `threads ${member} and ${worker} differ at clock ${stamp - 1}`;
      throw new SystemError(
        'ERR_PROGRAM',
        `${mismatchRule}, and the same "into" on a host: ${found}`,
      );
    }
    return theirStamp > stamp || Atomics.load(u32, entry(worker) + 1) >= barriers;
  };
  return {
    /** Announces this worker's calls in the next stage of `clock`. */
    begin(clock: number, calls: number): void {
      if (stamp === clock + 1) stage += 1;
      else [stamp, stage, barriers] = [clock + 1, 0, 0];
      [firstBarrier, signature] = [barriers + 1, calls];
      Atomics.store(u32, entry(member) + 1, barriers);
      Atomics.store(u32, signatureAt(member), signature);
      Atomics.store(u32, entry(member) + 2, stage);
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
