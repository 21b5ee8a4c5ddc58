// Hands sample weights to a model in the scale that its objective needs. They were taken out of the data when it was
// loaded (data/load/row-columns.ts). `defineModel` applies this to every model; kernels read Samples.weights.
//
//   --sample-weight COLUMN   a row of weight 2 counts like two rows
//   --class-weight     balanced: each class has the same total weight
import { toOptionText } from '../../../base/option-text.ts';
import { listClassWeights, type ClassWeight } from './class-weights.ts';
import { SystemError } from '../../../base/errors.ts';
import { sumBy } from '../../../base/lists.ts';
import { omitUndefined } from '../../../base/optional-fields.ts';
import { msg } from '../../../base/message.ts';
import { collective } from '../../../base/collective.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { allocateRowValues } from '../../../engine/dataset/rows/row-values.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { scanHosts } from '../parallel/host-scan.ts';
import { countLocalRows } from '../parallel/rows.ts';
import type { Definition } from '../model/definition.ts';
import type { AnyFacts, Session, TrainRequest } from '../model.ts';
import { type Option, text } from '../options/options.ts';
import { readLabels } from './read-labels.ts';

export const weightsOption = {
  // A program may also pass the weights themselves.
  sampleWeight: text('sample weight column', { placeholder: 'COLUMN' }) as Option<
    string | undefined,
    ArrayLike<number> | null
  >,
};

/** Sums each number over all hosts. */
async function sumOverHosts(
  { world }: Session,
  local: readonly number[],
): Promise<readonly number[]> {
  const all = await collective(world, 'weights', (comm) => comm.allGather(local));
  // The order of addition depends on the number of hosts: rounding to f32 removes the bits that differ.
  return local.map((_, i) => Math.fround(all.reduce((sum, host) => sum + host[i]!, 0)));
}

/**
 * Multiplies the weights so that every class has the same sum, except classes whose rows all weigh 0. `earlier`: the weight of
 * each class in other rows, which count too. Returns the sums before that.
 */
export async function balanceClassWeights(
  session: Session,
  data: Samples,
  weights: Float64Array,
  earlier: readonly number[] = [],
): Promise<readonly number[]> {
  const classes = readLabels(session.host.arena, data);
  const local = new Array<number>(data.classes.length).fill(0);
  weights.forEach((weight, row) => (local[classes[row]!]! += weight));
  const totals = (await sumOverHosts(session, local)).map((sum, k) => sum + (earlier[k] ?? 0));
  const perClass = (data.rows + sumBy(earlier)) / totals.filter((total) => total > 0).length;
  weights.forEach((weight, row) => {
    const total = totals[classes[row]!]!;
    weights[row] = total > 0 ? (weight * perClass) / total : 0;
  });
  return totals;
}

/** The weight of each class in all trainings so far, which a model with balanced classes saves. */
export const readClassTotals = (facts: AnyFacts) =>
  facts['classTotals'] as readonly number[] | undefined;

/** A small batch has chance shares of the classes, so it is balanced together with the earlier rows. */
function listEarlierTotals(request: TrainRequest<Samples, unknown>) {
  const { data, from, isIncremental } = request;
  const totals = (from && readClassTotals(from.facts)) ?? [];
  const isPart =
    isIncremental === true || 'lacksClasses' in request || weightOf(data) < sumBy(totals);
  return isPart ? totals : [];
}

/** Multiplies by `factor` / `divisor` in place. `map` would box every number. */
function rescale(weights: Float64Array, factor: number, divisor: number): void {
  for (let row = 0; row < weights.length; row++) weights[row] = (weights[row]! * factor) / divisor;
}

/** The number of rows that each row of this host stands for; undefined without weights. */
export function countWeights({ f64 }: Pick<Arena, 'f64'>, data: Samples): Float64Array | undefined {
  if (data.weights === undefined) return undefined;
  const { at, total, sum, areWhole = false } = data.weights;
  const counts = f64.slice(at / 8, at / 8 + countLocalRows(data));
  if (total !== sum) rescale(counts, sum, total);
  if (areWhole)
    for (let row = 0; row < counts.length; row++) counts[row] = Math.round(counts[row]!);
  return counts;
}

/** The number of equally weighted rows that would be as informative (Kish). All hosts must call this. */
export async function countEqualRows({ host, world }: Session, data: Samples): Promise<number> {
  const weights = countWeights(host.arena, data);
  if (weights === undefined) return data.rows;
  const { total } = await scanHosts(world, 2, (sums) => {
    for (const weight of weights) [sums[0], sums[1]] = [sums[0]! + weight, sums[1]! + weight ** 2];
  });
  return total[0]! ** 2 / total[1]!;
}

/** Scales the weights of a training's data, and multiplies them by class weights if options ask for them. */
export function withSampleWeights(model: Definition): Definition {
  const { byClass = false, scale = 'mean' } = model.sampleWeights ?? {};
  const scaleWeights = async (
    session: Session,
    request: TrainRequest<Samples, unknown>,
    classWeight: ClassWeight,
  ): Promise<{ readonly data: Samples; readonly classTotals?: readonly number[] | undefined }> => {
    const { data } = request;
    const isByClass = classWeight !== 'none';
    if (isByClass && data.classes.length === 0) {
      const why = data.targets ? 'supports only one target' : 'is for classification';
      const rule = msg`--class-weight ${toOptionText(classWeight)} ${why}, but ${data.targets ? 'several' : 'numbers'} are predicted here`;
      throw new SystemError('ERR_CONFIG', msg`${rule}: remove it`);
    }
    if (!isByClass && (data.weights === undefined || scale === 'counts')) return { data };
    const { arena } = session.host;
    const { sum = data.rows, unit = 1 } = data.weights ?? {};
    const weights = countWeights(arena, data) ?? new Float64Array(countLocalRows(data)).fill(1);
    if (scale === 'given') rescale(weights, unit, 1);
    else rescale(weights, data.rows, sum);
    const total = scale === 'given' ? sum * unit : data.rows;
    let classTotals: readonly number[] | undefined;
    if (classWeight === 'balanced') {
      const earlier = listEarlierTotals(request).map((weight) => (weight * total) / sum);
      const totals = await balanceClassWeights(session, data, weights, earlier);
      classTotals = totals.map((weight) => Math.fround((weight * sum) / total));
    } else if (isByClass) {
      const factors = listClassWeights(classWeight, data.classes);
      readLabels(arena, data).forEach((k, row) => (weights[row]! *= factors[k]!));
    }
    const at = allocateRowValues(arena, weights);
    const balanced = isByClass && ({ byClass: true, areWhole: false } as const);
    return {
      data: { ...data, weights: { ...data.weights, at, total, sum, ...balanced } },
      classTotals,
    };
  };
  const train: Definition['train'] = async (session, request) => {
    const classWeight = (byClass && (request.options['classWeight'] as ClassWeight)) || 'none';
    const { data, classTotals } = await scaleWeights(session, request, classWeight);
    const fitResult = await model.train(session, { ...request, data });
    const { exposureColumn: exposure } = data;
    const facts = { ...omitUndefined({ classTotals }), ...fitResult.facts };
    return { ...fitResult, facts: exposure === undefined ? facts : { ...facts, exposure } };
  };
  return { ...model, train };
}

/** The number of rows that defaults follow: `weightOf`, unless the weights apply only to the loss. */
export const countEffectiveRows = (data: Pick<Samples, 'rows' | 'weights'>): number =>
  data.weights?.scope === 'loss' ? data.rows : weightOf(data);

/** The number of rows, each counted by its weight. */
export const weightOf = ({ rows, weights }: Pick<Samples, 'rows' | 'weights'>): number =>
  weights?.sum ?? rows;

/** The sum of the sample weights as the user gave them, or the number of rows. */
export const sumGivenWeights = (data: Pick<Samples, 'rows' | 'weights'>): number =>
  weightOf(data) * (data.weights?.unit ?? 1);
