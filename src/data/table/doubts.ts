// Notes and warnings about how a table was read, shared by training and `inspect`.
import { dayText } from '../../base/day-text.ts';
import type { Parsed } from '../load/files.ts';
import { quoted } from '../parse/codes.ts';
import type { UnreadCells } from '../tasks.ts';
import { nameOf, reference } from './names.ts';
import { recordsOf } from './plan.ts';
import { isForTraining, type SamplesOptions } from '../load/sample-options.ts';
import { plainRange, type ColumnFacts } from './facts.ts';
import type { FeatureColumn } from '../../engine/dataset/schema.ts';
import type { FilePlacing } from './placing.ts';

/** A feature with the statistics of its parsed values, and the cells that could not be read. */
export type Tallied = Record<'sum' | 'count' | 'least' | 'largest', number> & {
  readonly feature: FeatureColumn;
  unread?: UnreadCells & { readonly path: string };
};

/** Sums the tallies of all blocks for each feature. `fields`: number of columns in the file. */
export function tallied(
  { pieces }: Parsed,
  fields: number,
  placing: FilePlacing,
): readonly Tallied[] {
  const { features: records } = recordsOf(fields, placing);
  const all = new Map<number, Tallied>();
  for (const [i, { feature }] of placing.features.entries()) {
    all.set(records[i]!, { feature, sum: 0, count: 0, least: Infinity, largest: -Infinity });
  }
  for (const { tallies, path, firstLine } of pieces) {
    if (tallies === undefined) continue;
    const { numbers, unread } = tallies;
    for (const [record, own] of all) {
      // The range is in the units of the file. The sum is that of the stored values.
      const offset = 'offset' in own.feature ? own.feature.offset : 0;
      own.sum += numbers[4 * record]!;
      own.count += numbers[4 * record + 1]!;
      own.least = Math.min(own.least, numbers[4 * record + 2]! + offset);
      own.largest = Math.max(own.largest, numbers[4 * record + 3]! + offset);
    }
    for (const more of unread) {
      const own = all.get(more.record);
      const first = own?.unread ?? { ...more, cells: 0, path, line: firstLine + more.line };
      if (own !== undefined) own.unread = { ...first, cells: first.cells + more.cells };
    }
  }
  return [...all.values()];
}

const asDays = 'train with "days ago", as of the day when each table was written';

/** Notes on date columns: future rows will have dates beyond the training range. */
export function dateNotes(cells: readonly Tallied[], options: SamplesOptions): string[] {
  return cells.flatMap(({ feature, largest }): string[] => {
    if (feature.kind !== 'date' || feature.part !== undefined) return [];
    if (isForTraining(options)) {
      const rule = `has dates up to ${dayText(largest)}, and new rows will have later ones`;
      return [`${nameOf(feature)} ${rule}, whose predictions may drift: ${asDays}`];
    }
    if (feature.last === undefined || !(largest > feature.last)) return [];
    const found = `has dates up to ${dayText(largest)}, the training data ends on ${dayText(feature.last)}`;
    return [`${nameOf(feature)} ${found}: predictions may be far off; ${asDays}`];
  });
}

export function cellDoubts(cells: readonly Tallied[], { like, coded }: SamplesOptions): string[] {
  return cells.flatMap(({ feature, unread: found }): string[] => {
    if (found === undefined || (feature.part?.of === 'number' && feature.part.nth > 0)) return [];
    const { cells: wrong, path, line, text } = found;
    // A repeated header line, which is dropped anyway.
    if (text === (feature.heading ?? feature.name)) return [];
    const told = (one: string, several: string) =>
      `${path}:${line}: ${nameOf(feature)}: ${wrong === 1 ? `1 cell ${one}` : `${wrong} cells ${several}`}, such as ${quoted(text)}`;
    if (feature.kind === 'number' || feature.kind === 'date') {
      const { kind } = feature;
      const missing = told(
        `is no ${kind} and counts as missing`,
        `are no ${kind}s and count as missing`,
      );
      const remedy = `; --categorical ${reference(feature)} takes the column as texts`;
      return [like === undefined ? missing + remedy : missing];
    }
    // With `coded`, training omits rare categories on purpose, so do not warn about them.
    if (!('categories' in feature) || feature.aside || (like === undefined && coded === true))
      return [];
    const lacks = 'that the training data does not have';
    return [told(`has a value ${lacks}`, `have values ${lacks}`)];
  });
}

function droppedText(rows: number, lacking: string): string {
  if (rows === 1) return `1 row has no ${lacking} and is left out`;
  return `${rows} rows have no ${lacking} and are left out`;
}

/** Warnings about dropped rows. `lacking`: the word for the missing label; undefined if rows need no label. */
export const rowDoubts = (
  { dropped, broken }: Parsed,
  path: string,
  lacking?: string,
): string[] => [
  ...(dropped > 0 && lacking !== undefined ? [`${path}: ${droppedText(dropped, lacking)}`] : []),
  ...(broken > 0 ? [`${path}: ${broken} rows with missing cells are left out`] : []),
];

const CURRENCIES = /[$€£¥]/g;

const sampleOf = ({ texts, odd }: ColumnFacts, pattern: RegExp) =>
  [...texts.keys(), odd?.text ?? ''].find((text) => pattern.test(text));

/** Detects 5 % mixed with 0.05: percentages in a column whose plain numbers are all in [0, 1]. */
function percentages(column: ColumnFacts): string | undefined {
  const { least, largest } = plainRange(column);
  const percent = sampleOf(column, /%$/);
  const areShares = column.fractions > 0 && least >= 0 && largest <= 1;
  if (percent === undefined || !areShares || column.pointed.largest <= 1) return undefined;
  return `"${percent}" stands beside shares up to ${largest}, and counts as the number before its sign`;
}

function currencies({ texts }: ColumnFacts): string | undefined {
  const found = new Set([...texts.keys()].flatMap((text) => text.match(CURRENCIES) ?? []));
  if (found.size < 2) return undefined;
  return `amounts in ${[...found].join(' and ')} count alike`;
}

/** Detects mixed decimal separators, such as 0,125 and 0.125, which make 1,234 ambiguous. */
function decimalSigns({ points, commas, eithers, fractions, ...column }: ColumnFacts) {
  const areUnclear = points + commas > eithers && column.pointed.largest > column.comma.largest;
  if (eithers === points || fractions === 0 || !areUnclear) return undefined;
  return 'some cells have a decimal point and others a decimal comma, and "1,234" counts as thousands';
}

/** Warnings about columns whose numbers are all readable but mix units or notations. */
export function mixedDoubts(columns: readonly ColumnFacts[]): readonly string[] {
  return columns.flatMap((column) =>
    [percentages(column), currencies(column), decimalSigns(column)].flatMap((found) =>
      found === undefined ? [] : [`${nameOf(column)}: ${found}; write all cells in one way`],
    ),
  );
}
