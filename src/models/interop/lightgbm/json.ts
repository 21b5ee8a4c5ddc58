// Reads the JSON that LightGBM's dump_model writes.
import type { ForeignTree } from '../foreign-trees.ts';
import type { ColumnInfo } from './categories.ts';
import { linearLeavesMessage, resolveMissingRule, type missingTypes } from './text.ts';
import type { ParsedLightgbm } from './parsed-model.ts';

/** Early LightGBM versions write row counts instead of weights. */
type Leaf = {
  readonly leaf_value: number;
  readonly leaf_weight?: number;
  readonly leaf_count?: number;
};
type Inner = {
  readonly split_feature: number;
  readonly split_gain: number;
  /** For a categorical split, a list such as `1||3`. */
  readonly threshold: number | string;
  readonly decision_type: '<=' | '==';
  readonly default_left: boolean;
  readonly missing_type: (typeof missingTypes)[number];
  readonly internal_weight?: number;
  readonly internal_count?: number;
  readonly left_child: Inner | Leaf;
  readonly right_child: Inner | Leaf;
};

type FeatureInfo = {
  readonly min_value: number;
  readonly max_value: number;
  /** The categories, if the column has some. */
  readonly values?: readonly number[];
};

export type LightgbmJson = {
  readonly objective?: string;
  readonly num_tree_per_iteration: number;
  readonly max_feature_idx: number;
  readonly average_output?: boolean;
  readonly feature_names: readonly string[];
  /** Statistics of the columns that the model uses, by their names. */
  readonly feature_infos?: Readonly<Record<string, FeatureInfo>>;
  readonly tree_info: readonly { readonly tree_structure: Inner | Leaf }[];
  readonly pandas_categorical?: readonly (readonly unknown[])[] | null;
};

function readNode(node: Inner | Leaf): ReturnType<ForeignTree<Inner | Leaf>['readNode']> {
  if (!('split_feature' in node)) {
    if ('leaf_features' in node) throw new Error(linearLeavesMessage);
    if (!Number.isFinite(node?.leaf_value)) throw new Error('a node has neither split nor value');
    const weight = node.leaf_weight ?? node.leaf_count ?? 0;
    return { gain: 0, weight, value: node.leaf_value };
  }
  const { threshold, missing_type: missing, default_left: defaultLeft } = node;
  const common = {
    column: node.split_feature,
    children: [node.left_child, node.right_child] as const,
  };
  const weight = node.internal_weight ?? node.internal_count ?? 0;
  const notes = { gain: node.split_gain, weight };
  if (node.decision_type === '==') {
    const left = String(threshold).split('||').map(Number);
    return { ...notes, split: { ...common, left, missingLeft: false } };
  }
  // JSON has ±1e300 for the thresholds beside infinite values.
  const written = Number(threshold);
  const left = written >= 1e300 ? Infinity : written <= -1e300 ? -Number.MAX_VALUE : written;
  const missingAs = resolveMissingRule(missing, { defaultLeft, threshold: left });
  return { ...notes, split: { ...common, left, ...missingAs } };
}

function toColumnInfo(info: FeatureInfo | undefined): ColumnInfo {
  if (info === undefined) return { kind: 'unused' };
  const { min_value: min, max_value: max, values = [] } = info;
  return values.length > 0 ? { kind: 'category', max } : { kind: 'number', min, max };
}

export function readJson(model: LightgbmJson): ParsedLightgbm<Inner | Leaf> {
  const { feature_names: names, feature_infos: infos = {} } = model;
  return {
    objective: model.objective ?? 'custom',
    outputs: model.num_tree_per_iteration,
    names,
    features: model.max_feature_idx + 1,
    isMean: model.average_output === true,
    columns: names.map((name) =>
      toColumnInfo(Object.hasOwn(infos, name) ? infos[name] : undefined),
    ),
    texts: model.pandas_categorical ?? null,
    trees: model.tree_info.map(({ tree_structure: root }) => {
      return { root, size: Infinity, readNode };
    }),
  };
}
