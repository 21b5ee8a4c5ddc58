// A numeric table as points, with their neighbours and the clusters of DBSCAN and HDBSCAN by brute force in float64.
import { findIndices, sumBy, upTo } from '../../src/base/lists.ts';
import { fitHdbscan } from '../../test/oracle/hdbscan.ts';
import { listNumeric, type Row, type Table } from './table.ts';

type Point = readonly number[];

/** What the models without labels are judged on. The options have the library's names. */
export type Problem = {
  readonly table: Table;
  readonly options: Readonly<Record<string, unknown>>;
};

/** Several checks score the same table, and a table belongs to one job. */
function cachePerTable<T>(compute: (problem: Problem) => T): (problem: Problem) => T {
  const cache = new WeakMap<Table, T>();
  return (problem) => {
    if (!cache.has(problem.table)) cache.set(problem.table, compute(problem));
    return cache.get(problem.table)!;
  };
}

/** A missing value becomes the column's training mean. */
export const toPoints = cachePerTable(({ table }) => {
  const names = listNumeric(table);
  const means = names.map((name) => {
    const known = table.train.filter((row) => row[name] !== null);
    return sumBy(known, (row) => Number(row[name])) / known.length;
  });
  const toPoint = (row: Row) => names.map((name, j) => Number(row[name] ?? means[j]));
  const [train, test] = [table.train.map(toPoint), table.test.map(toPoint)];
  const variances = means.map((mean, j) => sumBy(train, (x) => (x[j]! - mean) ** 2) / train.length);
  return { train, test, means, variances };
});

/** The distances of each training and test row from all training rows, in standard deviations. */
export const measureDistances = cachePerTable((problem) => {
  const { train, test, variances } = toPoints(problem);
  const scales = variances.map((variance) => (variance || 1) ** -0.5);
  const isManhattan = problem.options['metric'] === 'manhattan';
  const measure = (point: Point) =>
    new Float64Array(
      train.map((other) => {
        let sum = 0;
        for (let j = 0; j < scales.length; j++) {
          const difference = (point[j]! - other[j]!) * scales[j]!;
          sum += isManhattan ? Math.abs(difference) : difference * difference;
        }
        return isManhattan ? sum : Math.sqrt(sum);
      }),
    );
  return { train: train.map(measure), test: test.map(measure) };
});

const readMinSamples = ({ options }: Problem) => Number(options['minSamples'] ?? 5);

/** A radius at which about half of the rows are core points. The margin keeps it off the distances between integers. */
export function chooseEps(problem: Problem): number {
  const radii = measureDistances(problem).train.map(
    (distances) => distances.toSorted()[readMinSamples(problem) - 1]!,
  );
  return Number((radii.sort((a, b) => a - b)[radii.length >> 1]! + 1e-3).toPrecision(6));
}

/** The DBSCAN cluster of each test row, or −1. Clusters are numbered in the order of their first core points. */
export const findDenseClusters = cachePerTable((problem) => {
  const [{ train, test }, eps] = [measureDistances(problem), Number(problem.options['eps'])];
  const listNeighbours = (distances: Float64Array) =>
    findIndices(distances, (distance) => distance <= eps).sort(
      (a, b) => distances[a]! - distances[b]!,
    );
  const neighbours = train.map(listNeighbours);
  const isCore = (i: number) => neighbours[i]!.length >= readMinSamples(problem);
  const clusters = new Map<number | undefined, number>();
  let count = 0;
  for (const first of upTo(train.length).filter(isCore)) {
    if (clusters.has(first)) continue;
    const members = new Set([first]);
    for (const member of members) {
      clusters.set(member, count);
      for (const other of neighbours[member]!.filter(isCore)) members.add(other);
    }
    count++;
  }
  return test.map((row) => clusters.get(listNeighbours(row).find(isCore)) ?? -1);
});

/** The HDBSCAN cluster of each test row, or −1. */
export const findPersistentClusters = cachePerTable((problem) => {
  const { train, test } = measureDistances(problem);
  const matrix = train.map((distances) => [...distances]);
  const fitted = fitHdbscan(matrix, { minClusterSize: 5, ...problem.options });
  return test.map((distances) => fitted.place([...distances]).label);
});
