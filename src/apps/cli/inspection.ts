// Prints an inspected file, formatted for the width of the terminal: a line for each column, then open questions.
//
//   column         read as   values                                   missing
//   signed_up      date      2021-01-01 to 2024-10-30
//   plan           category  pro, free, basic and 1 more
//   monthly_spend  number    0 to 223, mean 49.8                          232
import { maxBy } from '../../base/lists.ts';
import { formatNumber, padText, quoteForShell, textWidth } from '../../base/format.ts';
import type { InspectedColumn, Inspection } from '../../data/inspect.ts';
import { formatCount, formatSignificant } from '../../models/metrics/format.ts';
import { truncate, wrapHanging, formatDefinitions, wrapText } from './results/text-layout.ts';

const delimiters: Readonly<Record<string, string>> = { '\t': 'tab', ' ': 'space' };
const kinds: Readonly<Record<string, string>> = {
  numbers: 'number',
  dates: 'date',
  categories: 'category',
  'truth values': 'boolean',
  texts: 'text',
};
const gap = '  ';

/** Formats a mean with three significant digits, or more if the column's range is narrow. */
function formatMean({ min, max, mean }: NonNullable<InspectedColumn['range']>): string {
  const step = (max - min) / 10 || Infinity;
  const isWhole = Math.abs(mean) >= 100 && step >= 1;
  return formatNumber(isWhole ? Math.round(mean) : Number(formatSignificant(mean, step)));
}

/** The most frequent texts, as many as fit; for a label also their counts. */
function formatTopValues(
  { mostFrequent = [], distinct, role }: InspectedColumn,
  width: number,
): string {
  const names = mostFrequent.map(({ value, count }) => {
    return truncate(value, 20) + (role === 'label' ? ` ${formatCount(count)}` : '');
  });
  for (let shown = names.length; shown > 0; shown -= 1) {
    const rest = distinct === undefined ? Infinity : distinct - shown;
    const more = rest === 0 ? '' : ` and ${rest === Infinity ? '' : `${formatCount(rest)} `}more`;
    const text = names.slice(0, shown).join(', ') + more;
    if (textWidth(text) <= width || shown === 1) return text;
  }
  return '';
}

/** The values of a column, or the reason why it is left out. */
function formatValues(column: InspectedColumn, width: number): string {
  const { role, use, range, dates, sample } = column;
  // `use` has the reason, then the option that would include the column. Only the reason is shown here.
  if (role === 'out') return use.split('; keep it')[0] ?? use;
  if (dates !== undefined) return `${dates.first} to ${dates.last}`;
  if (range !== undefined) {
    const { min, max } = range;
    return `${formatNumber(min)} to ${formatNumber(max)}, mean ${formatMean(range)}`;
  }
  return column.mostFrequent === undefined ? (sample ?? '') : formatTopValues(column, width);
}

const formatKind = ({ role, kind }: InspectedColumn) =>
  role === 'feature' ? (kinds[kind] ?? kind) : role === 'label' ? 'label' : '-';

const formatName = ({ name, index }: InspectedColumn) => (name === '' ? String(index) : name);

function formatColumns(columns: readonly InspectedColumn[], width: number): string {
  const names = columns.map((column) => truncate(formatName(column), Math.floor(width / 4)));
  const nameWidth = Math.max(6, maxBy(names.map(textWidth)));
  const kindWidth = maxBy(columns, (column) => textWidth(formatKind(column)), 7);
  const missingWidth = columns.some(({ missing }) => missing > 0) ? 7 : 0;
  const available = width - nameWidth - kindWidth - 3 * gap.length;
  const valueWidthMax = available - (missingWidth === 0 ? 0 : missingWidth + gap.length);
  const values = columns.map((column) => formatValues(column, valueWidthMax));
  const valueWidth = Math.min(valueWidthMax, Math.max(6, maxBy(values.map(textWidth))));
  const line = (cells: readonly [string, string, string], missing: string) => {
    const [name, kind, value] = cells;
    const start = `${gap}${padText(name, nameWidth)}${gap}${kind.padEnd(kindWidth)}${gap}`;
    const text =
      missing === '' ? value : padText(value, valueWidth) + gap + missing.padStart(missingWidth);
    return `${(start + text).trimEnd()}\n`;
  };
  const rows = columns.map((column, i) => {
    // A column that is left out shows no count of missing cells, which leaves room for the reason why it is left out.
    const missing =
      column.role === 'out' || column.missing === 0 ? '' : formatCount(column.missing);
    const value = truncate(values[i] ?? '', missing === '' ? available : valueWidthMax);
    return line([names[i] ?? '', formatKind(column), value], missing);
  });
  return line(['column', 'type', 'values'], missingWidth === 0 ? '' : 'missing') + rows.join('');
}

function formatHeading({ path, encodings, format, rows, columns, hasHeader }: Inspection): string {
  const parts = [
    ...encodings,
    ...(format === 'csv' ? [] : [format]),
    `${formatCount(rows)} ${rows === 1 ? 'row' : 'rows'}`,
    ...(columns === undefined
      ? []
      : [`${formatCount(columns.length)} ${columns.length === 1 ? 'column' : 'columns'}`]),
    ...(hasHeader === false ? ['no header'] : []),
  ];
  return `${path}: ${parts.join(', ')}`;
}

/** The treatment of each column, in full. */
function formatDetails(
  columns: readonly InspectedColumn[],
  delimiter: string,
  width: number,
): string {
  const separator = delimiters[delimiter] ?? `"${delimiter}"`;
  const delimiterNote = columns.length === 1 ? '' : `\nDelimiter: ${separator}.\n`;
  const list = columns.map((column) => [formatName(column), column.use] as const);
  return `${delimiterNote}\nEncoding\n${formatDefinitions(list, width)}`;
}

export function formatInspection(
  inspection: Inspection,
  { width, details }: { readonly width: number; readonly details: boolean },
): string {
  const { columns = [], delimiter = '', metadata, warnings } = inspection;
  const formatList = (texts: readonly string[]) =>
    texts.map((text) => `${wrapHanging(gap, text, width)}\n`).join('');
  const isTable = columns.length > 0;
  const recommends = `If these are user-item ratings: perpetuum train mf ${quoteForShell(inspection.path)}`;
  const otherwise = 'To choose another target: --label NAME. To override a column type: see --help';
  return [
    `${wrapText(formatHeading(inspection), width)}\n`,
    isTable ? `\n${formatColumns(columns, width)}` : '',
    formatList(metadata),
    isTable && details ? formatDetails(columns, delimiter, width) : '',
    warnings.length > 0 ? `\nTo check\n${formatList(warnings)}` : '',
    isTable ? `\n${wrapText(otherwise, width)}\n` : '',
    inspection.ratings === true ? `${wrapText(recommends, width)}\n` : '',
  ].join('');
}
