// Checks for a warm start. The initial model must be of the same kind. The batch is read with its preprocessing, and may
// add columns, classes, words, users and items to it. Each model's header describes its warm start.
import { kebabCase } from '../../../base/name-case.ts';
import { SystemError } from '../../../base/errors.ts';
import { msg, type Message } from '../../../base/message.ts';
import { formatOptionFlags } from '../options/options.ts';
import type { Ratings, Samples } from '../../../engine/dataset/dataset.ts';
import type { Model, TrainedModel, ColumnFacts } from '../model.ts';
import type { ModelOptions } from '../options/options.ts';

export function throwWarmStartError(
  difference: Message,
  remedy = msg`use data that matches the model, or remove --warm-start`,
): never {
  throw new SystemError('ERR_CONFIG', msg`warm start: ${difference}\n${remedy}`);
}

/** The checks that can run before the data is read. @throws ERR_CONFIG */
export function checkWarmStart(
  { name, refuseWarmStart }: Pick<Model<never>, 'name' | 'refuseWarmStart'>,
  options: ModelOptions,
  from: Pick<TrainedModel, 'model' | 'facts'>,
): void {
  if ('targets' in from.facts) {
    const rule = 'multi-target models do not support warm start';
    throwWarmStartError(rule, msg`remove --warm-start, or use one model per target`);
  }
  if (from.model === 'ensemble')
    throwWarmStartError(
      'an ensemble cannot be continued',
      msg`remove --warm-start to train from scratch`,
    );
  const why = refuseWarmStart?.(options);
  if (why !== undefined) throwWarmStartError(why, msg`remove --warm-start to train from scratch`);
  if (from.model !== name) {
    const rule = `${name} can only continue from a ${name} model, got ${from.model}`;
    throwWarmStartError(rule, `train ${from.model}, or pass a ${name} model`);
  }
}

/** Options that determine the shape of the model must have the same values as in the first training. */
export function checkShape(
  { facts }: { readonly facts: Readonly<Record<string, unknown>> },
  name: string,
  requested: number | boolean | string,
): void {
  const saved = facts[name];
  if (saved === requested) return;
  const option = formatOptionFlags({
    [kebabCase(name)]: typeof saved === 'boolean' ? saved : String(saved),
  });
  throwWarmStartError(
    msg`the model has ${option}, but this run has ${requested}`,
    msg`use ${option}`,
  );
}

/** @throws ERR_CONFIG if the samples cannot continue the model's training; the message names the difference */
export function checkSamples({ facts }: TrainedModel<ColumnFacts>, data: Samples): void {
  if (data.targets !== undefined) {
    throwWarmStartError(
      'the model has one target, but this run has several',
      msg`choose one with --label`,
    );
  }
  const { scale, classes } = facts;
  if (scale !== data.scale) {
    throwWarmStartError(`the model has values in units of ${scale}, the data ${data.scale}`);
  }
  const describe = ({ length }: readonly string[]) => (length > 0 ? 'classes' : 'no classes');
  const [before, now] = [
    describe(classes),
    (data.labels ?? 'class') === 'class' ? describe(data.classes) : 'no classes',
  ];
  if (before === now) return;
  throwWarmStartError(
    `the model has ${before}, but this run has ${now}`,
    msg`use the --task of the model`,
  );
}

/** Address of a tensor; 0 for an unknown name. */
export const tensorAddress = ({ tensors }: TrainedModel, name: string): number =>
  tensors.find((tensor) => tensor.name === name)?.at ?? 0;

/** Addresses of the initial f32 weights and intercept. `intercept` is 0 if the model has no intercept. */
export type InitialWeights = { readonly weights: number; readonly intercept: number };

type Side = 'user' | 'item';

/** Maps each user or item of the data to its row in the model, or to −1 if it is new. */
export function mapIdsToModelRows({ facts }: TrainedModel, data: Ratings, side: Side): Int32Array {
  const [size, base] = [facts[`${side}s`]!, facts[`${side}Base`]!];
  // The batch's ids extend the saved ones (data/load/extend-ids.ts). Only a range of integers may begin earlier.
  const shift = data[`${side}Ids`] === undefined ? base - data[`${side}Base`] : 0;
  return Int32Array.from({ length: data[`${side}s`] }, (_, row) =>
    row >= shift && row - shift < size ? row - shift : -1,
  );
}
