// The graph index of stored points, as a model keeps it. assembly/hnsw/search.ts describes its tensors.
import type { StateRules } from '../../store/stored-rules.ts';

/** As in hnswlib: links of a new node, and the nodes that a walk keeps for a new node and for a query. */
export type HnswOptions = Readonly<Record<'m' | 'efConstruction' | 'efSearch', number>>;

/** `entry`: a node of the top layer. `nodes`: the number of distinct points. */
export type HnswFacts = HnswOptions & Readonly<Record<'entry' | 'nodes', number>>;

export const graphTensors = ['links', 'upperLinks', 'upperStarts', 'copies'] as const;

export const indexDefaults: HnswOptions = { m: 16, efConstruction: 200, efSearch: 64 };

export const hnswLimits = { minM: 2, maxM: 256, maxEf: 100_000 } as const;

/** Lists of a node in a layer. */
export const countLists = (metric: unknown): number => (metric === 'inner-product' ? 2 : 1);

const isIntegerIn = (value: unknown, min: number, max: number) =>
  Number.isInteger(value) && (value as number) >= min && (value as number) <= max;

/** Checks the graph of a model with `rows` points, so that every walk stays within it, and ends. */
export function checkGraph(stored: StateRules, rows: number): void {
  const { m, efConstruction, efSearch, entry, nodes } = Object(stored.fact('hnsw')) as HnswFacts;
  stored.check(
    isIntegerIn(m, hnswLimits.minM, hnswLimits.maxM) &&
      [efConstruction, efSearch].every((ef) => isIntegerIn(ef, 1, hnswLimits.maxEf)) &&
      isIntegerIn(entry, 0, rows - 1) &&
      isIntegerIn(nodes, 1, rows),
    '"hnsw" must have m, efConstruction, efSearch, entry and nodes within their limits',
  );
  const width = m * countLists(stored.fact('metric'));
  stored.integers('links', rows * 2 * width, [-1, rows]);
  const lists = stored.starts('upperStarts', rows);
  const starts = stored.cells('upperStarts', [rows + 1]);
  const [upper, copies] = [
    stored.cells('upperLinks', [lists * width]),
    stored.cells('copies', [rows]),
  ];
  for (let point = 0; point < rows; point++) {
    const [first, copy] = [starts[point]!, copies[point]!];
    stored.check(copy === -1 || (copy > point && copy < rows), '"copies" must name later rows');
    for (let at = first * width; at < starts[point + 1]! * width; at++) {
      const link = upper[at]!;
      const isInLayer = starts[link + 1]! - starts[link]! > Math.floor(at / width) - first;
      stored.check(link === -1 || isInLayer, '"upperLinks" must name rows of their layer');
    }
  }
}
