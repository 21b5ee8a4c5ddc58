// Finds the rows of an encoded batch that a model cannot predict: those with a text that is unreadable and no stray
// (../cells/unreadable.ts), with a number beyond float32, or without a required one.
// ../table/invalid-rows.ts words their errors.
import { limits } from '../../base/limits.ts';
import { StagedColumn } from '../../engine/memory/bindings/parse/columns.ts';
import { Tally, TALLY } from '../../engine/memory/bindings/parse/encode.ts';
import { viewStruct } from '../../engine/memory/struct.ts';
import { isKnownMissing, parsesCells, STRAY_LENGTH } from '../cells/unreadable.ts';
import type { StagedBatch } from './feed.ts';
import { readScratchText } from './kernel.ts';
import type { CheckedFeature } from './rules.ts';
import type { InvalidCell, InvalidCells } from '../tasks.ts';

type FoundCell = readonly [row: number, found: InvalidCell['found']];

/** The unreadable cells of the tally at `at`, in order. */
export function* iterateUnreadCells({ thread }: StagedBatch, at: number) {
  const { arena, u32 } = thread;
  const tally = viewStruct(arena, Tally, at);
  const first = tally.get('unreadRows');
  if (first === 0) return;
  const column = viewStruct(arena, StagedColumn, tally.get('column'));
  const [cells, entries] = [column.get('cells'), column.get('entries')];
  for (const row of arena.i32.subarray(first / 4, first / 4 + tally.get('unread'))) {
    const entry = entries / 4 + 2 * u32[cells / 4 + 2 * row]!;
    const bytes = Math.min(u32[entry + 1]! - u32[entry]!, 8 * STRAY_LENGTH);
    yield [row, readScratchText(thread, u32[entry]!, bytes)] as const;
  }
}

export const findRowLine = ({ thread, lines, done }: StagedBatch, row: number): number =>
  done.lines + (lines === 0 ? row : thread.arena.i32[lines / 4 + row]!);

function* iterateRefusedTexts(
  batch: StagedBatch,
  at: number,
  { feature, allowed }: CheckedFeature,
): Generator<FoundCell> {
  if (allowed === 'any' || !parsesCells(feature)) return;
  const isAllowed = new Map(allowed.map((text) => [text, true]));
  for (const [row, text] of iterateUnreadCells(batch, at)) {
    if (!isAllowed.has(text)) isAllowed.set(text, isKnownMissing(feature, text));
    if (!isAllowed.get(text)) yield [row, text];
  }
}

const isTooLarge = (value: number) => Math.abs(Math.fround(value)) === Infinity;

function* iterateRefusedNumbers(
  { thread, rows }: StagedBatch,
  at: number,
  { isRequired }: CheckedFeature,
): Generator<FoundCell> {
  const { get } = viewStruct(thread.arena, Tally, at);
  const hasLarge = get('numbers') > 0 && [get('minimum'), get('maximum')].some(isTooLarge);
  if (!hasLarge && !(isRequired && get('numbers') < rows)) return;
  const values = thread.arena.f64.subarray(get('values') / 8).subarray(0, rows);
  for (const [row, value] of values.entries())
    if (isTooLarge(value) || (isRequired && Number.isNaN(value))) yield [row, value];
}

/** The addresses of what `table_encode` has written. With a `stride` of 0, the rows are sparse. */
type Encoding = Readonly<Record<'tallies' | 'keptIndex' | 'value' | 'rowStart' | 'stride', number>>;

/** An invalid row is predicted like the others, so no model may meet NaN or infinity in it. */
function clearNonFinite({ arena }: StagedBatch['thread'], row: number, encoding: Encoding): void {
  const { value, rowStart, stride } = encoding;
  const locate = (at: number) => value / 4 + (stride ? at * stride : arena.i32[rowStart / 4 + at]!);
  for (let i = locate(row); i < locate(row + 1); i++)
    if (!Number.isFinite(arena.f32[i])) arena.f32[i] = 0;
}

/** Undefined if all rows are valid. */
export function findInvalidCells(
  batch: StagedBatch,
  checks: readonly CheckedFeature[],
  encoding: Encoding,
): InvalidCells | undefined {
  const places = batch.thread.arena.i32.subarray(encoding.keptIndex / 4);
  const cells = new Map<number, InvalidCell>();
  for (const [check, checked] of checks.entries()) {
    const at = encoding.tallies + checked.record * TALLY;
    for (const iterate of [iterateRefusedTexts, iterateRefusedNumbers]) {
      for (const [staged, found] of iterate(batch, at, checked)) {
        const row = places[staged]!;
        if (row >= 0 && !cells.has(row))
          cells.set(row, { row, line: findRowLine(batch, staged), check, found });
      }
    }
  }
  if (cells.size === 0) return undefined;
  const rows = Int32Array.from(cells.keys()).sort();
  for (const row of rows) clearNonFinite(batch.thread, row, encoding);
  const listed = rows.subarray(0, limits.rowErrorsListed);
  return { rows, cells: Array.from(listed, (row) => cells.get(row)!) };
}
