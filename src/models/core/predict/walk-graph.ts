// Queries of one row in a graph index, on the caller's thread. The kernels can only walk a graph that is in their
// memory, so the model gets a memory of its own. Browsers have undefined in place of `openGraph`.
import { isFloat32Array } from '../../../base/built-ins.ts';
import { SystemError } from '../../../base/errors.ts';
import { sumBy } from '../../../base/lists.ts';
import { forEachRange, runToCompletion, type Steps } from '../../../base/steps.ts';
import { align } from '../../../engine/memory/address.ts';
import { ALLOWED, REFUSED, UNASKED } from '../../../engine/memory/bindings/hnsw/search.ts';
import { GAVE_UP } from '../../../engine/memory/bindings/hnsw/walk.ts';
import { createPrivateMemory } from '../../../engine/memory/workspace.ts';
import { createTensorLookup, type NamedTensor, type TensorValues } from '../../store/tensors.ts';
import {
  createRowScaler,
  withSweep,
  type RowFacts,
  type RowQuery,
} from '../../neighbours/one-row.ts';
import { readEntries, type NearestPoints } from '../../neighbours/ranks.ts';
import {
  countSearcherBytes,
  createSearcher,
  describeGoal,
  describeSpace,
  walkToQuery,
} from '../../neighbours/hnsw/searcher.ts';
import { graphTensors } from '../../neighbours/hnsw/stored.ts';

type MovableTensor = Pick<NamedTensor, 'name'> & { values: TensorValues };

function openMemory(bytes: number) {
  const { kernels, buffer } = createPrivateMemory(bytes + 16);
  // The address 0 stands for none.
  let free = 16;
  const allocate = (size: number) => (free += align(size, 16)) - align(size, 16);
  const [u8, i32, u32] = [new Uint8Array(buffer), new Int32Array(buffer), new Uint32Array(buffer)];
  const [f32, f64] = [new Float32Array(buffer), new Float64Array(buffer)];
  return { kernels, allocate, u8, i32, u32, f32, f64 };
}

type Memory = ReturnType<typeof openMemory>;

/** Moves a tensor's values into the memory, so that the model holds them only once. */
function* moveTensor(memory: Memory, tensor: MovableTensor): Steps {
  const { values } = tensor;
  const first = memory.allocate(values.byteLength + 16) / 4;
  const moved = (isFloat32Array(values) ? memory.f32 : memory.i32).subarray(
    first,
    first + values.length,
  );
  yield* forEachRange(values.length, 1 / 8, (from, to) =>
    moved.set(values.subarray(from, to), from),
  );
  tensor.values = moved;
}

/** Returns a function that writes a scaled row as the points are stored, and returns the fields that locate it. */
function createRowWriter({ allocate, f32, i32 }: Memory, { features, entries }: RowFacts) {
  const [x, xColumns] = [allocate(4 * features + 16), allocate(4 * features)];
  return (row: Float32Array) => {
    let count = 0;
    if (entries === undefined) f32.set(row, x / 4);
    for (let j = 0; entries !== undefined && j < features; j++) {
      if (row[j] === 0) continue;
      f32[x / 4 + count] = row[j]!;
      i32[xColumns / 4 + count++] = j;
    }
    return { x, xColumns, xBytes: 4 * count };
  };
}

function createFinder(memory: Memory, facts: RowFacts, tensors: readonly MovableTensor[]) {
  const [{ kernels, u8 }, { rows }, lookup] = [memory, facts, createTensorLookup(tensors)];
  const locate = (name: string) =>
    tensors.find((tensor) => tensor.name === name)!.values.byteOffset;
  const search = createSearcher(memory, describeSpace(facts, locate), {
    found: rows,
    nearest: rows,
  });
  const [scale, write] = [createRowScaler(facts, lookup), createRowWriter(memory, facts)];
  const filter = memory.allocate(rows);
  const answers = u8.subarray(filter, filter + rows);
  return (row: ArrayLike<number>, { allows, ...goal }: RowQuery): NearestPoints => {
    search.set(describeGoal({ efSearch: facts.hnsw!.efSearch, ...goal }));
    search.set(write(scale(row)));
    search.set({ filter: allows ? filter : 0 });
    if (allows) answers.fill(UNASKED);
    const ask = (point: number) => {
      if (answers[point] === UNASKED) answers[point] = allows!(point) ? ALLOWED : REFUSED;
    };
    if (runToCompletion(walkToQuery(memory, search, ask)) === GAVE_UP) {
      if (allows) for (let point = 0; point < rows; point++) ask(point);
      kernels.hnsw_scan(rows, 0, search.at);
    }
    const count = kernels.hnsw_finish(search.at);
    return readEntries(memory, { at: search.get('found'), count }, facts);
  };
}

/** Returns a function that answers the query of a row. A filter is asked only about the points that the search meets. */
export function* openGraph(facts: RowFacts, tensors: readonly MovableTensor[]) {
  const { rows, features, hnsw } = facts;
  const names: readonly string[] = ['points', 'starts', 'columns', ...graphTensors];
  const moved = tensors.filter(({ name }) => names.includes(name));
  const searcherBytes = countSearcherBytes(
    { count: rows, m: hnsw!.m },
    { found: rows, nearest: rows },
  );
  const tensorBytes = sumBy(moved, ({ values }) => values.byteLength + 32);
  const memory = openMemory(tensorBytes + searcherBytes + 8 * features + rows + 64);
  for (const tensor of moved) yield* moveTensor(memory, tensor);
  const find = withSweep(facts, createTensorLookup(tensors), createFinder(memory, facts, tensors));
  let isBusy = false;
  return (row: ArrayLike<number>, query: RowQuery): NearestPoints => {
    if (isBusy)
      throw new SystemError(
        'ERR_CONFIG',
        'a filter must not query the index that calls it; query it beforehand',
      );
    isBusy = true;
    try {
      return find(row, query);
    } finally {
      isBusy = false;
    }
  };
}
