// Adds a warm start's batch to the saved choice factors, whose directions stay as they are ("folding in"). Factors
// from the batch alone would have other directions. The symbols are those of assembly/models/mf-choices.ts.
//
//   every user      p_u += Σ_i y_ui a_i
//   a new item      a_it = Σ_u x_ui p_ut / w_t        w_t = Σ_u p_ut² / Σ_i a_it², the eigenvalue of direction t
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import { allocateRatingReader } from '../../../engine/dataset/rows/rating-reader.ts';
import { DISLIKE } from '../../../engine/memory/bindings/models/mf-choices.ts';
import type { Session, Tensor, TrainedModel } from '../../core/model.ts';
import { sumOverHosts } from '../../core/parallel/host-sums.ts';
import { storeFloats } from '../../core/prepare/row-columns.ts';
import { computeSlope } from './choices.ts';
import { loadTensor } from './initial-rows.ts';
import { sides, type Side } from './layout.ts';
import { getMfFacts, getFitSettings, type MfFacts } from './packed.ts';

/** Upper bound on ‖a_i‖² of a new item, which keeps s_i = a_i / (1 − ‖a_i‖²) in the range of the other items. */
const maxSquaredNorm = 0.5;

/** Multiplies each row by a function of its squared length. */
function scaleRows(
  rows: Float32Array,
  nComponents: number,
  computeFactor: (squares: number) => number,
): Float32Array {
  for (let at = 0; at < rows.length; at += nComponents) {
    const row = rows.subarray(at, at + nComponents);
    const factor = computeFactor(row.reduce((sum, value) => sum + value * value, 0));
    for (let t = 0; t < nComponents; t++) row[t]! *= factor;
  }
  return rows;
}

function sumColumnSquares(rows: Float32Array, nComponents: number): Float64Array {
  const sums = new Float64Array(nComponents);
  rows.forEach((value, at) => (sums[at % nComponents]! += value * value));
  return sums;
}

/** Terms are rounded to multiples of this. Their sums are then exact, and so the same on any number of hosts. */
const quantum = 2 ** -26;

type Batch = Readonly<Record<'nComponents' | 'mean' | 'deviation' | 'slope', number>> & {
  readonly data: Ratings;
};

/** For each rating of all hosts, adds the row of the other side to that of `side`: times y_ui to a user's, x_ui to an item's. */
async function addRows(
  session: Session,
  { data, nComponents, mean, deviation, slope }: Batch,
  { side, to, others }: { readonly side: Side } & Readonly<Record<'to' | 'others', Float32Array>>,
): Promise<void> {
  const { arena } = session.host;
  const mark = arena.mark();
  const reader = allocateRatingReader(arena, data);
  const at = arena.allocate(to.length * 8) / 8;
  const sums = arena.f64.subarray(at, at + to.length).fill(0);
  for (const block of data.blocks) {
    const read = reader.read(block);
    const [ids, otherIds] = side === 'user' ? [read.user, read.item] : [read.item, read.user];
    for (let k = 0; k < read.count; k++) {
      const v = (arena.f32[read.value / 4 + k]! - mean) / deviation;
      const most = side === 'user' ? Math.max(DISLIKE, 1 + slope * v) : 1;
      const x = Math.min(most, 0.5 + v / (1 + 2 * Math.abs(v))) / quantum;
      const [row, other] = [
        arena.i32[ids / 4 + k]! * nComponents,
        arena.i32[otherIds / 4 + k]! * nComponents,
      ];
      for (let t = 0; t < nComponents; t++)
        sums[row + t]! += Math.floor((t === 0 ? Math.abs(x) : x) * others[other + t]! + 0.5);
    }
  }
  if (data.countsByHost !== undefined) await sumOverHosts(session, data, sums);
  sums.forEach((sum, i) => (to[i]! += sum * quantum));
  arena.release(mark);
}

/** The choice tensors for the ids of `data`; none if the saved model has none. `known`: see `mapIdsToModelRows`. */
export async function foldInChoices(
  session: Session,
  from: TrainedModel<MfFacts>,
  data: Ratings,
  known: Readonly<Record<Side, Int32Array>>,
): Promise<readonly Tensor[]> {
  const { arena } = session.host;
  const { choices, minimum } = getMfFacts(from);
  if (choices === undefined) return [];
  const { nComponents, deviation } = choices;
  const { mean = 0 } = getFitSettings(from);
  const [users, scores] = sides.map((side) => {
    const saved = loadTensor(arena, from, `${side}Choices`) / 4;
    const rows = new Float32Array(known[side].length * nComponents);
    known[side].forEach((row, to) => {
      const first = saved + row * nComponents;
      if (row >= 0) rows.set(arena.f32.subarray(first, first + nComponents), to * nComponents);
    });
    return rows;
  }) as [Float32Array, Float32Array];
  const items = scaleRows(
    scores.slice(),
    nComponents,
    (squares) => 2 / (1 + Math.sqrt(1 + 4 * squares)),
  );
  const slope = computeSlope({ mean, minimum }, deviation);
  const batch = { data, nComponents, mean, deviation, slope };
  await addRows(session, batch, { side: 'user', to: users, others: items });
  const [userSquares, itemSquares] = [
    sumColumnSquares(users, nComponents),
    sumColumnSquares(items, nComponents),
  ];
  const sums = new Float32Array(items.length);
  await addRows(session, batch, { side: 'item', to: sums, others: users });
  const added = sums.map(
    (value, at) => (value * itemSquares[at % nComponents]!) / (userSquares[at % nComponents]! || 1),
  );
  scaleRows(added, nComponents, (squares) => 1 / (1 - Math.min(squares, maxSquaredNorm)));
  for (let at = 0; at < scores.length; at += nComponents) {
    const isNew = scores.subarray(at, at + nComponents).every((value) => value === 0);
    if (isNew) scores.set(added.subarray(at, at + nComponents), at);
  }
  return [
    { name: 'userChoices', shape: [data.users, nComponents], at: storeFloats(arena, users) },
    { name: 'itemChoices', shape: [data.items, nComponents], at: storeFloats(arena, scores) },
  ];
}
