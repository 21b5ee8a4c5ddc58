// Equal vectors share one node, as in every graph index (assembly/hnsw/copies.ts). Each has a slot, chained behind the node's.
// A slot's key is the hash of its vector, or the next number that no other node has.
import type { Storage } from './storage.ts';

export class Copies {
  readonly #storage: Storage;
  /** The nodes, by their keys. */
  readonly #nodes = new Map<number, number>();

  constructor(storage: Storage) {
    this.#storage = storage;
  }

  /** Gives a slot its key, and returns its node: one with the same vector, or else the slot itself. */
  register(slot: number, isKnownNode = false): number {
    const { kernels, i32, at, querySearcher: search } = this.#storage;
    kernels.hnsw_hash(slot, slot + 1, at.keys, search.at);
    for (const key = at.keys / 4 + slot; ; i32[key]!++) {
      const node = this.#nodes.get(i32[key]!);
      if (node === undefined) this.#nodes.set(i32[key]!, slot);
      else if (isKnownNode || !kernels.hnsw_equal(slot, node, search.at)) continue;
      return node ?? slot;
    }
  }

  #readKey(slot: number): number {
    return this.#storage.i32[this.#storage.at.keys / 4 + slot]!;
  }

  /** The node of a registered slot. */
  findNode(slot: number): number {
    return this.#nodes.get(this.#readKey(slot))!;
  }

  unregister(node: number): void {
    this.#nodes.delete(this.#readKey(node));
  }
}
