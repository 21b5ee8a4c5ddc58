// The vectors of an index by their ids, and how they enter and leave its graph. A batch enters in four steps:
//
//   place ─▶ choose (link.ts) ─▶ link back (link.ts) ─▶ publish
//            searches go on      └─────── searches wait ──────┘
//
// A vector that replaces another one gets a new slot, so its id is never missing.
import { NO_DIRECTION } from '../../engine/memory/bindings/models/near-metric.ts';
import { LIVE } from '../../engine/memory/bindings/hnsw/search.ts';
import type { Id } from '../factors/mf/ids.ts';
import { Copies } from './copies.ts';
import type { LinkTask } from './link.ts';
import type { Storage } from './storage.ts';
import { Upkeep } from './upkeep.ts';

/** Checked vectors with distinct ids. `norms`: their Euclidean lengths. */
export type Batch = {
  readonly ids: readonly Id[];
  readonly values: Float32Array;
  readonly norms: readonly number[] | Float64Array;
};

/** The slots of a batch's vectors, and those of them that become nodes. */
export type Placement = Pick<Batch, 'ids'> & Readonly<Record<'slots' | 'nodes', number[]>>;

/** Writes a vector as the kernels measure it, and returns its factor. */
export function writePoint(storage: Storage, at: number, vector: Float32Array, norm: number) {
  storage.f32.set(vector, at / 4);
  if (storage.settings.metric !== 'cosine') return 1;
  if (norm === 0) storage.f32[at / 4] = NO_DIRECTION;
  return 1 / (norm || 1);
}

export class Vectors {
  readonly storage: Storage;
  readonly copies: Copies;
  readonly upkeep: Upkeep;
  readonly slots = new Map<Id, number>();
  /** By slot. */
  readonly ids: (Id | undefined)[] = [];

  constructor(storage: Storage) {
    [this.storage, this.copies, this.upkeep] = [storage, new Copies(storage), new Upkeep(storage)];
  }

  get(id: Id): Float32Array | undefined {
    const [{ storage }, slot] = [this, this.slots.get(id)];
    if (slot === undefined) return undefined;
    const vector = storage.viewPoint(slot).slice();
    // No other vector with this value has the factor 1.
    const isScaled = storage.f32[storage.at.factors / 4 + slot] !== 1;
    if (storage.settings.metric === 'cosine' && !isScaled && vector[0] === NO_DIRECTION)
      vector[0] = 0;
    return vector;
  }

  /** Writes a batch to free slots. There must be room for it. @throws ERR_LIMIT */
  place({ ids, values, norms }: Batch): Placement {
    const [{ storage }, nodes] = [this, [] as number[]];
    storage.reserve(storage.count - storage.free.length + ids.length);
    const { dimensions, at } = storage;
    const slots = ids.map((_, i) => {
      const slot = storage.takeSlot();
      const vector = values.subarray(i * dimensions, (i + 1) * dimensions);
      const point = at.points + 4 * dimensions * slot;
      storage.f32[at.factors / 4 + slot] = writePoint(storage, point, vector, norms[i]!);
      if (this.copies.register(slot) === slot) nodes.push(slot);
      return slot;
    });
    while (this.ids.length < storage.count) this.ids.push(undefined);
    storage.i32.set(nodes, storage.scratch.batch / 4);
    storage.i32[storage.scratch.claimed / 4] = 0;
    return { ids, slots, nodes };
  }

  /** Undoes `place`. */
  discard({ slots, nodes }: Placement): void {
    for (const node of nodes) this.copies.unregister(node);
    for (const slot of slots) this.storage.releaseSlot(slot);
  }

  /** The shares of a phase for up to `threads` threads. */
  planLinks({ nodes }: Placement, phase: LinkTask['phase'], threads: number): LinkTask[] {
    const { memory, scratch, settings } = this.storage;
    const [{ batch, choices, claimed }, { m }, count] = [scratch, settings, nodes.length];
    return this.storage.openWriters(threads).map(({ at: search }, part, { length: parts }) => {
      return { phase, memory, count, m, batch, choices, claimed, part, parts, search };
    });
  }

  /** Makes a linked batch visible, and removes the vectors that it replaces. */
  publish({ ids, slots, nodes }: Placement): void {
    const [{ storage }, replaced] = [this, [] as number[]];
    slots.forEach((slot, i) => {
      const [id, node] = [ids[i]!, this.copies.findNode(slot)];
      const old = this.slots.get(id);
      if (old !== undefined) replaced.push(old);
      this.slots.set(id, slot);
      this.ids[slot] = id;
      storage.setState(slot, LIVE);
      if (node === slot) return;
      storage.setCopy(slot, storage.readCopy(node));
      storage.setCopy(node, slot);
    });
    for (const node of nodes) {
      this.upkeep.noteInsertion(node);
      this.#offerEntry(node);
    }
    storage.nodes += nodes.length;
    for (const slot of replaced) this.ids[slot] = undefined;
    for (const slot of replaced) this.#removeSlot(slot);
    this.#restoreEntry();
  }

  /** Ignores ids that it does not have. */
  delete(ids: readonly Id[]): void {
    for (const id of ids) {
      const slot = this.slots.get(id);
      if (slot === undefined) continue;
      this.slots.delete(id);
      this.ids[slot] = undefined;
      this.#removeSlot(slot);
    }
    this.#restoreEntry();
  }

  /** Removes a slot that has lost its id. The first copy takes its place, since chains have no links back. */
  #removeSlot(slot: number): void {
    const { storage, ids } = this;
    // The copy may have lost its id too.
    while (ids[slot] === undefined && storage.readState(slot) === LIVE) {
      const node = this.copies.findNode(slot);
      const copy = storage.readCopy(node);
      if (copy < 0) return this.#removeNode(node);
      // Copies by the cosine may differ in length.
      storage.viewPoint(slot).set(storage.viewPoint(copy));
      storage.f32[storage.at.factors / 4 + slot] = storage.f32[storage.at.factors / 4 + copy]!;
      const id = (ids[slot] = ids[copy]);
      if (id !== undefined) this.slots.set(id, slot);
      ids[copy] = undefined;
      storage.setCopy(node, storage.readCopy(copy));
      storage.releaseSlot(copy);
    }
  }

  #removeNode(node: number): void {
    const { storage } = this;
    this.copies.unregister(node);
    this.upkeep.noteDeletion(node);
    storage.nodes--;
    if (node === storage.entry) storage.entry = -1;
  }

  isNode(slot: number): boolean {
    return this.storage.readState(slot) === LIVE && this.copies.findNode(slot) === slot;
  }

  #offerEntry(slot: number): void {
    const { storage } = this;
    const top = storage.entry < 0 ? -1 : storage.readTopLayer(storage.entry);
    if (storage.readTopLayer(slot) > top && this.isNode(slot)) storage.entry = slot;
  }

  /** Ends a series of removals: if the entry was among them, the highest other node replaces it. */
  #restoreEntry(): void {
    if (this.storage.entry >= 0 || this.storage.nodes === 0) return;
    for (let slot = 0; slot < this.storage.count; slot++) this.#offerEntry(slot);
  }
}
