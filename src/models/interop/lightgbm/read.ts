// Converts models of LightGBM: the text of its save_model (text.ts), or the JSON of its dump_model (json.ts), which
// have the same contents.
import { isError } from '../../../base/built-ins.ts';
import { throwConfigError, SystemError } from '../../../base/errors.ts';
import {
  collectTrees,
  buildColumnMetadata,
  BELOW_ZERO,
  ZERO_END,
  parseNumbers,
  rankingMetadata,
  type ForeignTree,
  type ImportedTrees,
} from '../foreign-trees.ts';
import type { TreesMetadata } from '../../trees/stored.ts';
import { matchCategories } from './categories.ts';
import { readJson, type LightgbmJson } from './json.ts';
import { readText } from './text.ts';
import type { ParsedLightgbm } from './parsed-model.ts';

type Link = TreesMetadata['link'];
const links: Readonly<Record<string, Link>> = {
  regression: 'sum',
  regression_l1: 'sum',
  huber: 'sum',
  fair: 'sum',
  quantile: 'sum',
  mape: 'sum',
  poisson: 'exp',
  gamma: 'exp',
  tweedie: 'exp',
  lambdarank: 'sum',
  rank_xendcg: 'sum',
  cross_entropy: 'chance',
  cross_entropy_lambda: 'softplus',
  binary: 'logistic',
  multiclass: 'softmax',
  multiclassova: 'apart',
  custom: 'sum',
};

/** Moves a threshold out of the tiny numbers that LightGBM predicts as 0. */
const avoidZero = (threshold: number) =>
  Math.abs(threshold) > ZERO_END ? threshold : threshold < 0 ? BELOW_ZERO : ZERO_END;

/** @throws ERR_CONFIG for an unknown objective, Error for text that is not a model */
function convertModel<Node>(path: string, parsed: ParsedLightgbm<Node>): ImportedTrees {
  const { objective, outputs, features, names, isMean, trees, columns } = parsed;
  const [name = '', ...settings] = objective.split(' ');
  let link = links[name];
  if (link === undefined) {
    const known = Object.keys(links).join(', ');
    const rule = `${path}: the objective must be one of ${known}, got ${name}`;
    throw new SystemError('ERR_CONFIG', rule);
  }
  if (settings.includes('sqrt')) link = 'square';
  const isClass = link === 'logistic' || link === 'softmax' || link === 'apart';
  if (!isClass && outputs > 1) {
    const rule = `${path}: it has ${outputs} outputs per row`;
    throwConfigError(`${rule}: train one model per output, or use objective=multiclass`);
  }
  const sigmoid = settings.find((setting) => setting.startsWith('sigmoid:'))?.slice(8);
  const factor = Number(sigmoid ?? 1) / (isMean ? trees.length / outputs : 1);
  const { values, thresholds } = collectTrees(
    trees.map((tree): ForeignTree<Node> => ({
      ...tree,
      readNode(node) {
        const original = tree.readNode(node);
        if ('value' in original) return { ...original, value: factor * original.value };
        if ('shares' in original || typeof original.split.left !== 'number') return original;
        return { ...original, split: { ...original.split, left: avoidZero(original.split.left) } };
      },
    })),
    () => true,
  );
  const classes = isClass ? Math.max(2, outputs) : 0;
  // LightGBM names columns without names Column_0, Column_1, …
  const givenNames = names.every((text, i) => text === `Column_${i}`) ? [] : names;
  const columnName = (column: number) => names[column] ?? String(column);
  const texts = matchCategories(path, columns, parsed.texts ?? [], columnName);
  const unused = new Set([...columns.keys()].filter((i) => columns[i]!.kind === 'unused'));
  return {
    facts: {
      ...buildColumnMetadata(features, { names: givenNames, texts, unused, thresholds }),
      task: isClass ? 'classification' : 'regression',
      link,
      outputs,
      offset: 0,
      trees: trees.length,
      classes: Array.from({ length: classes }, (_, k) => String(k)),
      ...(/^(lambda)?rank/.test(name) && rankingMetadata),
    },
    values,
  };
}

const isText = (text: string) => /^\s*tree\r?\n/.test(text);

/** Recognises a LightGBM model by its first line, or by a JSON key that only LightGBM writes. */
export const isLightgbm = (text: string): boolean =>
  isText(text) || /"tree_structure"\s*:/.test(text);

/** @throws ERR_DATA for a damaged model, ERR_CONFIG for a model that trees of this library cannot represent */
export function readLightgbm(path: string, text: string): ImportedTrees {
  try {
    if (isText(text)) return convertModel(path, readText(text));
    return convertModel(path, readJson(parseNumbers(text) as LightgbmJson));
  } catch (cause) {
    if (cause instanceof SystemError) throw cause;
    const rule = `${path} must be a LightGBM model file`;
    const why = isError(cause) ? cause.message : String(cause);
    throw new SystemError('ERR_DATA', `${rule}: ${why}`, { cause });
  }
}
