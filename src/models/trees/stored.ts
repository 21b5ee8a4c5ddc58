// Contents of a saved model of trees: metadata, and four tensors. assembly/trees/walk.ts has the layout of a node.
//
//   nodes   I32 [N, 4]    column, value, child, flags            notes   F32 [N, 2]    gain, weight of the rows
//   starts  I32 [T + 1, 2]   first node and first word of each tree      words   I32 [M]    sets and mixtures
//
// A model with target-encoded columns has a fifth tensor, `encodings`: see encodings.ts.
import * as walk from '../../engine/memory/bindings/trees/walk.ts';
import { linkCode } from '../core/predict/link-functions.ts';
import { readEncodings } from './encodings.ts';
import { isSampled, listIntervalMembers, type Interval } from './interval.ts';
import { listQuantileMembers, type Quantile } from './quantiles.ts';
import type { RegressionLoss } from '../metrics/losses.ts';
import type { Tensor } from '../core/model.ts';
import type { StateRules } from '../store/stored-rules.ts';

export type TreesMetadata = {
  readonly classes: readonly string[];
  readonly features: number;
  readonly trees: number;
  /** Number of scores of a row: tree t adds to score t mod outputs, or votes for a class. */
  readonly outputs: number;
  readonly link: keyof typeof linkCode;
  /** Constant that is added to predicted numbers. */
  readonly offset: number;
  /** Loss that a regression model was trained with, if not the squared error. */
  readonly loss?: RegressionLoss;
  /** Set if the loss was a user's. The model predicts without it. */
  readonly customObjective?: true;
  /** The name of the user's metric that early stopping followed. */
  readonly customMetric?: string;
  readonly interval?: Interval;
  readonly quantiles?: readonly Quantile[];
  /** Column with each row's exposure. For a new row without an exposure, the prediction is a rate. */
  readonly exposure?: number;
  /** Set if the model has the tensor `encodings`, without which it would predict wrongly. */
  readonly targetEncoded?: true;
  /** For rankings: the column with the groups, and the number of top rows that NDCG counts. */
  readonly group?: string;
  readonly top?: number;
};

export const nodeFlags = {
  missingLeft: walk.MISSING_LEFT,
  category: walk.CATEGORY,
  class: walk.CLASS,
  mixture: walk.MIXTURE,
  sized: walk.SIZED,
  zeroMissing: walk.ZERO_MISSING,
} as const;

export type TreeCounts = {
  readonly trees: number;
  readonly nodes: number;
  readonly words: number;
};

export const treeTensorNames = ['nodes', 'notes', 'starts', 'words'] as const;
export type TreeTensorName = (typeof treeTensorNames)[number];

/** Tensors of the trees; `at` returns the address of each. */
export function treeTensors(
  { trees, nodes, words }: TreeCounts,
  at: (name: TreeTensorName) => number,
): readonly Tensor[] {
  return [
    { name: 'nodes', shape: [nodes, 4], at: at('nodes'), type: 'I32' },
    { name: 'notes', shape: [nodes, 2], at: at('notes') },
    { name: 'starts', shape: [trees + 1, 2], at: at('starts'), type: 'I32' },
    { name: 'words', shape: [words], at: at('words'), type: 'I32' },
  ];
}

/** Validates a node in a tree of `size` nodes. Returns what is wrong, or undefined. */
function validateNode(
  node: Int32Array,
  { at, size, features, classes }: { at: number; size: number; features: number; classes: number },
  words: Int32Array,
): string | undefined {
  const [column = 0, value = 0, child = 0, flags = 0] = node;
  const fitsInWords = (length: number) => value >= 0 && value + length <= words.length;
  if (column >= 0) {
    if (column >= features) return `column ${column} of ${features}`;
    // Children have larger numbers than their parent, so every path ends.
    if (child <= at || child + 1 >= size) return `child ${child} of node ${at}`;
    if ((flags & nodeFlags.category) === 0) return undefined;
    const cells = (flags & nodeFlags.sized) === 0 ? 8 : 1 + Math.max(0, words[value] ?? -1);
    return fitsInWords(cells) ? undefined : `set ${value}`;
  }
  if ((flags & nodeFlags.class) !== 0) return value < classes ? undefined : `class ${value}`;
  if ((flags & nodeFlags.mixture) === 0) return undefined;
  const count = words[value] ?? -1;
  if (!fitsInWords(1 + 2 * count) || count < 1) return `mixture ${value}`;
  for (let i = 0; i < count; i++) {
    const classIndex = words[value + 1 + 2 * i]!;
    if (classIndex < 0 || classIndex >= classes) return `class ${classIndex}`;
  }
  return undefined;
}

export function validateStoredTrees(stored: StateRules): void {
  const trees = stored.count('trees', 0);
  const features = stored.count('features', 1);
  const classes = stored.texts('classes').length;
  stored.count('outputs', 1);
  stored.number('offset');
  stored.choice('link', Object.keys(linkCode));
  checkTrees(stored, { trees, features, classes }, (name) => name);
  const interval = stored.fact('interval') as Interval | undefined;
  const quantiles = (stored.fact('quantiles') ?? []) as readonly Quantile[];
  stored.check(Array.isArray(quantiles), '"quantiles" must be a list');
  const members = listQuantileMembers({ trees, offset: 0, quantiles });
  const hasMain = members.length === 0 || members.some(({ prefix }) => prefix === '');
  stored.check(hasMain, '"quantiles" must have a main level');
  for (const { prefix, ...own } of [...listIntervalMembers(interval), ...members])
    if (prefix !== '')
      checkTrees(stored, { trees: own.trees, features, classes }, (name) => prefix + name);
  if (interval === undefined) return;
  if ('low' in interval) {
    const areNumbers = Number.isFinite(interval.low) && Number.isFinite(interval.high);
    stored.check(areNumbers, 'the "low" and "high" of "interval" must be numbers');
  }
  if (!isSampled(interval)) return;
  const { tail = 0 } = interval;
  stored.check(tail >= 0 && tail <= 0.5, 'the "tail" of "interval" must be between 0 and 0.5');
  stored.floats('samples', [stored.length('nodes')]);
}

/** Checks the tensor of the encodings, if there is one. Returns their number. */
function checkEncodings(stored: StateRules, name: string, features: number): number {
  const length = stored.length(name);
  if (length === 0) return 0;
  const encodings = readEncodings(stored.cells(name, [length]));
  const areValid = encodings.every(
    ({ column, bins }) => column >= 0 && column < features && bins.length > 1,
  );
  stored.check(areValid, `the tensor "${name}" has a column or a length out of range`);
  return encodings.length;
}

/** Checks the tensors of one ensemble. `storedName` maps a tensor's plain name to its name in the model. */
function checkTrees(
  stored: StateRules,
  {
    trees,
    features,
    classes,
  }: { readonly trees: number; readonly features: number; readonly classes: number },
  storedName: (name: string) => string,
): void {
  const tensorLength = (name: string) => stored.length(storedName(name));
  const starts = stored.cells(storedName('starts'), [trees + 1, 2]);
  const nodes = stored.cells(storedName('nodes'), [tensorLength('nodes'), 4]);
  const words = stored.cells(storedName('words'), [tensorLength('words')]);
  stored.floats(storedName('notes'), [tensorLength('nodes'), 2]);
  const columns = features + checkEncodings(stored, storedName('encodings'), features);
  for (let tree = 0; tree < trees; tree++) {
    const [first = 0, list = 0, last = 0, end = 0] = starts.subarray(2 * tree, 2 * tree + 4);
    const isOrdered = first >= 0 && last > first && list >= 0 && end >= list;
    stored.check(isOrdered && last * 4 <= nodes.length && end <= words.length, `tree ${tree} ends`);
    const treeWords = words.subarray(list, end);
    for (let at = 0; at < last - first; at++) {
      const node = nodes.subarray((first + at) * 4, (first + at) * 4 + 4);
      const fault = validateNode(
        node,
        { at, size: last - first, features: columns, classes },
        treeWords,
      );
      stored.check(fault === undefined, `tree ${tree} has ${fault}`);
    }
  }
}
