// `VectorIndex` and hnswlib-node behind one interface. Both have m = 16 and efConstruction = 200, their defaults.
import { createRequire } from 'node:module';
import { skipsPeers } from '../peers/programs.ts';
import type { Library } from '../quality/library.ts';

export type Metric = 'euclidean' | 'cosine';

export type Contestant<Vector = unknown> = {
  /** The form in which it takes a vector. The conversion is not timed. */
  prepare(vector: Float32Array): Vector;
  upsert(id: number, vector: Vector): unknown;
  delete(id: number): unknown;
  search(query: Vector, efSearch: number): Promise<{ id: number; distance: number }[]>;
};

export function openOurs(
  { VectorIndex }: Library,
  metric: Metric,
  efConstruction?: number,
): Contestant<Float32Array> {
  const index = new VectorIndex<number>({ metric, efConstruction, threads: 1 });
  return {
    prepare: (vector) => vector,
    upsert: (id, vector) => index.upsert(id, vector),
    delete: (id) => index.delete(id),
    search: (query, efSearch) => index.search(query, { k: 10, efSearch }),
  };
}

type Hnswlib = new (
  space: string,
  dimensions: number,
) => {
  initIndex(capacity: number): void;
  addPoint(point: number[], label: number): void;
  markDelete(label: number): void;
  setEf(ef: number): void;
  searchKnn(query: number[], k: number): Record<'neighbors' | 'distances', number[]>;
};

/** Undefined if it is not installed. */
export function openPeer(
  metric: Metric,
  dimensions: number,
  capacity: number,
): Contestant<number[]> | undefined {
  const folder = process.env['PERPETUUM_BENCH_HNSWLIB_NODE'];
  if (skipsPeers) return undefined;
  if (folder === undefined)
    return void console.log(
      'LEFT OUT: PERPETUUM_BENCH_HNSWLIB_NODE names no folder of hnswlib-node\n',
    );
  const { HierarchicalNSW } = createRequire(import.meta.url)(folder) as {
    HierarchicalNSW: Hnswlib;
  };
  const index = new HierarchicalNSW(metric === 'cosine' ? metric : 'l2', dimensions);
  index.initIndex(capacity);
  return {
    prepare: (vector) => Array.from(vector),
    upsert: (id, vector) => index.addPoint(vector, id),
    delete: (id) => index.markDelete(id),
    search(query, efSearch) {
      index.setEf(efSearch);
      const { neighbors, distances } = index.searchKnn(query, 10);
      const toDistance = (value: number) => (metric === 'cosine' ? value : Math.sqrt(value));
      return Promise.resolve(
        neighbors.map((id, i) => ({ id, distance: toDistance(distances[i]!) })),
      );
    },
  };
}
