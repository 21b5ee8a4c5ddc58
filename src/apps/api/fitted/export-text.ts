// A fitted tree as text.
import { configError } from '../../../base/errors.ts';
import { optionTypes, requireType } from '../../../base/option-types.ts';
import { requireSingleTarget } from '../../../models/core/save/targets.ts';
import { createTensorLookup } from '../../../models/store/tensors.ts';
import { formatRules } from '../../../models/explain/rules.ts';
import { rejectUnknownOptions, type OptionKeys } from '../options/resolve-options.ts';
import { checkCount } from './explain-request.ts';
import { findFitted } from './fitted.ts';

/** Options of `exportText`. */
export type ExportTextOptions = {
  /** Decimal places of thresholds and values, up to 20. Default: as many as they have. */
  readonly decimals?: number;
  /** Names for the columns of a matrix. Default: `x0`, `x1`, … */
  readonly featureNames?: readonly string[];
  /** Deeper branches are cut off. Default: 10. */
  readonly maxDepth?: number;
  /** Marks the branch that missing values take. Default: false. */
  readonly showMissing?: boolean;
  /** For a forest or gradient boosting: the index of the tree. Default: 0. */
  readonly tree?: number;
};

const keys: OptionKeys<ExportTextOptions> = {
  decimals: true,
  featureNames: true,
  maxDepth: true,
  showMissing: 'boolean',
  tree: true,
};

/**
 * The rules of a decision tree, one line for each branch and leaf.
 * @example console.log(exportText(await new DecisionTreeClassifier({ maxDepth: 2 }).fit(customers, 'churned')));
 * @throws ERR_CONFIG unless this is a fitted tree model
 */
export function exportText(model: object, options: ExportTextOptions = {}): string {
  rejectUnknownOptions('exportText', options, keys);
  const { decimals, featureNames, maxDepth = 10, showMissing = false, tree = 0 } = options;
  requireType('featureNames', featureNames, optionTypes.columns);
  checkCount('maxDepth', maxDepth);
  if (decimals !== undefined && !(Number.isInteger(decimals) && decimals >= 0 && decimals <= 20))
    throw configError('decimals must be an integer from 0 to 20', decimals);
  const fitted = findFitted(model);
  if (fitted === undefined)
    throw configError('exportText takes the model that fit returns', 'another value');
  const { facts, tensors } = fitted;
  requireSingleTarget(facts, 'exportText');
  if (featureNames !== undefined && featureNames.length !== facts.features)
    throw configError(`featureNames must have ${facts.features} names`, featureNames.length);
  return formatRules(facts as never, createTensorLookup(tensors), {
    decimals,
    featureNames,
    maxDepth,
    showMissing,
    tree,
  });
}
