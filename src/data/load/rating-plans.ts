// Rules for the lines of a file of ratings, for its parse tasks, and the lines that they leave out.
import { assert } from '../../base/assert.ts';
import { quoted, errorAt, code } from '../parse/codes.ts';
import type { Probe, RatingsShape } from '../probe/shapes.ts';
import { violationError, type FilePlan, type Parsed } from './files.ts';
import type { Session } from './session.ts';
import type { RatingsOptions, RatingsFacts } from './rating-options.ts';
import { knownTask } from '../table/codes.ts';
import type { NamedRules } from '../parse/rules.ts';
import { openTable, type Numbered } from './ids.ts';
import { mtxTriples } from './coordinates.ts';

const anyInteger = 2 ** 31 - 2;

export function shapeOf(probe: Probe): RatingsShape {
  assert(probe.shape?.kind === 'ratings', 'a file of ratings has its shape');
  return probe.shape;
}

/** True if the ids are integers, as far as the beginnings of the files and the training data show. */
export const haveIntegers = (probes: readonly Probe[], { like }: RatingsOptions): boolean =>
  (like?.userIds ?? like?.itemIds) === undefined &&
  probes.every((probe) => probe.shape?.kind === 'mtx' || shapeOf(probe).plain);

/** True if a file has only users and items. */
export const isOfPairs = ({ shape }: Probe) =>
  shape?.kind === 'ratings' && shape.columns.rating < 0;

/** The field of the ratings, −1 where all are 1. @throws ERR_DATA when there must be one. */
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

/** Fields in the usual order, and ids that are integers. */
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
 * Fields in any order, and ids of any kind, which `tables` number: one for users, one for items. `timed`: keeps
 * the times of ratings.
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
export const sideIn = (like: RatingsFacts, side: Side): Numbered => {
  return { size: like[`${side}s`], base: like[`${side}Base`], texts: like[`${side}Ids`] };
};

/** Entries of a Matrix Market file as a file of ratings: for models that know ids by text. */
function asNamed(probe: Probe): Probe {
  if (probe.shape?.kind !== 'mtx') return probe;
  const columns = { user: 0, item: 1, rating: probe.shape.pattern ? -1 : 2 };
  const form = { delimiter: 32, comment: 37, fields: 3, columns, time: -1, plain: false };
  return { ...probe, shape: { kind: 'ratings', ...form, names: [], notes: [], marks: [] } };
}

/** Share of all lines that may be unreadable. Among `oneIn` lines or more, one unreadable line is always allowed. */
const wrongMax = 0.01;
const oneIn = 20;
/** Share of all lines that may lack a cell: with more such lines the column is probably the wrong one. */
const gapsMax = 0.5;

/** The error of the first line that was left out; of the first unreadable line, if there is one. */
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

/** Reports the lines that were left out: `broken` of them lack a cell, the others are unreadable. @throws ERR_DATA if they are too many */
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
