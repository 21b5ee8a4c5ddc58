// A model of LightGBM as read from its text or its JSON, before conversion.
import type { ForeignTree } from '../foreign-trees.ts';
import type { ColumnInfo } from './categories.ts';

/** Contents of a model, read from text or JSON. */
export type ParsedLightgbm<Node> = {
  /** Name and settings, such as `binary sigmoid:1`. */
  readonly objective: string;
  /** Trees per boosting round. */
  readonly outputs: number;
  readonly features: number;
  readonly names: readonly string[];
  /** True if the prediction is the mean of the trees, not their sum. */
  readonly isMean: boolean;
  readonly columns: readonly ColumnInfo[];
  /** Lists of category texts, if the training data was a pandas table. */
  readonly texts: readonly (readonly unknown[])[] | null;
  readonly trees: readonly ForeignTree<Node>[];
};
