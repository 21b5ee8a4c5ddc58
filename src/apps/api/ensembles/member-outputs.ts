// The outputs of a fitted member for many rows, as the columns that a stored ensemble computes from it.
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { cellCost, mapInSteps } from '../../../base/steps.ts';
import { createOutputReader, type RowOutput } from '../../../models/ensemble/outputs.ts';
import type { MemberInput } from '../../../models/ensemble/stored.ts';
import type { ClassLabel } from '../inputs/labels.ts';
import type { AbortOptions } from '../options/abort-options.ts';
import type { InvalidRowOptions } from '../options/handle-invalid.ts';
import { callMethod } from '../selection/scoring.ts';
import { createClassFinder } from '../../../data/cells/answers.ts';
import type { MetadataOptions } from '../inputs/row-values.ts';

export const outputMethods = {
  prediction: 'predict',
  probabilities: 'predictProba',
  'log-odds': 'predictProba',
  scores: 'decisionFunction',
} as const;

export type MemberOutput = Pick<MemberInput, 'minProbability'> & {
  readonly output: keyof typeof outputMethods;
};

/** Empty for a regressor. */
export const listLabels = (model: object): readonly ClassLabel[] =>
  (model as { readonly classes?: readonly ClassLabel[] }).classes ?? [];

/** The classes of a model by their names in `classes`, which may spell them as a file does: `True` for `true`. */
export function nameClasses(model: object, classes: readonly string[]): string[] {
  const findClass = createClassFinder(classes);
  return listLabels(model).map((label) => {
    const text = String(label);
    return classes[findClass(text) ?? -1] ?? text;
  });
}

type OutputRequest = AbortOptions &
  InvalidRowOptions & {
    readonly X: unknown;
    readonly metadata?: MetadataOptions;
    /** The names of the classes that the columns are for. */
    readonly classes: readonly string[];
  };

/** The columns of an output for each row. With `handleInvalid: 'null'`, some may be null. */
export async function computeOutputColumns(
  model: object,
  wanted: MemberOutput,
  { classes, ...request }: OutputRequest,
): Promise<ArrayLike<number>[]> {
  const { output } = wanted;
  const results = await callMethod(model, outputMethods[output], request);
  const indices = new Map<unknown, number>(listLabels(model).map((label, k) => [label, k]));
  const toOutput = (result: unknown): RowOutput => {
    if (output === 'prediction') return { value: indices.get(result) ?? (result as number) };
    const list = typeof result === 'number' ? [0, result] : (result as number[]);
    return { value: NaN, [output === 'scores' ? output : 'probabilities']: list };
  };
  const read = createOutputReader(wanted, nameClasses(model, classes), classes);
  const cost = cellCost * (2 + classes.length);
  const reading = mapInSteps(results.length, cost, (row) =>
    results[row] === null ? null : read(toOutput(results[row])),
  );
  return runCooperatively(reading, request.signal) as Promise<ArrayLike<number>[]>;
}
