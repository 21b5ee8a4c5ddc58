// Predicts rows by the votes of their neighbours: with the kernels, or one by one where float32 cannot rank the points.
import { maxBy, upTo } from '../../base/lists.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { takeSamples } from '../core/holdout/subset.ts';
import type { Session, TrainedModel } from '../core/model.ts';
import type { Predictions } from '../core/predict/predictions.ts';
import { viewTensors } from './fine-columns.ts';
import { createNeighboursPredictor } from './one-row.ts';
import { createListReader, describeNeighbours, runSearch } from './search.ts';
import type { NeighboursFacts } from './stored.ts';
import { mapExactRows, sweepRows, withoutOverflow } from './sweep-rows.ts';

type Trained = TrainedModel<NeighboursFacts>;
type Outputs = { numbers: Float64Array; classes: Int32Array; probabilities: Float32Array };

/** The mean distance is reported over `distanceNeighbours` neighbours, and the closest `namedNeighbours` are listed. */
const [distanceNeighbours, namedNeighbours] = [10, 5];

/** Writes the outputs of `rows`, which are those of `data`, by the search in float64. */
async function predictBySweep(
  session: Session,
  trained: Trained,
  { data, rows, into }: Readonly<{ data: Samples; rows: readonly number[]; into: Outputs }>,
): Promise<void> {
  const tensors = viewTensors(session.host.arena, trained);
  const predictRow = createNeighboursPredictor({ ...trained.facts, scale: 1 }, tensors);
  let done = 0;
  await mapExactRows(session, data, (x) => {
    const [scores, row] = [predictRow(x), rows[done++]!];
    if (trained.facts.classes.length === 0) return void (into.numbers[row] = scores[0]!);
    into.classes[row] = scores.indexOf(maxBy(scores));
    into.probabilities.set(scores.map(Math.exp), row * scores.length);
  });
}

async function searchFinePoints(session: Session, trained: Trained, data: Samples) {
  const [{ rows }, K] = [data, trained.facts.classes.length];
  const buffers = {
    numbers: new Float64Array(rows),
    classes: new Int32Array(rows),
    probabilities: new Float32Array(rows * K),
  };
  await predictBySweep(session, trained, { data, rows: upTo(rows), into: buffers });
  return { buffers, lists: await sweepRows(session, trained, { data, k: distanceNeighbours }) };
}

async function searchPoints(session: Session, trained: Trained, data: Samples) {
  const [{ facts }, kept] = [trained, distanceNeighbours];
  const { buffers } = await runSearch(session, trained, {
    data,
    choices: [facts.nNeighbors],
    kept,
  });
  const [{ near }, count] = [buffers, Math.min(kept, facts.rows)];
  const points = new Int32Array(near.buffer, near.byteOffset, near.length);
  const overflowed: number[] = [];
  for (let row = 0, last = 2 * (count - 1); row < data.rows; row++, last += 2 * kept)
    if (!(near[last]! < Infinity && points[last + 1]! >= 0)) overflowed.push(row);
  if (overflowed.length > 0) {
    const far = takeSamples(session.host.arena, data, overflowed);
    await predictBySweep(session, trained, { data: far, rows: overflowed, into: buffers });
  }
  const read = createListReader(near, kept, facts);
  return { buffers, lists: withoutOverflow(session, trained, { data, read, k: kept, count }) };
}

export async function predict(
  session: Session,
  trained: Trained,
  data: Samples,
): Promise<Predictions> {
  const { classes, votes, hasRemainders } = trained.facts;
  const { buffers, lists } = await (hasRemainders ? searchFinePoints : searchPoints)(
    session,
    trained,
    data,
  );
  const beside = describeNeighbours(lists, trained.facts, namedNeighbours);
  if (classes.length > 0)
    return {
      kind: 'classes',
      classes,
      best: buffers.classes,
      probabilities: buffers.probabilities,
      beside,
    };
  const values = votes === 'nearer' ? Float32Array.from(buffers.numbers) : buffers.numbers;
  return { kind: 'numbers', values, beside };
}
