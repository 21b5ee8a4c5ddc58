// Converts models of LightGBM: the text of its save_model (text.ts), or the JSON of its dump_model (json.ts), which
// have the same contents.
import { refuse, SystemError } from '../../../base/errors.ts';
import {
  collectTrees,
  columnFactsOf,
  floatBelow,
  parseNumbers,
  rankingFacts,
  type ForeignTree,
  type ReadModel,
} from '../foreign-trees.ts';
import type { TreesFacts } from '../../trees/stored.ts';
import { textsOf } from './categories.ts';
import { readJson, type LightgbmJson } from './json.ts';
import { readText } from './text.ts';
import type { Described } from './described.ts';

type Link = TreesFacts['link'];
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

/** @throws ERR_CONFIG for an unknown objective, Error for text that is not a model */
function takeOver<Node>(path: string, described: Described<Node>): ReadModel {
  const { objective, outputs, features, names, isMean, trees, columns } = described;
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
    const rule = `${path}: it predicts ${outputs} numbers of a row`;
    refuse(`${rule}: train a model for each, or by objective=multiclass`);
  }
  const sigmoid = settings.find((setting) => setting.startsWith('sigmoid:'))?.slice(8);
  const share = Number(sigmoid ?? 1) / (isMean ? trees.length / outputs : 1);
  const values = collectTrees(
    trees.map((tree): ForeignTree<Node> => ({
      ...tree,
      open(node) {
        const found = tree.open(node);
        if ('value' in found) return { ...found, value: share * found.value };
        if ('shares' in found || typeof found.split.left !== 'number') return found;
        return { ...found, split: { ...found.split, left: floatBelow(found.split.left) } };
      },
    })),
  );
  const classes = isClass ? Math.max(2, outputs) : 0;
  // LightGBM names columns without names Column_0, Column_1, …
  const own = names.every((text, i) => text === `Column_${i}`) ? [] : names;
  const nameOf = (column: number) => names[column] ?? String(column);
  const texts = textsOf(columns, described.texts ?? [], nameOf);
  const unused = new Set([...columns.keys()].filter((i) => columns[i]!.kind === 'unused'));
  return {
    facts: {
      ...columnFactsOf(features, { names: own, texts, unused }),
      task: isClass ? 'classification' : 'regression',
      link,
      outputs,
      offset: 0,
      trees: trees.length,
      classes: Array.from({ length: classes }, (_, k) => String(k)),
      ...(/^(lambda)?rank/.test(name) && rankingFacts),
    },
    values,
  };
}

const isText = (text: string) => /^\s*tree\r?\n/.test(text);

/** Recognises a LightGBM model by its first line, or by a JSON key that only LightGBM writes. */
export const isLightgbm = (text: string): boolean =>
  isText(text) || /"tree_structure"\s*:/.test(text);

/** @throws ERR_DATA for a damaged model, ERR_CONFIG for a model that trees of this library cannot represent */
export function readLightgbm(path: string, text: string): ReadModel {
  try {
    if (isText(text)) return takeOver(path, readText(text));
    return takeOver(path, readJson(parseNumbers(text) as LightgbmJson));
  } catch (cause) {
    if (cause instanceof SystemError) throw cause;
    const rule = `${path} must be a model that LightGBM has written`;
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new SystemError('ERR_DATA', `${rule}: ${why}`, { cause });
  }
}
