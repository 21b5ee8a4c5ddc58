// Cuts files into parse tasks. A host builds only those of its share: the chunks whose middle is in its range of the
// bytes of all files.
import { sumBy, upTo } from '../../base/lists.ts';
import type { Range } from '../../base/ranges.ts';
import { hostPartitionRange } from '../../base/world.ts';
import type { RowChunk, TypedTable } from '../columns/source.ts';
import type { ErrorContext } from '../parse/codes.ts';
import type { ParseRules } from '../parse/rules.ts';
import type { Probe } from '../probe/shapes.ts';
import type { ChunkSource, ParseTask, Sink } from '../tasks.ts';
import type { Session } from './session.ts';

/** A file, the rules for its lines, and the destination of its values. */
export type FilePlan = {
  readonly probe: Probe;
  readonly rules: ParseRules;
  /** Extra details for error messages, which the probe cannot supply. */
  readonly wording?: Pick<ErrorContext, 'words' | 'dates'>;
  /** Says where a task stores its values, given the task's first chunk. Default: in blocks. */
  readonly sink?: (chunk: number) => Sink;
  /** Only measure the blocks; their data is discarded. */
  readonly measured?: true;
  /** Number of chunks that a task reads, one after the other; 1 when absent. */
  readonly together?: number;
};

export function createSource(
  { files, texts, pool, control, given }: Session,
  probe: Probe,
): ChunkSource {
  const { path, bytes, dataAt, endsAt = bytes, tidying } = probe;
  const location = {
    path: files.resolvePath(path),
    text: given.get(path),
    odd: texts.of(path).cell,
  };
  return { ...location, dataAt, endsAt, tidying, chunkBytes: pool.chunkBytes, control };
}

const listedChunks = new WeakMap<readonly RowChunk[], readonly RowChunk[]>();

/** The chunks of a typed table. Those of another host's Parquet file are read from its footer, once. */
export async function listTypedChunks(
  session: Session,
  path: string,
  table: TypedTable,
): Promise<readonly RowChunk[]> {
  const { isOutline, chunks, metadata } = table;
  if (isOutline && !listedChunks.has(chunks)) {
    const file = await session.files.fetchFile(path, metadata!.last, metadata!.first);
    listedChunks.set(chunks, await session.ask({ kind: 'chunks', path, file, table }));
  }
  return listedChunks.get(chunks) ?? chunks;
}

export const countTypedRows = ({ chunks }: TypedTable): number =>
  (chunks.at(-1)?.last ?? 0) - (chunks[0]?.first ?? 0);

/** The bytes that the tasks of a file cover. A text's first chunk may begin before its data. */
export function weighFile({ pool }: Session, { probe, together = 1 }: FilePlan): number {
  const { bytes, dataAt, endsAt = bytes, typed } = probe;
  return typed || bytes === 0
    ? bytes
    : Math.max(0, endsAt - dataAt + (dataAt % (pool.chunkBytes * together)));
}

export const weighTask = ({ source: { endsAt, chunkBytes, typed }, chunk }: ParseTask): number =>
  typed ? chunkBytes : Math.min(endsAt - chunk * chunkBytes, chunkBytes);

/** The tasks of a file, which are built on demand. `findMiddle`: a task's middle byte, out of those of `weighFile`. */
export async function openTaskList(session: Session, plan: FilePlan) {
  const { probe, rules, together: parts = 1, measured } = plan;
  const chunkBytes = session.pool.chunkBytes * parts;
  await session.files.link(probe.path);
  const source = { ...createSource(session, probe), chunkBytes, parts };
  const common = {
    kind: 'parse' as const,
    source,
    rules,
    spill: session.spill,
    ...(measured && { keep: { first: 0, last: 0 } }),
  };
  if (probe.typed === undefined) {
    const [first, bytes] = [Math.floor(probe.dataAt / chunkBytes), weighFile(session, plan)];
    return {
      length: bytes && Math.ceil(bytes / chunkBytes),
      findMiddle: (i: number) => (i * chunkBytes + Math.min((i + 1) * chunkBytes, bytes)) / 2,
      create: (i: number): ParseTask => ({
        ...common,
        chunk: first + i,
        sink: plan.sink?.(first + i) ?? { kind: 'blocks' },
      }),
    };
  }
  const { chunks: _chunks, textBytes: _bytes, ...table } = probe.typed;
  const all = await listTypedChunks(session, probe.path, probe.typed);
  const rows = Math.max(1, countTypedRows(probe.typed));
  return {
    length: all.length,
    findMiddle: (i: number) =>
      probe.bytes * (((all[i]!.first + all[i]!.last) / 2 - all[0]!.first) / rows),
    create(i: number): ParseTask {
      const chunk = all[i]!;
      const share = {
        chunkBytes: Math.ceil((probe.bytes / rows) * (chunk.last - chunk.first)),
        typed: { ...table, chunk, name: probe.path },
      };
      return { ...common, source: { ...source, ...share }, chunk: i, sink: { kind: 'blocks' } };
    },
  };
}

/** A host's tasks in one file, from number `first` on. `hasEnd`: the file ends within the host's share. */
export type FileShare = {
  readonly file: number;
  readonly plan: FilePlan;
  readonly first: number;
  readonly tasks: readonly ParseTask[];
  readonly hasEnd: boolean;
};

/** This host's share of the bytes matches its share of the partitions. */
function findOwnBytes({ world, partitions }: Session, total: number): Range {
  const { first, last } = hostPartitionRange(world, partitions, world.rank);
  const isLast = world.rank === world.size - 1;
  return {
    first: (total * first) / partitions,
    last: isLast ? Infinity : (total * last) / partitions,
  };
}

/** The number of leading indices that pass a test, by bisection. */
function countLeading(length: number, test: (i: number) => boolean): number {
  let [low, high] = [0, length];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (test(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The tasks of all files, or with `isDivided` those of this host. */
export async function listFileShares(
  session: Session,
  plans: readonly FilePlan[],
  isDivided = false,
): Promise<FileShare[]> {
  const weights = plans.map((plan) => weighFile(session, plan));
  const own = isDivided ? findOwnBytes(session, sumBy(weights)) : { first: 0, last: Infinity };
  const shares: FileShare[] = [];
  let end = 0;
  for (const [file, plan] of plans.entries()) {
    const start = end;
    end += weights[file]!;
    if (end < own.first || start >= own.last) continue;
    const list = await openTaskList(session, plan);
    const countBefore = (byte: number) =>
      countLeading(list.length, (i) => start + list.findMiddle(i) < byte);
    const first = countBefore(own.first);
    const tasks = upTo(countBefore(own.last) - first).map((i) => list.create(first + i));
    shares.push({ file, plan, first, tasks, hasEnd: end < own.last });
  }
  return shares;
}
