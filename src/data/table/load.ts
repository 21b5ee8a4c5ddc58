// Loads a table with arbitrary column types as samples. A first pass profiles every cell. The column types and an
// encoding plan are derived from that, and a second pass encodes the rows.
//
//   profile    chunks ──▶ stats of columns ──▶ infer ──▶ schema        of a training set
//                                          └─▶ match with a schema     of later files
//   encode     chunks ──▶ blocks of rows, NaN where a cell is missing ──▶ means in their place
//
// A table of plain numbers takes a single pass with a faster kernel; plain.ts infers its columns from the first lines.
import { SystemError } from '../../base/errors.ts';
import { omitUndefined } from '../../base/optional-fields.ts';
import { parseFiles } from '../load/files.ts';
import type { FilePlan } from '../load/parse-tasks.ts';
import type { Session } from '../load/session.ts';
import { assignClasses, gatherRowNames, pickUnknownClasses } from '../load/classes.ts';
import { assignGroupIds } from '../load/group-ids.ts';
import { selectLocalRows, completeShare, type ParsedShare } from '../load/shares.ts';
import { planSampleStorage } from '../load/size-preview.ts';
import {
  unifyDenseBlocks,
  denseLayout,
  baseSizeEstimate,
  toSampleBlock,
} from '../load/text-samples.ts';
import { loadWithCoarseColumns } from '../load/coarse-columns.ts';
import { listRemainderColumns } from '../../engine/dataset/rows/remainders.ts';
import { isMissingLabel } from '../missing.ts';
import type { Probe, Probes } from '../probe/shapes.ts';
import type { KernelStep } from '../tasks.ts';
import {
  warnOfUnreadCells,
  describeDateDrift,
  warnOfDroppedRows,
  sumTallies,
  type FeatureTally,
} from './warnings.ts';
import { updateLastDates } from './extend-schema.ts';
import { assignRecords, buildKnownTask, encodePlan, listFieldNeeds } from './plan.ts';
import { listCodeSpellings } from './codes.ts';
import { columnNames, getImputedValue, type Schema } from '../../engine/dataset/schema.ts';
import { createTablePlans, asCsvShape } from './profile.ts';
import { inferSchema, applySchema, type TableSchemaPlan } from './infer-schema.ts';
import { takeTargets, countFeatureColumns, previewWithTargets } from './targets.ts';
import { addBatchMeans, findWeightField, fitMeans, type LoadedRows } from './weighted-means.ts';
import {
  isForPrediction,
  isForTraining,
  type LoadedSamples,
  type SamplesOptions,
} from '../load/sample-options.ts';
import type { TableRules } from '../parse/rules.ts';
import { allocateIntegers } from '../../engine/memory/integer-arrays.ts';
import { sampleDefaults } from '../../engine/dataset/dataset.ts';
import { createOnesPool } from '../../engine/dataset/shared-ones.ts';
import type { FieldMapping } from './field-mapping.ts';
import { listTidyNotes } from '../tidy/findings.ts';
import { profileAllRows, planUsedRows } from './skipped-rows.ts';
import { hasThresholds } from '../cells/thresholds.ts';
import { fieldNeed } from '../parse/needs.ts';
import { findInvalidRows, listCheckedFeatures, omitRefusedCells } from './invalid-rows.ts';
import { addStrays, checkUnreadable } from './strays.ts';

/** Fills missing cells with the mean of their column. In columns without a mean the cells stay missing. */
async function imputeMissing(
  session: Session,
  { blocks, columns, stride }: LoadedRows,
  schema: Schema,
) {
  const { arena } = session;
  const means = arena.allocate(columns * 4);
  arena.f32.fill(NaN, means / 4, means / 4 + columns);
  for (const feature of schema.features) {
    if ('mean' in feature) arena.f32[means / 4 + feature.to] = getImputedValue(feature);
  }
  const steps = blocks.map(({ rows, nonzeros: n, x, index, value }): KernelStep => {
    if (stride === 0) return { op: 'table_fill_entries', n, means, index, value };
    return { op: 'table_fill_rows', rows, columns, stride, means, x };
  });
  await session.steps(steps);
}

const listImputedFields = (cells: readonly FeatureTally[], rows: number): number[] =>
  cells.flatMap(({ feature, count }) => ('mean' in feature && count < rows ? feature.at : []));

/** Applies tf-idf weights to the word counts. */
async function applyTfIdf(session: Session, { blocks }: LoadedRows, { features }: Schema) {
  for (const feature of features) {
    if (feature.kind !== 'words' || feature.rarity === undefined) continue;
    const count = feature.rarity.length;
    const rarity = session.arena.allocate(count * 4);
    session.arena.f32.set(feature.rarity, rarity / 4);
    const step = { op: 'table_weigh', first: feature.to, count, rarity } as const;
    await session.steps(blocks.map((block) => ({ ...block, ...step })));
  }
}

/** Sparse storage is smaller if a row sets only a few of the columns. */
const isSparse = (columns: number, features: number) => columns > 2 * features + 8;

type Layout = { readonly columns: number; readonly sparse: boolean; readonly stride: number };

const hasWords = ({ mapping }: TableSchemaPlan): boolean =>
  mapping.features.some(({ feature }) => feature.kind === 'words');

const hasLateWords = ({ features }: Schema): boolean =>
  features.some(({ kind, cells }) => kind === 'words' && cells === 0);

/** Chooses dense or sparse storage: the model's, or for a training set the smaller one. Growing data may become sparse. */
function chooseLayout(training: TableSchemaPlan, { like, isIncremental }: SamplesOptions): Layout {
  const { schema, mapping } = training;
  const columns = countFeatureColumns(schema) + (schema.targets ?? []).length;
  const isSmaller = hasWords(training) || isSparse(columns, mapping.features.length);
  const sparse =
    like?.storage === 'csr' || (like && !isIncremental ? hasLateWords(schema) : isSmaller);
  return { columns, sparse, stride: sparse ? 0 : Math.ceil(columns / 4) * 4 };
}

/** Builds the parse plans that encode a table according to `mapping`. */
export async function planRows(
  session: Session,
  probes: Probes,
  placing: FieldMapping,
  rows: Pick<TableRules, 'columns' | 'stride' | 'labelled' | 'gaps'> &
    Partial<Pick<TableRules, 'exactCount' | 'remainderColumns' | 'ones' | 'checks'>>,
) {
  const { fields } = asCsvShape(probes[0]);
  const { id = -1, group = -1 } = placing;
  const cells = encodePlan(fields, placing);
  const finite = new Uint8Array(fields);
  for (const { feature, field, needed } of placing.features)
    if (feature.kind === 'number' && !feature.part && !needed) finite[field] = 1;
  const needs = listFieldNeeds(fields, cells);
  const { decimal, dayFirst } = placing.locale;
  const rounded = placing.features.flatMap(({ feature, field }) =>
    feature.kind === 'number' && feature.thresholds && needs[field]! & fieldNeed.numbers
      ? { field, feature, locale: { decimal, dayFirst } }
      : [],
  );
  for (const { field } of rounded) needs[field]! |= fieldNeed.exact;
  const planRules = {
    rounded,
    ...(rows.gaps !== 'plain' && { finite }),
    records: assignRecords(fields, placing).count,
    plan: allocateIntegers(session.arena, cells),
    known: await session.ask(buildKnownTask(fields, placing)),
    needs,
    codes: placing.codes.flatMap(listCodeSpellings),
    ids: id >= 0,
    groups: group >= 0,
    cut: placing.features.flatMap(({ feature, field }) => ('cut' in feature ? [field] : [])),
  };
  return createTablePlans(probes, (form) => ({
    kind: 'table',
    exactCount: 0,
    ...form,
    ...rows,
    ...planRules,
  }));
}

/** An exposure that the file lacks must not read as 0. The column of the weights is cleared anyway. */
function listAbsentColumns(
  { mapping, schema }: Pick<TableSchemaPlan, 'mapping' | 'schema'>,
  weightColumn: number | undefined,
): number[] {
  return schema.features
    .filter(({ kind, aside, to }) => kind === 'number' && aside === true && to !== weightColumn)
    .map(({ to }) => to)
    .filter((to) => !mapping.features.some(({ feature }) => feature.to === to));
}

/** Builds the parse plans for the rows. `labelled`: rows without a label are dropped. */
async function createRowPlans(
  session: Session,
  probes: Probes,
  { plain, mapping, schema }: TableSchemaPlan,
  options: SamplesOptions & Layout,
) {
  const { like, labels, table = {}, compared = false, columns, stride } = options;
  const exactCount = schema.targets?.length ?? Number(mapping.label?.kind === 'number');
  const remainderColumns = listRemainderColumns(schema, options);
  const isTyped = probes.some((probe) => probe.typed ?? asCsvShape(probe).stored);
  if (plain !== undefined && (isTyped || remainderColumns || hasThresholds(schema))) {
    const rows = {
      columns,
      stride,
      labelled: false,
      gaps: 'plain',
      exactCount,
      remainderColumns,
    } as const;
    return { plans: await planRows(session, probes, mapping, rows), labelled: false };
  }
  if (plain !== undefined) {
    const targets = labels === 'number' ? 'numbers' : 'texts';
    const picked = Int32Array.from(
      mapping.features,
      ({ field }) => field - Number(plain.label >= 0 && field > plain.label),
    );
    const csvRules = {
      labelColumn: plain.label,
      keep: columns,
      ...(picked.at(-1)! >= columns && { picked }),
      stride,
      promised: Infinity,
      targets,
    } as const;
    return {
      plans: createTablePlans(probes, (form) => ({ kind: 'csv', ...form, ...csvRules })),
      labelled: false,
    };
  }
  const missing = isForTraining(options) ? table.missing : undefined;
  const dropping = options.imputesUnreadable ? 'drop-empty' : 'drop';
  const gaps = missing === 'drop' ? dropping : missing === 'error' ? 'refuse' : 'fill';
  const needsLabels = like === undefined || (compared && mapping.label !== undefined);
  const labelled = schema.targets === undefined && labels !== 'none' && needsLabels;
  // Tf-idf changes values in place.
  const isWeighed = schema.features.some((feature) => feature.kind === 'words' && feature.rarity);
  const sharesOnes = options.sharesOnes === true && options.sparse && !isWeighed;
  const ones = sharesOnes ? createOnesPool(session.arena) : undefined;
  const rows = { columns, stride, labelled, gaps, exactCount, remainderColumns, ones } as const;
  const checks = isForPrediction(options)
    ? listCheckedFeatures({ mapping, schema }, probes)
    : undefined;
  const absent = listAbsentColumns({ mapping, schema }, like?.weightColumn);
  const plans = await planRows(session, probes, { ...mapping, absent }, { ...rows, checks });
  return { plans, labelled, checks };
}

async function parseRows(
  initialSession: Session,
  plans: readonly FilePlan[],
  options: SamplesOptions & Layout,
) {
  const { like, labels = 'class', columns, sparse } = options;
  if (like?.storage === 'f32') initialSession.setWide();
  const session = await planSampleStorage(initialSession, plans, options, (sample) => {
    const dense = !sparse && { ...denseLayout(columns, !sample.bytesOnly), nonzeros: 0 };
    const { hasOnlyOnes } = sample;
    return { ...baseSizeEstimate(sample, labels), storage: 'csr', columns, hasOnlyOnes, ...dense };
  });
  const counted = await parseFiles(session, plans, 'shared');
  // If any host found a value that does not fit a byte, all later chunks are stored as f32.
  if (!counted.bytesOnly) session.setWide();
  return { session, parsed: await completeShare(session, plans, { ...counted, width: columns }) };
}

/** Wider tables have no schema: their columns are numbers, by position. */
export const SCHEMA_COLUMNS = 100_000;

/** Flag set by the plain-number kernel: some number has a leading zero. */
const CODES = 1;

/** Finds the classes of the rows. @throws ERR_DATA if a table read as plain numbers needs the full examination */
async function labelRows(
  session: Session,
  parsed: ParsedShare,
  { plain, mapping }: TableSchemaPlan,
  options: SamplesOptions & Layout & { readonly path: string },
) {
  const { like, compared, columns } = options;
  const needsFullScan = (what: string) => new SystemError('ERR_DATA', `${options.path}: ${what}`);
  // Numbers with a leading zero are codes, not quantities.
  if (plain && like === undefined && parsed.notes & CODES && columns <= SCHEMA_COLUMNS) {
    throw needsFullScan('numbers have leading zeros');
  }
  const classMap = await assignClasses(session, { ...parsed, ...parsed.local }, options);
  // Rows without a label must be dropped, which the plain-number kernel cannot do.
  if (plain && like?.schema && compared && classMap.unknown.some(isMissingLabel))
    throw needsFullScan('rows have no label');
  if (mapping.label !== undefined) return classMap;
  const unlabelled = plain ? parsed.local.blocks : [];
  await session.steps(
    unlabelled.map(({ rows: n, target: x }) => ({ op: 'i32_fill', n, a: -1, x })),
  );
  return { ...classMap, classes: like?.classes ?? [] };
}

/** Collects the id and the group of each row, if the table has such columns. */
async function collectRowNames(
  session: Session,
  { parsed, probe }: { readonly parsed: ParsedShare; readonly probe: Probe },
  { id = -1 }: FieldMapping,
  { group, groupRole }: SamplesOptions,
) {
  const parts = id >= 0 ? await gatherRowNames(session, parsed) : [];
  const missingMessage = `${probe.path}: ${group} is empty`;
  return {
    ...(id >= 0 && { ids: { column: asCsvShape(probe).names[id] ?? 'id', parts } }),
    ...(group !== undefined && {
      groups: await assignGroupIds(session, parsed, { groupRole, missingMessage }),
    }),
  };
}

/** Completes the schema with what only the parsed values tell. @throws ERR_DATA for cells that it cannot read */
async function fitSchema(
  session: Session,
  training: TableSchemaPlan & { readonly cells: readonly FeatureTally[]; readonly probes: Probes },
  rows: LoadedRows,
  options: SamplesOptions,
): Promise<Schema> {
  const { probes } = training;
  if (!isForPrediction(options)) checkUnreadable(training, probes, options);
  if (!isForTraining(options)) return training.schema;
  const isFirst = options.like === undefined;
  const fitted = isFirst
    ? await fitMeans(session, training, rows, findWeightField(probes[0], options))
    : updateLastDates(training.schema, training.cells);
  const allColumns = await profileAllRows(session, probes, training);
  const schema = addStrays(isFirst ? { ...fitted, recordsStrays: true } : fitted, training, {
    probes,
    allColumns,
  });
  if (isFirst && !options.isIncremental) return schema;
  return addBatchMeans(session, { ...training, schema }, rows, isFirst);
}

const describeTarget = ({ mapping: { label }, schema: { targets } }: TableSchemaPlan): string =>
  targets?.map(({ name, at }) => name || `column ${at}`).join(' or ') ??
  (label?.kind === 'number' ? 'target value' : 'label');

function examineTable(session: Session, files: Probes, options: SamplesOptions) {
  const known = options.like?.schema;
  return planUsedRows(files, options, (probes) =>
    known ? applySchema(session, probes, known, options) : inferSchema(session, probes, options),
  );
}

/**
 * Loads a table. `like.schema`: the columns of a trained model. `presumed`: columns inferred from the first lines,
 * which skips profiling. @throws ERR_DATA also for cells that do not fit `presumed`
 */
export async function loadTable(
  session: Session,
  files: Probes,
  options: SamplesOptions,
  presumed?: TableSchemaPlan,
): Promise<LoadedSamples> {
  const { probes, plan } = presumed
    ? { probes: files, plan: presumed }
    : await examineTable(session, files, options);
  return loadWithCoarseColumns(session, options, (coarse) =>
    readRows(session, probes, plan, { ...options, coarseColumns: coarse?.columns }),
  );
}

async function readRows(
  initialSession: Session,
  probes: Probes,
  training: TableSchemaPlan,
  baseOptions: SamplesOptions & { readonly coarseColumns: readonly number[] | undefined },
): Promise<LoadedSamples> {
  const [first] = probes;
  const known = baseOptions.like?.schema;
  const { mapping, plain, labels = baseOptions.labels ?? 'class' } = training;
  const { targets } = training.schema;
  const options = {
    ...baseOptions,
    labels,
    path: first.path,
    ...chooseLayout(training, baseOptions),
  };
  const { columns, sparse } = options;
  const rowPlans = await createRowPlans(initialSession, probes, training, options);
  const { plans, labelled, checks } = rowPlans;
  const preview =
    options.preview && targets ? previewWithTargets(options.preview, targets) : options.preview;
  const { session, parsed } = await parseRows(initialSession, plans, { ...options, preview });
  const [{ rows, nonzeros }, { blocks: pieces, first: firstRow }] = [parsed, parsed.local];
  const tallied = { fields: asCsvShape(first).fields, mapping, isPlain: plain !== undefined };
  const cells = await sumTallies(session, parsed, tallied);
  const { warnings, ...labelling } = await labelRows(session, parsed, training, options);
  const { blocks, ...form } = sparse
    ? { storage: 'csr' as const, stride: 0, blocks: pieces.map(toSampleBlock) }
    : await unifyDenseBlocks(session, pieces, columns);
  const shape = { rows, columns, ...form };
  const local = { ...shape, ...selectLocalRows(session, blocks, shape, firstRow) };
  const schema = await fitSchema(session, { ...training, cells, probes }, local, baseOptions);
  const resident = { ...local, blocks };
  const hasMeans = schema.features.some((feature) => 'mean' in feature);
  if (form.storage !== 'u8' && !plain && hasMeans) await imputeMissing(session, resident, schema);
  // Sort each row's entries: they come in the file's column order, which can differ between files.
  const isReordered = known?.named === true || known?.features.some(({ aside }) => aside);
  if (sparse && (isReordered || hasWords(training)))
    await session.steps(blocks.map((block) => ({ op: 'csr_sort_rows', ...block })));
  await applyTfIdf(session, resident, schema);
  const lacking = labelled || targets ? describeTarget(training) : undefined;
  const samples: LoadedSamples = {
    ...sampleDefaults,
    format: 'csv',
    rowCounts: parsed.rowCounts,
    labels: targets ? 'none' : labels,
    ...local,
    nonzeros,
    classes: labelling.classes,
    ...pickUnknownClasses(labelling),
    ...omitUndefined({ remainderColumns: listRemainderColumns(schema, options) }),
    ...(!plain && { imputedFields: listImputedFields(cells, rows) }),
    columnNames: plain && !schema.named ? [] : columnNames(schema),
    schema,
    ...(checks && (await findInvalidRows(session, parsed, { ...training, probes, checks }))),
    ...(mapping.label === undefined && { unlabelled: true as const }),
    ...(await collectRowNames(session, { parsed, probe: first }, mapping, options)),
    notes: [...training.notes, ...describeDateDrift(cells, options)],
    warnings: [
      ...listTidyNotes(probes, parsed.rowCounts.skipped),
      ...training.doubts,
      ...warnOfDroppedRows(parsed, first.path, lacking),
      ...warnOfUnreadCells(checks ? omitRefusedCells(cells, checks) : cells, options),
      ...warnings,
    ],
  };
  if (targets === undefined) return samples;
  const present = new Set(mapping.features.map(({ feature }) => feature.at));
  return takeTargets(session.arena, samples, { targets, present, parsed: parsed.local });
}
