// Sparse rows whose absent entries are missing values, as XGBoost reads them. Their readers take them as dense rows with NaN.
import { readAddress, writeAddress } from '../../memory/address.ts';
import type { Arena } from '../../memory/arena.ts';
import type { Samples } from '../dataset.ts';

export const hasMissingEntries = (data: Pick<Samples, 'storage' | 'absentIsMissing'>): boolean =>
  data.absentIsMissing === true && data.storage === 'csr';

type Reading = { readonly like?: object | undefined; readonly extend?: boolean | undefined };

/** True if the rows go to code that takes absent entries for 0, whatever the model does: a training, or an ensemble. */
export const needsFilledRows = ({ like, extend }: Reading): boolean =>
  extend === true || (like !== undefined && 'combiner' in like);

/** Writes the values of the row at `entry` of a row index into the dense row at `to`. Returns their f32 indices. */
export function scatterEntries(arena: Arena, entry: number, to: number, written: number[] = []) {
  const { i32, f32 } = arena;
  const [indices, values] = [readAddress(arena, entry) / 4, readAddress(arena, entry + 4) / 4];
  for (let i = 0; i < i32[entry / 4 + 2]!; i++) {
    written.push(to / 4 + i32[indices + i]!);
    f32[written.at(-1)!] = f32[values + i]!;
  }
  return written;
}

/** Returns a function that gives `count` rows a dense row index, in reused memory. Its time follows their entries. */
export function createRowFiller(arena: Arena, columns: number, maxRows: number) {
  const [index, rows] = [arena.allocate(16 * maxRows), arena.allocate(4 * maxRows * columns + 16)];
  arena.f32.fill(NaN, rows / 4, rows / 4 + maxRows * columns);
  const written: number[] = [];
  return (directory: number, count: number): number => {
    for (const at of written.splice(0)) arena.f32[at] = NaN;
    for (let i = 0; i < count; i++) {
      scatterEntries(arena, directory + 16 * i, rows + 4 * i * columns, written);
      writeAddress(arena, index + 16 * i, rows + 4 * i * columns);
    }
    return index;
  };
}
