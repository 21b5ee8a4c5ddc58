// Weighted statistics of the columns in a sample of the rows, for src/models/core/prepare/feature-stats.ts. Missing
// values are left out, and so are the implicit zeros of sparse rows.
//
//   stats   d f64 each: least │ most │ Σ w │ Σ w x │ Σ w x²;  then Σ w of each of K classes;  then K × d times Σ w x
import { loadValue, STORAGE_CSR } from '../data';

function addRow(storage: i32, entry: usize, d: i32, scale: f64, weight: f64, stats: usize, classSums: usize): void {
  const isSparse = storage == STORAGE_CSR, row = load<usize>(entry), line = <usize>d << 3;
  for (let i: usize = 0, count = <usize>(isSparse ? load<i32>(entry, 8) : d); i < count; i++) {
    const x = isSparse ? <f64>load<f32>(load<usize>(entry, 4) + (i << 2)) : <f64>loadValue(storage, row, i) * scale;
    if (x != x) continue;
    const at = (isSparse ? load<usize>(row + (i << 2)) : i) << 3, term = weight * x;
    const least = stats + at, most = least + line, total = most + line, sum = total + line, squares = sum + line;
    if (x < load<f64>(least)) store<f64>(least, x);
    if (x > load<f64>(most)) store<f64>(most, x);
    store<f64>(total, load<f64>(total) + weight);
    store<f64>(sum, load<f64>(sum) + term);
    store<f64>(squares, load<f64>(squares) + term * x);
    if (classSums) store<f64>(classSums + at, load<f64>(classSums + at) + term);
  }
}

/** Adds `count` rows, which are `step` entries apart in the directory. weights: f64 for each of them, or 0 if all are 1. */
export function columns_describe(
  storage: i32, count: i32, step: i32, directory: usize, d: i32, scale: f64, weights: usize, K: i32, stats: usize,
): void {
  const line = <usize>d << 3, classRows = stats + 5 * line, classSums = classRows + (<usize>K << 3);
  for (let i: usize = 0; i < <usize>count; i++, directory += <usize>step << 4) {
    const weight: f64 = weights ? load<f64>(weights + (i << 3)) : 1, label = load<usize>(directory, 12), hasClass = label < <usize>K;
    if (hasClass) store<f64>(classRows + (label << 3), load<f64>(classRows + (label << 3)) + weight);
    addRow(storage, directory, d, scale, weight, stats, hasClass ? classSums + label * line : 0);
  }
}
