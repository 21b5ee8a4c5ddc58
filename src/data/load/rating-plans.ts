// Builds the parse rules for rating files, and reports the lines that parsing skipped.
import { getMessage } from '../../base/errors.ts';
import { assert } from '../../base/assert.ts';
import { msg, withCode, type Message } from '../../base/message.ts';
import { quoteExcerpt, positionedError, parseErrorCode } from '../parse/codes.ts';
import type { Probe, RatingsShape } from '../probe/shapes.ts';
import { violationError, type ParsedFiles } from './files.ts';
import type { FilePlan } from './parse-tasks.ts';
import { gatherShards, type Session } from './session.ts';
import type { RatingsOptions } from './rating-options.ts';
import { collectKnownTexts } from '../table/codes.ts';
import type { RatingFields, TextIdRules } from '../parse/rules.ts';
import { createIdTable, type IdMapping } from './ids.ts';
import { DAY_FIRST, MONTH_FIRST } from '../../engine/memory/bindings/parse/dates.ts';
import { createMtxPlan } from './coordinates.ts';
import type { Preprocessing } from '../preprocessing.ts';
import { findSourceLine } from '../convert/record-lines.ts';

const MAX_INTEGER_ID = 2 ** 31 - 2;

function asRatingsShape(probe: Probe): RatingsShape {
  assert(probe.shape?.kind === 'ratings', 'a file of ratings has its shape');
  return probe.shape;
}

/** True if the ids are integers, judging by the first lines of the files and by the training data. */
export const hasIntegerIds = (probes: readonly Probe[], { like }: RatingsOptions): boolean =>
  (like?.userIds ?? like?.itemIds) === undefined &&
  probes.every((probe) => probe.shape?.kind === 'mtx' || asRatingsShape(probe).plain);

/** True if a file has only users and items. */
export const isPairsFile = ({ shape }: Probe) =>
  shape?.kind === 'ratings' && shape.columns.rating < 0;

/** Index of the rating field, or −1 if all ratings count as 1. @throws ERR_DATA if a required field is missing */
function findRatingField(probe: Probe, { values = 'needed', like }: RatingsOptions): number {
  const { rating } = asRatingsShape(probe).columns;
  if (values === 'ignored') return -1;
  if (rating >= 0 || values === 'optional') return rating;
  const rule =
    like === undefined
      ? msg`user-item pairs without ratings are implicit feedback: add --implicit, or choose the rating column with --rating`
      : msg`evaluation needs ratings: choose their column with --rating`;
  const { names, fields } = asRatingsShape(probe);
  const actual = names.length > 0 ? quoteExcerpt(names.join(', ')) : `${fields} columns`;
  throw positionedError(probe.path, findSourceLine(probe, probe.dataLine), 1, rule, actual);
}

const separators: Readonly<Record<string, 'blanks' | '::' | undefined>> = {
  ' ': 'blanks',
  '\t': 'blanks',
  ':': '::',
};

/** The rules for ratings that are plain numbers, without times. */
function locateFields(probe: Probe, options: RatingsOptions): RatingFields {
  const { fields, columns, marks } = asRatingsShape(probe);
  return {
    fields,
    userField: columns.user,
    itemField: columns.item,
    valueField: findRatingField(probe, options),
    valueOffset: options.labelOffset ?? 0,
    timeField: -1,
    barredForms: 0,
    lenient: false,
    marks: 0,
    markTexts: marks.map(([text]) => text),
  };
}

/** The plan for a file with integer ids. A text file must have the usual field order. */
export function createIntegerIdPlan(probe: Probe, options: RatingsOptions): FilePlan {
  if (probe.format === 'mtx') return createMtxPlan(probe);
  const separator = separators[String.fromCharCode(asRatingsShape(probe).delimiter)];
  return {
    probe,
    rules: {
      kind: 'triples',
      strict: false,
      labels: false,
      least: 0,
      promised: Infinity,
      userMax: MAX_INTEGER_ID,
      itemMax: MAX_INTEGER_ID,
      fields: findRatingField(probe, options) < 0 ? 2 : 3,
      ...(separator && { separator }),
      ...(probe.typed && { typed: locateFields(probe, options) }),
    },
  };
}

/**
 * The plans for files with arbitrary ids and any field order. Also returns the two id `tables`, for users and for
 * items. `timed`: keep the timestamps.
 */
export async function createTextIdPlans(
  session: Session,
  probes: readonly Probe[],
  options: RatingsOptions,
  timed: boolean,
) {
  const { like, everyLine, dayFirst } = options;
  const users = await createIdTable(session, like && selectIdMapping(like, 'user'));
  const items = await createIdTable(session, like && selectIdMapping(like, 'item'));
  const plans: FilePlan[] = [];
  for (const file of probes) {
    const probe = toRatingsProbe(file);
    const { delimiter, time, marks: texts } = asRatingsShape(probe);
    const known = collectKnownTexts(texts.map(([text, value]) => [text, 0, 0, value])).toTask();
    const rules: TextIdRules = {
      kind: 'named',
      delimiter,
      comment: file.format === 'mtx' ? '%'.charCodeAt(0) : 0,
      ...locateFields(probe, options),
      timeField: timed ? time : -1,
      ...(dayFirst !== undefined && { barredForms: dayFirst ? MONTH_FIRST : DAY_FIRST }),
      lenient: everyLine !== true && file === probe,
      marks: texts.length === 0 ? 0 : await session.ask(known),
      users,
      items,
    };
    plans.push({ probe, rules });
  }
  return { plans, tables: { user: users, item: items } };
}

export type Side = 'user' | 'item';

/** The users or the items of the training data. */
export const selectIdMapping = (like: Preprocessing<'ratings'>, side: Side): IdMapping => {
  return { size: like[`${side}s`], base: like[`${side}Base`], texts: like[`${side}Ids`] };
};

/** Describes a Matrix Market file as a rating file, for models whose ids are texts. */
function toRatingsProbe(probe: Probe): Probe {
  if (probe.shape?.kind !== 'mtx') return probe;
  const columns = { user: 0, item: 1, rating: probe.shape.pattern ? -1 : 2 };
  const form = { delimiter: 32, fields: 3, columns, time: -1, plain: false };
  return { ...probe, shape: { kind: 'ratings', ...form, names: [], notes: [], marks: [] } };
}

/** Maximum share of unreadable lines. One such line is always tolerated in a file of at least `MIN_LINES_TO_TOLERATE` lines. */
const MAX_INVALID_SHARE = 0.01;
const MIN_LINES_TO_TOLERATE = 20;
/** Limit on the share of lines with a missing cell. Beyond it, the wrong column has probably been chosen. */
const MAX_MISSING_SHARE = 0.5;

/** The error for the first unreadable line or, failing that, for the first line with a missing cell. */
async function findSkippedError(
  session: Session,
  plans: readonly FilePlan[],
  files: ParsedFiles['files'],
) {
  const own = files.flatMap(({ file, results, before: { lines: before } }) =>
    results.flatMap(({ left, lines }) => {
      before += lines;
      return left === undefined ? [] : [{ file, before: before - lines, left }];
    }),
  );
  const choose = (lines: typeof own) =>
    lines.find(({ left }) => left.code !== parseErrorCode.EMPTY_FIELD) ?? lines[0];
  const { file, before, left } = choose(
    (await gatherShards(session, choose(own))).flatMap((line) => line ?? []),
  )!;
  return violationError(plans[file]!, before, left);
}

/**
 * Warnings about lines that have a missing cell, or are unreadable.
 * @throws ERR_DATA if there are too many
 */
export async function reportSkippedLines(
  session: Session,
  plans: readonly FilePlan[],
  { files, rows, rowCounts }: ParsedFiles,
): Promise<readonly Message[]> {
  const { missingValue: incompleteRows = 0, unreadable: invalid = 0 } = rowCounts.skipped;
  if (incompleteRows + invalid === 0) return [];
  const error = await findSkippedError(session, plans, files);
  const all = rows + incompleteRows + invalid;
  const maxInvalid = Math.max(all >= MIN_LINES_TO_TOLERATE ? 1 : 0, MAX_INVALID_SHARE * all);
  if (invalid > maxInvalid || incompleteRows >= MAX_MISSING_SHARE * all) throw error;
  const count = (n: number) => (n === 1 ? 'dropped 1 line' : `dropped ${n} lines`);
  const missingWarning = `${plans[0]?.probe.path}: ${count(incompleteRows)}: a user, an item or a rating is missing`;
  const invalidWarning = msg`${count(invalid)}${invalid === 1 ? '' : ', the first'}: ${getMessage(error)}`;
  return [
    ...(incompleteRows > 0 ? [missingWarning] : []),
    ...(invalid > 0 ? [invalidWarning] : []),
  ].map((text) => withCode('SKIPPED_ROWS', text));
}
