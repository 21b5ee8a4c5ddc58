// Rules for the lines of a file of ratings, for its parse tasks.
import { assert } from '../../base/assert.ts';
import { quoted, errorAt } from '../parse/codes.ts';
import type { Probe, RatingsShape } from '../probe/shapes.ts';
import type { FilePlan } from './files.ts';
import type { Session } from './session.ts';
import type { RatingsOptions } from './rating-options.ts';
import { knownTask } from '../table/codes.ts';

const anyInteger = 2 ** 31 - 2;

export function shapeOf(probe: Probe): RatingsShape {
  assert(probe.shape?.kind === 'ratings', 'a file of ratings has its shape');
  return probe.shape;
}

/** True if the ids are integers, as far as the beginnings of the files show. */
export const arePlain = (probes: readonly Probe[]): boolean =>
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

type Tables = { readonly users: number; readonly items: number };
type Timed = RatingsOptions & { readonly timed: boolean };

/** A table of the texts that a file has in place of ratings; 0: none. */
async function openMarks(session: Session, { shape }: Probe): Promise<number> {
  if (shape?.kind !== 'ratings' || shape.marks.length === 0) return 0;
  return session.ask(knownTask(shape.marks.map(([text, value]) => [text, 0, 0, value])));
}

/** Fields in any order, ids of any kind, whose numbers are those of `tables`. `timed`: keeps the times of ratings. */
export async function namedPlans(
  session: Session,
  probes: readonly Probe[],
  tables: Tables,
  options: Timed,
): Promise<FilePlan[]> {
  const plans: FilePlan[] = [];
  for (const probe of probes) {
    plans.push(namedPlan(probe, { ...tables, marks: await openMarks(session, probe) }, options));
  }
  return plans;
}

function namedPlan(
  file: Probe,
  tables: Tables & { readonly marks: number },
  options: Timed,
): FilePlan {
  const probe = asNamed(file);
  const { delimiter, comment, fields, columns, time } = shapeOf(probe);
  const { user, item } = columns;
  const rating = ratingField(probe, options);
  return {
    probe,
    rules: {
      kind: 'named',
      delimiter,
      comment,
      fields,
      userField: user,
      itemField: item,
      valueField: rating,
      timeField: options.timed ? time : -1,
      lenient: options.everyLine !== true && file.shape?.kind === 'ratings',
      ...tables,
    },
  };
}

/** Entries of a Matrix Market file as a file of ratings: for models that know ids by text. */
function asNamed(probe: Probe): Probe {
  if (probe.shape?.kind !== 'mtx') return probe;
  const columns = { user: 0, item: 1, rating: probe.shape.pattern ? -1 : 2 };
  const facts = {
    delimiter: 32,
    comment: 37,
    fields: 3,
    names: [],
    notes: [],
    plain: false,
    time: -1,
    marks: [],
  };
  return { ...probe, shape: { kind: 'ratings', columns, ...facts } };
}
