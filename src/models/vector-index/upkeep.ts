// Keeps a changing graph sound. Each change pays for a fixed amount of this work, and searches may run between its steps.
//
//   sweep     takes deleted nodes out of all lists, and frees their slots (assembly/hnsw/repair.ts)
//   connect   links the nodes that have lost their last path (../neighbours/hnsw/connect.ts)
import type { Steps } from '../../base/steps.ts';
import { DELETED, FREE, LIVE, RETIRED } from '../../engine/memory/bindings/hnsw/search.ts';
import { addLink, connectNodes, viewLinks } from '../neighbours/hnsw/connect.ts';
import type { Storage } from './storage.ts';

/** Slots that the sweep visits for each deleted node. A node waits for at most two sweeps, so an eighth of them do. */
const sweptSlots = 16;
/** Slots that `connect` visits for each change, on average. It reads no vector. */
const connectedSlots = 128;
/** The work of skipping a slot, as a share of visiting one. */
const skipCost = 1 / 256;

export class Upkeep {
  readonly #storage: Storage;
  #deleted: number[] = [];
  #retired: number[] = [];
  /** The sweep's next slot, and the number of visits that deletions have paid for. */
  #cursor = 0;
  #dueVisits = 0;
  /** Since the last `connect`. */
  #changes = 0;

  constructor(storage: Storage) {
    this.#storage = storage;
  }

  /** For a new node, which is linked. Its neighbours may all have had nearer ones, and then no search would find it. */
  noteInsertion(node: number): void {
    const [storage, { space }] = [this.#storage, this.#storage];
    const neighbours = viewLinks(storage, space, node).filter((link) => link >= 0);
    const isLinked = neighbours.some((link) => viewLinks(storage, space, link).includes(node));
    if (!isLinked && neighbours.length > 0)
      addLink(viewLinks(storage, space, neighbours[0]!), node);
    this.#changes++;
  }

  noteDeletion(node: number): void {
    this.#storage.setState(node, DELETED);
    this.#deleted.push(node);
    this.#dueVisits += sweptSlots;
    this.#changes++;
  }

  /** Does the work that is due; or all, so that no deleted node is left. */
  *sweep(extent: 'due' | 'all'): Steps {
    const hasWork = () => this.#deleted.length + this.#retired.length > 0;
    while (hasWork() && (extent === 'all' || this.#dueVisits > 0)) {
      this.#visitSlots();
      yield;
    }
    this.#dueVisits = 0;
  }

  *connect(extent: 'due' | 'all'): Steps {
    const storage = this.#storage;
    const isDue = extent === 'all' || connectedSlots * this.#changes >= storage.count;
    if (!isDue || this.#changes === 0 || storage.nodes < 2) return;
    const { states } = storage.at;
    yield* connectNodes(storage, storage.space, storage.u8.slice(states, states + storage.count));
    this.#changes = 0;
  }

  #visitSlots(): void {
    const storage = this.#storage;
    if (this.#retired.length === 0) {
      [this.#retired, this.#deleted, this.#cursor] = [this.#deleted, [], 0];
      for (const node of this.#retired) storage.setState(node, RETIRED);
    }
    const [search] = storage.openWriters(1);
    let work = 0;
    for (; work < sweptSlots && this.#cursor < storage.count; this.#cursor++) {
      const state = storage.readState(this.#cursor);
      work += state === LIVE || state === DELETED ? 1 : skipCost;
      if (state !== FREE && state !== RETIRED)
        storage.kernels.hnsw_repair(this.#cursor, search!.at);
    }
    this.#dueVisits = Math.max(0, this.#dueVisits - work);
    if (this.#cursor < storage.count) return;
    for (const node of this.#retired.splice(0)) storage.releaseSlot(node);
  }
}
