// Reports how a file is read, before a training: format, separators, names, and the use of each column.
import { SystemError } from '../base/errors.ts';
import { formatMessage, msg, omitCells, type Message } from '../base/message.ts';
import { formatDay } from '../base/format-day.ts';
import { probeFiles, parseFiles } from './load/files.ts';
import { withSession, type LoadHost, type Session } from './load/session.ts';
import { findListedImages, loadSamplesInSession, addDefaultTextColumn } from './load-samples.ts';
import { plainRange, estimateDistinctNumbers, type ColumnStats } from './table/column-stats.ts';
import type { ColumnType } from './table/column-type.ts';
import { isConstantNumber } from './table/plan.ts';
import { inferTable, type InferredTable } from './table/infer-types.ts';
import { completeMapping } from './table/infer-schema.ts';
import { describeDropReason } from './table/reasons.ts';
import { toColumnRef, type CellFormat, type IgnoreReason } from '../engine/dataset/schema.ts';
import type { CsvShape, Format, Probes } from './probe/shapes.ts';
import type { SamplesOptions } from './load/sample-options.ts';
import { formatTruncatedList } from '../base/lists.ts';
import { requireSameColumns } from './table/find-columns.ts';
import { findRoleCandidates, hasUserAndItem } from './probe/roles.ts';
import { hasIntegers, countPresent } from './table/numbers.ts';
import { warnOfGuessedLabel } from './table/default-label.ts';
import { warnOfUnreadCells, sumTallies, type FeatureTally } from './table/warnings.ts';
import { planRows } from './table/load.ts';
import { describeSimilarLabels } from './load/classes.ts';
import { listTidyNotes } from './tidy/findings.ts';
import { mergeAnswers } from './cells/answers.ts';

export type InspectedColumn = {
  readonly name: string;
  /** Position in the file, from 0. */
  readonly index: number;
  readonly kind: string;
  readonly missing: number;
  /** For numbers: minimum, maximum and mean. */
  readonly range?: { readonly min: number; readonly max: number; readonly mean: number };
  /** For dates: the first and the last day. */
  readonly dates?: { readonly first: string; readonly last: string };
  /** For texts: the number of distinct values (absent if there are too many), and the most frequent values. */
  readonly distinct?: number;
  readonly mostFrequent?: readonly { readonly value: string; readonly count: number }[];
  /** An example cell, for a column of dates. */
  readonly sample?: string;
  readonly role: 'feature' | 'label' | 'out';
  /** Use of the column, in words. */
  readonly use: string;
};

export type Inspection = {
  readonly path: string;
  readonly format: Format;
  /** Wrappings of the file, from the outside in: `gzip`, `windows-1252`. */
  readonly encodings: readonly string[];
  readonly rows: number;
  /** The character between the cells of a table. */
  readonly delimiter?: string;
  readonly hasHeader?: boolean;
  readonly columns?: readonly InspectedColumn[];
  /** Set if the rows look like users' ratings of items. */
  readonly ratings?: true;
  /** For other formats: a description of the contents. */
  readonly metadata: readonly string[];
  /** Guesses that may be wrong, each with the option that overrides it. */
  readonly warnings: readonly string[];
};

/** `omitsCells`: the result has no cell of a dropped column, and no line of the file. */
type InspectOptions = SamplesOptions & { readonly omitsCells?: boolean | undefined };

const formatText = (text: Message, { omitsCells }: InspectOptions) =>
  formatMessage(omitsCells ? omitCells(text) : text);

const MOST_FREQUENT = 4;
const kinds: Readonly<Record<ColumnType['kind'], string>> = {
  number: 'numbers',
  date: 'dates',
  truth: 'truth values',
  category: 'categories',
  words: 'texts',
  numbers: 'several numbers',
  choices: 'choices',
  out: 'texts',
};
/** Hints on which option includes a column that was left out. */
const remedies: Partial<Readonly<Record<IgnoreReason, string>>> = {
  identifier: '; keep it with --numeric or --categorical',
  text: '; keep it with --text',
};

function describeNumberUse({ decimal, unit, times }: CellFormat): string {
  if (times !== undefined) return 'hours';
  const measured = unit === undefined ? '' : ` in ${unit}`;
  return `numeric${measured}${decimal === ',' ? ' with a decimal comma' : ''}`;
}

function describeUse(column: ColumnStats, inferred: ColumnType): Message {
  const marks = isConstantNumber(column, inferred) ? ', with an indicator column' : '';
  const filled = column.missing > 0 ? `, missing values imputed with the mean${marks}` : '';
  switch (inferred.kind) {
    case 'number':
      return `${describeNumberUse(inferred.form)}${filled}`;
    case 'date':
      return `days since 1970${filled}`;
    case 'truth':
      return `1 or 0${filled}`;
    case 'words':
      return inferred.separator === undefined ? 'bag of words' : 'tags, one feature each';
    case 'numbers':
      return `${inferred.count} numbers per cell, one feature each`;
    case 'choices':
      return `multi-valued, one feature per value: ${inferred.choices.slice(0, MOST_FREQUENT).join(', ')}`;
    case 'category': {
      const count = (inferred.categories ?? []).length + (column.missing > 0 ? 1 : 0);
      return `one-hot, ${count} features${column.missing > 0 ? ', one for missing values' : ''}`;
    }
    case 'out':
      return msg`dropped: ${describeDropReason(column, inferred.why)}${remedies[inferred.why] ?? ''}`;
  }
}

function inspectColumn(
  column: ColumnStats,
  inferred: ColumnType,
  {
    isLabel,
    totalRows,
    tally,
    options,
  }: {
    isLabel: boolean;
    totalRows: number;
    tally: FeatureTally | undefined;
    options: InspectOptions;
  },
): InspectedColumn {
  const { name, at, rows, numbers, texts, many, odd } = column;
  const isDate = inferred.kind === 'date';
  const isNumber = inferred.kind === 'number' || (!isDate && numbers > 0 && texts.size === 0);
  const missing = tally === undefined ? column.missing : totalRows - tally.count;
  const { least, largest, sum } = tally ?? plainRange(column);
  const mean = sum / (tally?.count ?? numbers);
  const byFrequency = [...texts].sort((a, b) => b[1] - a[1] || (a[0] < b[0] ? -1 : 1));
  const kind = inferred.kind === 'out' && isNumber ? 'numbers' : kinds[inferred.kind];
  const isOmitted = options.omitsCells === true && !isLabel && inferred.kind === 'out';
  const showTexts = !isNumber && !isDate && texts.size > 0;
  return {
    name,
    index: at,
    missing,
    kind: missing === rows ? 'empty' : kind,
    ...(isNumber && !isOmitted && { range: { min: least, max: largest, mean } }),
    ...(showTexts && {
      ...(!many && { distinct: column.distinct ?? texts.size }),
      mostFrequent: byFrequency
        .slice(0, isOmitted ? 0 : MOST_FREQUENT)
        .map(([value, count]) => ({ value, count })),
    }),
    ...(isDate && tally && { dates: { first: formatDay(least), last: formatDay(largest) } }),
    ...(isDate && odd !== undefined && { sample: odd.text.split(/[",;\t|]/)[0] || odd.text }),
    role: isLabel ? 'label' : inferred.kind === 'out' ? 'out' : 'feature',
    use: isLabel
      ? 'the target; override with --label'
      : formatText(describeUse(column, inferred), options),
  };
}

/**
 * Limits for detecting ratings: maximum columns of a table with a header, maximum distinct rating values, and minimum
 * rows of a table without a header.
 */
const columnsMax = 5;
const levelsMax = 21;
const rowsMin = 100;
/** Seconds from 1970 to 1990. */
const firstTime = 631_152_000;

const isIntegerColumn = (column: ColumnStats): boolean =>
  column.numbers === countPresent(column) && column.missing === 0 && hasIntegers(column);

/** True if a column looks like ids: integers from 0 or 1, with many distinct values that repeat across rows. */
function isIdColumn(column: ColumnStats): boolean {
  const { least, largest } = plainRange(column);
  const isWide = estimateDistinctNumbers(column) > levelsMax && largest > levelsMax;
  return isIntegerColumn(column) && (least === 0 || least === 1) && isWide && largest < column.rows;
}

/**
 * True if a table looks like ratings, from which ordinary models learn little. With a header, the column names decide.
 * Without one, the columns must fit the usual order: user, item, rating, time.
 */
function looksLikeRatings(columns: readonly ColumnStats[], isNamed: boolean): boolean {
  if (isNamed) {
    const names = columns.map(({ heading }) => heading);
    const isRated = findRoleCandidates('rating', names).best.length > 0;
    return columns.length <= columnsMax && hasUserAndItem(names) && isRated;
  }
  const [user, item, rating, time, ...others] = columns;
  if (user === undefined || item === undefined || rating === undefined) return false;
  const isScale = rating.numbers === rating.rows && estimateDistinctNumbers(rating) <= levelsMax;
  const isTimed =
    time === undefined || (isIntegerColumn(time) && plainRange(time).least >= firstTime);
  const fitsLayout = others.length === 0 && user.rows >= rowsMin && isScale && isTimed;
  return fitsLayout && isIdColumn(user) && isIdColumn(item);
}

/** Reads the columns of numbers and dates as a training reads them; dates are days since 1970. */
async function measureColumns(
  session: Session,
  probes: Probes,
  { columns, judged: types, locale, codes }: InferredTable,
) {
  const numeric = columns.flatMap((column) => {
    const inferred = types.get(column.at);
    if (inferred?.kind !== 'number' && inferred?.kind !== 'date') return [];
    return [{ kind: inferred.kind, ...toColumnRef(column), form: inferred.form }];
  });
  const features = numeric.map((feature, to) => ({
    feature: { ...feature, to },
    field: feature.at,
  }));
  const mapping = completeMapping(columns, {
    features,
    locale,
    codes,
  });
  if (numeric.length === 0) return { rows: columns[0]?.rows ?? 0, cells: [] };
  const stride = Math.ceil(numeric.length / 4) * 4;
  const form = { columns: numeric.length, stride, labelled: false, gaps: 'fill' } as const;
  const plans = await planRows(session, probes, mapping, form);
  const measured = plans.map((plan) => ({ ...plan, measured: true as const }));
  const parsed = await parseFiles(session, measured, 'shared');
  return {
    rows: parsed.rows,
    skipped: parsed.rowCounts.skipped,
    cells: await sumTallies(session, parsed, { fields: columns.length, mapping }),
  };
}

/** Inspects a table: the use of each column. */
async function inspectTable(session: Session, probes: Probes, options: InspectOptions) {
  requireSameColumns(probes);
  const [probe] = probes;
  const shape = probe.shape as CsvShape;
  const examined = await inferTable(
    session,
    probes,
    { ...options, isInspection: true },
    () => true,
  );
  const { columns, label, targets, judged: types, doubts } = examined;
  const { rows, cells, skipped } = await measureColumns(session, probes, examined);
  const measured = new Map(cells.map((stats) => [stats.feature.at, stats]));
  const isGuessed = options.label === undefined || options.label === 'last';
  const hasLaterColumn = columns.some(
    ({ at, missing, rows }) => at > (label?.at ?? 0) && missing < rows,
  );
  const notLast = hasLaterColumn && { notLast: true as const };
  const labelWarning =
    label && warnOfGuessedLabel(probe, { name: label.name, isGuessed, ...notLast });
  const similarWarning =
    label && !label.many && options.table?.ignoreCase === undefined
      ? describeSimilarLabels(mergeAnswers([...label.texts.keys()]))
      : undefined;
  return {
    rows,
    hasHeader: shape.hasHeader,
    ...(looksLikeRatings(columns, shape.hasHeader) && { ratings: true as const }),
    metadata: [],
    warnings: [
      ...(labelWarning ?? []),
      ...doubts,
      ...listTidyNotes(probes, skipped),
      ...warnOfUnreadCells(cells, {}),
      ...(similarWarning === undefined ? [] : [similarWarning]),
    ].map((text) => formatText(text, options)),
    delimiter: String.fromCharCode(shape.delimiter),
    columns: columns.map((column) => {
      const inferred = types.get(column.at) ?? { kind: 'out', why: 'asked' };
      const isLabel = column.at === label?.at || targets.includes(column.at);
      return inspectColumn(column, inferred, {
        isLabel,
        totalRows: rows,
        tally: measured.get(column.at),
        options,
      });
    }),
  };
}

/** Inspects any other format. */
async function inspectSamples(session: Session, path: string, options: InspectOptions) {
  const samples = await loadSamplesInSession(session, [path], options);
  const { rows, columns, nonzeros, classes, base, image } = samples;
  const classList = formatTruncatedList(classes, 8);
  const sizes = [
    `${columns} columns, the first is number ${base}`,
    `${nonzeros} entries, ${(nonzeros / rows).toFixed(1)} a row`,
  ];
  const metadata = [
    ...(image ? [] : sizes),
    `${classes.length} labels: ${classList}`,
    ...(samples.notes ?? []).map((text) => formatText(text, options)),
  ];
  return { rows, metadata, warnings: samples.warnings.map((text) => formatText(text, options)) };
}

/** Reports how `loadSamples` would read a file. @throws ERR_DATA, ERR_CONFIG as loading does. */
export function inspectFile(
  path: string,
  options: InspectOptions,
  host: LoadHost,
): Promise<Inspection> {
  const { format: requested, delimiter, header } = options;
  return withSession(host, options, async (session) => {
    const request = { purpose: 'samples', format: requested, delimiter, header } as const;
    const probes = await probeFiles(session, [path], request);
    const [probe] = probes;
    if (probe.format === 'idx' || probe.format === 'mtx') {
      const rule = `${path} is ${probe.format}: data and labels are in two files`;
      throw new SystemError('ERR_DATA', `${rule}; perpetuum train reads them together`);
    }
    const named = probe.format === 'csv' && (await findListedImages(session, [path], options));
    const format = named ? 'images' : probe.format;
    // Inspecting an image needs no class.
    const unlabelled = probe.format === 'images' && { labels: 'none' as const };
    const details =
      format === 'csv'
        ? await inspectTable(session, probes, addDefaultTextColumn(options, probe))
        : await inspectSamples(session, path, { ...options, ...unlabelled });
    return { path, format, encodings: [...session.texts.of(path).was], ...details };
  });
}
