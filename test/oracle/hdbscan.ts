// HDBSCAN in float64, from its definition: Prim's algorithm on all pairs, and a recursion down the dendrogram.
import { sum } from './rounding.ts';

type Matrix = readonly (readonly number[])[];
type Node = { readonly rows: number[]; readonly height: number; readonly parts: Node[] };
type Cluster = {
  readonly rows: number[];
  readonly birth: number;
  readonly death: number;
  /** The height at which each row leaves it. */
  readonly exits: ReadonlyMap<number, number>;
  readonly children: Cluster[];
};

export type Options = {
  readonly minClusterSize: number;
  readonly minSamples?: number;
  readonly alpha?: number;
  readonly clusterSelectionMethod?: 'eom' | 'leaf';
  readonly clusterSelectionEpsilon?: number;
  readonly maxClusterSize?: number;
  readonly allowSingleCluster?: boolean;
};

const findCore = (distances: readonly number[], minSamples: number) =>
  new Float64Array(distances).sort()[minSamples - 1]!;

type Edge = { readonly i: number; readonly j: number; readonly d: number; readonly height: number };

/** Of equally high edges, the shorter one comes first. */
const compareEdges = (a: Edge, b: Edge) => a.height - b.height || a.d - b.d;

function linkRows(matrix: Matrix, cores: readonly number[], alpha: number): Node {
  const toEdge = (i: number, j: number): Edge => {
    const d = matrix[i]![j]!;
    return { i, j, d, height: Math.max(cores[i]!, cores[j]!, d / alpha) };
  };
  const pickLower = (a: Edge, b: Edge) => (compareEdges(a, b) <= 0 ? a : b);
  const edges: Edge[] = [];
  for (let open = matrix.map((_, j) => toEdge(0, j)).slice(1); open.length > 0;) {
    const next = open.reduce(pickLower);
    edges.push(next);
    open = open
      .filter((edge) => edge !== next)
      .map((edge) => pickLower(edge, toEdge(next.j, edge.j)));
  }
  const nodes = matrix.map((_, row): Node => ({ rows: [row], height: 0, parts: [] }));
  for (const { i, j, height } of edges.sort(compareEdges)) {
    const parts = [nodes[i]!, nodes[j]!];
    const node = { rows: parts.flatMap(({ rows }) => rows), height, parts };
    for (const row of node.rows) nodes[row] = node;
  }
  return nodes[0]!;
}

function condense(top: Node, birth: number, minSize: number): Cluster {
  const exits = new Map<number, number>();
  for (let node = top; ;) {
    const { height, parts, rows } = node;
    const outlasts = (part: Node): boolean =>
      part.rows.length >= minSize && (part.height < height || part.parts.some(outlasts));
    const large = parts.filter(outlasts);
    for (const row of rows) exits.set(row, height);
    if (large.length === 1) {
      node = large[0]!;
      continue;
    }
    const children = large.map((part) => condense(part, height, minSize));
    return { rows: top.rows, birth, death: height, exits, children };
  }
}

function select(root: Cluster, options: Options): Cluster[] {
  const { maxClusterSize = Infinity, clusterSelectionEpsilon = 0, allowSingleCluster } = options;
  const measure = ({ exits, birth }: Cluster) =>
    sum([...exits.values()].map((height) => 1 / height - 1 / birth));
  function choose(cluster: Cluster): Cluster[] {
    const below = cluster.children.flatMap(choose);
    if (options.clusterSelectionMethod === 'leaf')
      return (cluster === root && !allowSingleCluster) || below.length > 0 ? below : [cluster];
    const { length } = cluster === root ? root.children.flatMap(({ rows }) => rows) : cluster.rows;
    const isAllowed = length <= maxClusterSize && (cluster !== root || allowSingleCluster);
    return isAllowed && measure(cluster) >= sum(below.map(measure)) ? [cluster] : below;
  }
  const findPath = (from: Cluster, to: Cluster): Cluster[] =>
    from === to
      ? [to]
      : [
          ...findPath(
            from.children.find(({ rows }) => rows.includes(to.rows[0]!))!,
            to,
          ),
          from,
        ];
  const lift = (cluster: Cluster) => {
    const path = findPath(root, cluster).filter((each) => allowSingleCluster || each !== root);
    return path.reduceRight((top, each) => (each.birth >= clusterSelectionEpsilon ? each : top));
  };
  return [...new Set(choose(root).map(lift))];
}

/** Numbers groups of rows in the order of their first rows. */
function numberGroups<G extends { readonly rows: number[] }>(groups: G[], count: number) {
  const sorted = groups.toSorted((a, b) => Math.min(...a.rows) - Math.min(...b.rows));
  const labels = new Array<number>(count).fill(-1);
  sorted.forEach(({ rows }, label) => rows.forEach((row) => (labels[row] = label)));
  return { sorted, labels };
}

export function fitHdbscan(matrix: Matrix, options: Options) {
  const { minClusterSize, minSamples = minClusterSize, alpha = 1 } = options;
  const cores = matrix.map((row) => findCore(row, minSamples));
  const top = linkRows(matrix, cores, alpha);
  const root = condense(top, Infinity, minClusterSize);
  const findExit = (cluster: Cluster, row: number): number => {
    const child = cluster.children.find(({ rows }) => rows.includes(row));
    return child ? findExit(child, row) : cluster.exits.get(row)!;
  };
  const exits = matrix.map((_, row) => findExit(root, row));
  const groups = select(root, options).map((cluster) => {
    const birth = cluster === root ? options.clusterSelectionEpsilon || root.death : cluster.birth;
    return { ...cluster, birth, rows: cluster.rows.filter((row) => exits[row]! <= birth) };
  });
  const { sorted, labels } = numberGroups(groups, matrix.length);
  const weigh = (label: number, height: number) =>
    label < 0 ? 0 : height <= sorted[label]!.death ? 1 : sorted[label]!.death / height;
  const cutNode = (node: Node, cut: number): Node[] =>
    node.height < cut ? [node] : node.parts.flatMap((part) => cutNode(part, cut));
  const listHeights = (node: Node): number[] => [node.height, ...node.parts.flatMap(listHeights)];
  return {
    labels,
    probabilities: labels.map((label, row) => weigh(label, exits[row]!)),
    heights: [...new Set(listHeights(top))].sort((a, b) => a - b),
    cut: (height: number, minSize: number) =>
      numberGroups(
        cutNode(top, height).filter(({ rows }) => rows.length >= minSize),
        matrix.length,
      ).labels,
    /** The label and strength of a new row with these distances. */
    place(distances: readonly number[]) {
      const core = findCore([0, ...distances], minSamples);
      const [nearest] = [...distances.keys()]
        .sort((a, b) => distances[a]! - distances[b]!)
        .slice(0, 2 * minSamples)
        .map((row) => ({ row, height: Math.max(core, cores[row]!, distances[row]! / alpha) }))
        .sort((a, b) => a.height - b.height);
      const { row, height } = nearest!;
      const label = labels[row]! >= 0 && height <= sorted[labels[row]!]!.birth ? labels[row]! : -1;
      return { label, probability: weigh(label, Math.max(height, exits[row]!)) };
    },
  };
}
