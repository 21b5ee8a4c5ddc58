// Runs steps (../tasks.ts) on a loader thread, and handles values that are in the spill file. These are written to the
// file when parsed, and read into scratch for each step.
import { assert } from '../../base/assert.ts';
import { withSpill, type Extent, type OpenSpill } from '../../engine/dataset/spill/file.ts';
import { byteOf, isInFile, takePlace, type SpillFile } from '../../engine/dataset/spill/places.ts';
import type { ParseTask, Step, StepsTask } from '../tasks.ts';
import { keep, call, type LoaderThread } from './thread.ts';
import type { NamedArguments } from '../../engine/memory/signatures.ts';
import { isCancelled } from './stream.ts';

/** True if this chunk stays in memory. Selects an evenly spread `share` of the chunks. */
const isKept = (chunk: number, share: number): boolean =>
  Math.floor((chunk + 1) * share) > Math.floor(chunk * share);

/** Copies numbers out of scratch to a place in the file. */
export function putNumbers(
  { arena }: LoaderThread,
  spill: SpillFile,
  { from, bytes, to }: { readonly from: number; readonly bytes: number; readonly to: number },
): void {
  withSpill(arena, { ...spill, mode: 'write' }, (file) =>
    file.write({ at: byteOf(to), address: from, bytes }),
  );
}

/** Copies values from scratch to the arena or the spill file, and returns their new place. */
export function keepNumbers(
  thread: LoaderThread,
  { spill, chunk }: Pick<ParseTask, 'spill' | 'chunk'>,
  from: number,
  bytes: number,
): number {
  if (spill === undefined || isKept(chunk, spill.kept ?? 0)) return keep(thread, from, bytes);
  const to = takePlace(spill, bytes);
  putNumbers(thread, spill, { from, bytes, to });
  return to;
}

/** The fields of a step that may point into the spill file, with their sizes in bytes. `to` is write-only. */
function extentsOf({ arena }: LoaderThread, step: Step): Readonly<Record<string, number>> {
  const { op } = step;
  if ('n' in step && 'x' in step) return { x: step.n * 4 };
  if (op === 'u8_to_f32_rows') {
    return { from: step.rows * step.fromStride, to: step.rows * step.toStride * 4 };
  }
  if (op === 'i32_remap') return { from: step.n * 4, to: step.n * 4 };
  if (op === 'table_fill_rows') return { x: step.rows * step.stride * 4 };
  if (op === 'table_fill_entries') return { index: step.n * 4, value: step.n * 4 };
  if (op === 'word_documents') return { index: step.n * 4 };
  if (op !== 'table_weigh' && op !== 'csr_sort_rows' && op !== 'bag_rows') return {};
  const bytes = (arena.i32[step.rowStart / 4 + step.rows] ?? 0) * 4;
  return op === 'bag_rows' ? { index: bytes, count: bytes } : { index: bytes, value: bytes };
}

/** Read-only steps, whose values need not be written back. */
const readers = new Set<Step['op']>(['i32_total', 'i32_count', 'i32_find', 'word_documents']);

/** Runs a step whose values are in memory, and returns its result, if any. */
const run = (thread: LoaderThread, step: Step): number =>
  step.op === 'sums'
    ? addColumns(thread, step)
    : call(thread, step.op as 'i32_fill', step as NamedArguments<'i32_fill'>);

/** Runs a step, staging any values from the spill file in scratch. */
function runInFile(thread: LoaderThread, spill: SpillFile, step: Step): number {
  if (step.op === 'sums') {
    return withSpill(thread.arena, { ...spill, mode: 'read' }, (file) =>
      addColumns(thread, step, file),
    );
  }
  const places = step as unknown as Readonly<Record<string, number>>;
  const extents: (Extent & { readonly name: string })[] = [];
  let address = thread.text;
  for (const [name, bytes] of Object.entries(extentsOf(thread, step))) {
    const place = places[name] ?? 0;
    if (!isInFile(place)) continue;
    extents.push({ name, at: byteOf(place), address, bytes });
    address += Math.ceil(bytes / 16) * 16;
  }
  if (extents.length === 0) return run(thread, step);
  assert(address <= thread.end, 'scratch holds the numbers of a block');
  const moved = extents.map((extent) => [extent.name, extent.address] as const);
  const mode = readers.has(step.op) ? 'read' : 'write';
  return withSpill(thread.arena, { ...spill, mode }, (file) => {
    for (const extent of extents) if (extent.name !== 'to') file.read(extent);
    const answer = run(thread, { ...step, ...Object.fromEntries(moved) });
    if (mode === 'write')
      for (const extent of extents) if (extent.name !== 'from') file.write(extent);
    return answer;
  });
}

/** Sums each column over the blocks. `file` holds the blocks that are not in memory. */
export function addColumns(
  { kernels, text }: LoaderThread,
  { blocks, stride, bytes, sums }: Extract<Step, { readonly op: 'sums' }>,
  file?: OpenSpill,
): number {
  kernels.bytes_zero(stride * 8, sums);
  for (let i = 0; i < blocks.length; i += 2) {
    const [rows = 0, place = 0] = [blocks[i], blocks[i + 1]];
    const x = isInFile(place) ? text : place;
    if (x !== place) {
      file!.read({ at: byteOf(place), address: x, bytes: rows * stride * (bytes ? 1 : 4) });
    }
    kernels.table_sums(rows, stride, bytes, x, sums);
  }
  return 0;
}

export function runSteps(thread: LoaderThread, { steps, control, spill }: StepsTask): number[] {
  return steps.flatMap((step) => {
    if (isCancelled(control)) return [];
    return (spill ? runInFile(thread, spill, step) : run(thread, step)) ?? 0;
  });
}
