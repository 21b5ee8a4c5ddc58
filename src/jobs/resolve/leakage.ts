// Detects label leakage: columns that give the answer away, but that new rows will not have. They make the score on
// rows of the same file too good. Training and `inspect` warn of two kinds:
//
//   cancel_reason  filled in after the outcome: only rows of one class have it
//   status         the label in other words: "left" where churned is "yes", "active" where it is "no"
import { maxBy } from '../../base/lists.ts';
import { quoteForShell } from '../../base/format.ts';
import { limits } from '../../base/limits.ts';
import { msg, withCode, type Message } from '../../base/message.ts';
import { countCells, type Dataset, type Samples } from '../../engine/dataset/dataset.ts';
import { quoteExcerpt } from '../../data/parse/codes.ts';
import type { FeatureColumn } from '../../engine/dataset/schema.ts';
import { formatCount } from '../../models/metrics/format.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { readColumn } from '../../engine/dataset/rows/columns.ts';
import {
  readCategories,
  selectCellView,
  visitCells,
} from '../../models/core/holdout/row-groups.ts';
import { readLabels } from '../../models/core/prepare/read-labels.ts';
import { forEachInSteps, STEP_NUMBERS, type Steps } from '../../base/steps.ts';
import { sliceSamples } from '../../engine/dataset/rows/slice.ts';

/**
 * A column that is unrelated to the label would also be filled in rows of the other classes. At least this many such
 * rows must be expected for a warning: with fewer, their absence may be chance.
 */
const othersMin = 10;
/** Maximum fraction of those expected rows that may be present anyway, as errors in the file. */
const errorsMax = 0.05;

/** How a feature's missing values are encoded: as `sentinel` or NaN in `column`. */
type MissingMarker = { readonly column: number; readonly sentinel: number };

/** The `sentinel` of a missing-value indicator column: any nonzero value means missing. */
const anyValue = Infinity;

/** A missing number is NaN, or has been replaced by the mean of its column. */
function findMissingMarker(
  feature: FeatureColumn,
  { storage }: Samples,
): MissingMarker | undefined {
  if (feature.part !== undefined || feature.aside) return undefined;
  const { to, missing } = feature;
  if (missing !== undefined) return { column: missing, sentinel: anyValue };
  if (feature.kind === 'category' || feature.kind === 'words') return undefined;
  const mean = 'mean' in feature && storage !== 'u8' ? feature.mean : undefined;
  return { column: to, sentinel: mean ?? NaN };
}

const sum = (counts: Float64Array) => counts.reduce((all, count) => all + count, 0);

type FilledLate = {
  readonly name: string;
  /** `rows`: rows in which the column is filled. `labelRows`: number of these rows whose class is `label`. */
  readonly rows: number;
  readonly labelRows: number;
  readonly label: string;
};

/**
 * Consecutive parts of the rows, each with the number of its first row. The first rows clear most columns, so the parts
 * start small, and double up to a step's work.
 */
function* iterateSlices(arena: Arena, data: Samples): Generator<readonly [number, Samples]> {
  const most = Math.ceil((STEP_NUMBERS * data.rows) / Math.max(1, data.rows, countCells(data)));
  for (let first = 0, last = 0; first < data.rows; first = last) {
    last = Math.min(data.rows, first + Math.min(most, first + 16));
    yield [
      first,
      { ...data, rows: last - first, blocks: sliceSamples(arena, data, { first, last }) },
    ];
  }
}

/** Finds the columns of a training set that are filled (almost) only in rows of one class. */
function* findFilledLate(arena: Arena, data: Samples): Steps<readonly FilledLate[]> {
  const { classes, columns, schema, rows } = data;
  const truth = readLabels(arena, data);
  const all = new Float64Array(classes.length);
  yield* forEachInSteps(truth.length, 1, (row) => (all[truth[row]!]! += 1));
  const markers = (schema?.features ?? []).flatMap((feature) => {
    const marker = findMissingMarker(feature, data);
    return marker === undefined ? [] : [{ ...marker, name: feature.name, filled: all.slice() }];
  });
  if (markers.length === 0) return [];
  const byColumn: ((typeof markers)[number] | undefined)[] = Array.from({ length: columns });
  for (const marker of markers) byColumn[marker.column] = marker;
  // Most cells are not missing. A flat array tests that quickly; thousands of mark objects would not fit in cache.
  const sentinels = Float64Array.from(byColumn, (marker) => marker?.sentinel ?? NaN);
  const cells = selectCellView(arena, data);
  const unread = all.slice();
  let cleared = 0;
  // True if the rows so far have too many filled cells outside each class, whatever the other rows hold.
  const isCleared = ({ filled }: (typeof markers)[number]) => {
    const count = sum(filled) - sum(unread);
    return all.every((size, k) => count - (filled[k]! - unread[k]!) > errorsMax * (rows - size));
  };
  for (const [first, part] of iterateSlices(arena, data)) {
    visitCells(arena, part, { start: 0, width: columns }, (row, column, index) => {
      const value = cells[index]!;
      const sentinel = sentinels[column]!;
      const isMissing =
        sentinel === anyValue ? value !== 0 : value === sentinel || Number.isNaN(value);
      const marker = isMissing ? byColumn[column] : undefined;
      if (marker !== undefined) marker.filled[truth[first + row]!]! -= 1;
    });
    for (let row = first; row < first + part.rows; row++) unread[truth[row]!]! -= 1;
    while (cleared < markers.length && isCleared(markers[cleared]!)) cleared++;
    if (cleared === markers.length) return [];
    yield;
  }
  return markers.flatMap(({ name, filled }) => {
    const count = sum(filled);
    const topClass = filled.indexOf(maxBy(filled));
    const labelRows = filled[topClass]!;
    const expected = count * (1 - all[topClass]! / rows);
    if (expected < othersMin || count - labelRows > errorsMax * expected) return [];
    return [{ name, rows: count, labelRows, label: classes[topClass]! }];
  });
}

/** Maximum mismatches of a column that restates the label, as a fraction of the rows outside the largest class. */
const contradictionsMax = 0.01;

/** False for a column that has no single value in a row, or more or fewer categories than there are classes. */
const mayRestateLabel = (feature: FeatureColumn, { classes }: Samples) =>
  feature.part === undefined &&
  !feature.aside &&
  feature.kind !== 'words' &&
  (!('categories' in feature) || feature.categories.length === classes.length);

function readColumnValues(arena: Arena, data: Samples, feature: FeatureColumn) {
  if (!('categories' in feature)) return readColumn(arena, data, feature.to);
  return Float32Array.from(readCategories(arena, data, feature), (category) =>
    category < 0 ? NaN : category,
  );
}

/** True if values and classes match one to one, with few exceptions. `sentinel`: value of missing cells, besides NaN. */
function* restatesLabel(
  arena: Arena,
  data: Samples,
  {
    feature,
    truth,
    sentinel,
  }: { feature: FeatureColumn; truth: ArrayLike<number>; sentinel: number },
): Steps<boolean> {
  const classes = data.classes.length;
  const labels = new Map<number, number>();
  const rows = new Float64Array(classes);
  let wrong = 0;
  for (const [first, part] of iterateSlices(arena, data)) {
    for (const [row, value] of readColumnValues(arena, part, feature).entries()) {
      if (Number.isNaN(value) || value === sentinel) continue;
      const label = truth[first + row]!;
      if (!labels.has(value)) labels.set(value, label);
      if (labels.size > classes) return false;
      if (labels.get(value) !== label) wrong += 1;
      rows[label]! += 1;
    }
    if (wrong > contradictionsMax * data.rows) return false;
    yield;
  }
  const expected = sum(rows) - maxBy(rows);
  const hasAll = new Set(labels.values()).size === classes;
  return hasAll && expected >= othersMin && wrong <= contradictionsMax * expected;
}

/** Names of the columns that restate the label. */
function* findLabelCopies(arena: Arena, data: Samples, features: readonly FeatureColumn[]) {
  // Skips large sparse data: extracting each column would scan all rows.
  if (data.storage === 'csr' && countCells(data) * features.length > limits.holdoutCellsMax)
    return [];
  const truth = readLabels(arena, data);
  const names: string[] = [];
  for (const feature of features.filter((each) => mayRestateLabel(each, data))) {
    // A cell that equals the column's mean may be imputed, or a real value, so both readings are tried.
    for (const sentinel of 'mean' in feature ? [NaN, feature.mean] : [NaN]) {
      if (!(yield* restatesLabel(arena, data, { feature, truth, sentinel }))) continue;
      names.push(feature.name);
      break;
    }
    yield;
  }
  return names;
}

/** The leakage warning for the columns `names`, with the advice to --drop them. Empty if `names` is empty. */
function formatWarning(
  names: readonly string[],
  rule: string,
  condition: string,
): readonly Message[] {
  if (names.length === 0) return [];
  const reason = `If they are ${condition}, they leak the label and the score is optimistic`;
  const remedy = msg`exclude them with --drop ${quoteForShell(names.join())}`;
  return [withCode('SUSPECTED_LEAK', msg`columns that ${rule}. ${reason}: ${remedy}`)];
}

/** Warnings about columns that leak the label. Only for a training set in this host's memory. */
export function* findLeakageWarnings(arena: Arena, data: Dataset): Steps<readonly Message[]> {
  if (data.kind !== 'samples' || data.schema?.named !== true || data.spill !== undefined) return [];
  if (data.classes.length < 2 || countCells(data) > limits.holdoutCellsMax) return [];
  const late = yield* findFilledLate(arena, data);
  const lateNames = late.map(({ name }) => name);
  const details = late.map(({ name, rows, labelRows, label }) => {
    return `${quoteExcerpt(name)} (${formatCount(labelRows)} of ${formatCount(rows)} rows are ${quoteExcerpt(label)})`;
  });
  const others = data.schema.features.filter(({ name }) => !lateNames.includes(name));
  const synonyms = yield* findLabelCopies(arena, data, others);
  const label = data.schema.label === null ? 'the label' : quoteExcerpt(data.schema.label.name);
  const restatement = `restate ${label}: ${synonyms.map(quoteExcerpt).join(', ')}`;
  return [
    ...formatWarning(
      lateNames,
      `are filled in for only one class: ${details.join(', ')}`,
      'filled in after the outcome',
    ),
    ...formatWarning(synonyms, restatement, 'derived from the outcome'),
  ];
}
