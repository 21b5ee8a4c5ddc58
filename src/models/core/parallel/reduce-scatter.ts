// A reduce-scatter between runs, for group-sums.ts. Zeros are not sent: with more hosts, each has rows of fewer groups.
//
//   message   a bit for each value, 1 unless it is 0 │ the other values: float32 if that is exact, else float64
import { deserialize, serialize } from 'node:v8';
import { collective } from '../../../base/collective.ts';
import { splitRange } from '../../../base/ranges.ts';
import type { World } from '../../../base/world.ts';

type SparseVector = readonly [bitmap: Uint8Array, values: Float32Array | Float64Array];

function encodeSparse(dense: Float64Array): Uint8Array {
  const [bitmap, nonzeros] = [
    new Uint8Array(Math.ceil(dense.length / 8)),
    new Float64Array(dense.length),
  ];
  let [count, isNarrow] = [0, true];
  for (let i = 0; i < dense.length; i++) {
    const value = dense[i]!;
    if (value === 0) continue;
    bitmap[i >> 3]! |= 1 << (i & 7);
    nonzeros[count++] = value;
    isNarrow &&= Math.fround(value) === value;
  }
  if (count === 0) return new Uint8Array(0);
  const values = nonzeros.subarray(0, count);
  return serialize([bitmap, isNarrow ? new Float32Array(values) : values] satisfies SparseVector);
}

function addSparse(sums: Float64Array, message: Uint8Array): void {
  if (message.length === 0) return;
  const [bitmap, values] = deserialize(new Uint8Array(message)) as SparseVector;
  for (let i = 0, next = 0; i < sums.length; i++)
    if (bitmap[i >> 3]! & (1 << (i & 7))) sums[i]! += values[next++]!;
}

/**
 * Adds each vector over all hosts, in no fixed order. A vector consists of `groups` equal parts. Returns views of the
 * parts that this host owns, which are updated in place.
 */
export function reduceScatter(
  world: World,
  groups: number,
  vectors: readonly Float64Array[],
): Promise<readonly Float64Array[]> {
  const selectShard = (vector: Float64Array, rank: number) => {
    const { first, last } = splitRange(groups, world.size, rank);
    return vector.subarray(first * (vector.length / groups), last * (vector.length / groups));
  };
  return collective(world, 'group sums', async (comm) => {
    for (const vector of vectors) {
      const sent = world.threads.map((_, to) =>
        to === world.rank ? new Uint8Array(0) : encodeSparse(selectShard(vector, to)),
      );
      for (const message of await comm.allToAll(sent))
        addSparse(selectShard(vector, world.rank), message);
    }
    return vectors.map((vector) => selectShard(vector, world.rank));
  });
}
