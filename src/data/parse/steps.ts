// Runs steps (../tasks.ts) on a loader thread, and handles values that are in the spill file. These are written to the
// file when parsed, and read into scratch for each step.
import { assert } from '../../base/assert.ts';
import { withSpill, type Extent, type SpillIo } from '#node/engine/dataset/spill/file';
import {
  toFileOffset,
  isInFile,
  reserveFileLocation,
  staysResident,
  type SpillFile,
} from '../../engine/dataset/spill/locations.ts';
import type { ParseTask, KernelStep, StepsTask } from '../tasks.ts';
import { copyToArena, callParseKernel, type LoaderThread } from './thread.ts';
import type { NamedArguments } from '../../engine/memory/signatures.ts';
import { isCancelled } from './stream.ts';

/** Copies values from scratch to a location in the spill file. */
export function writeToSpill(
  { arena }: LoaderThread,
  spill: SpillFile,
  { from, bytes, to }: { readonly from: number; readonly bytes: number; readonly to: number },
): void {
  withSpill(arena, { spill, mode: 'write' }, (file) =>
    file.write({ fileOffset: toFileOffset(to), address: from, bytes }),
  );
}

/** Copies values from scratch to the arena or the spill file, and returns their new location. */
export function storeNumbers(
  thread: LoaderThread,
  { spill, chunk }: Pick<ParseTask, 'spill' | 'chunk'>,
  from: number,
  bytes: number,
): number {
  if (spill === undefined || staysResident(chunk, spill.kept ?? 0))
    return copyToArena(thread, from, bytes);
  const to = reserveFileLocation(spill, bytes);
  writeToSpill(thread, spill, { from, bytes, to });
  return to;
}

/** The fields of a step that may point into the spill file, with their sizes in bytes. `to` is write-only. */
function listStepExtents(
  { arena }: LoaderThread,
  step: KernelStep,
): Readonly<Record<string, number>> {
  const { op } = step;
  if ('n' in step && 'x' in step) return { x: step.n * 4 };
  if (op === 'u8_to_f32_rows') {
    return { from: step.rows * step.fromStride, to: step.rows * step.toStride * 4 };
  }
  if (op === 'i32_remap') return { from: step.n * 4, to: step.n * 4 };
  if (op === 'table_fill_rows') return { x: step.rows * step.stride * 4 };
  if (op === 'table_weighted_rows') return { x: step.rows * step.stride * (step.bytes ? 1 : 4) };
  if (op === 'table_fill_entries') return { index: step.n * 4, value: step.n * 4 };
  if (op === 'word_documents') return { index: step.n * 4 };
  if (
    op !== 'table_weigh' &&
    op !== 'table_weighted_entries' &&
    op !== 'csr_sort_rows' &&
    op !== 'bag_rows'
  )
    return {};
  const bytes = (arena.i32[step.rowStart / 4 + step.rows] ?? 0) * 4;
  return op === 'bag_rows' ? { index: bytes, count: bytes } : { index: bytes, value: bytes };
}

/** Read-only steps, whose values need not be written back. */
const readOnlyOps = new Set<KernelStep['op']>([
  'i32_total',
  'i32_count',
  'i32_find',
  'word_documents',
  'table_weighted_rows',
  'table_weighted_entries',
]);

/** Runs a step whose values are in memory, and returns its result, if any. */
const run = (thread: LoaderThread, step: KernelStep): number =>
  step.op === 'sums'
    ? sumColumns(thread, step)
    : callParseKernel(thread, step.op as 'i32_fill', step as NamedArguments<'i32_fill'>);

/** Runs a step, staging any values from the spill file in scratch. */
function runStaged(thread: LoaderThread, spill: SpillFile, step: KernelStep): number {
  if (step.op === 'sums') {
    return withSpill(thread.arena, { spill, mode: 'read' }, (file) =>
      sumColumns(thread, step, file),
    );
  }
  const addresses = step as unknown as Readonly<Record<string, number>>;
  const extents: (Extent & { readonly name: string })[] = [];
  let address = thread.text;
  for (const [name, bytes] of Object.entries(listStepExtents(thread, step))) {
    const location = addresses[name] ?? 0;
    if (!isInFile(location)) continue;
    extents.push({ name, fileOffset: toFileOffset(location), address, bytes });
    address += Math.ceil(bytes / 16) * 16;
  }
  if (extents.length === 0) return run(thread, step);
  assert(address <= thread.end, 'scratch holds the numbers of a block');
  const moved = extents.map((extent) => [extent.name, extent.address] as const);
  const mode = readOnlyOps.has(step.op) ? 'read' : 'write';
  return withSpill(thread.arena, { spill, mode }, (file) => {
    for (const extent of extents) if (extent.name !== 'to') file.read(extent);
    const result = run(thread, { ...step, ...Object.fromEntries(moved) });
    if (mode === 'write')
      for (const extent of extents) if (extent.name !== 'from') file.write(extent);
    return result;
  });
}

/** Sums each column over the blocks. `file` holds the blocks that are not in memory. */
export function sumColumns(
  { kernels, text }: LoaderThread,
  { blocks, stride, bytes, sums }: Extract<KernelStep, { readonly op: 'sums' }>,
  file?: SpillIo,
): number {
  kernels.bytes_zero(stride * 8, sums);
  for (let i = 0; i < blocks.length; i += 2) {
    const [rows = 0, location = 0] = [blocks[i], blocks[i + 1]];
    const x = isInFile(location) ? text : location;
    if (x !== location) {
      file!.read({
        fileOffset: toFileOffset(location),
        address: x,
        bytes: rows * stride * (bytes ? 1 : 4),
      });
    }
    kernels.table_sums(rows, stride, bytes, x, sums);
  }
  return 0;
}

export function runSteps(thread: LoaderThread, { steps, control, spill }: StepsTask): number[] {
  return steps.flatMap((step) => {
    if (isCancelled(control)) return [];
    return (spill ? runStaged(thread, spill, step) : run(thread, step)) ?? 0;
  });
}
