// Explains linear models: the effect of a change of a column on the score, in the units of the file.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { tensorAt } from '../../core/begin.ts';
import type { Session, TrainedModel } from '../../core/model.ts';
import type { Explainer, Weighed } from '../../explain/explanation.ts';
import { fieldsOf, type ColumnFacts, type Field } from '../../explain/fields.ts';
import { factorsBetween } from '../../explain/odds.ts';
import { seenOf } from '../../core/seen.ts';
import { curveOf, effectsOf } from './effects.ts';
import {
  explained,
  linesOfClasses,
  momentsOf,
  openLines,
  scoresOf,
  type Lines,
  type Moments,
  type Opened,
} from './lines.ts';
import { listOffsets } from '../../../data/offsets/saved.ts';

/** A column hardly matters if it moves the score by less than this share of the most important one. */
const minorShare = 0.1;

/** Standard deviation of a field's contribution to the score; its categories exclude each other. */
function swingOf(opened: Opened, { columns, feature }: Field): number {
  const weights = columns.map(opened.weightOf);
  if (opened.seen === undefined) return Math.max(...weights.map(Math.abs));
  const moments = columns.map((column) => momentsOf(opened, column));
  const sum = (of: (weight: number, own: Moments) => number) =>
    weights.reduce((all, weight, i) => all + of(weight, moments[i]!), 0);
  if (feature?.kind !== 'category') {
    return Math.sqrt(sum((weight, { deviation }) => (weight * deviation) ** 2));
  }
  const mean = sum((weight, own) => weight * own.mean);
  return Math.sqrt(Math.max(0, sum((weight, own) => weight ** 2 * own.mean) - mean ** 2));
}

/** Contributions of a row's cells to its explained score, compared with a row that has the mean in each column. */
function sharesOf({ lines, one, means }: Opened, fields: readonly Field[], row: Float32Array) {
  const [from, to] = [scoresOf(lines, means), scoresOf(lines, row)];
  const factors = lines.outputs === 1 ? [1] : factorsBetween(from, to, one);
  const addsOf = (column: number) =>
    factors.reduce(
      (sum, factor, output) =>
        sum + factor * lines.weightOf(column, output) * (row[column]! - means[column]!),
      0,
    );
  return {
    mean: explained(from, one),
    adds: fields.map(({ columns }) => columns.reduce((sum, column) => sum + addsOf(column), 0)),
  };
}

/** `data` supplies the distribution of the columns if the model does not store it. */
export function explainLines(
  { host }: Session,
  { facts: known }: TrainedModel,
  {
    lines,
    one,
    data,
  }: { readonly lines: Lines; readonly one: number; readonly data: Samples | undefined },
): Explainer {
  const facts = known as ColumnFacts;
  const opened = openLines(lines, one, {
    facts,
    seen: facts.seen ?? (data && seenOf(host.arena, data)),
  });
  const all = fieldsOf(facts, true);
  const swings = all.map((field) => swingOf(opened, field));
  const [together, most] = [
    swings.reduce((sum, x) => sum + x, 0) || 1,
    swings.reduce((high, x) => Math.max(high, x), 0),
  ];
  const order = [...all.keys()].sort((a, b) => swings[b]! - swings[a]!);
  const fields = order.map((i): Weighed => {
    return { ...all[i]!, gain: swings[i]! / together };
  });
  /**
   * A field is minor if it adds little to the variation of the scores and its effect is small. Both are checked: a rare
   * category adds little variation, but can have a large effect.
   */
  const isMinor = ({ gain }: Weighed, adds: number) => {
    const least = minorShare * most;
    return opened.seen !== undefined && gain * together <= least && Math.abs(adds) <= 2 * least;
  };
  // The intercept is the score where the columns of the file are 0.
  const origin = new Float64Array(facts.features);
  for (const { column, offset } of listOffsets(facts)) origin[column] = -offset;
  return {
    what: lines.what,
    unit: lines.unit,
    intercept: explained(scoresOf(lines, origin), one),
    mean: opened.meanAfter(() => 0),
    fields,
    effectsOf(field) {
      const effects = effectsOf(opened, field);
      return { ...effects, minor: isMinor(field, effects.effect.adds) };
    },
    curveOf: (field) => curveOf(opened, field),
    sharesOf: (row) => sharesOf(opened, fields, row),
  };
}

const odds = { what: 'log odds of', unit: 'log odds' } as const;

/** Explains a classifier whose scores are log odds. */
export function explainClass(
  session: Session,
  trained: TrainedModel,
  { one, data }: { readonly one: number; readonly data: Samples | undefined },
): Explainer {
  const shape = trained.tensors.find(({ name }) => name === 'weights')?.shape ?? [];
  const places = {
    weights: tensorAt(trained, 'weights'),
    intercept: tensorAt(trained, 'intercept'),
    width: shape[1] ?? 1,
  };
  const lines = linesOfClasses(session, places, odds);
  return explainLines(session, trained, { lines, one, data });
}
