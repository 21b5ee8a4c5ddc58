// Drawn rows for the tests of neighbour searches.
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';

/** Small integers around a few centres, so that many rows and distances are equal. No row is all zeros. */
export function drawRows(seed: number, columns: number, density: number): number[][] {
  const { below, uniform } = createPrng(seed, columns);
  const centres = upTo(6).map(() =>
    upTo(columns).map(() => (uniform() < density ? below(41) - 20 : 0)),
  );
  return upTo(130 + below(200)).map(() => {
    const row = centres[below(6)]!.map((x) => (x === 0 ? 0 : x + below(5) - 2));
    return row.some(Boolean) ? row : row.with(0, 1);
  });
}

export function toSparse(rows: readonly number[][]) {
  const entries = rows.map((row) => [...row.entries()].filter(([, x]) => x !== 0));
  const rowStart = entries.reduce((starts, { length }) => [...starts, starts.at(-1) + length], [0]);
  const [index, value] = [0, 1].map((side) => entries.flat().map((entry) => entry[side]!));
  return { columns: rows[0]!.length, rowStart, index: index!, value: value! };
}
