// The work and the reports of consecutive workers, as one message. Mailboxes cut and join batches without decoding the values.
import { concatArrays } from '../../../base/concat.ts';
import { limits } from '../../../base/limits.ts';
import { pushAll, sumBy } from '../../../base/lists.ts';
import type { Range } from '../../../base/ranges.ts';

type Batch = {
  readonly clock: number;
  /** The first worker. */
  readonly first: number;
  /** The bytes of each worker in `values`. */
  readonly sizes: readonly number[];
  readonly values: Uint8Array;
  /** Of a replicated schedule (replicated.ts). A host's reports repeat those of its order. */
  readonly digest?: number | undefined;
  readonly requests?: number | undefined;
};

export type OrderBatch = Batch & {
  readonly kind: 'order';
  /** Number of workers that have work in this clock; absent if all do. */
  readonly active?: number | undefined;
  /** Work items mostly differ in their last fields. `values` begins with this many bytes that begin all of them. */
  readonly prefix: number;
};

/** Between hosts, `values` may end with sums: see src/engine/mailbox/report-sums.ts. */
export type ReportBatch = Batch & {
  readonly kind: 'reports';
  /** The microseconds of each push. */
  readonly pushUs: readonly number[];
  /** Pairs [rank, packets]: see src/engine/mailbox/report-collector.ts. */
  readonly fences: readonly number[];
};

/** Divides items into runs that fit into one message. A longer item gets its own. */
function divide<T>(
  items: readonly T[],
  measure: (item: T) => Readonly<Record<'workers' | 'bytes', number>>,
): T[][] {
  const runs: T[][] = [];
  let [workers, bytes] = [Infinity, 0];
  for (const item of items) {
    const size = measure(item);
    workers += size.workers;
    bytes += size.bytes;
    if (workers <= limits.batchWorkersMax && bytes <= limits.wireBytes) runs.at(-1)!.push(item);
    else {
      runs.push([item]);
      ({ workers, bytes } = size);
    }
  }
  return runs;
}

function countCommonBytes(values: readonly Uint8Array[]): number {
  const head = values[0]!;
  let common = head.length;
  for (const value of values.slice(1)) {
    let equal = 0;
    while (equal < common && value[equal] === head[equal]) equal++;
    common = equal;
  }
  return common;
}

/** `works`: the encoded work of the first workers. */
export function packOrders(
  works: readonly Uint8Array[],
  { clock, active }: Pick<OrderBatch, 'clock' | 'active'>,
): readonly OrderBatch[] {
  let end = 0;
  return divide(works, ({ length }) => ({ workers: 1, bytes: length })).map((run) => {
    const [first, prefix] = [end, countCommonBytes(run)];
    end += run.length;
    const values = concatArrays(
      run.map((work, i) => (i === 0 ? work : work.subarray(prefix))),
      Uint8Array,
    );
    const sizes = run.map(({ length }) => length - prefix);
    return { kind: 'order', clock, active, first, prefix, sizes, values };
  });
}

/** The part of an order for some workers, if it has any. For a single worker, `values` is its work. */
export function sliceOrder(order: OrderBatch, workers: Range): OrderBatch | undefined {
  const { clock, active, prefix } = order;
  const first = Math.max(order.first, workers.first);
  const last = Math.min(order.first + order.sizes.length, workers.last);
  if (first >= last) return undefined;
  if (last - first === order.sizes.length) return order;
  const from = prefix + sumBy(order.sizes.slice(0, first - order.first));
  const sizes = order.sizes.slice(first - order.first, last - order.first);
  const parts = [
    order.values.subarray(0, prefix),
    order.values.subarray(from, from + sumBy(sizes)),
  ];
  return {
    kind: 'order',
    clock,
    active,
    first,
    prefix,
    sizes,
    values: concatArrays(parts, Uint8Array),
  };
}

type EncodedReport = {
  readonly clock: number;
  readonly partial: Uint8Array;
  readonly pushMs: number;
};

export const toReportBatch = (
  worker: number,
  { clock, partial, pushMs }: EncodedReport,
  fences: readonly number[],
): ReportBatch => ({
  kind: 'reports',
  clock,
  first: worker,
  sizes: [partial.length],
  pushUs: [Math.min(Math.round(1000 * pushMs), 2 ** 32 - 1)],
  fences,
  values: partial,
});

/** Joins batches that follow each other, as far as a message holds them. */
export const joinReports = (batches: readonly ReportBatch[]): readonly ReportBatch[] =>
  divide(batches, ({ sizes, values }) => ({ workers: sizes.length, bytes: values.length })).map(
    (run) => {
      if (run.length === 1) return run[0]!;
      const { kind, clock, first } = run[0]!;
      const [sizes, pushUs, fences]: [number[], number[], number[]] = [[], [], []];
      for (const batch of run) {
        pushAll(sizes, batch.sizes);
        pushAll(pushUs, batch.pushUs);
        pushAll(fences, batch.fences);
      }
      const values = concatArrays(
        run.map((batch) => batch.values),
        Uint8Array,
      );
      return { kind, clock, first, sizes, pushUs, fences, values };
    },
  );

/** The report of each worker. */
export function unpackReports({
  clock,
  sizes,
  pushUs,
  values,
}: ReportBatch): readonly EncodedReport[] {
  let end = 0;
  return sizes.map((size, i) => ({
    clock,
    partial: values.subarray(end, (end += size)),
    pushMs: pushUs[i]! / 1000,
  }));
}
