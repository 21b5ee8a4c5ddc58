// The plan of an isolation forest, and the buffers of the program that grows it.
import { maxBy } from '../../base/lists.ts';
import { splitRange, type Range } from '../../base/ranges.ts';
import type { Setup } from '../../engine/program/program.ts';
import { isolationWorkBytes } from '../../engine/memory/bindings/trees/isolation.ts';
import { localSamples, unpackBytes } from '../core/parallel/rows.ts';
import { f32, f64, i32, u32, u8 } from '../core/solver/buffers.ts';
import { Solver, type SolverSetup } from '../core/solver/solver.ts';
import type { WarmStartTrees } from '../trees/table.ts';

export type ForestPlan = {
  /** Trees after the training, including those of a warm start. */
  readonly trees: number;
  readonly saved: WarmStartTrees | undefined;
  /** Rows and columns of each tree. */
  readonly samples: number;
  readonly features: number;
  readonly bootstrap: boolean;
  readonly categoryColumns: readonly number[];
};

/** The lengths of the buffers that depend on the sizes of the trees. */
export type Capacity = Readonly<Record<'nodes' | 'words', number>>;
export type GrowOptions = ForestPlan & { readonly capacity: Capacity };

export const countNewTrees = ({ trees, saved }: ForestPlan) => trees - (saved?.trees ?? 0);

/** The trees that the workers of each host grow. */
function listHostTrees(
  { hosts, workers }: Pick<Setup<unknown>, 'hosts' | 'workers'>,
  plan: ForestPlan,
): readonly Range[] {
  const findTree = (worker: number) =>
    (plan.saved?.trees ?? 0) + splitRange(countNewTrees(plan), workers, worker).first;
  return hosts.map(({ first, last }) => ({ first: findTree(first), last: findTree(last) }));
}

const findLongest = (ranges: readonly Range[]) => maxBy(ranges, ({ first, last }) => last - first);

export const solver = new Solver({
  name: 'isolation-grow',
  shape: ({ data, options, seed, hosts, workers }: SolverSetup<GrowOptions>) => ({
    ...options,
    data,
    seed,
    rows: data.rows,
    d: data.columns,
    hosts: hosts.length,
    hostWorkers: findLongest(hosts),
    hostTrees: listHostTrees({ hosts, workers }, options),
  }),
  buffers: ({ trees, capacity }) => ({
    sizes: i32(2 * trees),
    starts: i32(2 * (trees + 1)),
    nodes: i32(4 * capacity.nodes),
    notes: f32(2 * capacity.nodes),
    words: i32(capacity.words),
  }),
  local(shape) {
    const { data, rows, samples, hosts } = shape;
    const localRows = localSamples(data).rows;
    const maxDrawn = Math.min(rows, findLongest(shape.hostTrees) * samples);
    return {
      isCategory: u8(shape.d),
      marks: u8(Math.ceil(localRows / 8)),
      /** This host's rows that each host needs, and where these lists end. */
      requests: i32(Math.min(hosts * localRows, countNewTrees(shape) * samples)),
      ends: i32(hosts + 1),
      /** By worker and receiver: first the bytes of the records, then their address. */
      cursors: f64(shape.hostWorkers * hosts),
      sentBytes: f64(hosts),
      receivedBytes: f64(hosts),
      /** The index of the table: see assembly/trees/isolation.ts. */
      drawnCount: i32(1),
      drawn: i32(maxDrawn),
      records: u32(maxDrawn),
    };
  },
  workBytes: ({ data, samples, d }) =>
    Math.max(unpackBytes(data, 0), isolationWorkBytes(samples, d)),
  hasReplicableDriver: () => true,
});
