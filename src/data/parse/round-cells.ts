// Rounds the numbers of imported trees by their thresholds (../cells/thresholds.ts), while all their digits are known.
import { lowerBound } from '../../base/lists.ts';
import { createCellParser } from '../cells/parser.ts';
import { computeCuts, createRounder } from '../cells/thresholds.ts';
import { viewField, type StagedBatch } from './feed.ts';
import { readScratchText, type KernelOutput, type LineBatch } from './kernel.ts';
import { readEntries, splitSampleLines } from './libsvm-remainders.ts';
import type { LibsvmRules, TableRules } from './rules.ts';
import { nextFloat } from '../../base/floats.ts';

/** Returns a function that rounds the staged cells of a table in place. Texts that are no numbers stay. */
export function createCellRounder({ rounded = [], codes }: TableRules) {
  const columns = rounded.map(({ field, feature, locale }) => ({
    field,
    round: createRounder(feature.thresholds!),
    parse: createCellParser(feature, locale),
  }));
  return (batch: StagedBatch): void => {
    const { thread, rows } = batch;
    const { u8, f64 } = thread.arena;
    const { u32 } = thread;
    for (const { field, round, parse } of columns) {
      const { get } = viewField(batch, field);
      const [first, entries, spellings] = [get('cells') / 8, get('entries') / 4, get('spellings')];
      const ofTexts = Float64Array.from({ length: get('entryCount') }, (_, entry) => {
        const [from, to] = [u32[entries + 2 * entry]!, u32[entries + 2 * entry + 1]!];
        const text = readScratchText(thread, from, to - from);
        return codes.includes(text) ? NaN : parse(text);
      });
      for (let row = 0, at = first; row < rows; row++, at++) {
        const isText = Number.isNaN(f64[at]);
        // The kernel has parsed a long number this many units in the last place off: see copy.ts.
        const ulps = isText || spellings === 0 ? 0 : (u8[spellings + row]! << 24) >> 28;
        if (ulps !== 0) {
          const low = u32[2 * at]! + ulps;
          u32[2 * at] = low;
          u32[2 * at + 1]! += Math.floor(low / 2 ** 32);
        }
        const value = isText ? ofTexts[u32[2 * at]!]! : f64[at]!;
        if (value === value) f64[at] = round(value);
      }
    }
  };
}

/** The same for the parsed entries of libsvm lines. Only a value at a cut or just above one needs its text. */
export function roundLibsvmEntries(
  lines: LineBatch,
  { thresholds = [], base }: LibsvmRules,
  { rowStart = 0, index = 0, value }: KernelOutput,
): void {
  const { i32, f32 } = lines.thread.arena;
  const columns = new Map(
    thresholds.map(([column, list]) => {
      const cuts = computeCuts(list);
      return [column, { cuts, round: createRounder(list, cuts) }];
    }),
  );
  for (const [row, line] of splitSampleLines(lines).entries()) {
    let written: ReadonlyMap<number, number> | undefined;
    for (let at = i32[rowStart / 4 + row]!; at < i32[rowStart / 4 + row + 1]!; at++) {
      const [column, x] = [i32[index / 4 + at]!, f32[value / 4 + at]!];
      const { cuts, round } = columns.get(column) ?? {};
      if (cuts === undefined || !(cuts[lowerBound(cuts, nextFloat(x, -1))]! <= x)) continue;
      f32[value / 4 + at] = round!((written ??= readEntries(line)).get(column + base)!);
    }
  }
}
