// What Adam carries from one batch of a series to the next: its step count, and the mean squared gradient of each row of weights.
// Without them, the first step on a batch has full length however small its gradient is, and single rows never converge.
import { sumBy } from '../../base/lists.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { Tensor, TrainedModel } from '../core/model.ts';
import { storeFloats } from '../core/prepare/row-columns.ts';
import { copyFloats } from '../core/warm-start/open-scales.ts';
import { tableRows, type Net } from './network.ts';
import type { AdamHistory } from './optimizer.ts';
import type { NetFacts } from './stored.ts';

/** The second moments of each row of all tables, in the optimizer's state at `address`. */
function* iterateSquares({ f32 }: Arena, { layers }: Net, address: number) {
  let at = address;
  for (const layer of layers) {
    for (let row = 0; row < tableRows(layer); row++, at += 2 * layer.rowBytes) {
      const first = (at + layer.rowBytes) / 4;
      yield f32.subarray(first, first + layer.units);
    }
  }
}

/** The tensors of a history. A warm start adds rows to those of the columns. */
export function exportHistory(arena: Arena, net: Net, state: number): readonly Tensor[] {
  const all = Float32Array.from(
    iterateSquares(arena, net, state),
    (row) => row.reduce((sum, x) => sum + x, 0) / row.length,
  );
  const parts = {
    inputSquares: all.subarray(0, net.features),
    otherSquares: all.subarray(net.features),
  };
  return Object.entries(parts).map(([name, values]) => {
    return { name, shape: [values.length], at: storeFloats(arena, values) };
  });
}

/** Undefined if the model has none for this network. */
export function loadHistory(
  arena: Arena,
  from: TrainedModel<NetFacts>,
  net: Net,
): AdamHistory | undefined {
  const { adamSteps: steps } = from.facts;
  const squares = ['inputSquares', 'otherSquares'].flatMap((name) => [
    ...copyFloats(arena, from, name),
  ]);
  if (steps === undefined || squares.length !== sumBy(net.layers, tableRows)) return undefined;
  return { steps, squares: storeFloats(arena, Float32Array.from(squares)) };
}

/** Writes a history to the cleared state of the optimizer. */
export function restoreHistory(
  arena: Arena,
  net: Net,
  { squares }: AdamHistory,
  state: number,
): void {
  let at = squares / 4;
  for (const row of iterateSquares(arena, net, state)) row.fill(arena.f32[at++]!);
}
