// Tables of any columns into samples: a pass that profiles every cell, judgements, a plan, and a pass that carries
// it out.
//
//   profile    chunks ──▶ facts of columns ──▶ judge ──▶ schema        of a training set
//                                          └─▶ match with a schema     of later files
//   encode     chunks ──▶ blocks of rows, NaN where a cell is missing ──▶ means in their place
//
// Tables of plain numbers take one pass of a faster kernel: csv.ts presumes their columns.
import { SystemError } from '../../base/errors.ts';
import type { Labelling, SampleBlock } from '../dataset.ts';
import { parseFiles, type Parsed } from '../load/files.ts';
import type { Session } from '../load/session.ts';
import { numberGroups, classesOf } from '../load/classes.ts';
import { ownRows, shareOf } from '../load/shares.ts';
import { houseRows, type Sampled } from '../load/housing.ts';
import { denseBlocks, denseLayout, sketched, blockOf } from '../load/text-samples.ts';
import { lacksLabel } from '../missing.ts';
import type { Probe, Probes } from '../probe/shapes.ts';
import type { Step } from '../tasks.ts';
import { cellDoubts, dateNotes, rowDoubts, totals, type Totals } from './doubts.ts';
import { namedColumns } from './find-columns.ts';
import { knownTexts, PLAN_CELLS, planCells, recordsOf } from './plan.ts';
import { columnNames, type FeatureColumn, type Schema } from './schema.ts';
import { plansOf, shapeOf } from './profile.ts';
import { adopt, study, type Studied } from './study.ts';
import { takeTargets, widthsOf } from './targets.ts';
import { withPlainMeans, withWeightedMeans, type PlacedRows } from './weighted-means.ts';
import type { LoadedSamples, SamplesOptions } from '../load/sample-options.ts';

/** The schema with the mean of each column, which fills missing cells, and with the last date of each column of dates. */
function withMeans(schema: Schema, { numbers }: Totals, records: readonly number[]): Schema {
  const features = schema.features.map((feature, i): FeatureColumn => {
    const [sum = 0, count = 0, , largest = 0] = numbers.subarray(4 * records[i]!);
    const last = feature.kind === 'date' && count > 0 && { last: largest };
    if (!('mean' in feature)) return { ...feature, ...last };
    return { ...feature, mean: count === 0 ? 0 : Math.fround(sum / count), ...last };
  });
  return { ...schema, features };
}

/** Steps that fill missing cells with the mean of their column. In columns without a mean the cells stay missing. */
function fillSteps(
  { arena }: Session,
  blocks: readonly SampleBlock[],
  { schema, columns, stride }: { schema: Schema; columns: number; stride: number },
): Step[] {
  const means = arena.allocate(columns * 4);
  arena.f32.fill(NaN, means / 4, means / 4 + columns);
  for (const feature of schema.features) {
    if ('mean' in feature) arena.f32[means / 4 + feature.to] = feature.mean ?? NaN;
  }
  return blocks.map(({ rows, nonzeros: n, x, index, value }): Step => {
    return stride === 0
      ? { op: 'table_fill_entries', n, means, index, value }
      : { op: 'table_fill_rows', rows, columns, stride, means, x };
  });
}

const weighSteps = (
  { arena }: Session,
  blocks: readonly SampleBlock[],
  { features }: Schema,
): Step[] =>
  features.flatMap((feature): Step[] => {
    if (feature.kind !== 'words' || feature.rarity === undefined) return [];
    const { to: first, rarity } = feature;
    const count = rarity.length;
    const at = arena.allocate(count * 4);
    arena.f32.set(rarity, at / 4);
    return blocks.map(({ rows, rowStart, index, value }) => {
      return { op: 'table_weigh', rows, rowStart, index, value, first, count, rarity: at };
    });
  });

/** Sparse rows are smaller where few of the columns are set in a row. */
const isSparse = (columns: number, features: number) => columns > 2 * features + 8;

type Layout = { readonly columns: number; readonly sparse: boolean; readonly stride: number };

const hasWords = ({ placing }: Studied): boolean =>
  placing.features.some(({ feature }) => feature.kind === 'words');

/** Storage of the rows: as the model has it, or for a training set the smaller one. */
function layoutOf(training: Studied, like: SamplesOptions['like']): Layout {
  const { schema, placing } = training;
  const columns = widthsOf(schema) + (schema.targets ?? []).length;
  const sparse =
    like === undefined
      ? hasWords(training) || isSparse(columns, placing.features.length)
      : like.storage === 'csr';
  return { columns, sparse, stride: sparse ? 0 : Math.ceil(columns / 4) * 4 };
}

export async function planRows(
  session: Session,
  probes: Probes,
  { placing, schema }: Pick<Studied, 'placing' | 'schema'>,
  { like, labels = 'class', table = {}, compared = false }: SamplesOptions,
  { columns, stride }: Layout,
) {
  const { arena } = session;
  const cells = planCells(shapeOf(probes[0]).fields, placing);
  const plan = arena.allocate(cells.byteLength);
  arena.i32.set(cells, plan / 4);
  const known = await session.ask(knownTexts(shapeOf(probes[0]).fields, placing, schema));
  const { missing = 'mean' } = table;
  const gaps = missing === 'drop' ? 'drop' : missing === 'error' ? 'refuse' : 'fill';
  const needsLabel =
    schema.targets === undefined &&
    labels !== 'none' &&
    (like === undefined || (compared && placing.label !== undefined));
  const cut = placing.features.flatMap(({ feature, field }) =>
    feature.kind === 'words' && feature.cut === true ? [field] : [],
  );
  const plans = plansOf(probes, ({ delimiter, comment, fields }) => ({
    kind: 'table',
    delimiter,
    comment,
    fields,
    records: cells.length / PLAN_CELLS,
    plan,
    known,
    columns,
    stride,
    labelled: needsLabel,
    gaps: like === undefined ? gaps : 'fill',
    ids: placing.id >= 0,
    cut,
  }));
  return { plans, needsLabel, records: cells.length / PLAN_CELLS };
}

/** The rules by which plain numbers are read; `label`: the column of the label, −1: none. */
const plainPlans = (
  probes: Probes,
  label: number,
  labels: Labelling,
  { columns, stride }: Layout,
) =>
  plansOf(probes, ({ delimiter, fields }) => ({
    kind: 'csv',
    delimiter,
    fields,
    labelColumn: label,
    keep: columns,
    stride,
    promised: Infinity,
    targets: labels === 'number' ? 'numbers' : 'texts',
  }));

const withoutLabels = ({ pieces }: Parsed): Step[] =>
  pieces.flatMap(({ rows: n, target: x, here }): Step[] =>
    here ? [{ op: 'i32_fill', n, a: -1, x }] : [],
  );

/** Wider tables have no schema: their columns are numbers, by position. */
export const SCHEMA_COLUMNS = 100_000;
/** A note of the kernel for plain numbers: some have a zero in front. */
const CODES = 1;

/** @throws ERR_DATA for numbers with a zero in front, which a closer look takes for codes */
function requireNumbers({ path }: Probe, { notes }: Parsed, { columns }: Layout): void {
  if ((notes & CODES) === 0 || columns > SCHEMA_COLUMNS) return;
  throw new SystemError('ERR_DATA', `${path}: numbers have a zero in front`);
}

/** @throws ERR_DATA for rows without a label, which a closer look leaves out */
function requireLabels({ path }: Probe, { unknown }: Awaited<ReturnType<typeof classesOf>>): void {
  if (unknown.some(lacksLabel)) throw new SystemError('ERR_DATA', `${path}: rows have no label`);
}

/** Puts parsed rows into blocks, fills missing cells with means, and weighs words. */
async function finishBlocks(
  session: Session,
  { pieces, rows: all }: Parsed,
  {
    schema: given,
    columns,
    sparse,
    isOrdered,
    isFull,
    weighted,
  }: Layout & {
    readonly schema: Schema;
    readonly isOrdered: boolean;
    /** No cell is missing. */
    readonly isFull: boolean;
    /** The schema with means by the weights of the rows, where they have some. */
    readonly weighted: (schema: Schema, rows: PlacedRows) => Promise<Schema>;
  },
) {
  const wide = session.isWide();
  const { storage, stride, blocks } = sparse
    ? { storage: 'csr' as const, stride: 0, blocks: pieces.map(blockOf) }
    : await denseBlocks(session, pieces, columns);
  const own = ownRows(session, blocks, { rows: all, stride, storage });
  const schema = await weighted(given, { ...own, rows: all, storage, columns, stride });
  const here = blocks.filter(({ rows }, i) => rows > 0 && pieces[i]?.here === true);
  if ((sparse || wide) && !isFull) {
    await session.steps(fillSteps(session, here, { schema, columns, stride }));
  }
  // The entries of each row are in the order of the file's columns, which differs between files.
  const sorted = here.map(({ rows, rowStart, index, value }): Step => {
    return { op: 'csr_sort_rows', rows, rowStart, index, value };
  });
  if (!isOrdered) await session.steps(sorted);
  await session.steps(weighSteps(session, here, schema));
  return { blocks, stride, storage, schema };
}

/** The names of the rows: their groups, or the ids in a column of the table. */
async function rowNames(
  parsed: Parsed,
  { path, id }: { readonly path: string; readonly id: string | undefined },
  { group }: SamplesOptions,
): Promise<Pick<LoadedSamples, 'ids' | 'groups'>> {
  if (group !== undefined) {
    return { groups: await numberGroups(parsed, `${path}: ${group} is empty`) };
  }
  if (id === undefined) return {};
  const parts = parsed.pieces.flatMap(({ names: lines, rows }) =>
    rows === 0 ? [] : { rows, lines },
  );
  return { ids: { column: id, parts } };
}

function sketchTable(found: Sampled, labels: Labelling, { columns, sparse }: Layout) {
  const form = sparse
    ? { storage: 'csr' as const, stride: 0 }
    : denseLayout(columns, !found.bytesOnly);
  const nonzeros = sparse ? found.nonzeros : 0;
  return { ...sketched(found, labels), ...form, columns, base: 0, nonzeros };
}

/**
 * Adds the means of the columns, by the weights of the rows, to the schema of a training set. The schema of a model
 * has means.
 */
const meansBy =
  (session: Session, probe: Probes[0], options: SamplesOptions, isPlain: boolean) =>
  async (given: Schema, rows: PlacedRows): Promise<Schema> => {
    if (options.like !== undefined) return given;
    const schema = isPlain ? await withPlainMeans(session, given, rows) : given;
    const named = namedColumns(shapeOf(probe));
    return withWeightedMeans(session, schema, named, { ...rows, ...options });
  };

async function parseRows(
  given: Session,
  probes: Probes,
  options: SamplesOptions,
  { training, layout }: { readonly training: Studied; readonly layout: Layout },
) {
  const { like, labels = 'class', housing } = options;
  if (like?.storage === 'f32') given.setWide();
  const { plans, needsLabel } =
    training.plain === undefined
      ? await planRows(given, probes, training, options, layout)
      : { plans: plainPlans(probes, training.plain.label, labels, layout), needsLabel: false };
  const session = await houseRows(given, plans, housing, (found) =>
    sketchTable(found, labels, layout),
  );
  const counted = await parseFiles(session, plans, 'shared');
  // One number that is no byte, on any host, makes all later chunks f32.
  if (!counted.bytesOnly) session.setWide();
  return { session, parsed: await shareOf(session, plans, counted), needsLabel };
}

const lackingIn = ({ placing: { label }, schema: { targets } }: Studied): string =>
  targets?.map(({ name, at }) => name || `column ${at}`).join(' or ') ??
  (label?.kind === 'number' ? 'number to predict' : 'label');

/**
 * Loads a table; `like.schema` gives the columns of a model. `presumed`: the columns, as far as the first lines show
 * them. @throws ERR_DATA also for cells that do not fit `presumed`
 */
export async function loadTable(
  given: Session,
  probes: Probes,
  asked: SamplesOptions,
  presumed?: Studied,
): Promise<LoadedSamples> {
  const { like, compared } = asked;
  const [first] = probes;
  const known = like?.schema;
  const training: Studied =
    presumed ??
    (known === undefined
      ? await study(given, probes, asked)
      : await adopt(given, probes, known, asked));
  const { labels = asked.labels ?? 'class' } = training;
  const options = { ...asked, labels };
  const { placing, plain } = training;
  const { targets } = training.schema;
  const layout = layoutOf(training, like);
  const { columns, sparse } = layout;
  const { session, parsed, needsLabel } = await parseRows(given, probes, options, {
    training,
    layout,
  });
  if (plain && like === undefined) requireNumbers(first, parsed, layout);
  const records = recordsOf(shapeOf(first).fields, placing);
  const sums = totals(parsed, records.count);
  const merged = await classesOf(session, parsed.pieces, options);
  if (plain && known && compared === true) requireLabels(first, merged);
  const isLabelled = placing.label !== undefined;
  if (plain && !isLabelled) await session.steps(withoutLabels(parsed));
  const { blocks, schema, ...form } = await finishBlocks(session, parsed, {
    ...layout,
    schema: known ?? withMeans(training.schema, sums, records.features),
    weighted: meansBy(session, first, options, plain !== undefined),
    isFull: plain !== undefined,
    isOrdered: !sparse || (known?.named !== true && !hasWords(training)),
  });
  const { pieces, rows } = parsed;
  const shared = { rows, ...form };
  const lacking = needsLabel || targets ? lackingIn(training) : undefined;
  const read = { placing, sums, records: records.features };
  const id = placing.id < 0 ? undefined : (shapeOf(first).names[placing.id] ?? 'id');
  const samples: LoadedSamples = {
    kind: 'samples',
    format: 'csv',
    labels: targets ? 'none' : labels,
    ...shared,
    columns,
    scale: 1,
    base: 0,
    nonzeros: sparse ? pieces.reduce((sum, piece) => sum + piece.nonzeros, 0) : 0,
    ...ownRows(session, blocks, shared),
    classes: isLabelled ? merged.classes : (like?.classes ?? []),
    columnNames: plain && !schema.named ? [] : columnNames(schema),
    schema,
    ...(!isLabelled && { unlabelled: true as const }),
    ...(await rowNames(parsed, { path: first.path, id }, options)),
    notes: [...training.notes, ...dateNotes(read, options)],
    warnings: [
      ...training.doubts,
      ...rowDoubts(parsed, first.path, lacking),
      ...cellDoubts(read, options),
      ...merged.warnings,
    ],
  };
  if (targets === undefined) return samples;
  const present = new Set(placing.features.map(({ feature }) => feature.at));
  return takeTargets(session.arena, samples, targets, present);
}
