// Weights of rows for models whose objective is a sum over rows: a row of weight 2 counts like two rows of weight 1,
// and a row of weight 0 not at all. Kernels read them from Samples.weights. Where the objective is a mean, the
// weights are scaled to a mean of 1.
//
//   --weights COLUMN   the weight of each row
//   --exposure COLUMN  the exposure of each row; its logarithm is the row's offset
//   --class-weight     balanced: each class has the same total weight
//
// Both columns are set to 0 while the model is trained, so that nothing is learnt from them.
import { SystemError } from '../../base/errors.ts';
import { together } from '../../base/together.ts';
import { soloWorld } from '../../base/world.ts';
import type { Samples } from '../../data/dataset.ts';
import type { Arena } from '../../memory/arena.ts';
import { localSamples } from '../rows.ts';
import { hideColumn } from '../subset.ts';
import type { Train } from './learnt.ts';
import { truthOf } from './evaluate.ts';
import type { Session } from './model.ts';
import { choice, text } from './options.ts';
import { rowColumn, withAside, wrongNumber } from './row-columns.ts';

export const weightsOption = {
  weights: text('column with the weight of each row', { placeholder: 'COLUMN' }),
};
export const classWeightOption = {
  classWeight: choice('balanced: rare classes count as much as common ones', ['none', 'balanced']),
};

/** The reason that `mustNotSpill` gives with --weights. */
export const weightsInMemory = '--weights keeps rows';

type Values = {
  readonly weights?: string | undefined;
  readonly exposure?: string | undefined;
  readonly classWeight?: 'none' | 'balanced';
};

function place(arena: Arena, values: Float64Array): number {
  const at = arena.allocate(values.byteLength + 16);
  arena.f64.set(values, at / 8);
  return at;
}

/** Values of the column that an option names, if it names one. `zero`: 0 is allowed. @throws ERR_CONFIG, ERR_DATA */
function numbersOf(
  { host }: Session,
  data: Samples,
  {
    name,
    option,
    zero,
  }: { readonly name: string | undefined; readonly option: string; readonly zero: boolean },
) {
  if (name === undefined) return undefined;
  const found = rowColumn(host.arena, localSamples(data), { name, option });
  const wrong = wrongNumber(data, found, { name, option, zero });
  if (wrong !== undefined) throw new SystemError('ERR_DATA', wrong);
  return found;
}

/** Sums each number over all hosts. */
async function totalsOf({ world }: Session, own: readonly number[]): Promise<readonly number[]> {
  const all = await together(world, 'weights', (talk) => talk.exchange(own));
  // The order of addition depends on the number of hosts: rounding to f32 removes the bits that differ.
  return own.map((_, i) => Math.fround(all.reduce((sum, host) => sum + host[i]!, 0)));
}

/** Multiplies the weights so that every class has the same sum, except classes whose rows all weigh 0. */
export async function balance(
  session: Session,
  data: Samples,
  weights: Float64Array,
): Promise<void> {
  const classes = truthOf(session.host.arena, data);
  const own = new Array<number>(data.classes.length).fill(0);
  weights.forEach((weight, row) => (own[classes[row]!]! += weight));
  const totals = await totalsOf(session, own);
  const share = data.rows / totals.filter((total) => total > 0).length;
  weights.forEach((weight, row) => {
    const total = totals[classes[row]!]!;
    weights[row] = total > 0 ? (weight * share) / total : 0;
  });
}

/** The given weights of the rows on this host, and their sum over all hosts. */
async function weightsOf(session: Session, data: Samples, own: Float32Array | undefined) {
  const here = data.blocks.reduce((sum, { rows }) => sum + rows, 0);
  const weights = own === undefined ? new Float64Array(here).fill(1) : Float64Array.from(own);
  const [sum = 0] = await totalsOf(session, [weights.reduce((all, weight) => all + weight, 0)]);
  if (!(sum > 0)) throw new SystemError('ERR_DATA', '--weights: all rows weigh 0');
  return { weights, sum };
}

/** How a model applies row weights. */
export type Weighed = {
  /** --class-weight is handled here: the model has no implementation of its own. */
  readonly byClass?: boolean;
  /** The objective is a sum over rows, not a mean: weights are not scaled. */
  readonly isSum?: boolean;
  /** Every host has all rows. */
  readonly whole?: boolean;
};

/** Wraps `train`: adds weights and offsets of rows to its data if options ask for them. */
export function weighing<Options extends Values>(
  train: Train<Options>,
  { byClass = false, isSum = false, whole = false }: Weighed = {},
): Train<Options> {
  return async (session, request) => {
    const { data, options } = request;
    const all = whole ? { ...session, world: soloWorld(session.host.threads) } : session;
    const { weights: column, exposure, classWeight = 'none' } = options;
    const isBalanced = byClass && classWeight === 'balanced';
    if (column === undefined && exposure === undefined && !isBalanced)
      return train(session, request);
    const { arena } = session.host;
    if (isBalanced && data.classes.length === 0) {
      const why = data.targets ? 'is for one column to predict' : 'needs classes';
      const rule = `--class-weight balanced ${why}, and ${data.targets ? 'several' : 'numbers'} are learnt here`;
      throw new SystemError('ERR_CONFIG', `${rule}: leave it out`);
    }
    const own = numbersOf(session, data, { name: column, option: 'weights', zero: true });
    const exposed = numbersOf(session, data, { name: exposure, option: 'exposure', zero: false });
    const { weights, sum } = await weightsOf(all, data, own?.values);
    if (!isSum) weights.forEach((weight, row) => (weights[row] = (weight * data.rows) / sum));
    if (isBalanced) await balance(all, data, weights);
    const offsets = exposed && Float64Array.from(exposed.values, Math.log);
    const isWeighed = own !== undefined || isBalanced;
    const total = isSum ? sum : data.rows;
    const weighed: Samples = {
      ...data,
      ...(isWeighed && {
        weights: { at: place(arena, weights), total, sum, column: own?.column },
      }),
      ...(offsets && { offsets: place(arena, offsets) }),
    };
    if (own !== undefined) session.say?.('scores count every row once, whatever it weighs');
    const aside = [own, exposed].flatMap((found) => (found === undefined ? [] : [found.column]));
    const hiding = [data, request.validation].filter((rows) => rows !== undefined);
    const shown = hiding.flatMap((rows) => aside.map((own) => hideColumn(arena, rows, own)));
    try {
      const learnt = await train(session, { ...request, data: weighed });
      const own = exposed && { exposure: exposed.column };
      return { ...learnt, facts: { ...learnt.facts, ...own, ...withAside(data, aside) } };
    } finally {
      for (const show of shown) show();
    }
  };
}

/** Total weight of the rows; their number if they have no weights. */
export const weightOf = ({ rows, weights }: Pick<Samples, 'rows' | 'weights'>): number =>
  weights?.sum ?? rows;
