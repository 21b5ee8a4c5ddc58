// Explains why columns of a table are dropped, with sample cells. Shared by training and `inspect`.
import { dateOf } from '../cells/dates.ts';
import { western } from '../cells/western.ts';
import type { ColumnFacts } from './facts.ts';
import type { LeftOut, Reason } from '../../engine/dataset/schema.ts';
import type { Judgement } from './judgement.ts';

const SAMPLE = 24;

function samplesOf({ texts, first }: ColumnFacts, most: number): string {
  const found = texts.size > 0 ? [...texts.keys()].slice(0, most) : [String(first)];
  return found
    .map((text) => (text.length > SAMPLE ? `${text.slice(0, SAMPLE - 1).trimEnd()}…` : text))
    .join(', ');
}

/** Patterns of cells that were garbled on export, each with an explanation. */
const strange: readonly (readonly [form: RegExp, what: string])[] = [
  [
    /^\[[-+\d.e,\s]*\.\.\.[-+\d.e,\s]*\]?$/i,
    'lists that NumPy has shortened; write them whole: tolist()',
  ],
  [
    /^(data:image|iVBORw0KGgo|\/9j\/|b["']\\x89PNG|b["']\\xff\\xd8)/,
    'images as texts; save each as a file',
  ],
  [/^(b["']|bytearray\()/, 'bytes as Python prints them; write their numbers: list()'],
];

/** Explains a column whose cells were garbled on export; undefined for other columns. */
function strangeness({ texts }: ColumnFacts): string | undefined {
  const [sample = ''] = texts.keys();
  return strange.find(([form]) => form.test(sample))?.[1];
}

/** Minimum number of words in prose; shorter cells are names. */
const WORDS = 3;

/** True for a dropped column that holds prose, so that its words could be features. */
export function isProse(column: ColumnFacts, judgement: Judgement | undefined): boolean {
  if (judgement?.kind !== 'out' || !['text', 'identifier'].includes(judgement.why)) return false;
  const long = [...column.texts.keys()].filter((text) => text.split(/\s+/).length >= WORDS);
  return 2 * long.length > column.texts.size && strangeness(column) === undefined;
}

export function reasonOf(column: ColumnFacts, why: Reason): string {
  switch (why) {
    case 'index':
      return `counts the rows from ${column.first}`;
    case 'identifier': {
      const sample = samplesOf(column, 1);
      const found = strangeness(column);
      if (found !== undefined) return `${found} (${sample})`;
      const isDate = (text: string) => !Number.isNaN(dateOf(western(text), { dayFirst: true }));
      const isDay =
        /\D/.test(sample) && ['-', ' ', ''].some((between) => isDate(`${sample}${between}2000`));
      return `${isDay ? 'dates without a year' : 'few rows share a value'} (${sample})`;
    }
    case 'text':
      return `${strangeness(column) ?? 'free text'} (${samplesOf(column, 1)})`;
    case 'part':
      return `parts of the data set (${samplesOf(column, 2)})`;
    case 'constant':
      return `always ${samplesOf(column, 1)}`;
    case 'empty':
      return 'empty';
    case 'asked':
      return 'as asked';
  }
}

/** Lists the dropped columns, if any: `left out: id: few rows share a value (C17); notes: free text (…)`. */
export function leftOutText(
  path: string,
  leftOut: readonly LeftOut[],
  columns: readonly ColumnFacts[],
): readonly string[] {
  const told = leftOut.filter(
    ({ why, name }) => why !== 'asked' && !(why === 'empty' && name === ''),
  );
  if (told.length === 0) return [];
  const some = told.slice(0, 8).map(({ name, at, why }) => {
    const column = columns.find((own) => own.at === at);
    return `${name === '' ? `column ${at}` : name}: ${column ? reasonOf(column, why) : why}`;
  });
  const more = told.length > 8 ? `; and ${told.length - 8} more` : '';
  const texts = told.some(({ why }) => why !== 'empty' && why !== 'constant');
  const hint = texts ? '; --numeric, --categorical or --text takes a column in' : '';
  return [`${path}: left out: ${some.join('; ')}${more}${hint}`];
}
