// Prints an inspected file, formatted for the width of the terminal: a line for each column, then open questions.
//
//   column         read as   values                                   missing
//   signed_up      date      2021-01-01 to 2024-10-30
//   plan           category  pro, free, basic and 1 more
//   monthly_spend  number    0 to 223, mean 49.8                          232
import { numberText, shellText, widthOf } from '../../base/format.ts';
import type { InspectedColumn, Inspection } from '../../data/inspect.ts';
import { countText, short } from '../../models/metrics/words.ts';
import { cut, hanging, listText, wrapped } from './results/aligned.ts';

const delimiters: Readonly<Record<string, string>> = { '\t': 'tabs', ' ': 'blanks' };
const kinds: Readonly<Record<string, string>> = {
  numbers: 'number',
  dates: 'date',
  categories: 'category',
  'truth values': 'yes or no',
  texts: 'words',
};
const gap = '  ';

/** Formats a mean with three significant digits, or more if the column's range is narrow. */
function meanText({ least, largest, mean }: NonNullable<InspectedColumn['range']>): string {
  const step = (largest - least) / 10 || Infinity;
  const isWhole = Math.abs(mean) >= 100 && step >= 1;
  return numberText(isWhole ? Math.round(mean) : Number(short(mean, step)));
}

/** The most frequent texts, as many as fit; for a label also their counts. */
function textsOf({ commonest = [], distinct, role }: InspectedColumn, width: number): string {
  const names = commonest.map(({ text, cells }) => {
    return cut(text, 20) + (role === 'label' ? ` ${countText(cells)}` : '');
  });
  for (let shown = names.length; shown > 0; shown -= 1) {
    const rest = distinct === undefined ? Infinity : distinct - shown;
    const more = rest === 0 ? '' : ` and ${rest === Infinity ? '' : `${countText(rest)} `}more`;
    const text = names.slice(0, shown).join(', ') + more;
    if (widthOf(text) <= width || shown === 1) return text;
  }
  return '';
}

/** The values of a column, or the reason why it is left out. */
function valuesOf(column: InspectedColumn, width: number): string {
  const { role, use, range, dates, sample } = column;
  // `use` has the reason, then the option that would include the column. Only the reason is shown here.
  if (role === 'out') return use.split('; --')[0] ?? use;
  if (dates !== undefined) return `${dates.first} to ${dates.last}`;
  if (range !== undefined) {
    const { least, largest } = range;
    return `${numberText(least)} to ${numberText(largest)}, mean ${meanText(range)}`;
  }
  return column.commonest === undefined ? (sample ?? '') : textsOf(column, width);
}

const readAs = ({ role, kind }: InspectedColumn) =>
  role === 'feature' ? (kinds[kind] ?? kind) : role === 'label' ? 'label' : '-';

const nameOf = ({ name, at }: InspectedColumn) => (name === '' ? String(at) : name);

function tableOf(columns: readonly InspectedColumn[], width: number): string {
  const names = columns.map((column) => cut(nameOf(column), Math.floor(width / 4)));
  const nameWidth = Math.max(6, ...names.map(widthOf));
  const kindWidth = Math.max(7, ...columns.map((column) => widthOf(readAs(column))));
  const behind = columns.some(({ missing }) => missing > 0) ? 7 : 0;
  const room = width - nameWidth - kindWidth - 3 * gap.length;
  const most = room - (behind === 0 ? 0 : behind + gap.length);
  const values = columns.map((column) => valuesOf(column, most));
  const valueWidth = Math.min(most, Math.max(6, ...values.map(widthOf)));
  const line = (cells: readonly [string, string, string], missing: string) => {
    const [name, kind, value] = cells;
    const start = `${gap}${name.padEnd(nameWidth)}${gap}${kind.padEnd(kindWidth)}${gap}`;
    const blanks = ' '.repeat(Math.max(0, valueWidth - widthOf(value)));
    const text = missing === '' ? value : value + blanks + gap + missing.padStart(behind);
    return `${(start + text).trimEnd()}\n`;
  };
  const rows = columns.map((column, i) => {
    // A column that is left out shows no count of missing cells, which leaves room for the reason why it is left out.
    const missing = column.role === 'out' || column.missing === 0 ? '' : countText(column.missing);
    const value = cut(values[i] ?? '', missing === '' ? room : most);
    return line([names[i] ?? '', readAs(column), value], missing);
  });
  return line(['column', 'read as', 'values'], behind === 0 ? '' : 'missing') + rows.join('');
}

function headOf({ path, was, format, rows, columns, names }: Inspection): string {
  const facts = [
    ...was,
    ...(format === 'csv' ? [] : [format]),
    `${countText(rows)} ${rows === 1 ? 'row' : 'rows'}`,
    ...(columns === undefined
      ? []
      : [`${countText(columns.length)} ${columns.length === 1 ? 'column' : 'columns'}`]),
    ...(names === false ? ['without names'] : []),
  ];
  return `${path}: ${facts.join(', ')}`;
}

/** The treatment of each column, in full. */
function detailsOf(columns: readonly InspectedColumn[], delimiter: string, width: number): string {
  const separator = delimiters[delimiter] ?? `"${delimiter}"`;
  const how = columns.length === 1 ? '' : `\nSeparated by ${separator}.\n`;
  const list = columns.map((column) => [nameOf(column), column.use] as const);
  return `${how}\nWhat becomes of them\n${listText(list, width)}`;
}

export function inspectionText(
  inspection: Inspection,
  { width, details }: { readonly width: number; readonly details: boolean },
): string {
  const { columns = [], delimiter = '', facts, doubts } = inspection;
  const listed = (texts: readonly string[]) =>
    texts.map((text) => `${hanging(gap, text, width)}\n`).join('');
  const isTable = columns.length > 0;
  const recommends = `If these are ratings of items by users: perpetuum train mf ${shellText(inspection.path)}`;
  const otherwise = 'To predict another column: --label NAME. To read one otherwise: --help';
  return [
    `${wrapped(headOf(inspection), width)}\n`,
    isTable ? `\n${tableOf(columns, width)}` : '',
    listed(facts),
    isTable && details ? detailsOf(columns, delimiter, width) : '',
    doubts.length > 0 ? `\nTo decide\n${listed(doubts)}` : '',
    isTable ? `\n${wrapped(otherwise, width)}\n` : '',
    inspection.ratings === true ? `${wrapped(recommends, width)}\n` : '',
  ].join('');
}
