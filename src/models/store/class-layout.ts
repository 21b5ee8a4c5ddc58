// Moves the parameters and facts of a classifier to another list of classes. A warm start makes room for new classes with it,
// and every reader of saved models sorts those of imported models and earlier releases. Pure, so that browsers can use it.
import { sortClassNames } from '../../data/cells/class-order.ts';
import type { AnyFacts, BaseMargin, FeatureStats } from '../core/model/facts.ts';
import type { EnsembleFacts } from '../ensemble/stored.ts';
import type { NamedTensor } from './tensors.ts';
import { moveTreeClasses } from '../trees/move-classes.ts';

type Classifier = {
  readonly model: string;
  readonly facts: AnyFacts;
  readonly tensors: readonly NamedTensor[];
};

/** `places`: the new index of each class. `count`: the new number of classes; those that nothing moves to get zeros. */
type ClassMove = { readonly places: readonly number[]; readonly count: number };

/** The class axes of the tensors that have one, apart from the last layer of a network. */
const classAxes: Readonly<Record<string, Readonly<Record<string, readonly number[]>>>> = {
  mlr: { weights: [1], intercept: [0] },
  svm: { weights: [1], intercept: [0], calibration: [0, 1] },
  fm: { embeddings: [1], intercept: [0] },
  'naive-bayes': { sums: [0], variances: [0], absentRows: [0] },
  medlda: { class_weights: [0] },
};

function findClassAxes({ model, tensors }: Classifier) {
  if (model !== 'dnn' && model !== 'cnn') return classAxes[model] ?? {};
  const last = tensors.filter(({ name }) => /^weights\d+$/.test(name)).length;
  return { [`weights${last}`]: [1], [`bias${last}`]: [0] };
}

/** What follows the classes on the axis, such as the intercepts of a calibration, stays at its end. */
function moveAxis(tensor: NamedTensor, axis: number, { places, count }: ClassMove): NamedTensor {
  const { shape, values } = tensor;
  const length = shape[axis]!;
  const added = count - places.length;
  const inner = shape.slice(axis + 1).reduce((all, size) => all * size, 1);
  const moved = new Float32Array((values.length / length) * (length + added));
  for (let line = 0; line * inner < values.length; line++) {
    const k = line % length;
    const to = Math.floor(line / length) * (length + added) + (places[k] ?? k + added);
    for (let i = 0; i < inner; i++) moved[to * inner + i] = values[line * inner + i]!;
  }
  return { ...tensor, shape: shape.with(axis, length + added), values: moved };
}

function moveTensors(saved: Classifier, move: ClassMove): readonly NamedTensor[] {
  const { model, facts, tensors } = saved;
  if ('trees' in facts) return moveTreeClasses(tensors, move.places);
  const axes = findClassAxes(saved);
  return tensors.map((tensor) =>
    model === 'neighbours' && tensor.name === 'targets'
      ? { ...tensor, values: tensor.values.map((k) => move.places[k]!) }
      : (axes[tensor.name] ?? []).reduce((moved, axis) => moveAxis(moved, axis, move), tensor),
  );
}

function moveItems<T>(list: readonly T[], { places, count }: ClassMove, fill: (k: number) => T) {
  const moved = Array.from({ length: count }, (_, k) => fill(k));
  list.forEach((item, k) => (moved[places[k]!] = item));
  return moved;
}

function moveStats(seen: FeatureStats, move: ClassMove): FeatureStats {
  const absent = { share: 0, means: seen.means.map(() => 0) };
  return { ...seen, classes: moveItems(seen.classes!, move, () => absent) };
}

/** The columns of margins follow their classes. */
function moveMargins(margin: BaseMargin, move: ClassMove): BaseMargin {
  const { name, column } = margin;
  if (typeof column !== 'object') return margin;
  const names = name && { name: moveItems(name.split(','), move, String).join() };
  return { ...margin, ...names, column: moveItems(column, move, Number) };
}

function moveFacts(facts: AnyFacts, classes: readonly string[], move: ClassMove): AnyFacts {
  const { labels, seen, baseMargin, outputs, estimates } = facts;
  const isPermutation = move.count === move.places.length;
  const lists = ['classCounts', 'classTotals', 'priors'].flatMap((name) =>
    Array.isArray(facts[name]) ? [[name, moveItems(facts[name], move, () => 0)] as const] : [],
  );
  const hasEstimates = Array.isArray(estimates) && estimates.length === move.count;
  return {
    ...facts,
    ...Object.fromEntries(lists),
    classes,
    ...(labels && { labels: moveItems(labels, move, (k) => classes[k]!) }),
    ...(seen?.classes && { seen: moveStats(seen, move) }),
    ...(outputs === move.places.length && { outputs: move.count }),
    ...(isPermutation && baseMargin && { baseMargin: moveMargins(baseMargin, move) }),
    ...(hasEstimates && { estimates: moveItems<unknown>(estimates, move, () => undefined) }),
  };
}

/** The model with these `classes`, which include its own. Tensors that do not change are the same objects. */
export function moveClasses<Saved extends Classifier>(saved: Saved, classes: readonly string[]) {
  const indices = new Map(classes.map((name, k) => [name, k]));
  const places = (saved.facts.classes ?? []).map((name) => indices.get(name)!);
  if (places.length === classes.length && places.every((place, k) => place === k)) return saved;
  const move = { places, count: classes.length };
  const facts = moveFacts(saved.facts, classes, move);
  return { ...saved, facts, tensors: moveTensors(saved, move) } as Saved;
}

/**
 * False where the order has a meaning: for a custom algorithm, for the inputs of a stack, and for two classes with one
 * score or margin, which is that of the second.
 */
function canReorder({ model, facts }: Omit<Classifier, 'tensors'>): boolean {
  if ('program' in facts || 'targets' in facts) return false;
  if (model === 'ensemble')
    return (facts as EnsembleFacts).members.every(({ inputs = [] }) =>
      inputs.every(({ output }) => output === 'codes'),
    );
  const hasVotes = facts['link'] === 'votes' || ['naive-bayes', 'neighbours'].includes(model);
  return facts.classes!.length > 2 || hasVotes;
}

/** The sorted classes of a saved model; undefined if it needs no sorting, or allows none. */
export function findSortedClasses(saved: Omit<Classifier, 'tensors'>): string[] | undefined {
  const { classes } = saved.facts;
  if (!Array.isArray(classes) || !classes.every((name) => typeof name === 'string'))
    return undefined;
  const sorted = sortClassNames(classes);
  return sorted.some((name, k) => name !== classes[k]) && canReorder(saved) ? sorted : undefined;
}

export function sortClasses<Saved extends Classifier>(saved: Saved): Saved {
  const sorted = findSortedClasses(saved);
  return sorted ? moveClasses(saved, sorted) : saved;
}
