// Converts a model of this library to XGBoost's JSON. Predictions are the same, except for rounding: XGBoost adds f32
// numbers in another order.
import { throwConfigError } from '../../../base/errors.ts';
import { f32Max, nextFloat } from '../../../base/floats.ts';
import { getThresholds } from '../../../data/cells/thresholds.ts';
import { limits } from '../../../base/limits.ts';
import { sumBy, upTo } from '../../../base/lists.ts';
import { listOffsets } from '../../../data/offsets/saved.ts';
import { asFloats, type EncodedTrees } from '../../trees/one-row.ts';
import { listDecodedTrees, listTrees, type TreeView } from '../../trees/nodes.ts';
import type { TreesMetadata } from '../../trees/stored.ts';
import { createThresholdRestorers, listMissingCodes, throwRoundedColumn } from '../inputs.ts';
import { classesAttribute, type JsonModel, type JsonTree, type JsonTrees } from './json.ts';
import { roundToF32Digits, writeTree, type InputMaps } from './write-tree.ts';
import { getLabelOffset } from '../../core/prepare/label-offset.ts';
import type { ColumnFacts, SharedFacts } from '../../core/model/facts.ts';

type Metadata = SharedFacts & TreesMetadata & Pick<ColumnFacts, 'columnNames'>;
type Values = EncodedTrees & { readonly notes: Float32Array };

/** The names of a column's categories. XGBoost refuses any other name, so the codes for missing values follow them. */
type CategoryNames = { readonly names: readonly string[]; readonly realCount: number };

function listCategoryNames({ schema }: Metadata): ReadonlyMap<number, CategoryNames> {
  const columns = new Map<number, CategoryNames>();
  for (const feature of schema?.features ?? []) {
    if (feature.kind !== 'code' || feature.categories.length === 0) continue;
    const names = [...new Set([...feature.categories, ...(schema!.missingValues ?? [])])];
    columns.set(feature.to, { names, realCount: feature.categories.length });
  }
  return columns;
}

/**
 * XGBoost rounds its inputs to float32. The threshold keeps every float32 on its side; but one that stands for a short
 * decimal at the threshold goes where that decimal does: LightGBM's lie midway, as 27.4 between 27.3 and 27.5.
 */
function narrowThreshold(threshold: number): number {
  const decimal = Number(threshold.toPrecision(7));
  const isDecimal = Math.fround(decimal) !== 0 && Math.abs(decimal / threshold - 1) < 2 ** -40;
  if (!isDecimal) return Math.max(threshold, -f32Max);
  return decimal <= threshold ? Math.fround(decimal) : nextFloat(decimal, -1);
}

function createInputMaps(facts: Metadata, texts: ReadonlyMap<number, CategoryNames>): InputMaps {
  const { schema, scale = 1, storage } = facts;
  const means = new Map(schema?.features.map((one) => [one.to, 'mean' in one ? one.mean : NaN]));
  const numbers = listMissingCodes(schema).map(Math.fround);
  numbers.sort((a, b) => a - b);
  // XGBoost reads the entries that a sparse matrix leaves out as missing values.
  const absent = storage === 'csr' && schema === undefined ? 0 : NaN;
  const restorers = createThresholdRestorers(schema);
  // A scaled pixel is rounded, and may then lie on the threshold.
  const factor = scale === 1 ? 1 : (1 + 2 ** -22) / scale;
  return {
    restoreThreshold: (value, column) =>
      restorers.has(column) ? narrowThreshold(restorers.get(column)!(value)) : factor * value,
    getFill: (column) => means.get(column) ?? absent,
    listCodes(column) {
      const { names, realCount = 0 } = texts.get(column) ?? {};
      return names ? upTo(names.length - realCount).map((i) => realCount + i) : numbers;
    },
  };
}

/** The names by which XGBoost, from version 3.1 on, recodes the categories of a data frame. */
function encodeCategories(
  texts: ReadonlyMap<number, CategoryNames>,
  features: number,
): NonNullable<JsonTrees['cats']> {
  const columns = upTo(features).map((column) =>
    (texts.get(column)?.names ?? []).map((name) => Buffer.from(name)),
  );
  const toOffsets = (parts: readonly { readonly length: number }[]) => {
    let end = 0;
    return [0, ...parts.map(({ length }) => (end += length))];
  };
  return {
    enc: columns.map((names) => ({
      offsets: names.length > 0 ? toOffsets(names) : [],
      values: Array.from(Int8Array.from(Buffer.concat(names))),
    })),
    feature_segments: toOffsets(columns),
    sorted_idx: columns.flatMap((names) => {
      // XGBoost compares signed bytes.
      const keys = names.map((name) => name.map((byte) => byte ^ 128));
      return upTo(names.length).sort((a, b) => Buffer.compare(keys[a]!, keys[b]!));
    }),
  };
}

/** @throws ERR_CONFIG for a node that XGBoost cannot express */
function checkNodes(facts: Metadata, trees: readonly TreeView[]): void {
  const offsets = new Map(listOffsets(facts).map((entry) => [entry.column, entry]));
  for (const feature of facts.schema?.features ?? []) {
    // From here on, float32 lacks some integers.
    const offset = getThresholds(feature)?.find(
      (x) => Math.abs(x) >= 2 ** 24 && Math.abs(x) < f32Max,
    );
    if (offset !== undefined) offsets.set(feature.to, { column: feature.to, offset });
  }
  for (const tree of trees) {
    for (let node = 0; node < tree.nodes; node++) {
      const column = tree.column(node);
      if (column < 0 && tree.votes(node) !== undefined)
        throwConfigError(
          'the leaves have votes for classes, which an XGBoost model cannot express',
        );
      if (column >= 0 && tree.has(node, 'zeroMissing'))
        throwConfigError(
          'the model treats 0 as missing, which an XGBoost model file cannot express',
        );
      if (offsets.has(column)) throwRoundedColumn('XGBoost', facts, offsets.get(column)!);
    }
  }
}

/**
 * A tree of one leaf, for the label offset. XGBoost adds the trees to `base_score` in f32, so an offset there would
 * round away every leaf. As the last tree it costs a single rounding.
 */
function writeConstantTree(value: number, inputs: InputMaps, { trees, features }: Metadata) {
  const nodes = Int32Array.of(-1, 0, 0, 0);
  asFloats(nodes)[1] = value;
  const [leaf] = listTrees(
    { nodes, starts: Int32Array.of(0, 0, 1, 0), words: new Int32Array(0) },
    1,
  );
  const source = { tree: leaf!, notes: Float32Array.of(0, 1), share: 1, inputs };
  return writeTree(source, { id: trees, features, nodesMax: 1 })!;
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

/** @throws ERR_CONFIG for trees that XGBoost cannot express, or whose file would exceed a limit */
function writeTrees(facts: Metadata, values: Values, inputs: InputMaps): JsonTree[] {
  const { link, features, schema } = facts;
  const trees = listDecodedTrees(values, facts);
  checkNodes(facts, trees);
  const share = link === 'votes' ? 1 / trees.length : 1;
  let nodesMax = sumBy(trees, ({ nodes }) => nodes) + limits.exportedCopiesMax;
  let categories = 0;
  return trees.map((tree, id) => {
    const notes = values.notes.subarray(2 * values.starts[2 * id]!);
    const json = writeTree({ tree, notes, share, inputs }, { id, features, nodesMax });
    if (json === undefined) {
      const rule = `XGBoost needs over ${limits.exportedCopiesMax} more nodes to read ${listMissingCodes(schema).join(', ')} as a missing value`;
      throwConfigError(`${rule}: train shallower trees, or leave such cells empty`);
    }
    nodesMax -= json.parents.length;
    if ((categories += json.categories.length) <= limits.exportedCategoriesMax) return json;
    const rule = `an XGBoost model file lists the categories of every split, here more than ${limits.exportedCategoriesMax}`;
    return throwConfigError(`${rule}: train fewer trees`);
  });
}

/** @throws ERR_CONFIG for trees that XGBoost cannot express, such as those of a forest that vote for classes */
export function writeXgboost(facts: Metadata, values: Values): string {
  const { outputs, offset, features, columnNames, classes } = facts;
  const texts = listCategoryNames(facts);
  const types = (columnNames.length > 0 || texts.size > 0 ? upTo(features) : []).map((column) =>
    texts.has(column) ? 'c' : 'float',
  );
  const inputs = createInputMaps(facts, texts);
  const [objective, toBaseScore] = chooseObjective(facts);
  const written = writeTrees(facts, values, inputs);
  const labelOffset = getLabelOffset(facts);
  if (labelOffset !== 0) written.push(writeConstantTree(labelOffset, inputs, facts));
  return serializeModel({
    learner: {
      attributes: classes.length > 0 ? { [classesAttribute]: JSON.stringify(classes) } : {},
      feature_names: columnNames,
      feature_types: types,
      gradient_booster: {
        model: {
          ...(texts.size > 0 && { cats: encodeCategories(texts, features) }),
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
