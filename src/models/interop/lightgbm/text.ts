// Reads the text that LightGBM's save_model writes: lines `name=values`, first for the model, then for each tree.
//
//   tree                         Tree=0
//   version=v4                   num_leaves=3
//   max_feature_idx=1            split_feature=0 1          inner nodes from 0 on; a child below 0 is leaf −1 − child
//   …                            …
import { isError } from '../../../base/built-ins.ts';
import type { ForeignTree } from '../foreign-trees.ts';
import type { ColumnInfo } from './categories.ts';
import type { ParsedLightgbm } from './parsed-model.ts';

export const linearLeavesMessage = 'its leaves are linear models: train it without linear_tree';

type Lines = ReadonlyMap<string, string>;

const parseLines = (text: string): Lines =>
  new Map(
    text.split(/\r?\n/).map((line) => {
      const at = line.indexOf('=');
      return at < 0 ? [line, ''] : [line.slice(0, at), line.slice(at + 1)];
    }),
  );

function readWords(lines: Lines, name: string): readonly string[] {
  const value = lines.get(name);
  if (value === undefined) throw new Error(`it has no ${name}`);
  return value === '' ? [] : value.split(' ');
}

/** Parses a number as C++ prints it, including `inf`. */
const parse = (word: string): number => Number(word.replace(/^(-?)inf$/, '$1Infinity'));

function readNumbers(lines: Lines, name: string, count: number): readonly number[] {
  const numbers = readWords(lines, name).map(parse);
  if (numbers.length !== count || numbers.some(Number.isNaN)) {
    throw new Error(`${name} must have ${count} numbers, it has ${numbers.length}`);
  }
  return numbers;
}

const readNumber = (lines: Lines, name: string): number => readNumbers(lines, name, 1)[0]!;

const listSetBits = (words: readonly number[]): number[] =>
  words.flatMap((word, i) =>
    Array.from({ length: 32 }, (_, bit) => bit)
      .filter((bit) => ((word >>> bit) & 1) === 1)
      .map((bit) => 32 * i + bit),
  );

/** LightGBM's kinds of missing values, indexed by bits 2 and 3 of `decision_type`. */
export const missingTypes = ['None', 'Zero', 'NaN'] as const;

/** Which child missing values go to, and whether zeros count as missing. */
export function resolveMissingRule(
  missing: (typeof missingTypes)[number],
  { defaultLeft, threshold }: { readonly defaultLeft: boolean; readonly threshold: number },
) {
  // LightGBM replaces missing values by 0 here.
  if (missing === 'None') return { missingLeft: threshold >= 0 };
  return { missingLeft: defaultLeft, zeroMissing: missing === 'Zero' };
}

function parseTree(lines: Lines): ForeignTree<number> {
  const leaves = readNumber(lines, 'num_leaves');
  if (Number(lines.get('is_linear') ?? 0) !== 0) throw new Error(linearLeavesMessage);
  const inner = (name: string) => (leaves < 2 ? [] : readNumbers(lines, name, leaves - 1));
  const [columns, gains, thresholds] = ['split_feature', 'split_gain', 'threshold'].map(inner);
  const [decisionTypes, left, right] = ['decision_type', 'left_child', 'right_child'].map(inner);
  // Early LightGBM versions write row counts instead of weights.
  const kind = lines.has('leaf_weight') ? 'weight' : 'count';
  const weights = lines.has(`internal_${kind}`) ? inner(`internal_${kind}`) : [];
  const values = readNumbers(lines, 'leaf_value', leaves);
  const leafWeights = lines.has(`leaf_${kind}`) ? readWords(lines, `leaf_${kind}`).map(parse) : [];
  const sets = Number(lines.get('num_cat') ?? 0);
  const bounds = sets === 0 ? [] : readNumbers(lines, 'cat_boundaries', sets + 1);
  const words = sets === 0 ? [] : readNumbers(lines, 'cat_threshold', bounds.at(-1)!);
  return {
    root: leaves < 2 ? -1 : 0,
    size: 2 * leaves - 1,
    readNode(node) {
      if (node < 0) {
        const leaf = -1 - node;
        return { gain: 0, weight: leafWeights[leaf] ?? 0, value: values[leaf] ?? NaN };
      }
      const [decisionType = 0, threshold = 0] = [decisionTypes![node], thresholds![node]];
      const common = { column: columns![node]!, children: [left![node]!, right![node]!] as const };
      const notes = { gain: gains![node]!, weight: weights[node] ?? 0 };
      if ((decisionType & 1) !== 0) {
        const set = listSetBits(words.slice(bounds[threshold], bounds[threshold + 1]));
        return { ...notes, split: { ...common, left: set, missingLeft: false } };
      }
      const missing = missingTypes[(decisionType >> 2) & 3] ?? 'None';
      const missingAs = resolveMissingRule(missing, {
        defaultLeft: (decisionType & 2) !== 0,
        threshold,
      });
      return { ...notes, split: { ...common, left: threshold, ...missingAs } };
    },
  };
}

/** `-1:3:1` lists categories, `[0:1]` is a range; `none`: the column is not used. */
function parseColumnInfo(text: string): ColumnInfo {
  if (text === 'none') return { kind: 'unused' };
  const numbers = text.replace(/[[\]]/g, '').split(':').map(parse);
  const max = numbers.reduce((a, b) => Math.max(a, b));
  if (!text.startsWith('[')) return { kind: 'category', max };
  return { kind: 'number', min: numbers[0]!, max };
}

export function readText(text: string): ParsedLightgbm<number> {
  const [head = '', ...parts] = text.split(/^Tree=\d+\s*$/m);
  const lines = parseLines(head);
  const end = parts.at(-1) ?? head;
  if (!/^end of trees/m.test(end)) throw new Error('it ends before "end of trees"');
  const texts = /^pandas_categorical:(.*)$/m.exec(end)?.[1] ?? 'null';
  return {
    objective: lines.get('objective') ?? 'custom',
    outputs: readNumber(lines, 'num_tree_per_iteration'),
    features: readNumber(lines, 'max_feature_idx') + 1,
    names: readWords(lines, 'feature_names'),
    isMean: lines.has('average_output'),
    columns: readWords(lines, 'feature_infos').map(parseColumnInfo),
    texts: JSON.parse(texts) as ParsedLightgbm<number>['texts'],
    trees: parts.map((part, i) => {
      try {
        return parseTree(parseLines(part));
      } catch (cause) {
        throw new Error(`tree ${i}: ${isError(cause) ? cause.message : String(cause)}`);
      }
    }),
  };
}
