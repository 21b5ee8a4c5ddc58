// The barrier of a host's workers in a collective operation, and the short lists of numbers that they pass each other
// at a barrier. It is a counting barrier: an arrival takes constant time, and only the last one wakes other threads.
//
//   entry of worker w       clock + 1 │ stage │ signature of calls │ two lists: length, numbers
//   barrier of w + 1        arrivals │ generation │ the leader's list
//
// Stage 0 is the push, and each function of `afterCollectives` is another. A worker's lists alternate: it can be one
// barrier ahead of a reader, but not two. Each number of members has its own barrier, because with a pipeline a worker
// without work in one clock may already wait in the next.
import { assert } from '../../../base/assert.ts';
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { allocateCleared, type Arena } from '../../memory/arena.ts';

/** A list has a number per host, or three for each of at most two nodes per level of the reduction tree. */
const listWords = 1 + Math.max(limits.hostsMax, 3 * 2 * 32);
const headWords = 3;
const barrierOffset = headWords + 2 * listWords;
const entryWords = barrierOffset + 2 + listWords;

export const planBoard = (arena: Arena, workers: number): number =>
  allocateCleared(arena, workers * entryWords * 4);

export const mismatchRule =
  'all workers of a clock must call the same collectives in the same order, with the same sizes';

export class Board {
  readonly #u32: Uint32Array;
  readonly #first: number;
  readonly #member: number;
  /** Index of the barrier's count of arrivals. */
  #barrier = 0;
  /** The barrier's generation when this worker last arrived. */
  #generation = 0;
  #stamp = 0;
  #stage = 0;
  #signature = 0;
  /** The first so many workers take part in this stage. */
  members = 1;
  /** Number of barriers that this worker has reached in this stage. */
  reached = 0;

  constructor({ u32 }: Arena, at: number, member: number) {
    this.#u32 = u32;
    this.#first = at / 4;
    this.#member = member;
  }

  /** Announces this worker's calls in the next stage of `clock`, in which the first `members` workers take part. */
  begin(clock: number, signature: number, members: number): void {
    this.#stage = this.#stamp === clock + 1 ? this.#stage + 1 : 0;
    this.#stamp = clock + 1;
    this.#signature = signature;
    this.members = members;
    this.#barrier = this.#locateEntry(members - 1) + barrierOffset;
    this.reached = 0;
    const entry = this.#locateEntry(this.#member);
    Atomics.store(this.#u32, entry + 2, signature);
    Atomics.store(this.#u32, entry + 1, this.#stage);
    Atomics.store(this.#u32, entry, this.#stamp);
  }

  /** Returns true for the last arrival. */
  arrive(words: readonly number[]): boolean {
    this.reached += 1;
    this.#generation = Atomics.load(this.#u32, this.#barrier + 1);
    this.#writeList(this.#locateList(this.#member), words);
    return Atomics.add(this.#u32, this.#barrier, 1) === this.members - 1;
  }

  /** For the worker that releases the others. @throws ERR_PROGRAM if workers have made different calls */
  haveArrived(): boolean {
    if (Atomics.load(this.#u32, this.#barrier) < this.members) return this.isReleased();
    for (let worker = 0; this.reached === 1 && worker < this.members; worker++)
      if (this.#compare(worker) !== 'equal') throw this.#createMismatchError(worker);
    return true;
  }

  release(words: readonly number[]): void {
    this.#writeList(this.#barrier + 2, words);
    Atomics.store(this.#u32, this.#barrier, 0);
    Atomics.add(this.#u32, this.#barrier + 1, 1);
  }

  /** Each waiting worker watches the next one, which may never arrive. @throws ERR_PROGRAM if that has made other calls */
  isReleased(): boolean {
    const next = (this.#member + 1) % this.members;
    // Read before the generation: a released worker is free to begin other calls.
    const differs = this.reached === 1 && this.#compare(next) === 'different';
    if (Atomics.load(this.#u32, this.#barrier + 1) !== this.#generation) return true;
    if (differs) throw this.#createMismatchError(next);
    return false;
  }

  /** The lists that the workers have passed to `arrive`. */
  readLists(): (readonly number[])[] {
    const lists = [];
    for (let worker = 0; worker < this.members; worker++)
      lists.push(this.#readList(this.#locateList(worker)));
    return lists;
  }

  /** The list that was passed to `release`. */
  readResult(): readonly number[] {
    return this.#readList(this.#barrier + 2);
  }

  #compare(worker: number): 'behind' | 'equal' | 'different' {
    const entry = this.#locateEntry(worker);
    const lead =
      Atomics.load(this.#u32, entry) - this.#stamp ||
      Atomics.load(this.#u32, entry + 1) - this.#stage;
    if (lead < 0) return 'behind';
    return lead === 0 && this.#u32[entry + 2] === this.#signature ? 'equal' : 'different';
  }

  #createMismatchError(worker: number): SystemError {
    const clock = Math.min(this.#stamp, this.#u32[this.#locateEntry(worker)]!) - 1;
    const found = `threads ${this.#member} and ${worker} differ at clock ${clock}`;
    return new SystemError(
      'ERR_PROGRAM',
      `${mismatchRule}, and the same "into" on a host: ${found}`,
    );
  }

  #locateEntry(worker: number): number {
    return this.#first + worker * entryWords;
  }

  #locateList(worker: number): number {
    return this.#locateEntry(worker) + headWords + (this.#generation % 2) * listWords;
  }

  #writeList(list: number, words: readonly number[]): void {
    assert(words.length < listWords, 'the list fits on the board');
    this.#u32[list] = words.length;
    for (let i = 0; i < words.length; i++) this.#u32[list + 1 + i] = words[i]!;
  }

  #readList(list: number): readonly number[] {
    const words = [];
    for (let i = 1; i <= this.#u32[list]!; i++) words.push(this.#u32[list + i]!);
    return words;
  }
}
