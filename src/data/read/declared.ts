// Reads a table some of whose files declare their types: Parquet, Arrow or JSON. Their values stay unchanged. dense.ts
// supplies the rest: partition columns, text files among the parts, and the numbers of JSON as training parses them.
import { assert } from '../../base/assert.ts';
import { sumBy } from '../../base/lists.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { requireRows } from '../load/files.ts';
import type { Session } from '../load/session.ts';
import type { Probes } from '../probe/shapes.ts';
import { listCodeSpellings, parseMissingCodes } from '../table/codes.ts';
import { prefixWithPath } from '../table/infer-types.ts';
import { asCsvShape } from '../table/profile.ts';
import type { DataType, ReadOptions, TableBatch, TableContents } from './contents.ts';
import { declaresTypes, readDeclaredColumns, type DeclaredBatch } from './declared-columns.ts';
import {
  castNumber,
  createDeclaredReader,
  listValueTypes,
  readDeclaredText,
  unifyValueTypes,
} from './declared-values.ts';
import { describeOrigin, readDenseTable, selectFields } from './dense.ts';

/** `isInferred`: some file does not declare it. `isParsed`: dense.ts reads it. */
type Survey = {
  readonly types: Set<DataType | 'fraction'>;
  isInferred: boolean;
  isParsed: boolean;
};

function* surveyFields(
  probes: Probes,
  files: readonly DeclaredBatch[][],
  { count, missing }: { readonly count: number; readonly missing: ReadonlySet<string> },
): Generator<undefined, Survey[]> {
  const hasText = !probes.every(declaresTypes);
  const surveys = Array.from({ length: count }, (): Survey => ({
    types: new Set(),
    isInferred: hasText,
    isParsed: hasText,
  }));
  for (const [file, batches] of files.entries()) {
    for (const { columns } of batches) {
      for (const [i, survey] of surveys.entries()) {
        for (const type of columns[i] ? listValueTypes(columns[i], missing) : [])
          survey.types.add(type);
        survey.isInferred ||= columns[i] === undefined;
        survey.isParsed ||=
          survey.isInferred || (!probes[file]!.typed && survey.types.has('fraction'));
      }
      yield;
    }
  }
  return surveys;
}

/** The same rows in both readings of a file. `first`: their position in each batch. */
type Span = {
  readonly rows: number;
  readonly declared?: DeclaredBatch & { readonly first: number };
  readonly parsed?: TableBatch & { readonly first: number };
};

const countRows = (batches: readonly { readonly rows: number }[]) =>
  sumBy(batches, ({ rows }) => rows);

/** Either list may be empty. */
function alignBatches(declared: readonly DeclaredBatch[], parsed: readonly TableBatch[]): Span[] {
  assert(
    declared.length * parsed.length === 0 || countRows(declared) === countRows(parsed),
    'both readings have all rows',
  );
  const spans: Span[] = [];
  for (let [i, j, a, b] = [0, 0, 0, 0]; i < declared.length || j < parsed.length;) {
    const [one, other] = [declared[i], parsed[j]];
    const rows = Math.min((one?.rows ?? Infinity) - a, (other?.rows ?? Infinity) - b);
    spans.push({
      rows,
      ...(one && { declared: { ...one, first: a } }),
      ...(other && { parsed: { ...other, first: b } }),
    });
    if ((a += rows) === one?.rows) [i, a] = [i + 1, 0];
    if ((b += rows) === other?.rows) [j, b] = [j + 1, 0];
  }
  return spans.filter(({ rows }) => rows > 0);
}

/** `parsedAt`: its index in the batches of dense.ts. */
type Field = {
  readonly type: DataType;
  readonly parsedAt: number | undefined;
  readonly isText: boolean;
};

function openSpan(
  { rows, declared, parsed }: Span,
  fields: readonly Field[],
  missing: ReadonlySet<string | null>,
): TableBatch {
  return {
    rows,
    openValues(field) {
      const [{ type, parsedAt, isText }, column] = [fields[field]!, declared?.columns[field]];
      if (column === undefined) {
        const readParsed = parsed!.openValues(parsedAt!);
        return (row) => castNumber(readParsed(parsed!.first + row), type);
      }
      const { first } = declared!;
      const readText = (row: number) => readDeclaredText(column, row);
      const read = isText ? readText : createDeclaredReader(column);
      return (row) =>
        missing.size > 0 && missing.has(readText(first + row))
          ? null
          : castNumber(read(first + row), type);
    },
    takeCells(field, selected, isExact) {
      const { parsedAt } = fields[field]!;
      const shift = (first: number) =>
        first === 0 ? selected : selected.map((row) => first + row);
      return parsedAt === undefined
        ? { type: 'taken', source: declared!.columns[field]!, rows: shift(declared!.first) }
        : parsed!.takeCells!(parsedAt, shift(parsed!.first), isExact);
    },
  };
}

/** @throws ERR_DATA, ERR_CONFIG, ERR_LIMIT */
export async function readDeclaredTable(
  session: Session,
  probes: Probes,
  options: ReadOptions,
): Promise<TableContents> {
  const [first] = probes;
  const { names: all, selected, strings } = selectFields(probes, options);
  const positions = [...selected].sort((a, b) => a - b);
  const names = positions.map((at) => all[at]!);
  const missing = new Set(parseMissingCodes(options.missingValues).flatMap(listCodeSpellings));
  const files = await readDeclaredColumns(session, probes, { fields: positions, options });
  const surveys = await runCooperatively(
    surveyFields(probes, files, { count: names.length, missing }),
    options.signal,
  );
  const columns = names.filter((_, i) => surveys[i]!.isParsed);
  const stringColumns = names.filter(
    (_, i) => strings.includes(positions[i]!) || surveys[i]!.types.has('string'),
  );
  const parsed =
    columns.length > 0
      ? await readDenseTable(session, probes, { ...options, columns, stringColumns })
      : undefined;
  const indices = new Map(parsed?.names.map((name, at) => [name, at]));
  const fields = surveys.map(({ types, isInferred }, i) => {
    const [parsedAt, isText] = [indices.get(names[i]!), strings.includes(positions[i]!)];
    if (isInferred) types.add(parsed!.types[parsedAt!]!);
    const convention = parsed?.conventions?.[parsedAt ?? -1];
    return {
      type: isText ? 'string' : unifyValueTypes(types),
      parsedAt,
      isText,
      convention,
    } as const;
  });
  const spans = files.flatMap((batches, file) => alignBatches(batches, parsed?.files[file] ?? []));
  requireRows(countRows(spans), first.path);
  return {
    names,
    types: fields.map(({ type }) => type),
    conventions: fields.map(({ convention }) => convention),
    batches: spans.map((span) => openSpan(span, fields, missing)),
    warnings: parsed?.warnings ?? prefixWithPath(first, asCsvShape(first).doubts),
    origin: { ...describeOrigin(first, options), isTyped: true },
  };
}
