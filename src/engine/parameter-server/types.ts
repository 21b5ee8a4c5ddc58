// Types shared within this folder: a table's declaration, its memory layout, and the memory and kernels of a fold.
import type { Policy } from './freshness.ts';
import type { Prng } from '../../base/prng.ts';
import type { Arena } from '../memory/arena.ts';
import type { Kernels } from '../memory/signatures.ts';

/** The declaration of a parameter table. */
export type TableSpec = {
  /** The name by which `ctx.table` finds the table. */
  readonly name: string;
  /** Number of rows. */
  readonly rows: number;
  /** Number of columns. */
  readonly columns: number;
  /** Default f32. i32 sums are exact in any order. */
  readonly type?: 'f32' | 'i32';
  /**
   * Default dense. Sparse rows hold only their nonzero entries, by column. With `sorted`, a push reads them by
   * value, the largest first and equal ones by column. That costs a copy: use it for rows that are read in part,
   * like the topics of a word.
   */
  readonly layout?: 'dense' | 'sparse' | 'sorted';
  /** Clocks that a read may lag. Default: the run's staleness, or for a replicated table that of each row's class. 0 is bulk-synchronous. */
  readonly staleness?: number;
  /**
   * How `push` accesses the table. `snapshot` (default): it reads all rows, as they were before the push began. `rows`:
   * it reads only the rows that `reads` declares. `owned`: it reads and writes in place; for programs whose schedule
   * gives the workers disjoint rows. `none`: it never reads. `replicated`: it changes its host's copy in place, at the
   * addresses from `locate`, and the hosts exchange and merge their changes; for SGD on dense f32 rows.
   */
  readonly access?: 'snapshot' | 'rows' | 'owned' | 'none' | 'replicated';
  /** Pushes read the table only at the program's barriers. If all other tables are replicated, hosts then seldom exchange it. */
  readonly barrierOnly?: boolean;
  /**
   * For a replicated table: about how often a pass updates each row, over all hosts. Hosts exchange frequent rows often and rare
   * rows seldom; without this, all rows after every clock. A number for each row, or the address of an i32 for each.
   */
  readonly uses?: ArrayLike<number> | { readonly at: number } | undefined;
  /**
   * For a replicated table, or the reducer `adaptiveSum`: this many last columns only grow, like AdaGrad's sums of squared
   * gradients. Their changes are added up without scaling. Default 0.
   */
  readonly accumulators?: number;
  /**
   * For dense tables with access `rows` on several hosts: the maximum number of other hosts' rows that a host caches.
   * Rows that were not used recently are evicted. The cache must hold all rows that the workers of a host read and
   * write in a clock, and in the clocks that they may be ahead. The host's memory holds only its own rows and the
   * cached ones, even at the end of the run.
   */
  readonly cacheRows?: number;
  /** Rule by which the owner of a row applies deltas; by default it adds them. */
  readonly reducer?: Reducer;
  /** With an optimizer, the deltas are gradients, and the owner of a row takes the step. For dense f32 tables. */
  readonly optimizer?: Optimizer;
  /**
   * For a table with an optimizer: the precision in which hosts exchange its gradients and values; default `full`. 16 bits
   * halve the traffic. Owners, checkpoints and the model keep full precision, and bulk-synchronous runs round nothing.
   */
  readonly encoding?: 'full' | 'f16' | 'bf16';
  /** Values of a dense table before the first push; default 0. Only for tables that the program's `tables` declares. */
  readonly initial?: Initial;
};

export type TablePlan = Required<
  Omit<
    TableSpec,
    'staleness' | 'layout' | 'reducer' | 'optimizer' | 'cacheRows' | 'initial' | 'uses'
  >
> & {
  readonly id: number;
  /** True if it was declared as replicated. A bulk-synchronous one has the access `snapshot` and the reducer `adaptiveSum`. */
  readonly isInPlace: boolean;
  readonly layout: 'dense' | 'sparse';
  /** Order in which a push finds the entries of a sparse row. */
  readonly order: 'column' | 'value';
  readonly policy: Policy;
  readonly reducer: ReducerPlan | undefined;
  /** True if the sum of a clock's deltas replaces the whole table. */
  readonly replaces: boolean;
  /** If set, rows of other hosts are in cache slots, and only own rows can be addressed through `at`. */
  readonly cache: CachePlan | undefined;
  readonly rowBytes: number;
  /**
   * Byte offset of the rows (dense) or of the directory (sparse). For a cached table it is the offset that row 0 would
   * have. That may be negative, which works because kernels compute addresses modulo 2^32.
   */
  readonly at: number;
};

/**
 * A function that returns the initial values of a row, one for each column; `prng` depends on the run's seed and the row.
 * Or, much faster, random values within ±`uniform`, which is one number or one for each column. Or `fill`, which writes the
 * zeroed rows [first, last) in place, from address `at` on; any thread may call it, for ranges in any order.
 */
export type Initial =
  | ((row: number, prng: Prng) => ArrayLike<number>)
  | { readonly uniform: number | ArrayLike<number> }
  | {
      fill(rows: RowRange & { readonly at: number; readonly rowBytes: number }, arena: Arena): void;
    };

/**
 * The optimizer of a table. It updates only rows with a nonzero gradient, and applies the penalties once per update. Its state
 * stays on the row's owner: it is checkpointed, but neither sent to readers nor saved with the model.
 */
export type Optimizer = {
  /** The update rule. AdaGrad keeps one number per parameter; FTRL-Proximal and Adam keep two, AdaRevision four. */
  readonly kind: 'sgd' | 'adagrad' | 'ftrl' | 'adam' | 'adarevision';
  /** The learning rate. */
  readonly learningRate: number;
  /** L1 penalty, applied by soft thresholding; default 0. In FTRL, both penalties apply to the sum of all gradients. */
  readonly l1?: number;
  /** L2 penalty; default 0. */
  readonly l2?: number;
  /** AdaGrad and FTRL: initial sum of squared gradients; default 0.1. */
  readonly initialAccumulator?: number;
  /** Adam: decay of the first moments; default 0.9. */
  readonly beta1?: number;
  /** Adam: decay of the second moments; default 0.999. */
  readonly beta2?: number;
  /** Adam: added to the denominator; default 1e-8. */
  readonly epsilon?: number;
};

export type FoldContext = {
  readonly arena: Arena;
  readonly kernels: Kernels;
  /** Exports of the program's own module, for reducers. */
  readonly userKernels: Readonly<Record<string, (...args: number[]) => number>>;
  /** Scratch for merging sparse rows, and for reducers: reserved when it is first read. */
  readonly scratch: number;
  readonly scratchBytes: number;
  /** A small buffer for lists of rows (row-lists.ts): reserved when it is first read. */
  readonly lists: number;
};

export type KernelAccess = Pick<FoldContext, 'arena' | 'kernels'>;

/** Declared rows: `count` row numbers (i32) at address `at`. */
export type DeclaredRows = { readonly at: number; readonly count: number };

/** The half-open range of rows [first, last). */
export type RowRange = { readonly first: number; readonly last: number };

export type CachePlan = {
  readonly own: RowRange;
  /** Address of the first own row. */
  readonly base: number;
  readonly slots: number;
  /** Address of slot 0. A spare slot after the last takes the values of rows that have none. */
  readonly at: number;
  /** An i32 for each row: its slot + 1, or 0. The address is 0 if all remote rows fit: they then have fixed slots. */
  readonly map: number;
  /** 4 × i32 for each slot: { row + 1 or 0, pins, used since the hand's last round, 0 }. */
  readonly slotWords: number;
  /** { hand, count }, then the numbers of the evicted rows, which must be reported to their owners. */
  readonly gone: number;
};

/**
 * Methods by which the owner of a dense row applies a delta:
 *
 * - `nonnegative`: A ← max(0, A + Δ).
 * - `softThreshold`: A + Δ, moved towards 0 by the given amount: the proximal step of the L1 norm.
 * - `adaRevision`: Δ is an unscaled step, that is, a negative gradient. It is scaled for each parameter by
 *   initialStep / √(1 + Σ squares), and revised for the deltas that others have applied since it was computed
 *   (McMahan & Streeter 2014). Keeps 16 bytes for each parameter next to the table.
 * - `adaptiveSum`: the deltas of a clock are added up if they are independent, and nearly averaged if they are equal. For
 *   deltas that are each the result of many SGD steps. Its state is twice as large as the table.
 * - `kernel`: an export of the program's own kernel module, with the signature
 *   `(count: i32, rowBytes: i32, rows: usize, deltas: usize, base: usize): i32`.
 *   For i < count, the row whose number is the i-th i32 at
 *   `rows` is at base + number · rowBytes and receives the delta row at deltas + i · rowBytes.
 *   It returns −1, or the number of a row that is not finite.
 * - `replace`: the sum of a clock's deltas replaces the whole table: rows without deltas become 0. For programs
 *   without `schedule` whose tables all have staleness 0. A clock that changes nothing leaves the table as it is.
 *
 * Each row of each inc is reduced as one delta. Unless the run is bulk-synchronous, another host sums its incs
 * before sending them, so each batch has one delta per row. A row of zeros is skipped.
 */
export type Reducer =
  | 'nonnegative'
  | 'replace'
  | 'adaptiveSum'
  | { readonly softThreshold: number }
  | { readonly adaRevision: { readonly initialStep: number } }
  | { readonly kernel: string };

/** How a delta is added. `replace` has no such rule: it clears the table before a clock, see `clearReplacedTables` in fold.ts. */
type ReducerRule = Exclude<Reducer, 'replace'> | Optimizer;

export type ReducerPlan = {
  readonly how: ReducerRule;
  /** The rows of this host: only these are reduced. */
  readonly own: RowRange;
  /** Address that the state of row 0 would have, and the stride between rows' states in bytes. */
  readonly state: number;
  readonly stateBytes: number;
};
