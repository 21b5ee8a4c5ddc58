// Reads a chunk of a typed table as blocks of ratings. Only the columns of user, item, rating and time are decoded.
import { recordSkippedLine, storeBlock } from './chunk.ts';
import { parseErrorCode, type Violation } from './codes.ts';
import type { StagedBatch } from './feed.ts';
import { mergeBlockTable } from './ids.ts';
import { recordSkipped, type LineBatch } from './kernel.ts';
import { fieldNeed } from './needs.ts';
import {
  formatRatingCell,
  internIdCells,
  readIntegerIdCells,
  readTextIdCells,
  readTimeCells,
  readValueCells,
  type RatingCells,
} from './rating-cells.ts';
import type { RatingFields, TextIdRules, TripleRules } from './rules.ts';
import { feedTyped } from './stage.ts';

/** Scratch for a row: 20 bytes of output, and for each side an entry of an id table with its slots and numbers. */
const ROW_BYTES = 20 + 2 * 36;

type Rules = TextIdRules | (Omit<TripleRules, 'fields'> & RatingFields);

/** The fields in the order in which messages number them. */
const listRoleFields = (rules: Rules) => [rules.userField, rules.itemField, rules.valueField];

/** The error of a row. An unreadable rating takes precedence over a missing id. */
function describeRow(
  batch: StagedBatch,
  rules: Rules,
  cells: readonly RatingCells[],
  row: number,
): Violation {
  const codes = cells.map(({ errors }) => errors[row]!);
  const code =
    codes.find((one) => one !== 0 && one !== parseErrorCode.EMPTY_FIELD) ??
    parseErrorCode.EMPTY_FIELD;
  const field = listRoleFields(rules)[codes.indexOf(code)]!;
  const found = formatRatingCell(batch, field, row) || ',';
  return { code, line: batch.done.lines + row, column: field + 1, found, field };
}

/** The rows that have a rating. Invalid rows are counted, or end the task. */
function selectRows(batch: StagedBatch, rules: Rules, cells: readonly RatingCells[]): Int32Array {
  const { rows, done } = batch;
  const [user, item, value] = cells;
  const kept = new Int32Array(rows);
  const skipped = { notRated: 0, missingValue: 0, unreadable: 0 };
  let count = 0;
  for (let row = 0; row < rows; row++) {
    if ((user!.errors[row]! | item!.errors[row]! | value!.errors[row]!) === 0) {
      if (!Number.isNaN(value!.values[row])) kept[count++] = row;
      else skipped.notRated++;
      continue;
    }
    const violation = describeRow(batch, rules, cells, row);
    if (!rules.lenient) {
      done.violation = violation;
      return new Int32Array(0);
    }
    skipped[violation.code === parseErrorCode.EMPTY_FIELD ? 'missingValue' : 'unreadable']++;
    recordSkippedLine(done, violation);
  }
  recordSkipped(done, skipped);
  return kept.subarray(0, count);
}

/** Copies some rows to the scratch. Returns their address, sum and range. */
function gatherRows(
  batch: StagedBatch,
  from: Float64Array,
  rows: Int32Array,
  type: 'i32' | 'f32' | 'f64',
) {
  const memory = batch.thread.arena[type];
  const at = batch.allocate(rows.length * memory.BYTES_PER_ELEMENT);
  const to = memory.subarray(at / memory.BYTES_PER_ELEMENT);
  let [sum, minimum, maximum] = [0, Infinity, -Infinity];
  for (let i = 0; i < rows.length; i++) {
    to[i] = from[rows[i]!]!;
    const stored = to[i]!;
    sum += stored;
    if (stored < minimum) minimum = stored;
    if (stored > maximum) maximum = stored;
  }
  return { at, sum, minimum, maximum };
}

function readBatch(batch: StagedBatch, rules: Rules): void {
  const { thread, done, rows } = batch;
  const { valueField, timeField } = rules;
  const readIds = (side: 'user' | 'item') =>
    rules.kind === 'named'
      ? readTextIdCells(batch, rules[`${side}Field`])
      : readIntegerIdCells(batch, rules[`${side}Field`], rules[`${side}Max`]);
  const ids = { user: readIds('user'), item: readIds('item') };
  const ratings =
    valueField < 0
      ? { values: new Float64Array(rows).fill(1), errors: new Uint8Array(rows) }
      : readValueCells(batch, valueField, rules);
  const kept = selectRows(batch, rules, [ids.user, ids.item, ratings]);
  const n = kept.length;
  if (n === 0) return;
  const gatherIds = (side: 'user' | 'item') => {
    const gathered = gatherRows(batch, ids[side].values, kept, 'i32');
    if (rules.kind !== 'named') return gathered;
    const { at } = gathered;
    const block = internIdCells(
      batch,
      rules[`${side}Field`],
      thread.arena.i32.subarray(at / 4, at / 4 + n),
    );
    mergeBlockTable(
      thread,
      { block, table: rules[`${side}s`] },
      { n, at, numbers: batch.allocate(4 * n) },
    );
    return gathered;
  };
  const [user, item] = [gatherIds('user'), gatherIds('item')];
  const { at: value, ...moments } = gatherRows(batch, ratings.values, kept, 'f32');
  const times =
    timeField < 0 ? 0 : gatherRows(batch, readTimeCells(batch, timeField, rules), kept, 'f64').at;
  // The label table may still hold the labels of an earlier task.
  thread.u32[thread.labels / 4] = 0;
  done.pieces.push({
    ...storeBlock(batch, { target: user.at, index: item.at, value, times }, n, n),
    ...moments,
    lowest: user.minimum,
    highest: user.maximum,
    lowestItem: item.minimum,
    highestItem: item.maximum,
  });
  done.rows += n;
}

export async function readTypedRatings(job: Omit<LineBatch, 'begin' | 'end'>): Promise<void> {
  const { done } = job;
  const given = job.task.rules as TextIdRules | TripleRules;
  const rules: Rules = given.kind === 'named' ? given : { ...given, ...given.typed! };
  const { used, numbers, dates, spelled } = fieldNeed;
  const { fields } = rules;
  const needs = new Uint8Array(fields);
  if (rules.timeField >= 0) needs[rules.timeField] = used | numbers | dates;
  if (rules.valueField >= 0) needs[rules.valueField] = used | numbers | spelled;
  needs[rules.userField] = needs[rules.itemField] = rules.kind === 'named' ? used : used | numbers;
  await feedTyped(
    { ...job, rules: { delimiter: 0, fields, needs, codes: rules.markTexts } },
    { rowBytes: ROW_BYTES, wordFactor: 0, run: (batch) => readBatch(batch, rules) },
  );
  for (const key of ['violation', 'left'] as const) {
    const found = done[key];
    if (found) done[key] = { ...found, field: listRoleFields(rules).indexOf(found.field) };
  }
}
