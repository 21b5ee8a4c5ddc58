// Describes a tree as nested rules, in the names and units of the training data.
import { maxBy } from '../../base/lists.ts';
import { throwConfigError } from '../../base/errors.ts';
import { formatDay } from '../../base/format-day.ts';
import { printable } from '../../base/printable.ts';
import { predictsDates } from '../../engine/dataset/schema.ts';
import type { SampleFacts } from '../core/model.ts';
import { getLabelOffset } from '../core/prepare/label-offset.ts';
import { formatValue, getOffset, listFields, type Field } from './fields.ts';
import { applyThreshold } from '../metrics/positive-class.ts';
import type { Tensors } from '../store/tensors.ts';
import { listCategories, listDecodedTrees, type TreeView } from '../trees/nodes.ts';
import { readTreeValues } from '../trees/one-row.ts';
import type { TreesMetadata } from '../trees/stored.ts';

type Facts = SampleFacts & TreesMetadata;

export type RuleOptions = {
  /** Index of the tree, from 0. */
  readonly tree: number;
  readonly maxDepth: number;
  readonly showMissing: boolean;
  /** Rounds thresholds and values to so many decimal places. */
  readonly decimals?: number | undefined;
  /** Replace the names of the columns. */
  readonly featureNames?: readonly string[] | undefined;
};

/** The shortest decimal number that is the same f32. */
function shorten(x: number): number {
  let digits = 1;
  while (digits < 9 && Math.fround(Number(x.toPrecision(digits))) !== Math.fround(x)) digits++;
  return Number(x.toPrecision(digits));
}

function formatShifted(offset: number, x: number, decimals?: number): string {
  const value = Number((offset + shorten(x)).toPrecision(15));
  return decimals === undefined ? String(value) : value.toFixed(decimals);
}

function formatThreshold(feature: Field['feature'], x: number, decimals?: number): string {
  const hasTimes = feature?.kind === 'date' && !feature.form?.calendar;
  if (hasTimes) return new Date(Math.round((getOffset(feature) + x) * 86_400_000)).toISOString();
  const isNamed = feature?.kind === 'date' || feature?.part?.of === 'month';
  return isNamed
    ? formatValue(feature, Math.floor(x))
    : formatShifted(getOffset(feature), x, decimals);
}

export const nameLeftCategories = (tree: TreeView, node: number, feature: Field['feature']) =>
  listCategories(tree.set(node)).flatMap((code) =>
    feature?.kind === 'code' ? (feature.categories[code] ?? []) : String(code),
  );

/** A child of a node, 0 for the left one, and the condition that leads to it. */
type Branch = readonly [side: number, condition: string];

/** Lists the side that missing values do not take, so that "not in" also holds for the unknown categories that follow them. */
function describeSet(tree: TreeView, node: number, { name, feature }: Field): readonly Branch[] {
  const left = new Set(nameLeftCategories(tree, node, feature));
  const listsRight = feature?.kind === 'code' && tree.has(node, 'missingLeft');
  const names = listsRight ? feature.categories.filter((one) => !left.has(one)) : [...left];
  return [
    [Number(listsRight), `${name} in {${names.join(', ')}}`],
    [Number(!listsRight), `${name} not in {${names.join(', ')}}`],
  ];
}

/** The conditions of a node's left and right child. */
function describeThreshold(threshold: number, { name, feature }: Field, decimals?: number) {
  if (threshold > 3e38) return [`${name} is known`, `${name} is missing`];
  if (feature?.kind === 'truth') return [`${name} is false`, `${name} is true`];
  const value = formatThreshold(feature, threshold, decimals);
  return [`${name} <= ${value}`, `${name} >  ${value}`];
}

/** The share of each class in a leaf. */
export function readShares(votes: NonNullable<ReturnType<TreeView['votes']>>, classes: number) {
  const shares = new Array<number>(classes).fill(0);
  for (const [k, share] of votes) shares[k] = share;
  return shares;
}

function describeLeaf(tree: TreeView, node: number, facts: Facts, decimals?: number): string {
  const votes = tree.votes(node);
  if (votes === undefined) {
    if (facts.link !== 'votes') return `score: ${formatShifted(0, tree.value(node), decimals)}`;
    const [offset, value] = [getLabelOffset(facts), facts.offset + tree.value(node)];
    return `value: ${predictsDates(facts) ? formatDay(offset + value) : formatShifted(offset, value, decimals)}`;
  }
  const { classes, operatingPoint: point } = facts;
  const shares = readShares(votes, classes.length);
  const k = point ? applyThreshold(classes, shares, point)[0]! : shares.indexOf(maxBy(shares));
  return `class: ${classes[k]} (${Number((100 * shares[k]!).toFixed(1))}%)`;
}

/** The field of each data column, with the name that rules give it. */
export function nameColumns(facts: Facts, featureNames?: readonly string[]): Map<number, Field> {
  const isNamed = facts.schema?.named ?? facts.columnNames.length > 0;
  return new Map(
    listFields(facts, true).map((field) => {
      const column = field.columns[0]!;
      const name =
        featureNames?.[column] ?? (isNamed ? field.name : `x${field.feature?.at ?? column}`);
      return [column, { ...field, name }];
    }),
  );
}

/** @throws ERR_CONFIG unless the model has this tree */
export function formatRules(facts: Facts, tensors: Tensors, options: RuleOptions): string {
  const { maxDepth, showMissing, featureNames, decimals } = options;
  if (tensors.integers('nodes').length === 0 || 'scoreThreshold' in facts)
    throwConfigError(
      'only trees can be printed as rules: fit a decision tree, a forest or boosting',
    );
  const tree = listDecodedTrees(readTreeValues(facts, tensors), facts)[options.tree];
  if (tree === undefined)
    return throwConfigError(`the model has the trees 0 to ${facts.trees - 1}, got ${options.tree}`);
  const fields = nameColumns(facts, featureNames);
  const lines: string[] = [];
  // A deep tree would overflow the stack of a recursion.
  const open: { node: number; depth: number; condition?: string }[] = [{ node: 0, depth: 0 }];
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    const { node, depth, condition } = next;
    const add = (level: number, text: string) =>
      lines.push(`${'|   '.repeat(level)}|--- ${printable(text)}\n`);
    if (condition !== undefined) add(depth - 1, condition);
    if (tree.column(node) < 0) add(depth, describeLeaf(tree, node, facts, decimals));
    else if (depth >= maxDepth) add(depth, 'truncated branch');
    else {
      const field = fields.get(tree.column(node))!;
      const branches = tree.has(node, 'category')
        ? describeSet(tree, node, field)
        : [...describeThreshold(tree.value(node), field, decimals).entries()];
      const notesMissing = showMissing && !(tree.value(node) > 3e38);
      const missingSide = Number(!tree.has(node, 'missingLeft'));
      for (const [side, text] of branches.toReversed())
        open.push({
          node: tree.child(node) + side,
          depth: depth + 1,
          condition: notesMissing && side === missingSide ? `${text}, or missing` : text,
        });
    }
  }
  return lines.join('');
}
