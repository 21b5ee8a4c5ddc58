// Builds the parse rules for rating files, and reports the lines that parsing skipped.
import { assert } from '../../base/assert.ts';
import { quoted, errorAt, code } from '../parse/codes.ts';
import type { Probe, RatingsShape } from '../probe/shapes.ts';
import { violationError, type FilePlan, type Parsed } from './files.ts';
import type { Session } from './session.ts';
import type { RatingsOptions } from './rating-options.ts';
import { knownTask } from '../table/codes.ts';
import type { NamedRules } from '../parse/rules.ts';
import { openTable, type Numbered } from './ids.ts';
import { mtxTriples } from './coordinates.ts';
import type { Preprocessing } from '../preprocessing.ts';

const anyInteger = 2 ** 31 - 2;

export function shapeOf(probe: Probe): RatingsShape {
  assert(probe.shape?.kind === 'ratings', 'a file of ratings has its shape');
  return probe.shape;
}

/** True if the ids are integers, judging by the first lines of the files and by the training data. */
export const haveIntegers = (probes: readonly Probe[], { like }: RatingsOptions): boolean =>
  (like?.userIds ?? like?.itemIds) === undefined &&
  probes.every((probe) => probe.shape?.kind === 'mtx' || shapeOf(probe).plain);

/** True if a file has only users and items. */
export const isOfPairs = ({ shape }: Probe) =>
  shape?.kind === 'ratings' && shape.columns.rating < 0;

/** Index of the rating field, or −1 if all ratings count as 1. @throws ERR_DATA if a required field is missing */
function ratingField(probe: Probe, { values = 'needed', like }: RatingsOptions): number {
  const { rating } = shapeOf(probe).columns;
  if (values === 'ignored') return -1;
  if (rating >= 0 || values === 'optional') return rating;
  const rule =
    like === undefined
      ? 'pairs of users and items without a rating are implicit feedback: train on them with ' +
        '--implicit, or name the column of ratings with --rating'
      : 'ratings are needed to compare predictions with: name their column with --rating';
  const { names, fields } = shapeOf(probe);
  const found = names.length > 0 ? quoted(names.join(', ')) : `${fields} columns`;
  throw errorAt(probe.path, probe.dataLine, 1, rule, found);
}

const separators: Readonly<Record<string, 'blanks' | '::' | undefined>> = {
  ' ': 'blanks',
  '\t': 'blanks',
  ':': '::',
};

/** The plan for a file with integer ids and the usual field order. */
export function integerPlan(probe: Probe, options: RatingsOptions): FilePlan {
  if (probe.format === 'mtx') return mtxTriples(probe);
  const separator = separators[String.fromCharCode(shapeOf(probe).delimiter)];
  return {
    probe,
    rules: {
      kind: 'triples',
      strict: false,
      labels: false,
      least: 0,
      promised: Infinity,
      userMax: anyInteger,
      itemMax: anyInteger,
      fields: ratingField(probe, options) < 0 ? 2 : 3,
      ...(separator && { separator }),
    },
  };
}

/**
 * The plans for files with arbitrary ids and any field order. Also returns the two id `tables`, for users and for
 * items. `timed`: keep the timestamps.
 */
export async function namedPlans(
  session: Session,
  probes: readonly Probe[],
  options: RatingsOptions,
  timed: boolean,
) {
  const { like, everyLine } = options;
  const users = await openTable(session, like && sideIn(like, 'user'));
  const items = await openTable(session, like && sideIn(like, 'item'));
  const plans: FilePlan[] = [];
  for (const file of probes) {
    const probe = asNamed(file);
    const { delimiter, comment, fields, columns, time, marks: texts } = shapeOf(probe);
    const known = knownTask(texts.map(([text, value]) => [text, 0, 0, value]));
    const rules: NamedRules = {
      kind: 'named',
      delimiter,
      comment,
      fields,
      userField: columns.user,
      itemField: columns.item,
      valueField: ratingField(probe, options),
      timeField: timed ? time : -1,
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
export const sideIn = (like: Preprocessing<'ratings'>, side: Side): Numbered => {
  return { size: like[`${side}s`], base: like[`${side}Base`], texts: like[`${side}Ids`] };
};

/** Describes a Matrix Market file as a rating file, for models whose ids are texts. */
function asNamed(probe: Probe): Probe {
  if (probe.shape?.kind !== 'mtx') return probe;
  const columns = { user: 0, item: 1, rating: probe.shape.pattern ? -1 : 2 };
  const form = { delimiter: 32, comment: 37, fields: 3, columns, time: -1, plain: false };
  return { ...probe, shape: { kind: 'ratings', ...form, names: [], notes: [], marks: [] } };
}

/** Maximum share of unreadable lines. One such line is always tolerated in a file of at least `oneIn` lines. */
const wrongMax = 0.01;
const oneIn = 20;
/** Limit on the share of lines with a missing cell. Beyond it, the wrong column has probably been chosen. */
const gapsMax = 0.5;

/** The error for the first unreadable line or, failing that, for the first line with a missing cell. */
function firstOf(plans: readonly FilePlan[], results: Parsed['results']) {
  const found = plans.flatMap((plan, i) => {
    let before = 0;
    return (results[i] ?? []).flatMap(({ left, lines }) => {
      before += lines;
      return left === undefined ? [] : [{ plan, before: before - lines, left }];
    });
  });
  const { plan, before, left } =
    found.find((one) => one.left.code !== code.emptyField) ?? found[0]!;
  return violationError(plan, before, left);
}

/**
 * Warnings about skipped lines: `broken` lines have a missing cell, the rest are unreadable.
 * @throws ERR_DATA if there are too many
 */
export function leftOut(
  plans: readonly FilePlan[],
  { results, rows, dropped, broken }: Pick<Parsed, 'results' | 'rows' | 'dropped' | 'broken'>,
): readonly string[] {
  if (dropped === 0) return [];
  const error = firstOf(plans, results);
  const [all, wrong] = [rows + dropped, dropped - broken];
  const most = Math.max(all >= oneIn ? 1 : 0, wrongMax * all);
  if (wrong > most || broken >= gapsMax * all) throw error;
  const count = (n: number) => (n === 1 ? '1 line is left out' : `${n} lines are left out`);
  const gaps = `${plans[0]?.probe.path}: ${count(broken)}: a user, an item or a rating is missing`;
  const others = `${count(wrong)}${wrong === 1 ? '' : ', the first'}: ${error.message}`;
  return [...(broken > 0 ? [gaps] : []), ...(wrong > 0 ? [others] : [])];
}
