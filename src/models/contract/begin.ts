// Checks for a warm start. The initial model must be of the same kind. Its training data must have the same columns and
// classes as the new data, or share some words, users and items with it. Each model's header describes its warm start.
import { SystemError } from '../../base/errors.ts';
import type { Corpus, Dataset, Ratings, Samples } from '../../data/dataset.ts';
import type { Arena } from '../../memory/arena.ts';
import type { Model, TrainedModel } from './model.ts';
import type { ModelOptions } from './options.ts';

function refuse(difference: string, remedy: string): never {
  throw new SystemError('ERR_CONFIG', `warm start: ${difference}\n${remedy}`);
}

/** The checks that can run before the data is read. @throws ERR_CONFIG */
export function checkBeginning(
  { name, startsAnew }: Pick<Model<never>, 'name' | 'startsAnew'>,
  options: ModelOptions,
  from: Pick<TrainedModel, 'model' | 'facts'>,
): void {
  if ('targets' in from.facts) {
    const rule = 'a model of several targets is not trained further';
    refuse(rule, 'begin without it, or go on from models of one target each');
  }
  if (from.model !== name) {
    const rule = `${name} goes on from a model of ${name}, got one of ${from.model}`;
    refuse(rule, `train ${from.model}, or name a model of ${name}`);
  }
  const why = startsAnew?.(options);
  if (why !== undefined) refuse(why, 'change that, or begin without a model');
}

/** Options that determine the shape of the model must have the same values as in the first training. */
export function checkShape(
  { facts }: Pick<TrainedModel, 'facts'>,
  name: string,
  wanted: number | boolean | string,
): void {
  const own = facts[name];
  if (own === wanted) return;
  const option = typeof own === 'boolean' ? (own ? '' : 'no-') + name : `${name} ${String(own)}`;
  refuse(`the model has --${option}, this training ${wanted}`, `use --${option}`);
}

const remedy = 'train on data like that of the model, or begin without it';

/** The first entry of one list that the other lacks. */
function onlyIn(list: readonly string[], other: readonly string[]): string | undefined {
  const known = new Set(other);
  return list.find((name) => !known.has(name));
}

/** Refuses new data unless it has the same names as the trained model, in the same order. */
function compareNames(what: string, known: readonly string[], found: readonly string[]): void {
  if (String(known) === String(found)) return;
  const [gone, fresh] = [onlyIn(known, found), onlyIn(found, known)];
  if (gone !== undefined) refuse(`the model has the ${what} "${gone}", the data has not`, remedy);
  if (fresh !== undefined) refuse(`the data has the ${what} "${fresh}", the model has not`, remedy);
  const at = known.findIndex((name, i) => name !== found[i]);
  refuse(`${what} ${at + 1} of the model is "${known[at]}", of the data "${found[at]}"`, remedy);
}

/** For models with per-class parameters: checks that the new data has the same classes. */
export const checkClasses = ({ facts }: TrainedModel, classes: readonly string[]): void =>
  compareNames('class', facts['classes'] as readonly string[], classes);

function compareSamples(from: TrainedModel, data: Samples): void {
  const { facts } = from;
  const known = facts as Pick<Samples, 'columnNames' | 'base' | 'scale'>;
  if (known.columnNames.length > 0 && data.columnNames.length > 0) {
    compareNames('column', known.columnNames, data.columnNames);
  }
  const numbers = [
    ['columns', facts['features'] as number, data.columns],
    ['a first column with the number', known.base, data.base],
    ['values in units of', known.scale, data.scale],
  ] as const;
  for (const [what, own, found] of numbers) {
    if (own !== found) refuse(`the model has ${what} ${own}, the data ${found}`, remedy);
  }
  checkClasses(from, data.classes);
}

/** Maps each name in `found` to its index in `known`, or to −1. */
function placesIn(known: readonly string[], found: readonly string[]): Int32Array {
  const places = new Map(known.map((name, place) => [name, place]));
  return Int32Array.from(found, (name) => places.get(name) ?? -1);
}

/** Maps the ids `base` … `base + count − 1` to indices in the model, or to −1 outside the model's id range `own`. */
function shifted(count: number, base: number, own: { size: number; base: number }): Int32Array {
  return Int32Array.from({ length: count }, (_, i) => {
    const place = i + base - own.base;
    return place >= 0 && place < own.size ? place : -1;
  });
}

/** Maps each word of the data to its index in the model, or to −1 if it is new. */
export function knownWords({ facts }: TrainedModel, data: Corpus): Int32Array {
  const known = facts as Pick<Corpus, 'vocabulary' | 'words' | 'base'>;
  if (known.vocabulary.length > 0 && data.vocabulary.length > 0) {
    return placesIn(known.vocabulary, data.vocabulary);
  }
  return shifted(data.words, data.base, { size: known.words, base: known.base });
}

/** Address of a tensor; 0 for an unknown name. */
export const tensorAt = ({ tensors }: TrainedModel, name: string): number =>
  tensors.find((tensor) => tensor.name === name)?.at ?? 0;

/** Addresses of the initial f32 weights and intercept. `intercept` is 0 if the model has no intercept. */
export type FirstWeights = { readonly weights: number; readonly intercept: number };

type Side = 'user' | 'item';

/** Maps each user or item of the data to its row in the model, or to −1 if it is new. */
export function knownIds(
  arena: Arena,
  { facts, tensors }: TrainedModel,
  data: Ratings,
  side: Side,
): Int32Array {
  const texts = (at: number, bytes: number) =>
    Buffer.from(arena.u8.slice(at, at + bytes))
      .toString()
      .split('\n');
  const own = tensors.find(({ name }) => name === `${side}Ids`);
  const ids = data[`${side}Ids`];
  const [count, base] = [data[`${side}s`], data[`${side}Base`]];
  const [size, ownBase] = [facts[`${side}s`] as number, facts[`${side}Base`] as number];
  if (own === undefined && ids === undefined) {
    return shifted(count, base, { size, base: ownBase });
  }
  const listed = (found: { at: number; bytes: number } | undefined, n: number, first: number) =>
    found === undefined
      ? Array.from({ length: n }, (_, i) => String(i + first))
      : texts(found.at, found.bytes).slice(0, n);
  const known = own && { at: own.at, bytes: own.shape[0] ?? 0 };
  return placesIn(listed(known, size, ownBase), listed(ids, count, base));
}

/** @throws ERR_CONFIG if this data does not match the model's training data; the message names the difference */
export function checkSameData(arena: Arena, from: TrainedModel, data: Dataset): void {
  if (data.kind === 'samples' && data.targets !== undefined) {
    refuse('the model predicts one column, this training several', 'name one with --label');
  }
  if (data.kind === 'samples') return compareSamples(from, data);
  const found =
    data.kind === 'corpus'
      ? [['word', knownWords(from, data)] as const]
      : (['user', 'item'] as const).map(
          (side) => [side, knownIds(arena, from, data, side)] as const,
        );
  for (const [what, places] of found) {
    if (places.some((place) => place >= 0)) continue;
    refuse(
      `no ${what} of the data is one of the model's ${String(from.facts[`${what}s`])}`,
      remedy,
    );
  }
}
