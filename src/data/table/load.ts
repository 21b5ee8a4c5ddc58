// Loads a table with arbitrary column types as samples. A first pass profiles every cell. The column types and an
// encoding plan are derived from that, and a second pass encodes the rows.
//
//   profile    chunks ──▶ facts of columns ──▶ judge ──▶ schema        of a training set
//                                          └─▶ match with a schema     of later files
//   encode     chunks ──▶ blocks of rows, NaN where a cell is missing ──▶ means in their place
//
// A table of plain numbers takes a single pass with a faster kernel; plain.ts infers its columns from the first lines.
import { SystemError } from '../../base/errors.ts';
import { parseFiles, type Parsed, type FilePlan } from '../load/files.ts';
import type { Session } from '../load/session.ts';
import { numberGroups, classesOf, pickUnknownClasses } from '../load/classes.ts';
import { ownRows, shareOf } from '../load/shares.ts';
import { houseRows } from '../load/housing.ts';
import { denseBlocks, denseLayout, sketched, blockOf } from '../load/text-samples.ts';
import { lacksLabel } from '../missing.ts';
import type { Probe, Probes } from '../probe/shapes.ts';
import type { Step } from '../tasks.ts';
import { cellDoubts, dateNotes, rowDoubts, tallied } from './doubts.ts';
import { withLastDates } from './extend-schema.ts';
import { knownTexts, PLAN_CELLS, planCells } from './plan.ts';
import { columnNames, type Schema } from '../../engine/dataset/schema.ts';
import { plansOf, shapeOf } from './profile.ts';
import { study, studyWithSchema, type TableReading } from './study.ts';
import { takeTargets, widthsOf } from './targets.ts';
import { weightsIn, withMeans, type PlacedRows } from './weighted-means.ts';
import { isForTraining, type LoadedSamples, type SamplesOptions } from '../load/sample-options.ts';
import type { TableRules } from '../parse/rules.ts';
import { sumOf } from '../../base/lists.ts';
import { placeIntegers } from '../../engine/memory/integer-arrays.ts';
import { plainSamples } from '../../engine/dataset/dataset.ts';
import type { FilePlacing } from './placing.ts';

/** Fills missing cells with the mean of their column. In columns without a mean the cells stay missing. */
async function fillCells(
  session: Session,
  { blocks, columns, stride }: PlacedRows,
  schema: Schema,
) {
  const { arena } = session;
  const means = arena.allocate(columns * 4);
  arena.f32.fill(NaN, means / 4, means / 4 + columns);
  for (const feature of schema.features) {
    if ('mean' in feature) arena.f32[means / 4 + feature.to] = feature.mean ?? NaN;
  }
  const steps = blocks.map(({ rows, nonzeros: n, x, index, value }): Step => {
    if (stride === 0) return { op: 'table_fill_entries', n, means, index, value };
    return { op: 'table_fill_rows', rows, columns, stride, means, x };
  });
  await session.steps(steps);
}

/** Applies tf-idf weights to the word counts. */
async function weighWords(session: Session, { blocks }: PlacedRows, { features }: Schema) {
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

const hasWords = ({ placing }: TableReading): boolean =>
  placing.features.some(({ feature }) => feature.kind === 'words');

/** Chooses dense or sparse storage: the model's, or for a training set the smaller one. */
function layoutOf(training: TableReading, like: SamplesOptions['like']): Layout {
  const { schema, placing } = training;
  const columns = widthsOf(schema) + (schema.targets ?? []).length;
  const isSmaller = hasWords(training) || isSparse(columns, placing.features.length);
  const sparse = like === undefined ? isSmaller : like.storage === 'csr';
  return { columns, sparse, stride: sparse ? 0 : Math.ceil(columns / 4) * 4 };
}

/** Builds the parse plans that encode a table according to `placing`. */
export async function planRows(
  session: Session,
  probes: Probes,
  placing: FilePlacing,
  rows: Pick<TableRules, 'columns' | 'stride' | 'labelled' | 'gaps'> &
    Partial<Pick<TableRules, 'exactCount'>>,
) {
  const { fields } = shapeOf(probes[0]);
  const { id = -1, group = -1 } = placing;
  const cells = planCells(fields, placing);
  const own = {
    records: cells.length / PLAN_CELLS,
    plan: placeIntegers(session.arena, cells),
    known: await session.ask(knownTexts(fields, placing)),
    ids: id >= 0,
    groups: group >= 0,
    cut: placing.features.flatMap(({ feature, field }) => ('cut' in feature ? [field] : [])),
  };
  return plansOf(probes, (form) => ({ kind: 'table', exactCount: 0, ...form, ...rows, ...own }));
}

/** Builds the parse plans for the rows. `labelled`: rows without a label are dropped. */
async function plansFor(
  session: Session,
  probes: Probes,
  { plain, placing, schema }: TableReading,
  options: SamplesOptions & Layout,
) {
  const { like, labels, table = {}, compared = false, columns, stride } = options;
  if (plain !== undefined) {
    const targets = labels === 'number' ? 'numbers' : 'texts';
    const own = {
      labelColumn: plain.label,
      keep: columns,
      stride,
      promised: Infinity,
      targets,
    } as const;
    return {
      plans: plansOf(probes, (form) => ({ kind: 'csv', ...form, ...own })),
      labelled: false,
    };
  }
  const missing = isForTraining(options) ? table.missing : undefined;
  const gaps = missing === 'drop' ? 'drop' : missing === 'error' ? 'refuse' : 'fill';
  const isAsked = like === undefined || (compared && placing.label !== undefined);
  const labelled = schema.targets === undefined && labels !== 'none' && isAsked;
  const exactCount = schema.targets?.length ?? Number(placing.label?.kind === 'number');
  const rows = { columns, stride, labelled, gaps, exactCount } as const;
  const plans = await planRows(session, probes, placing, rows);
  return { plans, labelled };
}

async function parseRows(
  given: Session,
  plans: readonly FilePlan[],
  options: SamplesOptions & Layout,
) {
  const { like, labels = 'class', housing, columns, sparse } = options;
  if (like?.storage === 'f32') given.setWide();
  const session = await houseRows(given, plans, housing, (found) => {
    const dense = !sparse && { ...denseLayout(columns, !found.bytesOnly), nonzeros: 0 };
    return { ...sketched(found, labels), storage: 'csr', columns, ...dense };
  });
  const counted = await parseFiles(session, plans, 'shared');
  // If any host found a value that does not fit a byte, all later chunks are stored as f32.
  if (!counted.bytesOnly) session.setWide();
  return { session, parsed: await shareOf(session, plans, counted) };
}

/** Wider tables have no schema: their columns are numbers, by position. */
export const SCHEMA_COLUMNS = 100_000;

/** Flag set by the plain-number kernel: some number has a leading zero. */
const CODES = 1;

/** Finds the classes of the rows. @throws ERR_DATA if a table read as plain numbers needs the full examination */
async function labelRows(
  session: Session,
  parsed: Parsed,
  { plain, placing }: TableReading,
  options: SamplesOptions & Layout,
) {
  const { like, compared, columns } = options;
  const closer = (what: string) =>
    new SystemError('ERR_DATA', `${parsed.pieces[0]?.path}: ${what}`);
  // Numbers with a leading zero are codes, not quantities.
  if (plain && like === undefined && parsed.notes & CODES && columns <= SCHEMA_COLUMNS) {
    throw closer('numbers have a zero in front');
  }
  const found = await classesOf(session, parsed.pieces, options);
  // Rows without a label must be dropped, which the plain-number kernel cannot do.
  if (plain && like?.schema && compared && found.unknown.some(lacksLabel))
    throw closer('rows have no label');
  if (placing.label !== undefined) return found;
  const bare = parsed.pieces.filter(({ here }) => plain && here);
  await session.steps(bare.map(({ rows: n, target: x }) => ({ op: 'i32_fill', n, a: -1, x })));
  return { ...found, classes: like?.classes ?? [] };
}

/** Collects the id and the group of each row, if the table has such columns. */
async function rowNames(
  parsed: Parsed,
  probe: Probe,
  { id = -1 }: FilePlacing,
  { group }: SamplesOptions,
) {
  const parts = parsed.pieces.flatMap(({ names: lines, rows }) =>
    rows === 0 ? [] : { rows, lines },
  );
  const lacks = `${probe.path}: ${group} is empty`;
  return {
    ...(id >= 0 && { ids: { column: shapeOf(probe).names[id] ?? 'id', parts } }),
    ...(group !== undefined && { groups: await numberGroups(parsed, lacks) }),
  };
}

const lackingIn = ({ placing: { label }, schema: { targets } }: TableReading): string =>
  targets?.map(({ name, at }) => name || `column ${at}`).join(' or ') ??
  (label?.kind === 'number' ? 'number to predict' : 'label');

/**
 * Loads a table. `like.schema`: the columns of a trained model. `presumed`: columns inferred from the first lines,
 * which skips profiling. @throws ERR_DATA also for cells that do not fit `presumed`
 */
export async function loadTable(
  given: Session,
  probes: Probes,
  asked: SamplesOptions,
  presumed?: TableReading,
): Promise<LoadedSamples> {
  const { like } = asked;
  const [first] = probes;
  const known = like?.schema;
  const training =
    presumed ??
    (await (known ? studyWithSchema(given, probes, known, asked) : study(given, probes, asked)));
  const { placing, plain, labels = asked.labels ?? 'class' } = training;
  const { targets } = training.schema;
  const options = { ...asked, labels, ...layoutOf(training, like) };
  const { columns, sparse } = options;
  const { plans, labelled } = await plansFor(given, probes, training, options);
  const { session, parsed } = await parseRows(given, plans, options);
  const { pieces, rows } = parsed;
  const cells = tallied(parsed, shapeOf(first).fields, placing);
  const { warnings, ...labelling } = await labelRows(session, parsed, training, options);
  const { blocks, ...form } = sparse
    ? { storage: 'csr' as const, stride: 0, blocks: pieces.map(blockOf) }
    : await denseBlocks(session, pieces, columns);
  const own = { rows, columns, ...form, ...ownRows(session, blocks, { rows, ...form }) };
  const schema = like
    ? withLastDates(training.schema, asked.extend === true ? cells : [])
    : await withMeans(session, { ...training, cells }, own, weightsIn(first, asked));
  const here = { ...own, blocks: blocks.filter((block, i) => block.rows > 0 && pieces[i]!.here) };
  if (form.storage !== 'u8' && !plain) await fillCells(session, here, schema);
  // Sort each row's entries: they come in the file's column order, which can differ between files.
  if (sparse && (known?.named === true || hasWords(training))) {
    await session.steps(here.blocks.map((block) => ({ op: 'csr_sort_rows', ...block })));
  }
  await weighWords(session, here, schema);
  const samples: LoadedSamples = {
    ...plainSamples,
    format: 'csv',
    labels: targets ? 'none' : labels,
    ...own,
    nonzeros: sumOf(pieces, ({ nonzeros }) => nonzeros),
    classes: labelling.classes,
    ...pickUnknownClasses(labelling),
    columnNames: plain && !schema.named ? [] : columnNames(schema),
    schema,
    ...(placing.label === undefined && { unlabelled: true as const }),
    ...(await rowNames(parsed, first, placing, options)),
    notes: [...training.notes, ...dateNotes(cells, options)],
    warnings: [
      ...training.doubts,
      ...rowDoubts(parsed, first.path, labelled || targets ? lackingIn(training) : undefined),
      ...cellDoubts(cells, options),
      ...warnings,
    ],
  };
  if (targets === undefined) return samples;
  const present = new Set(placing.features.map(({ feature }) => feature.at));
  return takeTargets(session.arena, samples, { targets, present, pieces });
}
