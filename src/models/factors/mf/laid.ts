// Exposes the trained factors and biases as tensors in id order. Training stores them together in padded rows, in a
// different order. They are reordered one range at a time as they are saved or read, which avoids a second copy of the
// whole model. Each host has some of the rows.
import type { Range } from '../../../base/ranges.ts';
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import { openPieces } from '../../../engine/memory/pieces.ts';
import type { RunResult } from '../../../engine/supervisor/host.ts';
import type { Session, Tensor } from '../../core/model.ts';
import { bufferOf } from '../../core/run.ts';
import { choiceBytes, choiceRank } from './choice-sizes.ts';
import { mfShape, resultOf, type Side } from './layout.ts';
import type { programOptions } from './options.ts';
import { call } from '../../core/parallel/call.ts';
import { rowsShape } from './rows/layout.ts';

/** A slice of each row of a table: `lanes` floats, starting at index `from`. */
type Lanes = {
  readonly table: string;
  readonly from: number;
  readonly lanes: number;
  /** Factor that converts the numbers to the units of the ratings. */
  readonly unit: number;
};

/** Copies the rows of some ids. Returns the number of ids that this host has. */
type Lay = (side: Side, lanes: Lanes, ids: Range) => number;

type Trained = {
  readonly session: Session;
  readonly run: RunResult;
  readonly data: Ratings;
  readonly chosen: ReturnType<typeof programOptions>;
};

function layer({ session, run, data, chosen }: Trained): Lay {
  const { arena } = session.host;
  const out = bufferOf(run, 'laid');
  const { options, solver } = chosen;
  const { grid, rowBytes } =
    solver === 'sgd' ? mfShape({ data, options }) : rowsShape({ data, options });
  const places = bufferOf(run, 'places');
  return (side, { table, from, lanes, unit }, { first, last }) => {
    const pieces = openPieces(arena, run.plan.pieces[table]!);
    for (let part = 0; part < grid; part++) {
      arena.u32[places / 4 + part] = pieces.has(part) ? pieces.at(part) : 0;
    }
    const [ranks, starts] = ['Rank', 'Starts'].map((name) => bufferOf(run, side + name));
    return call(session.host, 'mf_lay', {
      first,
      last,
      G: grid,
      rowBytes: table === `${side}s` ? rowBytes : choiceBytes({ data, options }),
      from,
      lanes,
      unit,
      rank: ranks!,
      starts: starts!,
      parts: places,
      list: out + (last - first) * lanes * 4,
      out,
    });
  };
}

/** The tensors, with their rows in the order of ids. */
export function laidFactors(trained: Trained, tensors: readonly Tensor[]): readonly Tensor[] {
  const { session, run, data, chosen } = trained;
  const { options } = chosen;
  const { arena } = session.host;
  const lay = layer(trained);
  const buffer = (name: string) => bufferOf(run, name);
  const at = buffer('laid');
  const scale = chosen.solver === 'sgd' ? resultOf({ arena, buffer }, 'scale') : 1;
  const skip = options.bias ? 2 : 0;
  return tensors.map((tensor) => {
    const side = tensor.name.startsWith('user') ? 'user' : 'item';
    const lanes: Lanes = tensor.name.endsWith('Choices')
      ? { table: tensor.name, from: 0, lanes: choiceRank({ data, options }), unit: 1 }
      : tensor.name.endsWith('Bias')
        ? { table: `${side}s`, from: side === 'user' ? 0 : 1, lanes: 1, unit: scale }
        : { table: `${side}s`, from: skip, lanes: options.rank, unit: Math.sqrt(scale) };
    return {
      ...tensor,
      lay(ids) {
        const count = lay(side, lanes, ids);
        if (count === ids.last - ids.first) return { at };
        const list = at / 4 + (ids.last - ids.first) * lanes.lanes;
        return { at, list: arena.i32.slice(list, list + count) };
      },
    };
  });
}
