// Samples from Matrix Market files: X.mtx and then y.mtx, both in coordinate or array layout.
//
// Entries may come in any order, so X is read twice: first to count the entries of each row (or to check the values),
// then to store them. In a run on several hosts, each host reads the whole file and keeps its own rows.
import { SystemError } from '../../base/errors.ts';
import { sampleDefaults, splitDenseRows, type SampleBlock } from '../../engine/dataset/dataset.ts';
import { quoteExcerpt, positionedError } from '../parse/codes.ts';
import type { CsvRules } from '../parse/rules.ts';
import type { MtxShape, Probe, Probes } from '../probe/shapes.ts';
import type { Sink, KernelStep } from '../tasks.ts';
import { createEntryOffsets, createMtxPlan, loadCoordinates } from './coordinates.ts';
import { parseFiles } from './files.ts';
import type { FilePlan } from './parse-tasks.ts';
import type { Session } from './session.ts';
import { selectLocalRows } from './shares.ts';
import { warnOfDroppedEntries, requireStorage } from './text-samples.ts';
import { isForTraining, type LoadedSamples, type SamplesOptions } from './sample-options.ts';
import { assignClasses, pickUnknownClasses } from './classes.ts';
import { allocateCleared } from '../../engine/memory/arena.ts';
import { allocateFilled } from '../../engine/memory/integer-arrays.ts';
import { withLabelsAt } from '../../engine/dataset/targets.ts';
import { allocateExactLabels, readExactLabels } from '../exact-labels.ts';
import { maxBy, sumBy } from '../../base/lists.ts';
import {
  borrowOnes,
  createOnesPool,
  ONE_BITS,
  pointToOnes,
} from '../../engine/dataset/shared-ones.ts';
import { declareRows } from '../../base/row-counts.ts';

/** Marks a row that has no label yet. It is not a valid class index, and reads as NaN in f32. */
const NO_LABEL = -2;

const asMtxShape = (probe: Probe) => probe.shape as MtxShape;

function sizeError(probe: Probe, rule: string): SystemError {
  const { sizeLine, sizeText } = asMtxShape(probe);
  return positionedError(probe.path, sizeLine, 1, rule, quoteExcerpt(sizeText));
}

/** The plan of an array file: one value a line. */
function createArrayPlan(
  probe: Probe,
  rules: Pick<CsvRules, 'labelColumn' | 'keep' | 'targets'>,
): FilePlan {
  const form = {
    delimiter: 32,
    fields: 1,
    stride: rules.keep,
    promised: asMtxShape(probe).entries,
  };
  return { probe, rules: { kind: 'csv', ...form, ...rules } };
}

type Matrix = Pick<LoadedSamples, 'storage' | 'stride' | 'nonzeros'> & {
  readonly blocks: readonly SampleBlock[];
  readonly dropped: number;
};

/** Column indices of a row's entries. */
function viewRowColumns(
  { arena: { i32 } }: Session,
  { rowStart, index }: SampleBlock,
  row: number,
) {
  const [first = 0, last = 0] = i32.subarray(rowStart / 4 + row, rowStart / 4 + row + 2);
  return i32.subarray(index / 4 + first, index / 4 + last);
}

/** Frees the values of the blocks if they are all 1. They must be the newest array of the arena. */
async function shareOnes(session: Session, matrix: Matrix): Promise<Matrix> {
  const [{ arena }, { blocks, nonzeros }] = [session, matrix];
  const ones = await session.steps(
    blocks.map(({ nonzeros: n, value: x }) => ({ op: 'i32_count', n, a: ONE_BITS, x })),
  );
  if (nonzeros === 0 || sumBy(ones) < nonzeros) return matrix;
  arena.release(blocks[0]!.value);
  const run = borrowOnes(
    arena,
    createOnesPool(arena),
    maxBy(blocks, (block) => block.nonzeros),
  );
  return { ...matrix, blocks: blocks.map((block) => ({ ...block, ...pointToOnes(run) })) };
}

/** Reads the coordinate layout into CSR blocks, by counting sort. */
async function readCoordinates(session: Session, probe: Probe, keep: number): Promise<Matrix> {
  const { rows } = asMtxShape(probe);
  const loaded = await loadCoordinates(session, createMtxPlan(probe), { rows, columns: keep });
  const { blocks } = loaded;
  const sorts = blocks.map((block): KernelStep => ({ op: 'csr_sort_rows', ...block }));
  const duplicateRows = await session.steps(sorts);
  let before = 0;
  for (const [i, block] of blocks.entries()) {
    const row = duplicateRows[i] ?? -1;
    if (row >= 0) {
      const columns = viewRowColumns(session, block, row);
      const column = columns.findIndex((value, at) => value === columns[at - 1]);
      const position = [before + row + 1, columns[column]! + 1];
      // A symmetric matrix stores only its lower triangle, so report the entry with row ≥ column.
      if (asMtxShape(probe).mirror !== undefined) position.sort((a, b) => b - a);
      const rule = `the entry of row ${position[0]} and column ${position[1]}`;
      const remedy = 'sum them or remove one';
      throw new SystemError('ERR_DATA', `${probe.path}: ${rule} occurs twice; ${remedy}`);
    }
    before += block.rows;
  }
  return { storage: 'csr', stride: 0, ...loaded };
}

/** Reads the column-major array layout into dense rows. */
async function readArray(
  session: Session,
  probe: Probe,
  keep: number,
  wide: boolean,
): Promise<Matrix> {
  const { arena, pool } = session;
  const { rows, columns } = asMtxShape(probe);
  const plan = createArrayPlan(probe, { labelColumn: -1, keep: 1, targets: 'numbers' });
  const none = (): Sink => ({ kind: 'none' });
  const { bytesOnly, files } = await parseFiles(session, [{ ...plan, sink: none }]);
  const { mirror } = asMtxShape(probe);
  const bytes = bytesOnly && !wide && mirror !== -1;
  const width = bytes ? 1 : 4;
  const stride = (Math.ceil((keep * width) / 16) * 16) / width;
  const x = allocateCleared(arena, rows * stride * width);
  const before = createEntryOffsets(session, probe, files[0]!.results);
  const form = { stride, bytes: Number(bytes), x, ...(mirror !== undefined && { mirror }) };
  const sink = (chunk: number): Sink => {
    return { kind: 'columns', first: before(chunk), rows, columns: keep, ...form };
  };
  await parseFiles(session, [{ ...plan, sink }]);
  const blockRows = Math.max(1, Math.floor(Math.max(pool.chunkBytes, 1 << 14) / (stride * width)));
  const blocks = splitDenseRows({ rows, target: 0, x }, stride * width, blockRows);
  const storage = bytes ? 'u8' : 'f32';
  return { storage, stride, nonzeros: 0, blocks, dropped: (columns - keep) * rows };
}

/** Reads a one-column matrix of labels into one array of 4 bytes per row. */
async function readLabels(session: Session, probe: Probe, rows: number, options: SamplesOptions) {
  const numeric = options.labels === 'number';
  const targets = numeric ? 'numbers' : 'number-texts';
  const shape = asMtxShape(probe);
  if (shape.columns !== 1 || shape.rows !== rows) {
    throw sizeError(probe, `the labels of ${rows} rows are a matrix of ${rows} rows and 1 column`);
  }
  let plan = createArrayPlan(probe, { labelColumn: 0, keep: 0, targets });
  if (shape.layout === 'coordinate') {
    if (shape.entries !== rows) throw sizeError(probe, 'every row must have a label');
    const triples = createMtxPlan(probe);
    plan = { ...triples, rules: { ...triples.rules, labels: !numeric } };
  }
  const parsed = await parseFiles(session, [plan]);
  // A parsed entry has its row in `target` and its label in `value`; move them to `index` and `target`.
  const pieces = parsed.pieces.map((piece) =>
    piece.storage === 'triples' ? { ...piece, target: piece.value, index: piece.target } : piece,
  );
  const labelling = await assignClasses(session, { pieces, blocks: pieces }, options);
  const target = allocateFilled(session.arena, rows, NO_LABEL);
  let row = 0;
  const steps = pieces.map(({ rows: n, target: from, index: at, storage }): KernelStep => {
    if (storage === 'triples')
      return { op: 'i32_scatter', n, base: 1, rows, map: 0, at, from, to: target };
    return { op: 'bytes_copy', n: n * 4, from, to: target + ((row += n) - n) * 4 };
  });
  await session.steps(steps);
  const [missing = -1] = await session.steps([
    { op: 'i32_find', n: rows, wanted: NO_LABEL, x: target },
  ]);
  if (missing >= 0)
    throw sizeError(probe, `every row must have one label; row ${missing + 1} has none`);
  const isExact = numeric && shape.layout !== 'coordinate';
  const { arena } = session;
  const exact = isExact
    ? allocateExactLabels(arena, readExactLabels(arena, { blocks: pieces }))
    : undefined;
  return { target, exact, ...labelling };
}

function noLabels({ arena }: Session, rows: number, { labels, like }: SamplesOptions) {
  const warnings = labels === 'none' ? [] : ['there is no label file'];
  return {
    target: allocateFilled(arena, rows, -1),
    exact: undefined,
    classes: like?.classes ?? [],
    warnings,
  };
}

/** Loads Matrix Market files: the design matrix, then the labels, which are optional unless training needs them. */
export async function loadMtx(
  session: Session,
  probes: Probes,
  options: SamplesOptions,
): Promise<LoadedSamples> {
  const [matrix, vector] = probes;
  const { like, labels: labelling } = options;
  const needsLabels = isForTraining(options) && labelling !== 'none';
  if (probes.length > 2 || (vector === undefined && needsLabels)) {
    const rule = 'Matrix Market data is two files, the matrix and then its labels (rows × 1)';
    throw new SystemError('ERR_CONFIG', `${rule}, got ${probes.length}: ${matrix.path}`);
  }
  const shape = asMtxShape(matrix);
  const sparse = shape.layout === 'coordinate';
  requireStorage(matrix.path, sparse, options);
  const canGrow = like === undefined || (sparse && options.extend === true);
  const columns = Math.max(like?.columns ?? 0, canGrow ? shape.columns : 0);
  if (!sparse && shape.columns < columns) {
    throw sizeError(matrix, `the training data has ${columns} columns`);
  }
  session.setTotalBytes(2 * matrix.bytes + (vector?.bytes ?? 0));
  const wide = like?.storage === 'f32';
  const read = sparse
    ? await readCoordinates(session, matrix, columns)
    : await readArray(session, matrix, columns, wide);
  const data = sparse && options.sharesOnes ? await shareOnes(session, read) : read;
  const { rows } = shape;
  const labels = vector
    ? await readLabels(session, vector, rows, options)
    : noLabels(session, rows, options);
  const blocks = withLabelsAt(data.blocks, labels.target, labels.exact);
  return {
    ...sampleDefaults,
    format: 'mtx',
    rowCounts: declareRows(rows),
    labels: options.labels ?? 'class',
    rows,
    columns,
    storage: data.storage,
    stride: data.stride,
    nonzeros: data.nonzeros,
    base: sparse ? 1 : 0,
    classes: labels.classes,
    ...pickUnknownClasses(labels),
    ...selectLocalRows(session, blocks, { rows, stride: data.stride, storage: data.storage }),
    warnings: [...warnOfDroppedEntries(data.dropped, columns), ...labels.warnings],
  };
}
