// A vector index as a saved model: the tensors of a graph index, with the ids and the factors of its rows. The rows are
// the live slots, each node followed by its copies. So a deleted vector leaves no trace in the files.
import { cellCost, forEachInSteps, forEachRange, type Steps } from '../../base/steps.ts';
import { limits } from '../../base/limits.ts';
import { sumBy } from '../../base/lists.ts';
import { createReusableBuffer, type Arena } from '../../engine/memory/arena.ts';
import { LIVE } from '../../engine/memory/bindings/hnsw/search.ts';
import type { Tensor } from '../core/model.ts';
import type { Id } from '../factors/mf/ids.ts';
import { graphTensors, type HnswFacts } from '../neighbours/hnsw/stored.ts';
import type { SearchMetric } from '../neighbours/metric.ts';
import { vectorIndexName } from '../store/library-models.ts';
import { copyRows } from '../store/on-disk-rows.ts';
import { createTensorLookup, type NamedTensor } from '../store/tensors.ts';
import { Storage, type IndexSettings } from './storage.ts';
import { Vectors } from './vectors.ts';

/** `features` is 0, and there are no tensors, if the index has never had a vector. */
export type IndexFacts = Readonly<Record<'features' | 'rows', number>> & {
  readonly metric: SearchMetric;
  readonly hnsw: HnswFacts;
};

/** The slot of each row, and the row of each live slot. */
function* orderRows(vectors: Vectors) {
  const { storage } = vectors;
  const [slots, rows] = [new Int32Array(vectors.slots.size), new Int32Array(storage.count)];
  let row = 0;
  yield* forEachInSteps(storage.count, cellCost, (node) => {
    if (!vectors.isNode(node)) return;
    for (let slot = node; slot >= 0; slot = storage.readCopy(slot))
      slots[(rows[slot] = row++)] = slot;
  });
  return { slots, rows };
}

type Order = Readonly<Record<'slots' | 'rows', Int32Array>>;

function* gatherGraph(arena: Arena, storage: Storage, { slots, rows }: Order): Steps<Tensor[]> {
  let upperLists = 0;
  for (const slot of slots) upperLists += storage.readTopLayer(slot);
  const sizes = storage.sizeArrays(slots.length, upperLists);
  const tensors = ([...graphTensors, 'factors'] as const).map((name): Tensor => {
    const type = name === 'factors' ? 'F32' : 'I32';
    return { name, type, shape: [sizes[name] / 4], at: arena.allocate(sizes[name]) };
  });
  const [{ i32 }, ends] = [arena, tensors.map(({ at }) => at / 4)];
  const [upperStarts, copies, factors] = ends.slice(2) as [number, number, number];
  const toRow = (slot: number) => (slot < 0 ? -1 : rows[slot]!);
  i32[upperStarts] = 0;
  yield* forEachInSteps(slots.length, cellCost * storage.width, (row) => {
    const slot = slots[row]!;
    storage.viewLists(slot).forEach((list, i) => {
      for (const link of list) i32[ends[i]!++] = toRow(link);
    });
    i32[upperStarts + row + 1] = i32[upperStarts + row]! + storage.readTopLayer(slot);
    i32[copies + row] = toRow(storage.readCopy(slot));
    arena.f32[factors + row] = storage.f32[storage.at.factors / 4 + slot]!;
  });
  return tensors;
}

/** A line of JSON for each row. */
function* gatherIds(arena: Arena, { ids }: Vectors, slots: Int32Array): Steps<Tensor> {
  const chunks: Uint8Array[] = [];
  yield* forEachRange(slots.length, 2 * cellCost, (first, last) => {
    const lines = Array.from(
      slots.subarray(first, last),
      (slot) => `${JSON.stringify(ids[slot])}\n`,
    );
    chunks.push(Buffer.from(lines.join('')));
  });
  const bytes = sumBy(chunks, ({ length }) => length);
  const at = arena.allocate(bytes);
  chunks.reduce((to, chunk) => (arena.u8.set(chunk, to), to + chunk.length), at);
  return { name: 'ids', type: 'U8', shape: [bytes], at };
}

/** The saved form, in a host's memory. The vectors are copied there a few at a time. No deleted node may be left. */
export function* storeIndex(arena: Arena, settings: IndexSettings, vectors: Vectors | undefined) {
  const [{ metric, ...options }, model] = [settings, vectorIndexName];
  const facts = { features: 0, rows: 0, metric, hnsw: { ...options, entry: -1, nodes: 0 } };
  if (vectors === undefined) return { model, facts, tensors: [] };
  const [{ storage }, order] = [vectors, yield* orderRows(vectors)];
  const [{ dimensions: features, nodes }, { slots }] = [storage, order];
  const reserve = createReusableBuffer(arena);
  const lay: Tensor['lay'] = ({ first, last }) => {
    const at = reserve(4 * features * (last - first));
    for (let row = first; row < last; row++)
      arena.f32.set(storage.viewPoint(slots[row]!), at / 4 + (row - first) * features);
    return { at };
  };
  const tensors: Tensor[] = [
    { name: 'points', shape: [slots.length, features], at: 0, lay },
    ...(yield* gatherGraph(arena, storage, order)),
    yield* gatherIds(arena, vectors, slots),
  ];
  const hnsw = { ...options, entry: order.rows[storage.entry] ?? -1, nodes };
  return { model, facts: { features, rows: slots.length, metric, hnsw }, tensors };
}

function* readIds(bytes: Uint8Array, add: (id: Id) => void): Steps {
  const decoder = new TextDecoder();
  for (let from = 0, to; from < bytes.length; from = to + 1, yield) {
    to = bytes.indexOf(0x0a, Math.min(from + limits.capturedCells, bytes.length - 1));
    const lines = decoder.decode(bytes.subarray(from, to));
    for (const id of JSON.parse(`[${lines.replaceAll('\n', ',')}]`) as Id[]) add(id);
  }
}

type SavedTensor = NamedTensor & Pick<Tensor, 'files' | 'type'>;

/** Copies a saved index, whose hashes have been checked, into a memory of its own. @throws ERR_LIMIT, ERR_CHECKPOINT */
export function* restoreIndex(facts: IndexFacts, tensors: readonly SavedTensor[]) {
  const { features, rows, metric, hnsw } = facts;
  const { entry, nodes, ...options } = hnsw;
  const [settings, lookup] = [{ metric, ...options }, createTensorLookup(tensors)];
  if (features === 0) return { settings, vectors: undefined };
  const storage = new Storage(settings, features, lookup.integers('upperStarts')[rows]);
  storage.reserve(Math.max(1, rows));
  Object.assign(storage, { count: rows, entry, nodes });
  for (const name of ['points', 'factors', ...graphTensors] as const) {
    const { values, files, ...tensor } = tensors.find((saved) => saved.name === name)!;
    const into = storage.u8.subarray(storage.at[name]);
    const bytes = new Uint8Array(values.buffer, values.byteOffset, values.byteLength);
    if (files) yield* copyRows({ ...tensor, files, at: 0 }, into);
    yield* forEachRange(bytes.length, 1 / 8, (from, to) =>
      into.set(bytes.subarray(from, to), from),
    );
  }
  const vectors = new Vectors(storage);
  yield* readIds(lookup.bytes('ids'), (id) => vectors.slots.set(id, vectors.ids.push(id) - 1));
  const keys = storage.i32.subarray(storage.at.keys / 4);
  yield* forEachInSteps(rows, cellCost + features, (row) => {
    storage.setState(row, LIVE);
    if (row > 0 && storage.readCopy(row - 1) === row) keys[row] = keys[row - 1]!;
    else vectors.copies.register(row, true);
  });
  return { settings, vectors };
}
