// Loads CSV files: tables of plain numbers in one pass, all other tables after a full examination (load.ts).
import { toFault } from '../../base/errors.ts';
import type { Session } from '../load/session.ts';
import { requireStorage } from '../load/text-samples.ts';
import { lacksLabel } from '../missing.ts';
import { isMoment, isNumber } from '../probe/cells.ts';
import type { CsvShape, Probe, Probes } from '../probe/shapes.ts';
import { findColumn, namedColumns, requireSameColumns } from './find-columns.ts';
import { areParts } from './judge.ts';
import { hasOddLast } from './odd-rows.ts';
import { loadTable, SCHEMA_COLUMNS } from './load.ts';
import { matchSchema } from './match.ts';
import { isMeasureName, isPlaceName, isPlainName, isYearName } from './names.ts';
import { placeOf, type Schema } from './schema.ts';
import type { Studied } from './study.ts';
import { fieldsOf } from './targets.ts';
import type { LoadedSamples, SamplesFacts, SamplesOptions } from '../load/sample-options.ts';
import { errorAt } from '../parse/codes.ts';
import { upTo } from '../lists.ts';
import { labelChoice, labelDoubt } from './default-label.ts';
import { shapeOf } from './profile.ts';

/** True if the last column may not be the one to predict: then the full examination chooses the label. */
function isOpenLabel(
  { headings, fields, hasHeader, rising = [] }: CsvShape,
  at: number,
  { label = 'last', labels, like, rowColumns }: SamplesOptions,
): boolean {
  if (label !== 'last' || labels === 'none' || like !== undefined || !hasHeader) return false;
  if (fields > SCHEMA_COLUMNS) return false;
  const name = headings[at] ?? '';
  if (rowColumns !== undefined || !isPlainName(name)) return true;
  if (isYearName(name) || isPlaceName(name)) return true;
  return rising.includes(at) && !isMeasureName(name);
}

/** The label column if the first lines show plain numbers in all other columns, −1 without a label; else undefined. */
function plainLabel(probe: Probe, options: SamplesOptions): number | undefined {
  const { label = 'last', labels, like, table = {} } = options;
  const shape = probe.shape as CsvShape;
  const { names, headings, fields, hasHeader, comment, texts, rising = [], doubts, totals } = shape;
  if (like === undefined && shape.unclear) return undefined;
  if (options.group !== undefined || totals !== undefined) return undefined;
  if (Object.keys(table).length > 0 || comment !== 0 || doubts.length > 0 || fields < 2)
    return undefined;
  const schema = like?.schema;
  const hasNone = labels === 'none' && like === undefined;
  // A label column that is named but not used must be dropped, which needs the full examination.
  if (hasNone && label !== 'last') return undefined;
  const columns = namedColumns(shape);
  if (like === undefined && fieldsOf(columns, options).length > 0) return undefined;
  if (like?.schema?.targets !== undefined) return undefined;
  let at = label === 'last' ? fields - 1 : findColumn(columns, label, 'label');
  if (schema?.missingValues !== undefined) return undefined;
  if (schema !== undefined) {
    const matched = matchSchema(probe, schema);
    if (matched.doubts.length > 0) return undefined;
    if (label === 'last') at = matched.label;
    const order = matched.fields.every((field, i) => field === (at >= 0 && i >= at ? i + 1 : i));
    const numbers = schema.features.every(
      (feature) =>
        feature.kind === 'number' &&
        feature.part === undefined &&
        feature.missing === undefined &&
        // With a decimal comma, 1.234 means 1234.
        feature.form?.decimal !== ',',
    );
    if (!order || !numbers || fields !== schema.features.length + (at >= 0 ? 1 : 0))
      return undefined;
  } else if (hasNone) at = -1;
  if (isOpenLabel(shape, at, options)) return undefined;
  if (texts.some((field) => field !== at)) return undefined;
  if (schema !== undefined) return at;
  // The full examination decides whether an ascending column is a row index.
  if (rising.some((field) => field !== at && !isMeasureName(headings[field] ?? '')))
    return undefined;
  const plain = !hasHeader || names.every((name, field) => field === at || isPlainName(name));
  return plain ? at : undefined;
}

/** The columns of a table of plain numbers. `label`: the column of the label; −1: none. */
function plainColumns(probe: Probe, label: number, options: SamplesOptions): Studied {
  const { like, labels = 'class', coded = false } = options;
  const { hasHeader, fields } = shapeOf(probe);
  const columns = namedColumns(shapeOf(probe));
  const placeAt = (at: number) => placeOf(columns[at]!);
  const positions = upTo(fields).filter((at) => at !== label);
  const own = positions.slice(0, like?.columns);
  const schema: Schema = like?.schema ?? {
    named: hasHeader,
    fields,
    leftOut: [],
    decimal: '.',
    dayFirst: true,
    label: label < 0 ? null : placeAt(label),
    features: own.map((at, to) => {
      const mean = coded === false && { mean: 0 };
      return { kind: 'number', ...placeAt(at), to, ...mean, form: { decimal: '.' } };
    }),
  };
  const isLabelled = label >= 0 && labels !== 'none';
  const placing = {
    features: schema.features.map((feature, i) => ({ feature, field: own[i]! })),
    label: isLabelled ? { at: label, kind: labels, form: {}, everyText: false } : undefined,
    habits: schema,
    texts: new Map(),
    codes: [],
  };
  const more = positions.length - own.length;
  const doubts = [`${more} columns beyond the training data's ${own.length} were left out`];
  return { schema, placing, notes: [], doubts: more > 0 ? doubts : [], plain: { label } };
}

/** The columns for a model without a schema, by position. @throws ERR_DATA for a file with too few columns */
function columnsByPlace(
  probe: Probe,
  { columns }: Pick<SamplesFacts, 'columns'>,
  options: SamplesOptions,
): Studied {
  const { label = 'last' } = options;
  requireStorage(probe.path, false, options);
  const shape = probe.shape as CsvShape;
  const last = shape.fields === columns ? -1 : shape.fields - 1;
  const at = label === 'last' ? last : findColumn(namedColumns(shape), label, 'label');
  const features = shape.fields - (at < 0 ? 0 : 1);
  if (features >= columns) return plainColumns(probe, at, options);
  const rule = `the training data has ${columns} feature columns`;
  const found = `${features} feature columns`;
  throw errorAt(probe.path, probe.dataLine, 1, rule, found);
}

/**
 * True if the classes look wrong: free texts, dates, split names, or a single class. Another column may then be the
 * label.
 */
function areOddClasses({ classes, rows }: LoadedSamples): boolean {
  if (isMoment(classes[0] ?? '') || areParts(classes)) return true;
  return classes.length === 1 || (classes.length > rows / 2 && !classes.every(isNumber));
}

/** True if the full examination may find rows to drop (totals, missing labels), or a better label column. */
async function needsCloserLook(
  session: Session,
  samples: LoadedSamples,
  { like, compared = false }: SamplesOptions,
): Promise<boolean> {
  if (like !== undefined && !compared) return false;
  if (samples.labels === 'number') return hasOddLast(session, samples);
  return like === undefined && (samples.classes.some(lacksLabel) || areOddClasses(samples));
}

const withoutSchema = ({ schema: _, ...samples }: LoadedSamples): LoadedSamples => samples;

/** A table of plain numbers, in one pass; undefined if it needs the full examination. */
async function loadPlain(session: Session, probes: Probes, given: SamplesOptions) {
  const [first] = probes;
  const label = plainLabel(first, given);
  if (label === undefined) return undefined;
  const { measured = [] } = shapeOf(first);
  const isNumber =
    given.kindOf !== undefined && given.like === undefined && measured.includes(label);
  const options = isNumber ? { ...given, labels: 'number' as const } : given;
  const mark = session.arena.mark();
  try {
    const samples = await loadTable(session, probes, options, plainColumns(first, label, options));
    if (samples.columns > SCHEMA_COLUMNS) return withoutSchema(samples);
    if (!(await needsCloserLook(session, samples, options))) return samples;
  } catch (error) {
    // A cell further down is not a plain number, or the file is wrong: the full examination tells which.
    if (toFault(error).code !== 'ERR_DATA') throw error;
  }
  return void session.arena.release(mark);
}

export async function loadCsv(
  session: Session,
  probes: Probes,
  options: SamplesOptions,
): Promise<LoadedSamples> {
  const [first] = probes;
  const { like } = options;
  requireSameColumns(probes);
  if (like !== undefined && like.schema === undefined) {
    return withoutSchema(
      await loadTable(session, probes, options, columnsByPlace(first, like, options)),
    );
  }
  const samples =
    (await loadPlain(session, probes, options)) ?? (await loadTable(session, probes, options));
  const label = labelChoice(first, samples, options);
  const warnings = [...labelDoubt(first, label), ...samples.warnings];
  return { ...samples, ...(label !== undefined && { label }), warnings };
}
