// Detects label leakage: columns that give the answer away, but that new rows will not have. They make the score on
// rows of the same file too good. Training and `inspect` warn of two kinds:
//
//   cancel_reason  filled in after the outcome: only rows of one class have it
//   status         the label in other words: "left" where churned is "yes", "active" where it is "no"
import { shellText } from '../base/format.ts';
import { limits } from '../base/limits.ts';
import { cellsOf, type Dataset, type Samples } from '../engine/dataset/dataset.ts';
import { quoted } from '../data/parse/codes.ts';
import type { FeatureColumn } from '../engine/dataset/schema.ts';
import { countText } from '../models/metrics/words.ts';
import type { Arena } from '../engine/memory/arena.ts';
import { truthOf } from '../models/core/evaluate.ts';
import { columnOf } from '../engine/dataset/rows/columns.ts';
import { categoriesOf, cellsIn, visitCells } from './row-groups.ts';

/**
 * A column that is unrelated to the label would also be filled in rows of the other classes. At least this many such
 * rows must be expected for a warning: with fewer, their absence may be chance.
 */
const othersMin = 10;
/** Maximum fraction of those expected rows that may be present anyway, as errors in the file. */
const errorsMax = 0.05;

/** How a feature's missing values are encoded: as `gap` or NaN in `column`. */
type Mark = { readonly column: number; readonly gap: number };

/** The `gap` of a missing-value indicator column: any nonzero value means missing. */
const anyValue = Infinity;

/** A missing number is NaN, or has been replaced by the mean of its column. */
function markOf(feature: FeatureColumn, { storage }: Samples): Mark | undefined {
  if (feature.part !== undefined || feature.aside === true) return undefined;
  const { to, missing } = feature;
  if (missing !== undefined) return { column: missing, gap: anyValue };
  if (feature.kind === 'category' || feature.kind === 'words') return undefined;
  const mean = 'mean' in feature && storage !== 'u8' ? feature.mean : undefined;
  return { column: to, gap: mean ?? NaN };
}

const sum = (counts: Float64Array) => counts.reduce((all, count) => all + count, 0);

type FilledLate = {
  readonly name: string;
  /** `rows`: rows in which the column is filled. `right`: number of these rows whose class is `label`. */
  readonly rows: number;
  readonly right: number;
  readonly label: string;
};

/** Finds the columns of a training set that are filled (almost) only in rows of one class. */
function findFilledLate(arena: Arena, data: Samples): readonly FilledLate[] {
  const { classes, columns, schema, rows } = data;
  const truth = truthOf(arena, data);
  const all = new Float64Array(classes.length);
  for (const label of truth) all[label]! += 1;
  const marks = (schema?.features ?? []).flatMap((feature) => {
    const mark = markOf(feature, data);
    return mark === undefined ? [] : [{ ...mark, name: feature.name, filled: all.slice() }];
  });
  if (marks.length === 0) return [];
  const byColumn: ((typeof marks)[number] | undefined)[] = Array.from({ length: columns });
  for (const mark of marks) byColumn[mark.column] = mark;
  // Most cells are not missing. A flat array tests that quickly; thousands of mark objects would not fit in cache.
  const gaps = Float64Array.from(byColumn, (mark) => mark?.gap ?? NaN);
  const cells = cellsIn(arena, data);
  visitCells(arena, data, { to: 0, width: columns }, (row, column, place) => {
    const value = cells[place]!;
    const gap = gaps[column]!;
    const isGap = gap === anyValue ? value !== 0 : value === gap || Number.isNaN(value);
    const mark = isGap ? byColumn[column] : undefined;
    if (mark !== undefined) mark.filled[truth[row]!]! -= 1;
  });
  return marks.flatMap(({ name, filled }) => {
    const count = sum(filled);
    const one = filled.indexOf(Math.max(...filled));
    const right = filled[one]!;
    const expected = count * (1 - all[one]! / rows);
    if (expected < othersMin || count - right > errorsMax * expected) return [];
    return [{ name, rows: count, right, label: classes[one]! }];
  });
}

/** Maximum mismatches of a column that restates the label, as a fraction of the rows outside the largest class. */
const contradictionsMax = 0.01;

/** The value of each row in a column; undefined if the column has more or fewer categories than there are classes. */
function valuesOf(arena: Arena, data: Samples, feature: FeatureColumn) {
  if (feature.part !== undefined || feature.aside === true || feature.kind === 'words') return;
  if (!('categories' in feature)) return columnOf(arena, data, feature.to);
  if (feature.categories.length !== data.classes.length) return;
  return Float32Array.from(categoriesOf(arena, data, feature), (own) => (own < 0 ? NaN : own));
}

/** True if values and classes match one to one, with few exceptions. `gap`: value of missing cells, besides NaN. */
function areSynonyms(
  values: Float32Array,
  truth: ArrayLike<number>,
  { classes, gap }: Readonly<Record<'classes' | 'gap', number>>,
): boolean {
  const labels = new Map<number, number>();
  const rows = new Float64Array(classes);
  let wrong = 0;
  for (const [row, value] of values.entries()) {
    if (Number.isNaN(value) || value === gap) continue;
    const label = truth[row]!;
    if (!labels.has(value)) labels.set(value, label);
    if (labels.size > classes) return false;
    if (labels.get(value) !== label) wrong += 1;
    rows[label]! += 1;
  }
  const expected = sum(rows) - Math.max(...rows);
  const hasAll = new Set(labels.values()).size === classes;
  return hasAll && expected >= othersMin && wrong <= contradictionsMax * expected;
}

/** Names of the columns that restate the label. */
function findSynonyms(arena: Arena, data: Samples, features: readonly FeatureColumn[]) {
  // Skips large sparse data: extracting each column would scan all rows.
  if (data.storage === 'csr' && cellsOf(data) * features.length > limits.triedCellsMax) return [];
  const truth = truthOf(arena, data);
  return features.flatMap((feature) => {
    const values = valuesOf(arena, data, feature);
    if (values === undefined) return [];
    // A cell that equals the column's mean may be an imputed gap or a real value, so both readings are tried.
    const gaps = 'mean' in feature ? [NaN, feature.mean] : [NaN];
    const classes = data.classes.length;
    return gaps.some((gap) => areSynonyms(values, truth, { classes, gap })) ? [feature.name] : [];
  });
}

/** The leakage warning for the columns `names`, with the advice to --drop them. Empty if `names` is empty. */
function textsOf(names: readonly string[], rule: string, condition: string): readonly string[] {
  if (names.length === 0) return [];
  const why = `If they are ${condition}, new rows lack them, and the score is too good`;
  return [`columns that ${rule}. ${why}: --drop ${shellText(names.join())} leaves them out`];
}

/** Warnings about columns that leak the label. Only for a training set in this host's memory. */
export function tellingTexts(arena: Arena, data: Dataset): readonly string[] {
  if (data.kind !== 'samples' || data.schema?.named !== true || data.spill !== undefined) return [];
  if (data.classes.length < 2 || cellsOf(data) > limits.triedCellsMax) return [];
  const late = findFilledLate(arena, data);
  const lateNames = late.map(({ name }) => name);
  const some = late.map(({ name, rows, right, label }) => {
    return `${quoted(name)} (${countText(right)} of ${countText(rows)} rows are ${quoted(label)})`;
  });
  const others = data.schema.features.filter(({ name }) => !lateNames.includes(name));
  const synonyms = findSynonyms(arena, data, others);
  const label = data.schema.label === null ? 'the label' : quoted(data.schema.label.name);
  const again = `say ${label} in other words: ${synonyms.map(quoted).join(', ')}`;
  return [
    ...textsOf(lateNames, `only one class has: ${some.join(', ')}`, 'filled in after the outcome'),
    ...textsOf(synonyms, again, 'known only with the outcome'),
  ];
}
