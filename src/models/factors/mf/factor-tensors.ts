// Exposes the trained factors and biases as tensors in id order. Training stores them together in padded rows, in a
// different order. They are reordered one range at a time as they are saved or read, which avoids a second copy of the
// whole model. Each host has some of the rows.
import type { Range } from '../../../base/ranges.ts';
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import { openPieces } from '../../../engine/memory/pieces.ts';
import type { Session, Tensor } from '../../core/model.ts';
import type { TypedRun } from '../../core/train/run.ts';
import { callKernel } from '../../core/solver/buffers.ts';
import { choiceRowBytes, choiceRank } from './choice-sizes.ts';
import { mfShape, readResult, type Side } from './layout.ts';
import type { resolveSolverConfig } from './options.ts';
import { rowsShape } from './rows/layout.ts';
import type { MfBuffers } from './buffers.ts';

/** A slice of each row of a table: `width` floats, starting at index `from`. */
type RowSlice = {
  readonly table: string;
  readonly from: number;
  readonly width: number;
  /** Factor that converts the numbers to the units of the ratings. */
  readonly unit: number;
};

/** Copies the rows of some ids. Returns the number of ids that this host has. */
type CopyRows = (side: Side, slice: RowSlice, ids: Range) => number;

type MfRun = {
  readonly session: Session;
  readonly run: TypedRun<MfBuffers>;
  readonly data: Ratings;
  readonly chosen: ReturnType<typeof resolveSolverConfig>;
};

function createRowCopier({ session, run, data, chosen: config }: MfRun): CopyRows {
  const { arena } = session.host;
  const { buffers } = run;
  const { options, solver } = config;
  const { grid, rowBytes } =
    solver === 'sgd' ? mfShape({ data, options }) : rowsShape({ data, options });
  return (side, { table, from, width, unit }, { first, last }) => {
    const pieces = openPieces(arena, run.plan.pieces[table]!);
    for (let part = 0; part < grid; part++) {
      buffers.places[part] = pieces.has(part) ? pieces.at(part) : 0;
    }
    return callKernel(session.host, 'mf_lay', {
      first,
      last,
      G: grid,
      rowBytes: table === `${side}s` ? rowBytes : choiceRowBytes({ data, options }),
      from,
      lanes: width,
      unit,
      rank: buffers[`${side}Rank`],
      starts: buffers[`${side}Starts`],
      parts: buffers.places,
      list: buffers.laid.byteOffset + (last - first) * width * 4,
      out: buffers.laid,
    });
  };
}

/** The tensors, with their rows in the order of ids. */
export function createFactorTensors(trained: MfRun, tensors: readonly Tensor[]): readonly Tensor[] {
  const { session, run, data, chosen: config } = trained;
  const { options } = config;
  const { arena } = session.host;
  const copyRows = createRowCopier(trained);
  const at = run.buffers.laid.byteOffset;
  const scale = config.solver === 'sgd' ? readResult(run, 'scale') : 1;
  const skip = options.bias ? 2 : 0;
  return tensors.map((tensor) => {
    const side = tensor.name.startsWith('user') ? 'user' : 'item';
    const slice: RowSlice = tensor.name.endsWith('Choices')
      ? { table: tensor.name, from: 0, width: choiceRank({ data, options }), unit: 1 }
      : tensor.name.endsWith('Bias')
        ? { table: `${side}s`, from: side === 'user' ? 0 : 1, width: 1, unit: scale }
        : { table: `${side}s`, from: skip, width: options.nComponents, unit: Math.sqrt(scale) };
    return {
      ...tensor,
      isScattered: true,
      lay(ids) {
        const count = copyRows(side, slice, ids);
        if (count === ids.last - ids.first) return { at };
        const list = at / 4 + (ids.last - ids.first) * slice.width;
        return { at, list: arena.i32.slice(list, list + count) };
      },
    };
  });
}
