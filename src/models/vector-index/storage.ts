// The WebAssembly memory of one vector index, and its slots. A slot holds a vector and its part of the graph, as
// assembly/hnsw/search.ts describes. The memory is shared, so that workers can link new nodes. The vectors come first:
// when it grows, they stay in place, and only the small arrays behind them move.
//
//   constants of kernels │ points │ factors │ links │ upperLinks │ upperStarts │ copies │ keys │ states │ scratch
import { SystemError } from '../../base/errors.ts';
import { reportGarbage } from '../../base/free.ts';
import { limits } from '../../base/limits.ts';
import { sumBy } from '../../base/lists.ts';
import { once } from '../../base/once.ts';
import { advice } from '../../base/platform-advice.ts';
import { createPrng } from '../../base/prng.ts';
import { align } from '../../engine/memory/address.ts';
import { choiceBytes } from '../../engine/memory/bindings/hnsw/insert.ts';
import { CANDIDATES_PER_LINK } from '../../engine/memory/bindings/hnsw/repair.ts';
import { FREE } from '../../engine/memory/bindings/hnsw/search.ts';
import { compileKernels, instantiateKernels } from '../../engine/memory/kernels.ts';
import { userConstants } from '../../engine/memory/layout.ts';
import type { Kernels } from '../../engine/memory/signatures.ts';
import { batchNodes, countLinkCandidates, drawTopLayer } from '../neighbours/hnsw/plan.ts';
import {
  countSearcherBytes,
  createSearcher,
  type Searcher,
  type Space,
} from '../neighbours/hnsw/searcher.ts';
import { countLists, indexDefaults, type HnswOptions } from '../neighbours/hnsw/stored.ts';
import { metricCodes, type SearchMetric } from '../neighbours/metric.ts';

export { batchNodes, indexDefaults };

export type IndexSettings = HnswOptions & { readonly metric: SearchMetric };

const PAGE_BYTES = 2 ** 16;
/** The kernels need a memory of at least this size. */
const MIN_PAGES = 16;
/** The last page stays unused, so that the end of every array is an address. */
const MAX_BYTES = limits.memoryBytes - PAGE_BYTES;

/** More would slow an insertion, and hardly raise the recall. */
const MAX_UPPER_EF = 8;

const getModule = once(() => compileKernels('release'));

/** @throws ERR_LIMIT if the system refuses the memory */
function requestMemory<T>(request: () => T): T {
  try {
    return request();
  } catch (cause) {
    const problem = 'the WebAssembly memory of a vector index cannot be reserved';
    throw new SystemError('ERR_LIMIT', `${problem}\n${advice.addressSpace}`, { cause });
  }
}

export class Storage {
  readonly settings: IndexSettings;
  readonly dimensions: number;
  /** Links in an upper layer's lists of a node. The bottom layer has twice as many. */
  readonly width: number;
  readonly memory: WebAssembly.Memory;
  readonly kernels: Kernels;
  /** The most slots that fit into the memory. */
  readonly maxSlots: number;
  /** Views of the memory. They, `at`, `scratch` and the searchers are replaced when it grows. */
  u8!: Uint8Array;
  i32!: Int32Array;
  u32!: Uint32Array;
  f32!: Float32Array;
  f64!: Float64Array;
  at!: Record<keyof ReturnType<Storage['sizeArrays']>, number>;
  scratch!: Record<keyof ReturnType<Storage['sizeScratch']>, number>;
  querySearcher!: Searcher;
  /** Slots that have ever been used, and those of them that are free. */
  count = 0;
  readonly free: number[] = [];
  /** As in `Search`. */
  entry = -1;
  nodes = 0;
  #writers: Searcher[] = [];
  #capacity = 0;
  #end = 0;
  readonly #minUpperLists: number;
  readonly #prng = createPrng(1);

  /** `minUpperLists`: those of a graph that will be loaded. */
  constructor(settings: IndexSettings, dimensions: number, minUpperLists = 0) {
    [this.settings, this.dimensions, this.#minUpperLists] = [settings, dimensions, minUpperLists];
    this.width = settings.m * countLists(settings.metric);
    const pages = { initial: MIN_PAGES, maximum: limits.memoryBytes / PAGE_BYTES, shared: true };
    this.memory = requestMemory(() => new WebAssembly.Memory(pages));
    this.kernels = instantiateKernels(getModule(), this.memory);
    let fitting = 0;
    for (let step = limits.indexedVectorsMax; step >= 1; step /= 2)
      if (this.#countBytes(fitting + step) <= MAX_BYTES) fitting += step;
    this.maxSlots = Math.min(fitting, limits.indexedVectorsMax);
  }

  /** A slot has 1 / (m − 1) upper lists on average. */
  #countUpperLists(slots: number): number {
    return Math.max(this.#minUpperLists, Math.ceil((1.25 * slots) / (this.settings.m - 1)) + 64);
  }

  /** Bytes of the arrays of some slots. `keys`: see copies.ts. */
  sizeArrays(slots: number, upperLists = this.#countUpperLists(slots)) {
    return {
      points: 4 * this.dimensions * slots,
      factors: 4 * slots,
      links: 8 * this.width * slots,
      upperLinks: 4 * this.width * upperLists,
      upperStarts: 4 * (slots + 1),
      copies: 4 * slots,
      keys: 4 * slots,
      states: slots,
    };
  }

  /** Bytes of a query's vector and filter, and of a batch's nodes, their choices and the number that threads have claimed. */
  sizeScratch(slots: number) {
    const choices = batchNodes * choiceBytes(this.settings.m);
    return { x: 4 * this.dimensions, filter: slots, batch: 4 * batchNodes, choices, claimed: 4 };
  }

  #sizeSearchers(slots: number) {
    const nearest = Math.max(
      countLinkCandidates(this.settings),
      CANDIDATES_PER_LINK * 2 * this.settings.m,
    );
    return {
      query: { found: slots, nearest: slots },
      writer: { found: 0, nearest, next: batchNodes },
    };
  }

  #countBytes(slots: number): number {
    const sizes = Object.values({ ...this.sizeArrays(slots), ...this.sizeScratch(slots) });
    const searchers = Object.values(this.#sizeSearchers(slots));
    const space = { count: slots, m: this.settings.m };
    return (
      userConstants.to +
      sumBy(sizes, (bytes) => bytes + 32) +
      sumBy(searchers, (capacity) => countSearcherBytes(space, capacity))
    );
  }

  #growMemory(bytes: number): void {
    const pages = Math.ceil((bytes - this.memory.buffer.byteLength) / PAGE_BYTES);
    if (pages > 0) requestMemory(() => this.memory.grow(pages));
    const { buffer } = this.memory;
    [this.u8, this.i32] = [new Uint8Array(buffer), new Int32Array(buffer)];
    [this.u32, this.f32] = [new Uint32Array(buffer), new Float32Array(buffer)];
    this.f64 = new Float64Array(buffer);
  }

  allocate(bytes: number): number {
    const at = this.#end;
    this.#end += align(bytes, 16);
    return at;
  }

  /** Kernels read a few bytes beyond a vector. */
  #allocateAll<Name extends string>(sizes: Record<Name, number>): Record<Name, number> {
    const entries = Object.entries<number>(sizes);
    return Object.fromEntries(entries.map(([name, n]) => [name, this.allocate(n + 16)])) as never;
  }

  /** Makes room for `slots` in all, at most `maxSlots`. No search or batch may be under way. @throws ERR_LIMIT */
  reserve(slots: number): void {
    if (slots <= this.#capacity) return;
    const capacity = Math.min(this.maxSlots, Math.max(slots, Math.ceil(1.5 * this.#capacity)));
    this.#growMemory(this.#countBytes(capacity));
    // An index that grows may replace another one.
    if (this.#countBytes(capacity) > limits.residentBytes)
      reportGarbage(this.#countBytes(capacity));
    const old = this.at;
    [this.#capacity, this.#end] = [capacity, userConstants.to];
    this.at = this.#allocateAll(this.sizeArrays(capacity));
    if (this.count > 0) {
      const used = this.sizeArrays(this.count, this.i32[old.upperStarts / 4 + this.count]);
      for (const name of (Object.keys(used) as (keyof typeof used)[]).slice(1).reverse())
        this.kernels.bytes_copy(used[name], old[name], this.at[name]);
    } else this.i32[this.at.upperStarts / 4] = 0;
    this.scratch = this.#allocateAll(this.sizeScratch(capacity));
    this.kernels.bytes_zero(capacity, this.scratch.filter);
    this.querySearcher = this.#createSearcher('query');
    this.#writers = [this.#createSearcher('writer')];
  }

  #createSearcher(kind: 'query' | 'writer'): Searcher {
    const [space, { factors, states }] = [{ ...this.space, count: this.#capacity }, this.at];
    const search = createSearcher(this, space, this.#sizeSearchers(this.#capacity)[kind]);
    // A walk clears only the visits of the slots that exist.
    this.kernels.bytes_zero(this.#capacity, search.get('visits'));
    search.set({ factors: this.settings.metric === 'cosine' ? factors : 0, states });
    return search;
  }

  /** The searchers with which up to `threads` threads change the graph. There are fewer if the memory is full. */
  openWriters(threads: number): Searcher[] {
    while (this.#writers.length < threads) {
      const space = { count: this.#capacity, m: this.settings.m };
      const bytes = countSearcherBytes(space, this.#sizeSearchers(this.#capacity).writer);
      if (this.#end + bytes > MAX_BYTES) break;
      this.#growMemory(this.#end + bytes);
      this.#writers.push(this.#createSearcher('writer'));
    }
    const [writers, { count, entry }] = [this.#writers.slice(0, threads), this];
    const ef = countLinkCandidates(this.settings);
    for (const writer of writers) writer.set({ count, entry, ef, upperEf: this.countUpperEf(ef) });
    return writers;
  }

  /**
   * The nodes that a walk keeps in the upper layers. One is enough in a graph that has only grown, since its first nodes
   * have long links in the bottom layer. Deletions remove those, and a walk would then stay in a wrong cluster.
   */
  countUpperEf(ef: number): number {
    return Math.min(ef, MAX_UPPER_EF, Math.ceil((2 * ef) / this.settings.m));
  }

  get space(): Space {
    const [{ points, links, upperLinks, upperStarts, copies }, { m }] = [this.at, this.settings];
    const { dimensions: d, count, entry, nodes } = this;
    const [metric, lists] = [metricCodes[this.settings.metric], this.width / m];
    const graph = { m, lists, entry, nodes, links, upperLinks, upperStarts, copies };
    return { metric, d, count, points, starts: 0, columns: 0, ...graph };
  }

  viewPoint(slot: number): Float32Array {
    const first = this.at.points / 4 + slot * this.dimensions;
    return this.f32.subarray(first, first + this.dimensions);
  }

  /** A slot's links in the bottom layer, and in all others. */
  viewLists(slot: number): readonly [bottom: Int32Array, upper: Int32Array] {
    const { i32, width, at } = this;
    const bottom = at.links / 4 + 2 * width * slot;
    const upper = at.upperLinks / 4 + width * i32[at.upperStarts / 4 + slot]!;
    return [
      i32.subarray(bottom, bottom + 2 * width),
      i32.subarray(upper, upper + width * this.readTopLayer(slot)),
    ];
  }

  readTopLayer(slot: number): number {
    const start = this.at.upperStarts / 4 + slot;
    return this.i32[start + 1]! - this.i32[start]!;
  }

  readState(slot: number): number {
    return this.u8[this.at.states + slot]!;
  }

  setState(slot: number, state: number): void {
    this.u8[this.at.states + slot] = state;
  }

  /** The next slot with the same vector, or −1. */
  readCopy(slot: number): number {
    return this.i32[this.at.copies / 4 + slot]!;
  }

  setCopy(slot: number, copy: number): void {
    this.i32[this.at.copies / 4 + slot] = copy;
  }

  /** A reserved slot without links, which is still FREE. It keeps its layers when it is reused: they are random anyway. */
  takeSlot(): number {
    if (this.free.length === 0) {
      const start = this.at.upperStarts / 4 + this.count;
      const end = this.i32[start]! + drawTopLayer(this.#prng, this.settings.m);
      this.i32[start + 1] = Math.min(end, this.#countUpperLists(this.#capacity));
      this.releaseSlot(this.count++);
    }
    const slot = this.free.pop()!;
    for (const list of this.viewLists(slot)) list.fill(-1);
    this.setCopy(slot, -1);
    return slot;
  }

  /** No link may lead to the slot. */
  releaseSlot(slot: number): void {
    this.setState(slot, FREE);
    this.free.push(slot);
  }
}
