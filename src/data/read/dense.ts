// Reads a table into memory in two passes: the profile of training decides the types, and parse/copy.ts keeps the cells.
import { sumBy, upTo } from '../../base/lists.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { readColumnCell } from '../columns/cells.ts';
import { unpackBatch } from '../columns/pack.ts';
import type { TableOrigin } from '../columns/store.ts';
import { takeRows, type SimpleColumn } from '../columns/transform.ts';
import { fetchSchema } from '../copy/typed-files.ts';
import { parseFiles } from '../load/files.ts';
import type { Session } from '../load/session.ts';
import { fieldNeed } from '../parse/needs.ts';
import { countTextBytes, type CsvShape, type Probe, type Probes } from '../probe/shapes.ts';
import { listCodeSpellings, parseMissingCodes } from '../table/codes.ts';
import { estimateDistinctNumbers, type ColumnStats } from '../table/column-stats.ts';
import { requireSameColumns } from '../table/find-columns.ts';
import { DEFAULT_MAX_CATEGORIES } from '../table/infer-column.ts';
import { prefixWithPath } from '../table/infer-types.ts';
import { dropRepeatedHeaders, type TableProfile } from '../tidy/repeated-headers.ts';
import { inferLocale, warnOfThousands } from '../table/numbers.ts';
import { asCsvShape, createTablePlans, profileTable } from '../table/profile.ts';
import {
  checkTableSize,
  findFields,
  type ReadOptions,
  type TableBatch,
  type TableContents,
} from './contents.ts';
import {
  createValueReader,
  exceedsSafeIntegers,
  inferValueType,
  verbatimType,
  widenIntegers,
  type ValueType,
} from './value-types.ts';
import { listTidyNotes } from '../tidy/findings.ts';

type Batch = { readonly rows: number; readonly columns: readonly SimpleColumn[] };

/** Columns without a name are named as in pandas. The first keeps its empty name, which marks a row index. */
const nameFields = ({ fields, names, hasHeader }: CsvShape) =>
  upTo(fields).map((at) =>
    hasHeader ? names[at] || (at === 0 ? '' : `Unnamed: ${at}`) : String(at),
  );

/** The columns that a Parquet or Arrow file declares as strings. */
async function listDeclaredStrings({ files }: Session, { path, typed }: Probe): Promise<string[]> {
  const schema = typed && (await fetchSchema(path, files.remote));
  return schema?.fields.flatMap(({ name, type }) => (type.kind === 'string' ? [name] : [])) ?? [];
}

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

/** Removes repeated headers. `markers`: the texts that mark them, for each column of the batch. */
function dropMarkedRows(batch: Batch, markers: readonly (readonly unknown[] | undefined)[]): Batch {
  if (!markers.some(Boolean)) return batch;
  const isData = (row: number) =>
    !markers.some((texts, i) => texts?.includes(readColumnCell(batch.columns[i]!, row)));
  const rows = Int32Array.from(upTo(batch.rows).filter(isData));
  if (rows.length === batch.rows) return batch;
  return { rows: rows.length, columns: batch.columns.map((column) => takeRows(column, rows)) };
}

function* openBatches(
  packed: readonly SharedArrayBuffer[],
  fields: readonly { readonly stats: ColumnStats; readonly type: ValueType }[],
  { noRows, codes }: Pick<TableProfile, 'noRows'> & { readonly codes: readonly string[] },
): Generator<undefined, Pick<TableContents, 'types' | 'batches'>> {
  const markers = fields.map(({ stats }) => noRows.get(stats.at));
  const batches: Batch[] = [];
  for (const bytes of packed) {
    batches.push(dropMarkedRows(unpackBatch(bytes) as Batch, markers));
    yield;
  }
  const types: ValueType[] = [];
  for (const [i, { type, stats }] of fields.entries())
    types.push(
      yield* widenIntegers(
        type,
        stats,
        batches.map(({ columns }) => columns[i]!),
      ),
    );
  const missing = new Set(codes.flatMap(listCodeSpellings));
  const open = ({ rows, columns }: Batch): TableBatch => ({
    rows,
    openValues: (field) => createValueReader(columns[field]!, types[field]!, missing),
    takeCells: (field, selected) => takeRows(columns[field]!, selected),
  });
  return { types: types.map(({ name }) => name), batches: batches.map(open) };
}

function describeOrigin(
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

const estimateColumnBytes = ({ rows, many, dated, textBytes }: ColumnStats) =>
  8 * rows + (many || dated ? textBytes : 0);

/** @throws ERR_DATA, ERR_CONFIG, ERR_LIMIT */
export async function readDenseTable(
  session: Session,
  probes: Probes,
  options: ReadOptions,
): Promise<TableContents> {
  requireSameColumns(probes);
  const [first] = probes;
  const shape = asCsvShape(first);
  const names = nameFields(shape);
  const selected = new Set(findFields(names, options.columns ?? names, 'columns'));
  const strings = findFields(names, options.stringColumns ?? [], 'stringColumns');
  const declared = await listDeclaredStrings(session, first);
  if (options.columns === undefined)
    checkTableSize(first.path, sumBy(probes, countTextBytes) / TEXT_PER_TABLE_BYTE, options);
  const codes = parseMissingCodes(options.missingValues);
  // In text, the other columns are evidence of the locale.
  const skipped = first.typed ? upTo(shape.fields).filter((at) => !selected.has(at)) : [];
  const profiling = { asTexts: [], skipped, distinctMax: DEFAULT_MAX_CATEGORIES + 1, codes };
  const { columns, noRows } = dropRepeatedHeaders(
    probes,
    await profileTable(session, probes, profiling),
  );
  const locale = inferLocale(columns, options, shape);
  const fields = columns
    .filter(({ at }) => selected.has(at) || noRows.has(at))
    .map((stats) => {
      const isVerbatim = strings.includes(stats.at) || declared.includes(stats.name);
      return { stats, type: isVerbatim ? verbatimType : inferValueType(stats, locale, options) };
    });
  checkTableSize(
    first.path,
    sumBy(fields, ({ stats }) => estimateColumnBytes(stats)),
    options,
  );
  const { used, numbers, dates, spelled } = fieldNeed;
  const isConverted = session.texts.of(first.path).table !== undefined;
  const needs = new Uint8Array(shape.fields);
  for (const { stats, type } of fields)
    needs[stats.at] =
      used | numbers | (isStoredAsNumbers(stats, type, isConverted) ? 0 : dates | spelled);
  const plans = createTablePlans(probes, (form) => ({ kind: 'copy', needs, codes: [], ...form }));
  const { results, rowCounts } = await parseFiles(session, plans);
  const packed = results.flat().flatMap(({ batches = [] }) => batches);
  const commas = fields.flatMap(({ stats, type: { decimal } }) =>
    decimal === ',' && !options.decimal
      ? [[stats.at, { kind: 'number', form: { decimal } }] as const]
      : [],
  );
  const guesses = [
    ...fields.flatMap(({ type }) => type.warnings ?? []),
    ...warnOfThousands(columns, new Map(commas)),
  ];
  return {
    ...(await runCooperatively(openBatches(packed, fields, { noRows, codes }), options.signal)),
    names: fields.map(({ stats }) => names[stats.at]!),
    // Only training has a use for the warning about a row index.
    warnings: [
      ...listTidyNotes(probes, { repeatedHeader: noRows.size, ...rowCounts.skipped }),
      ...prefixWithPath(first, [
        ...shape.doubts,
        ...guesses.filter((text) => !text.includes('--drop')),
      ]),
    ],
    origin: describeOrigin(first, options),
  };
}
