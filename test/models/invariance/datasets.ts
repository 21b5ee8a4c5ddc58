// Tiny synthetic data for each layout and task. Every row belongs to a group: a category of a table, a set of words of
// a corpus, or a set of users and items of ratings. A batch with other groups has other categories, words and ids.
import { createPrng, type Prng } from '../../../src/base/prng.ts';
import { isClassifier, isImplicit, type Variant } from './variants.ts';

/** `y` is the label, `z` a second target, and `w` the weight. */
export type Row = Readonly<Record<string, string | number>>;

export type Draw = {
  readonly seed: number;
  /** Default: 1, 2 and 3. Group 0 sorts before them, so it shifts codes that are assigned anew. */
  readonly groups?: readonly number[];
  /** Adds a class that sorts before the usual ones. */
  readonly newClass?: boolean;
  /** Adds the column `z`. */
  readonly secondTarget?: boolean;
};

const regions = ['east', 'north', 'south', 'west'];
const regionEffects = [2.5, -2, 0, 2];
/** The first is the new class. */
const classes = ['added', 'large', 'medium', 'small'];

/** A multiple of 1/64 in [0, size): exact in 32 bits, and in 64 bits after adding 1.7e9. */
const uniform = (prng: Prng, size: number) => prng.below(64 * size) / 64;
const noise = (prng: Prng) => uniform(prng, 1) - uniform(prng, 1);
const word = (...indices: readonly number[]) =>
  `w${indices.map((index) => String.fromCharCode(97 + index)).join('')}x`;

/** The label for a score of mean 0 and a deviation of about 2. Numbers are positive, as the gamma loss needs. */
function toLabel({ task }: Variant, score: number): string | number {
  if (task === 'regression') return Math.round(64 * (10 + score)) / 64;
  if (task === 'ranking') return Math.max(0, Math.min(4, Math.round(2 + score / 2)));
  if (task === 'binary') return score > 0.5 ? 'large' : 'small';
  return score > 1.2 ? 'large' : score < -0.8 ? 'small' : 'medium';
}

type Position = { readonly index: number; readonly group: number; readonly isNewClass: boolean };

function drawTableRow(variant: Variant, prng: Prng, position: Position, draw: Draw): Row {
  const { index, group, isNewClass } = position;
  const [a, b, c] = [uniform(prng, 16), uniform(prng, 4), uniform(prng, 1)];
  const mixed = variant.layout === 'mixed' && {
    ...(index % 9 === 4 && { c: '' }),
    day: `2024-0${1 + prng.below(9)}-1${prng.below(9)}`,
    note: `${word(group, prng.below(2))} ${word(9, prng.below(3))}`,
  };
  const features = { a, b: isNewClass ? b + 8 : b, c, region: regions[group]!, ...mixed };
  // The groups are clusters.
  if (variant.task === 'unsupervised')
    return { ...features, a: a / 4 + 6 * group, b: b + 5 * (group % 2) };
  const score = (a - 8) / 4 + (b - 2) / 2 + regionEffects[group]! + noise(prng) / 2;
  return {
    ...features,
    ...(variant.task === 'ranking' && { qid: `q${Math.floor(index / 10)}` }),
    y: isNewClass ? classes[0]! : toLabel(variant, score),
    ...(draw.secondTarget && { z: toLabel(variant, (8 - a) / 3 + (b - 2) + noise(prng) / 2) }),
  };
}

/** 6 × 6 pixels, whose brightness decides the label. */
function drawImage(variant: Variant, prng: Prng, { isNewClass }: Position): Row {
  const level = prng.below(3);
  const pixels = Array.from({ length: 36 }, (_, i) => {
    const value = isNewClass ? 190 * (i % 2) : 30 + 60 * level;
    return [`p${i}`, value + prng.below(60)] as const;
  });
  const y = isNewClass ? classes[0]! : toLabel(variant, 2.5 * (level - 1) + noise(prng) / 4);
  return { ...Object.fromEntries(pixels), y };
}

/** Each class is a topic. Half of a document's words occur only in its group. */
function drawDocument(variant: Variant, prng: Prng, { group, isNewClass }: Position): Row {
  const topic = isNewClass ? 0 : 1 + prng.below(variant.task === 'binary' ? 2 : 3);
  const words = Array.from({ length: 16 }, (_, i) => {
    const source = prng.below(8) === 0 ? 1 + prng.below(3) : topic;
    return word(i % 2 === 0 ? group : 9, source, prng.below(3));
  });
  return { y: classes[topic]!, text: words.join(' ') };
}

/** Biases and one factor. Eight users and two items occur only in their group. */
function drawRating(variant: Variant, prng: Prng, { group }: Position): Row {
  const user = prng.below(8);
  // With implicit feedback a user meets only a third of many items.
  const item = isImplicit(variant) ? 3 * prng.below(30) + (user % 3) : prng.below(10);
  const taste = (user % 2 === 0 ? 1 : -1) * (item % 2 === 0 ? 0.5 : -0.5);
  const y = 4 + (user - 3.5) / 4 + (item % 3) / 2 + (group - 2) / 2 + taste + noise(prng) / 4;
  return { user: `u${group}${user}`, item: `i${item < 2 ? group : 9}${item}`, y };
}

const drawers = {
  table: drawTableRow,
  mixed: drawTableRow,
  sparse: drawTableRow,
  images: drawImage,
  corpus: drawDocument,
  ratings: drawRating,
};

export function drawRows(variant: Variant, draw: Draw): readonly Row[] {
  const { seed, groups = [1, 2, 3], newClass = false } = draw;
  const prng = createPrng(seed, 63);
  return Array.from({ length: variant.layout === 'ratings' ? 480 : 120 }, (_, index) => {
    const group = groups[index % groups.length]!;
    const position = { index, group, isNewClass: newClass && index % 5 === 0 };
    return drawers[variant.layout](variant, prng, position, draw);
  });
}

export const drawTrainingRows = (variant: Variant) => drawRows(variant, { seed: 1 });
export const drawTestRows = (variant: Variant) => drawRows(variant, { seed: 2 });

/** The rows in a random order. The rows of a ranking stay in their queries. */
export function shuffleRows(rows: readonly Row[], seed: number): readonly Row[] {
  const prng = createPrng(seed, 64);
  const keyed = rows.map((row) => ({ row, query: String(row['qid'] ?? ''), key: prng.uniform() }));
  keyed.sort((p, q) => p.query.localeCompare(q.query) || p.key - q.key);
  return keyed.map(({ row }) => row);
}

/** The rows sorted by label, or by the first feature if they have none. */
export function sortRows(rows: readonly Row[]): readonly Row[] {
  const compare = (p: Row[string] = 0, q: Row[string] = 0) => (p < q ? -1 : p > q ? 1 : 0);
  return rows.toSorted(
    (p, q) => compare(p['qid'], q['qid']) || compare(p['y'] ?? p['a'], q['y'] ?? q['a']),
  );
}

/** Columns of a sparse file, from 1. The gaps keep the file from being stored as a dense matrix. */
const sparseColumns = { a: 1, b: 2, c: 3, w: 4, region: 10, last: 40 };

/** The option that names the column `w` as the weights. */
export const weightsOption = ({ layout }: Variant) =>
  `--sample-weight ${layout === 'sparse' ? sparseColumns.w : 'w'}`;

/** A row of a sparse file as a dense vector. */
export function toVector(row: Row): number[] {
  const vector = new Array<number>(sparseColumns.last).fill(0);
  for (const name of ['a', 'b', 'c', 'w'] as const) {
    vector[sparseColumns[name] - 1] = Number(row[name] ?? 0);
  }
  const group = regions.indexOf(String(row['region']));
  vector[sparseColumns.region * (group + 1) - 1] = 1;
  return vector;
}

function toSparseLine(variant: Variant, row: Row): string {
  const label = isClassifier(variant) ? classes.indexOf(String(row['y'])) : (row['y'] ?? 0);
  const cells = toVector(row).flatMap((value, j) => (value === 0 ? [] : [`${j + 1}:${value}`]));
  return `${label} ${cells.join(' ')}`;
}

/** The rows as the text of a file. */
export function formatRows(variant: Variant, rows: readonly Row[]) {
  if (variant.layout === 'sparse') {
    return {
      extension: 'svm',
      text: rows.map((row) => `${toSparseLine(variant, row)}\n`).join(''),
    };
  }
  const names = Object.keys(rows[0]!);
  const header = names.map((name) =>
    variant.layout === 'ratings' && name === 'y' ? 'rating' : name,
  );
  const lines = [header, ...rows.map((row) => names.map((name) => row[name]))];
  return { extension: 'csv', text: lines.map((cells) => `${cells.join(',')}\n`).join('') };
}
