// Loads CSV files: tables of plain numbers in one pass (plain.ts), all other tables after a full examination (load.ts).
import { toFault } from '../../base/errors.ts';
import { omitUndefined } from '../../base/optional-fields.ts';
import type { ColumnRef } from '../../engine/dataset/schema.ts';
import type { LoadedSamples, SamplesOptions } from '../load/sample-options.ts';
import { gatherShards, type Session } from '../load/session.ts';
import { isMissingLabel } from '../missing.ts';
import { isDateOrTime, isNumber } from '../probe/cells.ts';
import type { Probes } from '../probe/shapes.ts';
import { describeLabelChoice, warnOfGuessedLabel } from './default-label.ts';
import { requireSameColumns } from './find-columns.ts';
import { areSplitNames } from './infer-column.ts';
import { omitAbsentColumns } from './late-columns.ts';
import { loadTable, SCHEMA_COLUMNS } from './load.ts';
import type { SampleBlock, Samples } from '../../engine/dataset/dataset.ts';
import { readBlockLabels } from '../exact-labels.ts';
import { mapColumnsByPosition, inferPlainSchema, findPlainFields } from './plain.ts';
import { profileTable, asCsvShape, markGroupColumn } from './profile.ts';
import { mayBeFar, type OffsetRules } from '../offsets/fit.ts';
import { findFarRange, hasRoundedColumn } from './offsets.ts';
import { markUnusedColumns } from '#node/data/table/unused-columns';
import { narrowTemplate } from './template.ts';

/**
 * True if the classes look wrong: free texts, dates, split names, or a single class. Another column may then be the
 * label.
 */
function hasSuspiciousClasses({ classes, rows }: LoadedSamples): boolean {
  if (isDateOrTime(classes[0] ?? '') || areSplitNames(classes)) return true;
  return classes.length === 1 || (classes.length > rows / 2 && !classes.every(isNumber));
}

async function hasConstantLabel(session: Session, data: Samples): Promise<boolean> {
  const read = (block: SampleBlock) => readBlockLabels(session.arena, data, block);
  const blocks = data.blocks.filter(({ rows }) => rows > 0);
  const first = blocks[0] ? read(blocks[0])[0]! : null;
  const isConstant = blocks.every((block) => read(block).every((value) => value === first));
  const hosts = (await gatherShards(session, { first, isConstant })).filter(
    (host) => host.first !== null,
  );
  return hosts.every((host) => host.isConstant && host.first === hosts[0]!.first);
}

/** True if the full examination may find rows without a label, or a better label column. */
async function needsFullScan(
  session: Session,
  samples: LoadedSamples,
  { like, compared = false }: SamplesOptions,
): Promise<boolean> {
  if (like !== undefined && !compared) return false;
  if (samples.labels === 'number') return hasConstantLabel(session, samples);
  return (
    like === undefined && (samples.classes.some(isMissingLabel) || hasSuspiciousClasses(samples))
  );
}

const withoutSchema = ({ schema: _, ...samples }: LoadedSamples): LoadedSamples => samples;

/** True if a feature of a training set needs an offset. The cells are examined only if the first rows suggest it. */
async function hasFarColumn(
  session: Session,
  probes: Probes,
  label: number,
  rules: OffsetRules,
): Promise<boolean> {
  const shape = asCsvShape(probes[0]);
  if (!shape.narrow?.some((range) => range.field !== label && mayBeFar(range))) return false;
  const columns = await profileTable(session, probes, { asTexts: [], distinctMax: 0, codes: [] });
  return columns.some(
    (column) => column.at !== label && findFarRange(column, shape, rules) !== undefined,
  );
}

/** A table of plain numbers, in one pass; undefined if it needs the full examination. */
async function loadPlain(session: Session, probes: Probes, baseOptions: SamplesOptions) {
  const [first] = probes;
  const fields = findPlainFields(first, baseOptions);
  if (fields === undefined) return undefined;
  const { label } = fields;
  const { measured = [] } = asCsvShape(first);
  const isMeasured =
    baseOptions.inferTargetKind !== undefined &&
    baseOptions.like === undefined &&
    measured.includes(label);
  const options = isMeasured ? { ...baseOptions, labels: 'number' as const } : baseOptions;
  const mark = session.arena.mark();
  try {
    if (options.like === undefined && (await hasFarColumn(session, probes, label, options)))
      return undefined;
    const samples = await loadTable(
      session,
      probes,
      options,
      inferPlainSchema(first, fields, options),
    );
    if (samples.columns > SCHEMA_COLUMNS) return withoutSchema(samples);
    const isRounded =
      options.like === undefined && (await hasRoundedColumn(session, first, samples, options));
    if (!isRounded && !(await needsFullScan(session, samples, options))) return samples;
  } catch (error) {
    // A cell further down is not a plain number, or the file is wrong: the full examination tells which.
    if (toFault(error).code !== 'ERR_DATA') throw error;
  }
  session.arena.release(mark);
  return undefined;
}

/** For a model of a matrix, whose cells must all be numbers. */
async function loadByPosition(
  session: Session,
  probes: Probes,
  options: SamplesOptions & { readonly like: NonNullable<SamplesOptions['like']> },
): Promise<LoadedSamples> {
  const plan = mapColumnsByPosition(probes[0], options.like, options);
  const mark = session.arena.mark();
  try {
    return await loadTable(session, probes, options, plan);
  } catch (error) {
    if (!options.keepsInvalidRows || toFault(error).code !== 'ERR_DATA') throw error;
  }
  session.arena.release(mark);
  // The plain-number kernel stops at the first other cell. The general one lists their rows.
  const { plain: _, schema, mapping, ...notes } = plan;
  const features = mapping.features.map(({ feature, field }) => {
    return { feature: { ...feature, unimputed: true as const }, field };
  });
  return loadTable(session, probes, options, {
    ...notes,
    schema: { ...schema, recordsStrays: true },
    mapping: { ...mapping, features },
  });
}

/** `columns` lists the features. Weights and offsets are none, but are read as features before they are taken out. */
function addRowColumns(options: SamplesOptions): SamplesOptions {
  const { table, rowColumns = {} } = options;
  if (!Array.isArray(table?.columns) || table.columns.length === 0) return options;
  const columns = [...(table.columns as string[]), ...Object.values(rowColumns)];
  return { ...options, table: { ...table, columns } };
}

/** The types that the files declare for the targets; undefined for text. */
function findLabelTypes(probes: Probes, { schema }: LoadedSamples): Samples['labelTypes'] {
  const declared = probes.flatMap(({ cellTypes }) => (cellTypes ? [cellTypes] : []));
  if (schema === undefined || declared.length === 0) return undefined;
  const targets = schema.targets ?? (schema.label ? [schema.label] : []);
  const listTypes = ({ name, at }: ColumnRef) =>
    new Set(declared.flatMap((types) => types[schema.named ? name : at] ?? []));
  return Object.fromEntries(targets.map((target) => [target.name, [...listTypes(target)]]));
}

export async function loadCsv(
  session: Session,
  probes: Probes,
  given: SamplesOptions,
): Promise<LoadedSamples> {
  const [first] = probes;
  const options = omitAbsentColumns(session, first, narrowTemplate(first, addRowColumns(given)));
  const { like } = options;
  requireSameColumns(probes);
  if (like !== undefined && like.schema === undefined)
    return withoutSchema(await loadByPosition(session, probes, { ...options, like }));
  // If the classes of a plain table were refused, its labels are read as numbers by the faster kernel, in a further load.
  const isPlain = findPlainFields(first, options) !== undefined;
  const examined = isPlain ? { ...options, isNumericLabel: undefined } : options;
  const isColumnar = /parquet|arrow/.test(first.typed?.format ?? '');
  const marked = markGroupColumn(isColumnar ? markUnusedColumns(probes, options) : probes, options);
  const samples =
    (await loadPlain(session, probes, options)) ?? (await loadTable(session, marked, examined));
  const label = describeLabelChoice(first, samples, options);
  const warnings = [...warnOfGuessedLabel(first, label), ...samples.warnings];
  const labelTypes = findLabelTypes(probes, samples);
  return { ...samples, ...omitUndefined({ label, labelTypes }), warnings };
}
