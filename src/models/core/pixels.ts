// Guesses whether the columns are pixels, by checking that they share one range of values in a sample of rows. The
// sample is the same on any number of hosts.
import { together } from '../../base/together.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Session } from './model.ts';
import { sameUnitMin } from './parallel/moments.ts';
import { directoryBytes, openRowReader, visitRows } from '../../engine/dataset/rows/blocks.ts';
import { localSamples, rowsHere, storageCode, unpackBytes } from './parallel/rows.ts';

const rowsMax = 1000;
/** Maximum number of cells in the sample. */
const cellsMax = 4_000_000;

type Range = { readonly least: number; readonly largest: number };

/** The minimum and maximum of each column in a sample of rows, evenly spread over all hosts. */
async function rangesOf(session: Session, data: Samples): Promise<readonly Range[]> {
  const { host, world } = session;
  const { arena, kernels } = host;
  const { rows, columns, first, storage, scale } = data;
  const count = Math.max(1, Math.min(rows, rowsMax, Math.floor(cellsMax / columns)));
  const last = first + rowsHere(data);
  const directory = arena.allocate(directoryBytes(localSamples(data))) - first * 16;
  const reader = openRowReader(host, data, { directory, grain: 1 });
  reader.open({ first, last });
  const [to, work] = [arena.allocate(columns * 4), arena.allocate(unpackBytes(data, 0))];
  const least = new Array<number>(columns).fill(Number.MAX_VALUE);
  const largest = new Array<number>(columns).fill(-Number.MAX_VALUE);
  for (let i = 0; i < count; i++) {
    const row = Math.floor((i * rows) / count);
    if (row < first || row >= last) continue;
    visitRows(reader, { first: row, last: row + 1 }, (own) =>
      kernels.row_dense(storageCode[storage], own.directory, columns, scale, to, work),
    );
    for (let j = 0; j < columns; j++) {
      const x = arena.f32[to / 4 + j]!;
      least[j] = Math.min(least[j]!, x);
      largest[j] = Math.max(largest[j]!, x);
    }
  }
  const all = await together(world, 'ranges', (talk) => talk.exchange({ least, largest }));
  return least.map((_, j) => ({
    least: Math.min(...all.map((own) => own.least[j]!)),
    largest: Math.max(...all.map((own) => own.largest[j]!)),
  }));
}

/** True if most columns that vary have the same range, and none exceeds it. */
export async function arePixels(session: Session, data: Samples): Promise<boolean> {
  if (data.columns < sameUnitMin) return false;
  const ranges = (await rangesOf(session, data)).filter(({ least, largest }) => largest > least);
  const least = ranges.reduce((found, own) => Math.min(found, own.least), Infinity);
  const largest = ranges.reduce((found, own) => Math.max(found, own.largest), -Infinity);
  const whole = ranges.filter((own) => own.least === least && own.largest === largest);
  return whole.length > ranges.length / 2;
}
