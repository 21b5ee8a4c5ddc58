// Reads a table of text into memory in two passes: the profile of training decides the types, and parse/copy.ts keeps the cells.
import { sumBy, upTo } from '../../base/lists.ts';
import { limits } from '../../base/limits.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { listOptions } from '../../base/message.ts';
import type { NumberColumn } from '../columns/batch.ts';
import { unpackBatch } from '../columns/pack.ts';
import type { TableOrigin } from '../columns/store.ts';
import { takeRows, type SimpleColumn } from '../columns/transform.ts';
import { parseFiles } from '../load/files.ts';
import type { Session } from '../load/session.ts';
import { fieldNeed } from '../parse/needs.ts';
import { countTextBytes, type CsvShape, type Probe, type Probes } from '../probe/shapes.ts';
import { listCodeSpellings, parseMissingCodes } from '../table/codes.ts';
import { estimateDistinctNumbers, type ColumnStats } from '../table/column-stats.ts';
import { requireSameColumns } from '../table/find-columns.ts';
import { DEFAULT_MAX_CATEGORIES } from '../table/infer-column.ts';
import { prefixWithPath } from '../table/infer-types.ts';
import { asCsvShape, createTablePlans, profileTable } from '../table/profile.ts';
import { inferFileLocale } from './ambiguity.ts';
import {
  checkTableSize,
  findFields,
  type ReadOptions,
  type TableBatch,
  type TableContents,
} from './contents.ts';
import {
  addUlps,
  createValueReader,
  exceedsSafeIntegers,
  inferValueType,
  verbatimType,
  refineNumberType,
  type ValueType,
} from './value-types.ts';
import { listTidyNotes } from '../tidy/findings.ts';

type Batch = { readonly rows: number; readonly columns: readonly SimpleColumn[] };

/** Columns without a name are named as in pandas. The first keeps its empty name, which marks a row index. */
export const listFieldNames = ({ fields, names, hasHeader }: CsvShape) =>
  upTo(fields).map((at) =>
    hasHeader ? names[at] || (at === 0 ? '' : `Unnamed: ${at}`) : String(at),
  );

/** With fewer distinct values, numbers may be classes or categories, and a dictionary of their texts is small. */
const MANY_NUMBERS = 200;

/**
 * True if the spelling of a column's numbers does not matter, as it does in 007, or in 1.234 for 1234.
 * `isConverted`: the text was written from typed values, as of JSON or a workbook.
 */
function isStoredAsNumbers(column: ColumnStats, type: ValueType, isConverted: boolean): boolean {
  if (
    type.name !== 'number' ||
    type.decimal === ',' ||
    column.codes > 0 ||
    exceedsSafeIntegers(column)
  )
    return false;
  const isAmbiguous = column.fractions === 0 && column.grouped.largest !== -Infinity;
  return isConverted || (!isAmbiguous && estimateDistinctNumbers(column) >= MANY_NUMBERS);
}

function* openBatches(
  packed: readonly (readonly SharedArrayBuffer[])[],
  fields: readonly { readonly stats: ColumnStats; readonly type: ValueType }[],
  {
    codes,
    options,
  }: {
    readonly codes: readonly string[];
    readonly options: ReadOptions;
  },
): Generator<undefined, { types: ValueType[]; files: TableBatch[][] }> {
  const batches: Batch[] = [];
  for (const bytes of packed.flat()) {
    batches.push(unpackBatch(bytes) as Batch);
    yield;
  }
  const types: ValueType[] = [];
  for (const [i, field] of fields.entries()) {
    const parts = batches.map(({ columns }) => columns[i]!);
    types.push(yield* refineNumberType(field, parts, options));
  }
  const missing = new Set(codes.flatMap(listCodeSpellings));
  const open = ({ rows, columns }: Batch): TableBatch => ({
    rows,
    openValues: (field) =>
      createValueReader(columns[field]!, types[field]!, {
        missing,
        ulps: (columns[fields.length + field] as NumberColumn).values,
      }),
    takeCells(field, selected, isExact) {
      const ulps = (columns[fields.length + field] as NumberColumn).values;
      if (!isExact || ulps.length === 0)
        return { type: 'taken', source: columns[field]!, rows: selected };
      const column = takeRows(columns[field]!, selected);
      const numbers = column.type === 'strings' ? column.numbers : column.values;
      selected.forEach((row, i) => (numbers![i] = addUlps(numbers![i]!, ulps[row])));
      return column;
    },
  });
  return { types, files: packed.map(({ length }) => batches.splice(0, length).map(open)) };
}

export function describeOrigin(
  probe: Probe,
  { decimal, dayFirst, missingValues }: ReadOptions,
): TableOrigin {
  const { delimiter, doubts, unclear } = asCsvShape(probe);
  return {
    shape: {
      delimiter,
      doubts: [...(probe.tidying?.notes ?? []), ...doubts],
      ...(unclear && { unclear }),
    },
    isTexts: probe.isTexts === true,
    options: {
      ...(decimal && { decimal }),
      ...(dayFirst !== undefined && { dayFirst }),
      ...(missingValues && { missingValues: [...missingValues] }),
    },
  };
}

/** Text that is this many times the limit is refused without a pass over it. */
const TEXT_PER_TABLE_BYTE = 4;

/** Making a column of a batch costs about as much as parsing this much text, so a task of a wide table reads several chunks. */
const TASK_BYTES_PER_COLUMN = 2048;

const estimateColumnBytes = ({ rows, many, dated, textBytes }: ColumnStats) =>
  8 * rows + (many || dated ? textBytes : 0);

/** The names of all fields, and the positions of those that the options name. @throws ERR_DATA, ERR_CONFIG, ERR_LIMIT */
export function selectFields(probes: Probes, options: ReadOptions) {
  requireSameColumns(probes);
  const names = listFieldNames(asCsvShape(probes[0]));
  const selected = new Set(findFields(names, options.columns ?? names, 'columns'));
  const strings = findFields(names, options.stringColumns ?? [], 'stringColumns');
  if (options.columns === undefined)
    checkTableSize(probes[0].path, sumBy(probes, countTextBytes) / TEXT_PER_TABLE_BYTE, options);
  return { names, selected, strings };
}

/** `files`: the batches by file. @throws ERR_DATA, ERR_CONFIG, ERR_LIMIT */
export async function readDenseTable(
  session: Session,
  probes: Probes,
  options: ReadOptions,
): Promise<TableContents & { readonly files: readonly (readonly TableBatch[])[] }> {
  const [first] = probes;
  const shape = asCsvShape(first);
  const { names, selected, strings } = selectFields(probes, options);
  const codes = parseMissingCodes(options.missingValues);
  // In text, the other columns are evidence of the locale.
  const skipped = first.typed ? upTo(shape.fields).filter((at) => !selected.has(at)) : [];
  const profiling = { asTexts: [], skipped, distinctMax: DEFAULT_MAX_CATEGORIES + 1, codes };
  const columns = await profileTable(session, probes, profiling);
  const locale = inferFileLocale(columns, options, shape);
  const fields = columns
    .filter(({ at }) => selected.has(at))
    .map((stats) => {
      const isVerbatim = strings.includes(stats.at);
      return { stats, type: isVerbatim ? verbatimType : inferValueType(stats, locale, options) };
    });
  checkTableSize(
    first.path,
    sumBy(fields, ({ stats }) => estimateColumnBytes(stats)),
    options,
  );
  const { used, numbers, dates, spelled, exact } = fieldNeed;
  const isConverted = session.texts.of(first.path).table !== undefined;
  const needs = new Uint8Array(shape.fields);
  for (const { stats, type } of fields)
    needs[stats.at] =
      used | numbers | (isStoredAsNumbers(stats, type, isConverted) ? exact : dates | spelled);
  const plans = createTablePlans(probes, (form) => ({ kind: 'copy', needs, codes: [], ...form }));
  const together = Math.ceil((fields.length * TASK_BYTES_PER_COLUMN) / limits.chunkBytes);
  const { files: parsed, rowCounts } = await parseFiles(
    session,
    plans.map(({ probe, rules }) => ({ probe, rules, together })),
  );
  const packed = parsed.map(({ results }) => results.flatMap(({ batches = [] }) => batches));
  const { types, files } = await runCooperatively(
    openBatches(packed, fields, { codes, options }),
    options.signal,
  );
  const guesses = types.flatMap(({ warnings = [] }) => warnings);
  return {
    files,
    batches: files.flat(),
    types: types.map(({ name }) => name),
    conventions: types.map(({ convention }) => convention),
    names: fields.map(({ stats }) => names[stats.at]!),
    // Only training has a use for the warning about a row index.
    warnings: [
      ...listTidyNotes(probes, rowCounts.skipped),
      ...prefixWithPath(first, [
        ...shape.doubts,
        ...guesses.filter((text) => !listOptions(text).includes('drop')),
      ]),
    ],
    origin: describeOrigin(first, options),
  };
}
