// Converts a model of this library to XGBoost's JSON. Predictions are the same, except for rounding: XGBoost adds f32
// numbers in another order.
import { throwConfigError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { listOffsets } from '../../../data/offsets/saved.ts';
import { asFloats, type EncodedTrees } from '../../trees/one-row.ts';
import { listCategories, listDecodedTrees, listTrees, type TreeView } from '../../trees/nodes.ts';
import type { TreesMetadata } from '../../trees/stored.ts';
import { floorToFloat, nextFloat } from '../foreign-trees.ts';
import type { JsonModel, JsonTree } from './json.ts';
import { f32Max } from '../../../base/floats.ts';
import { getLabelOffset } from '../../core/prepare/label-offset.ts';
import type { ColumnFacts, SharedFacts } from '../../core/model/facts.ts';

type Metadata = SharedFacts & TreesMetadata & Pick<ColumnFacts, 'columnNames'>;
type Values = EncodedTrees & { readonly notes: Float32Array };

const noParent = 2_147_483_647;

/** Rounds to the fewest digits that identify any f32. */
const roundToF32Digits = (x: number) => Number(Math.fround(x).toPrecision(9));

/**
 * The categories that go left. XGBoost needs at least one category: an empty set gets a category that does not occur.
 */
function listLeftCategories(tree: TreeView, node: number): readonly number[] {
  const set = tree.set(node);
  const listed = listCategories(set);
  return listed.length > 0 ? listed : [32 * set.length];
}

/** What the model does with a column before its trees see it, and XGBoost does not. */
type InputMaps = {
  /** A threshold in the unit of the input. */
  restoreThreshold(column: number, value: number): number;
  /** The number that replaces a missing value, or NaN. */
  getFill(column: number): number;
};

function createInputMaps(facts: Metadata): InputMaps {
  const { schema, scale = 1 } = facts;
  const offsets = new Map(listOffsets(facts).map(({ column, offset }) => [column, offset]));
  const means = new Map(schema?.features.map((one) => [one.to, 'mean' in one ? one.mean : NaN]));
  // A scaled pixel is rounded, and may then lie on the threshold.
  const factor = scale === 1 ? 1 : (1 + 2 ** -22) / scale;
  return {
    restoreThreshold: (column, value) => factor * value + (offsets.get(column) ?? 0),
    getFill: (column) => means.get(column) ?? NaN,
  };
}

/** `share`: the factor of the leaves. */
type TreeContext = Readonly<Record<'id' | 'features' | 'share', number>> & {
  readonly inputs: InputMaps;
};

function writeTree(
  tree: TreeView,
  notes: Float32Array,
  { id, features, share, inputs }: TreeContext,
): JsonTree {
  const isLeaf = (node: number) => tree.column(node) < 0;
  const isSet = (node: number) => Number(!isLeaf(node) && tree.has(node, 'category'));
  const parents = new Array<number>(tree.nodes).fill(noParent);
  // The nodes in the file's order. XGBoost sends listed categories right, this library sends them left, and XGBoost
  // takes the node after the left child for the right one. So the children of such a split are swapped.
  const all = Array.from({ length: tree.nodes }, (_, node) => node);
  for (let node = 0; node < tree.nodes; node++) {
    const child = tree.child(node);
    if (isSet(node) === 1) [all[child], all[child + 1]] = [child + 1, child];
  }
  all.forEach((node, position) => {
    if (!isLeaf(node)) parents.fill(position, tree.child(node), tree.child(node) + 2);
  });
  if (all.some((node) => !isLeaf(node) && tree.has(node, 'zeroMissing')))
    throwConfigError('the model treats 0 as missing, which an XGBoost model file cannot express');
  if (all.some((node) => isLeaf(node) && tree.votes(node) !== undefined))
    throwConfigError('the leaves have votes for classes, which an XGBoost model cannot express');
  const sets = all.flatMap((node, position) => (isSet(node) === 1 ? [position] : []));
  const right = sets.map((position) => listLeftCategories(tree, all[position]!));
  const childIndex = (node: number, side: number) => (isLeaf(node) ? -1 : tree.child(node) + side);
  const condition = (node: number) => {
    if (isSet(node)) return 0;
    const value = tree.value(node);
    if (isLeaf(node)) return roundToF32Digits(share * value);
    // An infinite threshold sends only missing values right. It is written as the largest f32.
    // Rounding a threshold up would move the rows that have that value.
    const threshold = floorToFloat(inputs.restoreThreshold(tree.column(node), value));
    return threshold < f32Max
      ? Math.min(roundToF32Digits(nextFloat(threshold, 1)), f32Max)
      : f32Max;
  };
  let from = 0;
  const segments = right.map(({ length }) => (from += length) - length);
  return {
    left_children: all.map((node) => childIndex(node, 0)),
    right_children: all.map((node) => childIndex(node, 1)),
    parents,
    split_indices: all.map((node) => Math.max(0, tree.column(node))),
    split_conditions: all.map(condition),
    split_type: all.map(isSet),
    default_left: all.map((node) =>
      isLeaf(node)
        ? 0
        : Number(tree.goesLeft(node, inputs.getFill(tree.column(node)))) ^ isSet(node),
    ),
    loss_changes: all.map((node) => roundToF32Digits(notes[2 * node]!)),
    sum_hessian: all.map((node) => roundToF32Digits(notes[2 * node + 1]!)),
    base_weights: all.map((node) => (isLeaf(node) ? condition(node) : 0)),
    categories: right.flat(),
    categories_nodes: sets,
    categories_segments: segments,
    categories_sizes: right.map(({ length }) => length),
    id,
    tree_param: {
      num_deleted: '0',
      num_feature: String(features),
      num_nodes: String(tree.nodes),
      size_leaf_vector: '0',
    },
  };
}

/**
 * A tree of one leaf, for the label offset. XGBoost adds the trees to `base_score` in f32, so an offset there would
 * round away every leaf. As the last tree it costs a single rounding.
 */
function writeConstantTree(value: number, context: TreeContext) {
  const nodes = Int32Array.of(-1, 0, 0, 0);
  asFloats(nodes)[1] = value;
  const [leaf] = listTrees(
    { nodes, starts: Int32Array.of(0, 0, 1, 0), words: new Int32Array(0) },
    1,
  );
  return writeTree(leaf!, Float32Array.of(0, 1), context);
}

type Objective = { readonly name: string } & Readonly<Record<string, unknown>>;

const regLossParams = { reg_loss_param: { scale_pos_weight: '1' } };
const poissonParams = { poisson_regression_param: { max_delta_step: '7E-1' } };
const rankParams = { lambda_rank_param: { fix_list_weight: '0', num_pairsample: '1' } };
const squaredError: Objective = { name: 'reg:squarederror', ...regLossParams };

/** XGBoost's objectives, each with the function that converts a raw score to `base_score`. */
const objectives: Readonly<
  Partial<Record<TreesMetadata['link'], readonly [Objective, (score: number) => number]>>
> = {
  logistic: [{ name: 'binary:logistic', ...regLossParams }, () => 0.5],
  softmax: [{ name: 'multi:softprob' }, () => 0.5],
  sum: [squaredError, Number],
  quantile: [squaredError, Number],
  votes: [squaredError, Number],
  exp: [{ name: 'count:poisson', ...poissonParams }, Math.exp],
  chance: [{ name: 'reg:logistic', ...regLossParams }, (score) => 1 / (1 + Math.exp(-score))],
};

function chooseObjective({
  link,
  task,
  outputs,
}: Metadata): readonly [Objective, (x: number) => number] {
  if (task === 'ranking') return [{ name: 'rank:pairwise', ...rankParams }, Number];
  const entry =
    objectives[link] ??
    throwConfigError('XGBoost has no objective with the link function of this model');
  const classes = { softmax_multiclass_param: { num_class: String(outputs) } };
  return link === 'softmax' ? [{ ...entry[0], ...classes }, entry[1]] : entry;
}

/** XGBoost reads the numbers in these lists as floats only if they have an exponent, as in 1e+0. */
const floatListKeys = ['base_weights', 'loss_changes', 'split_conditions', 'sum_hessian'];

function serializeModel(model: JsonModel): string {
  const text = JSON.stringify(model, (key, value: unknown) => {
    if (!floatListKeys.includes(key)) return value;
    return (value as readonly number[]).map((x) => x.toExponential()).join();
  });
  // The pattern can match only a JSON key, because quotation marks inside strings are escaped.
  return text.replace(new RegExp(`"(${floatListKeys.join('|')})":"([^"]*)"`, 'g'), '"$1":[$2]');
}

/** Returns a function that counts the categories that splits list. @throws ERR_CONFIG, from it, above the limit */
function createCategoryBudget(): (count: number) => void {
  let total = 0;
  return (count) => {
    total += count;
    if (total <= limits.exportedCategoriesMax) return;
    const rule = `an XGBoost model file lists the categories of every split, here more than ${limits.exportedCategoriesMax}`;
    throwConfigError(`${rule}: train fewer trees`);
  };
}

/** @throws ERR_CONFIG for trees that XGBoost cannot express, such as those of a forest that vote for classes */
export function writeXgboost(facts: Metadata, values: Values): string {
  const { trees, outputs, link, offset, features, columnNames, schema } = facts;
  const share = link === 'votes' ? 1 / trees : 1;
  const isCode = new Set(schema?.features.flatMap(({ kind, to }) => (kind === 'code' ? [to] : [])));
  const types = columnNames.map((_, column) => (isCode.has(column) ? 'c' : 'float'));
  const inputs = createInputMaps(facts);
  const [objective, toBaseScore] = chooseObjective(facts);
  const spend = createCategoryBudget();
  const written = listDecodedTrees(values, facts).map((tree, id) => {
    const notes = values.notes.subarray(2 * values.starts[2 * id]!);
    const json = writeTree(tree, notes, { id, features, share, inputs });
    spend(json.categories?.length ?? 0);
    return json;
  });
  const labelOffset = getLabelOffset(facts);
  if (labelOffset !== 0)
    written.push(writeConstantTree(labelOffset, { id: trees, features, share: 1, inputs }));
  return serializeModel({
    learner: {
      attributes: {},
      feature_names: columnNames,
      feature_types: types,
      gradient_booster: {
        model: {
          gbtree_model_param: {
            num_parallel_tree: '1',
            num_trees: String(written.length),
            size_leaf_vector: '0',
          },
          tree_info: written.map((_, tree) => tree % outputs),
          trees: written,
        },
        name: 'gbtree',
      },
      learner_model_param: {
        base_score: String(roundToF32Digits(toBaseScore(offset))),
        num_feature: String(features),
        num_class: String(outputs > 1 ? outputs : 0),
        num_target: '1',
      },
      objective,
    },
    version: [1, 7, 4],
  });
}
