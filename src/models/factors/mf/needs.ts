// Memory and disk space of a training, computed from the sizes of its ratings. `choose` in
// src/jobs/memory/training.ts uses them to decide where the ratings are stored.
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import { spare } from '../../../engine/dataset/rows/rooms.ts';
import type { AnyProgram, Setup } from '../../../engine/program/program.ts';
import { bufferBytes, type Sketched } from '../../core/needs.ts';
import { countBytes, mfShape, sides, sizeOf, type MfOptions } from './layout.ts';
import { programOptions, type MfRequest } from './options.ts';
import { roomBytes, rowsShape } from './rows/layout.ts';
import { copiedBytes } from './rows/near.ts';
import { mfRows } from './rows/program.ts';
import { mfSgd } from './sgd.ts';
import { piecesBytes, rowsBytes } from './spread.ts';

type Options = MfRequest['options'];

/** Bytes of the sorted ratings, of one part of them, and of each worker's memory for sorting and solving. */
function sortedBytes(data: Ratings, chosen: ReturnType<typeof programOptions>) {
  const { count, users, items } = data;
  if (chosen.solver === 'sgd') {
    const { grid } = mfShape({ data, options: chosen.options });
    const sorted = 6 * count + 8 * Math.min(count, users * grid);
    return { all: sorted, part: sorted / grid, room: spare * 4 * users };
  }
  const { options } = chosen;
  const { grid } = rowsShape({ data, options });
  const ratingBytes = 8 + (options.confidence > 0 ? 4 : 0) + (options.solver === 'ccd' ? 4 : 0);
  const sorted = 2 * ratingBytes * count + 8 * (users + items);
  return { all: sorted, part: sorted / 2 / grid, room: roomBytes };
}

const chosenBy = (data: Ratings, options: Options) =>
  programOptions({ data, options } as unknown as MfRequest);

/** Bytes of the pieces that are distributed over the hosts, and of a host's temporary copies from other hosts. */
function spreadBytes(setup: Setup<MfOptions>, chosen: ReturnType<typeof programOptions>) {
  if (chosen.solver === 'sgd') return { all: piecesBytes(setup), copied: 0 };
  const { options } = chosen;
  const { rowBytes, b } = rowsShape({ ...setup, options });
  const each = 8 + (options.solver === 'ccd' ? 4 * b : 0);
  const all = sides.reduce(
    (sum, side) => sum + sizeOf(setup, side) * (rowsBytes(setup, side, rowBytes) + each),
    0,
  );
  return { all, copied: copiedBytes({ ...setup, options }) };
}

export function mfNeeds(sketched: Sketched<Ratings>, given: Options): number {
  const { data, threads, workers = threads } = sketched;
  const chosen = chosenBy(data, given);
  const { options } = chosen;
  const program: AnyProgram = chosen.solver === 'sgd' ? mfSgd : mfRows;
  const hosts = Array.from({ length: Math.ceil(workers / threads) }, (_, host) => {
    return { first: host * threads, last: Math.min(workers, (host + 1) * threads) };
  });
  const setup = { options, data, workers, hosts, partitions: threads, seed: 1 };
  const { all, part, room } = sortedBytes(data, chosen);
  const spread = spreadBytes(setup, chosen);
  // A host sorts only the ratings of its own users.
  const sorted = data.spill === undefined ? (all * threads) / workers : spare * threads * part;
  const own = (spread.all * threads) / workers + spread.copied;
  return (
    bufferBytes(program, sketched, setup) + own + countBytes({ data }) + sorted + threads * room
  );
}

export const mfWrites = (data: Ratings, given: Options): number =>
  sortedBytes(data, chosenBy(data, given)).all;
