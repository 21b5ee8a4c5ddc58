// Builds the RowModel of an ensemble. It encodes a row once, and its members get their columns from that.
import { throwConfigError } from '../../base/errors.ts';
import { formatDay } from '../../base/format-day.ts';
import { predictsDates } from '../../engine/dataset/schema.ts';
import { createEnsemblePredictor, type OutputFunction } from '../ensemble/one-row.ts';
import { explainNoProbabilities, type EnsembleFacts, type OutputKind } from '../ensemble/stored.ts';
import { readClassLabels } from './labels.ts';
import {
  openModel,
  throwNoClasses,
  type RowModel,
  type ModelOpeners,
  type Prediction,
  type RowInput,
  type SavedModel,
  type RowOptions,
} from './row-model.ts';
import { createEncoder, type MemberRowModel, readMargins } from './samples.ts';

function openMember(
  saved: SavedModel,
  needs: ReadonlySet<OutputKind>,
  openers: ModelOpeners,
): OutputFunction {
  const { classes } = saved.facts as EnsembleFacts;
  // It then predicts the index of a class, and a date as a number.
  const labels = classes.map((_, k) => k);
  const facts = { ...saved.facts, labels, labelType: undefined, schema: undefined };
  const model = openModel({ ...saved, facts, isMember: true }, openers) as MemberRowModel;
  if (needs.has('codes')) return (x) => ({ value: NaN, codes: model.predict(x) as number[] });
  return (x, offsets) => ({
    value: needs.has('prediction') ? (model.predict(x, offsets) as number) : NaN,
    probabilities: needs.has('probabilities') ? model.predictProba(x, offsets) : undefined,
    scores: needs.has('scores') ? model.score!(x, offsets) : undefined,
  });
}

export function openEnsemble(saved: SavedModel, openers: ModelOpeners): RowModel {
  const facts = saved.facts as EnsembleFacts;
  const combine = createEnsemblePredictor(saved, (member, needs) =>
    openMember(member, needs, openers),
  );
  const encode = createEncoder(facts, true);
  const compute = (row: RowInput, options: unknown) => {
    const x = encode(row);
    readMargins(facts, x, options);
    return combine(x, options as RowOptions);
  };
  const classes = readClassLabels(facts) as readonly Prediction[];
  const [isDate, reason] = [predictsDates(facts), explainNoProbabilities(facts)];
  const predictProba = (row: RowInput, options?: unknown) =>
    reason === undefined
      ? Array.from(compute(row, options).probabilities!)
      : throwConfigError(`the ensemble has no probabilities: ${reason}`);
  return {
    classes,
    predict(row, options) {
      const { value } = compute(row, options);
      return classes.length > 0 ? classes[value]! : isDate ? formatDay(value) : value;
    },
    predictProba: classes.length > 0 ? predictProba : throwNoClasses,
  };
}
