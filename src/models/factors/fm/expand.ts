// Turns the tables of a finished run into the model's tensors, which have a row for every feature. Most hosts of a cluster write none
// or few of these rows, so there they are expanded only when they are saved or predicted with.
import { assert } from '../../../base/assert.ts';
import { lowerBound } from '../../../base/lists.ts';
import { splitRange, type Range } from '../../../base/ranges.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { forEachRange } from '../../../base/steps.ts';
import { chooseWorkerCount } from '../../../base/threads.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { allocateCleared, type Arena } from '../../../engine/memory/arena.ts';
import type { PartitionWork, Setup } from '../../../engine/program/program.ts';
import type { RunResult } from '../../../engine/supervisor/host.ts';
import type { Session, Tensor } from '../../core/model.ts';
import { callKernel } from '../../core/solver/buffers.ts';
import { defineTypedProgram } from '../../core/solver/typed-program.ts';
import { runLocal } from '../../core/train/run.ts';
import { tensorSize } from '../../store/tensors.ts';
import { iterateWindows } from '../../store/windows.ts';
import { exchangeRows } from './fetch-rows.ts';
import type { FmLayout } from './layout.ts';
import { shardsModel, type FmRequest } from './options.ts';
import { countOutputs } from './stored.ts';

type Table = RunResult['plan']['tables'][number];

/** Gets the sharded table's rows of some features from their owners. Returns the address that position 0 would have. */
async function fetchShardedRows(session: Session, table: Table, layout: FmLayout, own: Range) {
  const { arena } = session.host;
  const { name, rows, rowBytes, cache } = table;
  const origin = (at: number, row: number) => at - (layout.replicated + row) * rowBytes;
  if (session.world.size === 1) return origin(table.at, 0);
  const start = layout.features / 4 + layout.replicated;
  const features = arena.i32.subarray(start, start + rows);
  const [first, last] = [lowerBound(features, own.first), lowerBound(features, own.last)];
  const at = arena.allocate((last - first) * rowBytes);
  const held = { own: cache?.own ?? { first: 0, last: rows }, at: cache?.base ?? table.at };
  await exchangeRows(
    session,
    { name, shape: [rows, rowBytes / 4], ...held },
    Int32Array.from({ length: last - first }, (_, i) => first + i),
    arena.u8.subarray(at, at + (last - first) * rowBytes),
  );
  return origin(at, first);
}

/** See `fm_expand`. */
type Expand = (rows: Range & Readonly<Record<'list' | 'out', number>>) => void;

function expandOnDemand(arena: Arena, tensor: Tensor, expand: Expand): Tensor {
  const { rowBytes } = tensorSize(tensor);
  const [{ last: windowRows } = { last: 0 }] = iterateWindows(tensor);
  const at = arena.allocate(windowRows * rowBytes);
  const write: Expand = (rows) => {
    arena.wipe(rows.out, (rows.last - rows.first) * rowBytes);
    expand(rows);
  };
  return {
    ...tensor,
    lay({ first, last }) {
      assert(last - first <= windowRows, 'rows are read a window at a time');
      write({ first, last, list: 0, out: at });
      return { at };
    },
    pick: (list, count, out) => write({ first: 0, last: count, list, out }),
  };
}

type Operands = Omit<Parameters<typeof callKernel<'fm_expand'>>[2], keyof Parameters<Expand>[0]>;

/** The rows of a range of features go to `at`. */
type Expansion = Range &
  Readonly<Record<'rowBytes' | 'at', number>> & { readonly operands: Operands };

/** `part` counts from the first feature of the range. */
function expandPart(host: Pick<Session['host'], 'kernels'>, expansion: Expansion, part: Range) {
  const { first, rowBytes, at, operands } = expansion;
  const rows = { first: first + part.first, last: first + part.last, list: 0 };
  callKernel(host, 'fm_expand', { ...rows, out: at + rowBytes * part.first }, operands);
}

export const fmExpandProgram = defineTypedProgram({
  name: 'fm-expand',
  tables: () => [],
  clocks: () => 1,
  buffers: (_: Setup<Expansion>) => ({}),
  start: () => undefined,
  push(ctx, { partition }: PartitionWork) {
    const { first, last } = ctx.options;
    expandPart(ctx, ctx.options, splitRange(last - first, ctx.partitions, partition));
  },
});

/** The time to write a byte of fresh memory. */
const byteNs = 0.5;

async function expandRange(session: Session, data: Samples, options: Expansion): Promise<void> {
  const [{ host, signal }, { first, last, rowBytes }] = [session, options];
  const stepNs = byteNs * rowBytes * (last - first);
  if (chooseWorkerCount(stepNs, host.threads) === 1) {
    const expand = (from: number, to: number) =>
      expandPart(host, options, { first: from, last: to });
    return runCooperatively(forEachRange(last - first, rowBytes / 4, expand), signal);
  }
  const mark = host.arena.mark();
  await runLocal(session, fmExpandProgram, { data, options, stepNs });
  host.arena.release(mark);
}

/** Of a large model, each host gets a range of the features. All hosts must call this. */
export async function expandTables(
  session: Session,
  request: FmRequest,
  layout: FmLayout,
  { plan }: RunResult,
): Promise<readonly Tensor[]> {
  const { host, world } = session;
  const { data, options, from } = request;
  const [nComponents, outputs] = [options.nComponents, countOutputs(data)];
  const find = (name: string) => plan.tables.find((table) => table.name === name);
  const [head, sharded, rare] = [find('frequent'), find('sharded'), find('rare')!];
  const isSharded = from === undefined && shardsModel(data, options, world.size);
  const own = splitRange(data.columns, isSharded ? world.size : 1, isSharded ? world.rank : 0);
  const operands = {
    ...layout,
    nComponents,
    outputs,
    frequentBytes: head?.rowBytes ?? 0,
    rareBytes: rare.rowBytes,
    head: head?.at ?? 0,
    tail: sharded ? await fetchShardedRows(session, sharded, layout, own) : 0,
    rare: rare.at,
  };
  const expand: Expand = (rows) => callKernel(host, 'fm_expand', rows, operands);
  const embeddings = { name: 'embeddings', shape: [data.columns, outputs, nComponents + 1], at: 0 };
  const intercept = { name: 'intercept', shape: [outputs], at: rare.at };
  // A warm start goes on to change the rows.
  if (world.size > 1 && !isSharded && from === undefined)
    return [expandOnDemand(host.arena, embeddings, expand), intercept];
  const { rowBytes } = tensorSize(embeddings);
  const at = allocateCleared(host.arena, rowBytes * (own.last - own.first) + 16);
  await expandRange(session, data, { ...own, operands, rowBytes, at });
  return [{ ...embeddings, at, ...(isSharded && { own }) }, intercept];
}
