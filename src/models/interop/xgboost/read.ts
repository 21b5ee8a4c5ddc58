// Converts XGBoost's JSON to a model of this library.
import { attempt } from '../../../base/attempt.ts';
import { nextFloat } from '../../../base/floats.ts';
import { isError } from '../../../base/built-ins.ts';
import { SystemError } from '../../../base/errors.ts';
import {
  collectTrees,
  buildColumnMetadata,
  parseNumbers,
  rankingMetadata,
  type ForeignTree,
  type ImportedTrees,
} from '../foreign-trees.ts';
import type { TreesMetadata } from '../../trees/stored.ts';
import {
  classesAttribute,
  getBoosterTrees,
  type JsonCategories,
  type JsonModel,
  type JsonTree,
  type JsonTrees,
} from './json.ts';

const links: Readonly<Record<string, TreesMetadata['link']>> = {
  'binary:logistic': 'logistic',
  'multi:softprob': 'softmax',
  'multi:softmax': 'softmax',
  'reg:squarederror': 'sum',
  'reg:absoluteerror': 'sum',
  'reg:pseudohubererror': 'sum',
  'reg:quantileerror': 'sum',
  'reg:logistic': 'chance',
  'reg:linear': 'sum',
  'reg:squaredlogerror': 'sum',
  'reg:expectileerror': 'sum',
  'count:poisson': 'exp',
  'reg:gamma': 'exp',
  'reg:tweedie': 'exp',
  'rank:pairwise': 'sum',
  'rank:ndcg': 'sum',
  'rank:map': 'sum',
};

/** Link functions (logit, log), which convert `base_score` to a raw score. */
const linkFunctions: Readonly<Partial<Record<TreesMetadata['link'], (base: number) => number>>> = {
  logistic: (base) => Math.log(base / (1 - base)),
  chance: (base) => Math.log(base / (1 - base)),
  exp: Math.log,
};

/** A tree, and the factor of its leaves' values. */
type WeightedTree = { readonly tree: JsonTree; readonly weight: number };

/**
 * The trees of a model up to its best round, interleaved by output. The file lists them by round, and a round may have
 * several trees for each output, as in a random forest. @throws Error if outputs have different numbers of trees
 *
 *     in the file   a a a b b b │ a a a b b b │ …        here   a b a b a b …
 */
function selectRounds(
  {
    gbtree_model_param: shape,
    tree_info: info,
    trees,
    iteration_indptr: ends,
    weight_drop: weights,
  }: JsonTrees,
  { outputs, best }: { readonly outputs: number; readonly best: number | undefined },
): readonly WeightedTree[] {
  const treesPerRound = Math.max(1, Number(shape['num_parallel_tree'] ?? 1)) * outputs;
  const all = ends === undefined ? Math.ceil(trees.length / treesPerRound) : ends.length - 1;
  const kept = best === undefined ? all : Math.min(all, best + 1);
  const byOutput = Array.from({ length: outputs }, (): WeightedTree[] => []);
  for (const [i, tree] of trees.slice(0, ends?.[kept] ?? kept * treesPerRound).entries()) {
    const outputTrees = byOutput[info[i] ?? 0];
    if (outputTrees === undefined)
      throw new Error(
        `tree ${i} belongs to output ${info[i]}, but the number of outputs is ${outputs}`,
      );
    outputTrees.push({ tree, weight: weights?.[i] ?? 1 });
  }
  const [first = []] = byOutput;
  if (byOutput.some(({ length }) => length !== first.length)) {
    throw new Error('its outputs have different numbers of trees');
  }
  return first.flatMap((_, round) => byOutput.map((outputTrees) => outputTrees[round]!));
}

/** Converts a tree, and adds `bias` to its leaves. */
function convertTree({ tree, weight }: WeightedTree, bias: number): ForeignTree<number> {
  return {
    root: 0,
    size: tree.left_children.length,
    readNode(node) {
      const notes = { gain: tree.loss_changes[node] ?? 0, weight: tree.sum_hessian[node] ?? 0 };
      const [left = -1, right = -1] = [tree.left_children[node], tree.right_children[node]];
      const condition = tree.split_conditions[node]!;
      if (left < 0) return { ...notes, value: weight * condition + bias };
      const column = tree.split_indices[node]!;
      const missingLeft = Number(tree.default_left[node]) === 1;
      if (tree.split_type?.[node] !== 1) {
        const threshold = nextFloat(condition, -1);
        return {
          ...notes,
          split: { column, left: threshold, missingLeft, children: [left, right] },
        };
      }
      // The categories that XGBoost lists go to the right.
      const at = tree.categories_nodes.indexOf(node);
      const [from = 0, size = 0] = [tree.categories_segments[at], tree.categories_sizes[at]];
      const listed = tree.categories.slice(from, from + size);
      const children = [right, left] as const;
      return { ...notes, split: { column, left: listed, missingLeft: !missingLeft, children } };
    },
  };
}

/** Texts of the categories, by column. Files before version 3.1 have only category codes. */
function decodeCategories(enc: readonly JsonCategories[]): ReadonlyMap<number, readonly string[]> {
  const columns = enc.map(({ offsets, values }) => {
    if (offsets === undefined) return values.map(String);
    const bytes = Buffer.from(values);
    return offsets.slice(1).map((end, i) => bytes.toString('utf8', offsets[i], end));
  });
  return new Map([...columns.entries()].filter(([, texts]) => texts.length > 0));
}

/**
 * XGBoost 3.1 to 3.3 count characters where they should count bytes, and so cut off names with other than ASCII letters.
 * @throws ERR_DATA for such names
 */
function checkCategoryNames(path: string, { learner, version }: JsonModel): void {
  const { cats } = getBoosterTrees(learner.gradient_booster);
  const column = (cats?.enc ?? []).findIndex(
    ({ offsets, values }) => offsets && values.some((byte) => Number(byte) & 128),
  );
  if (column < 0 || version?.[0] !== 3 || version[1]! >= 4) return;
  const rule = `XGBoost ${version.join('.')} has cut off the category names of column ${learner.feature_names?.[column] ?? column}, which are not ASCII`;
  throw new SystemError(
    'ERR_DATA',
    `${path}: ${rule}: train it with XGBoost 3.4 or later, or on the categories' codes`,
  );
}

const errorMessage = (cause: unknown) => (isError(cause) ? cause.message : String(cause));

/** The names of the classes, if an export has stored them; otherwise their numbers. */
function readClasses({ attributes }: JsonModel['learner'], count: number): readonly string[] {
  const names = attempt(() => JSON.parse(attributes[classesAttribute]!) as unknown);
  const isComplete = Array.isArray(names) && names.length === count;
  return Array.from({ length: count }, (_, k) => String(isComplete ? names[k] : k));
}

/** The reason why trees of this library cannot represent a model; undefined if they can. */
function findUnsupportedReason({
  gradient_booster: booster,
  learner_model_param: parameters,
}: JsonModel['learner']) {
  if (!['gbtree', 'dart'].includes(booster.name)) {
    return `its booster is ${booster.name}, not gbtree or dart: train a linear model here`;
  }
  if (Number(parameters['num_target'] ?? 1) > 1) {
    return 'it has several outputs: train one model per output';
  }
  const [tree] = getBoosterTrees(booster).trees;
  return Number(tree?.tree_param['size_leaf_vector'] ?? 0) > 1
    ? "it has vector leaves: train it with multi_strategy='one_output_per_tree'"
    : undefined;
}

/** @throws ERR_DATA for text that is no such model, ERR_CONFIG for an unknown objective */
export function readXgboost(path: string, text: string): ImportedTrees {
  const refuse = (why: string): never => {
    const rule = `${path} must be an XGBoost JSON model`;
    throw new SystemError('ERR_DATA', `${rule}: ${why}`);
  };
  // Detect UBJSON: after `{` it has a type marker, where JSON has a quotation mark.
  if (/^\{[a-zA-Z]/.test(text)) {
    const convert = "Booster(model_file='model.ubj').save_model('model.json')";
    return refuse(`it is UBJSON; convert it to JSON in Python: xgboost.${convert}`);
  }
  let model: JsonModel;
  try {
    model = parseNumbers(text) as JsonModel;
  } catch (cause) {
    return refuse(errorMessage(cause));
  }
  const learner = model?.learner;
  if (learner?.gradient_booster === undefined) return refuse('it has no "learner"');
  const { gradient_booster: booster, learner_model_param: parameters } = learner;
  const unsupported = findUnsupportedReason(learner);
  if (unsupported !== undefined) return refuse(unsupported);
  const link = links[learner.objective.name];
  if (link === undefined) {
    const known = Object.keys(links).join(', ');
    const rule = `${path}: the objective must be one of ${known}, got ${learner.objective.name}`;
    throw new SystemError('ERR_CONFIG', rule);
  }
  const outputs = Math.max(1, Number(parameters['num_class']));
  const features = Number(parameters['num_feature']);
  // Newer XGBoost versions write one base score per class.
  const bases = String(parameters['base_score']).replace(/[[\]]/g, '').split(',').map(Number);
  const [score = 0, ...others] = bases.map((base) => linkFunctions[link]?.(base) ?? base);
  const classes = link === 'softmax' || link === 'logistic' ? Math.max(2, outputs) : 0;
  const best = /^\d+$/.exec(learner.attributes?.['best_iteration'] ?? '')?.[0];
  let trees: readonly WeightedTree[];
  let values: ImportedTrees['values'];
  try {
    trees = selectRounds(getBoosterTrees(booster), {
      outputs,
      best: best === undefined ? undefined : Number(best),
    });
    // Classifiers have no `offset`, so the base score is added to the leaves of the first trees.
    const first = classes === 0 || (outputs > 1 && others.length === 0) ? [] : [score, ...others];
    const converted = trees.map((tree, i) => convertTree(tree, first[i] ?? 0));
    ({ values } = collectTrees(converted, () => false));
  } catch (cause) {
    return refuse(errorMessage(cause));
  }
  checkCategoryNames(path, model);
  const texts = decodeCategories(getBoosterTrees(booster).cats?.enc ?? []);
  return {
    facts: {
      ...buildColumnMetadata(features, { names: learner.feature_names ?? [], texts }),
      task: classes === 0 ? 'regression' : 'classification',
      link,
      outputs,
      classes: readClasses(learner, classes),
      trees: trees.length,
      offset: classes === 0 ? score : 0,
      ...(learner.objective.name.startsWith('rank:') && rankingMetadata),
    },
    values,
  };
}
