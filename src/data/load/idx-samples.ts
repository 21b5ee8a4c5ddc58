// Samples from idx files (MNIST): pixels of one byte each, then labels of one byte each. Pixels stay bytes in
// memory; their value is byte / 255. With several hosts, each reads the pixels of its rows, and all labels.
import { readFile } from 'node:fs/promises';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { sampleDefaults, splitDenseRows } from '../../engine/dataset/dataset.ts';
import type { IdxShape, Probe } from '../probe/shapes.ts';
import { collectLabels } from './labels.ts';
import { createSource } from './parse-tasks.ts';
import type { Session } from './session.ts';
import { localRowRange } from './shares.ts';
import { requireStorage } from './text-samples.ts';
import type { LoadedSamples, SamplesOptions } from './sample-options.ts';
import { positionedError } from '../parse/codes.ts';
import { buildSampleClassMap, pickUnknownClasses } from './classes.ts';
import { allocateFilled } from '../../engine/memory/integer-arrays.ts';
import { allocateExactLabels } from '../exact-labels.ts';
import { withLabelsAt } from '../../engine/dataset/targets.ts';
import { declareRows } from '../../base/row-counts.ts';

/** Positions in a binary file are reported as line 1, with the 1-based byte offset as the column. */
const sizeError = ({ path }: Probe, column: number, rule: string, actual: string) =>
  positionedError(path, 1, column, rule, actual);

const asIdxShape = (probe: Probe) => probe.shape as IdxShape;
const readDimensions = (probe: Probe) => asIdxShape(probe).dimensions;

const valueBytes = (probe: Probe) =>
  asIdxShape(probe).doubles ? 8 : asIdxShape(probe).floats ? 4 : 1;

function describeHeader(probe: Probe): string {
  const unit = asIdxShape(probe).floats ? 'floats' : 'bytes';
  return `the header declares ${readDimensions(probe).join(' × ')} ${unit}`;
}

/** The image shape of a row with two or three dimensions: height, width and optionally channels. */
function inferImageShape([height, width, channels = 1, ...more]: readonly number[]) {
  const isImage = height !== undefined && width !== undefined && more.length === 0;
  return isImage ? { image: { width, height, channels } } : {};
}

/** Checks before reading: number of files, dimensions and sizes. */
function checkShapes(probes: readonly Probe[], { like, labels: labelling }: SamplesOptions) {
  const [images, labels] = probes;
  const expectedColumns = like?.columns;
  // Predictions and searches for similar rows need no labels.
  const minFiles = like !== undefined || labelling === 'none' ? 1 : 2;
  if (images === undefined || probes.length < minFiles || probes.length > 2) {
    const rule = 'idx data is two files, images and then labels';
    throw new SystemError('ERR_CONFIG', `${rule}, got ${probes.length}: ${images?.path}`);
  }
  const [rows = 0, ...inner] = readDimensions(images);
  const swapped = 'pass the images first, then the labels';
  if (inner.length === 0) throw sizeError(images, 4, swapped, 'one dimension, so labels');
  const columns = inner.reduce((product, n) => product * n, 1);
  const rowBytes = columns * valueBytes(images);
  if (rows === 0 || rowBytes === 0)
    throw sizeError(images, 5, 'there must be rows and columns', 'a size of 0');
  if (rowBytes > limits.chunkBytes) {
    throw sizeError(images, 9, `a sample has at most ${limits.chunkBytes} bytes`, `${rowBytes}`);
  }
  if (expectedColumns !== undefined && columns !== expectedColumns) {
    throw sizeError(images, 9, `the training data has ${expectedColumns} columns`, `${columns}`);
  }
  for (const probe of probes) {
    const size =
      probe.dataAt + readDimensions(probe).reduce((product, n) => product * n, valueBytes(probe));
    if (probe.bytes === size) continue;
    const actual = probe.bytes < size ? 'the end of the file' : 'more bytes';
    throw sizeError(probe, Math.min(probe.bytes, size) + 1, describeHeader(probe), actual);
  }
  if (labels !== undefined) {
    const [count = 0, ...more] = readDimensions(labels);
    const actual = `${more.length + 1} dimensions, so images`;
    if (more.length > 0) throw sizeError(labels, 4, swapped, actual);
    const rule = `there must be a label for each of the ${rows} images`;
    if (count !== rows) throw sizeError(labels, 5, rule, `${count} labels`);
  }
  return { images, labels, rows, columns, rowBytes, ...inferImageShape(inner) };
}

/** Reads this host's rows. `target`: address of the labels of all rows. */
async function readImages(session: Session, probe: Probe, rowBytes: number, target: number) {
  const source = createSource(session, probe);
  const blockRows = Math.max(1, Math.floor(source.chunkBytes / rowBytes));
  const stride = Math.ceil(rowBytes / 16) * 16;
  const { floats, dimensions } = asIdxShape(probe);
  const { first, last } = localRowRange(session, dimensions[0]!);
  const empty = splitDenseRows(
    { rows: last - first, target: target + first * 4, x: 0 },
    0,
    blockRows,
  );
  const task = { kind: 'images', source, floats, rowBytes, stride } as const;
  const addresses = await session.askEach(
    empty.map(({ rows }, i) => ({ ...task, rows, firstRow: first + i * blockRows })),
  );
  if (addresses.includes(0))
    throw sizeError(probe, 1, describeHeader(probe), 'fewer: the file has changed');
  const blocks = empty.map((block, i) => ({ ...block, x: addresses[i]! }));
  return { first, stride: stride / valueBytes(probe), blocks };
}

/** Reads labels as numbers or as classes. The classes come from the training data if given, else from the file. */
async function readLabels(session: Session, probe: Probe, rows: number, options: SamplesOptions) {
  const { arena, files } = session;
  const bytes = (await readFile(await files.fetchFile(probe.path))).subarray(probe.dataAt);
  const { floats, doubles } = asIdxShape(probe);
  const readFloat = (row: number) =>
    doubles ? bytes.readDoubleBE(8 * row) : bytes.readFloatBE(4 * row);
  const exactValues = floats
    ? Float64Array.from({ length: rows }, (_, row) => readFloat(row))
    : bytes;
  const values = floats ? Float32Array.from(exactValues) : bytes;
  const target = arena.allocate(rows * 4);
  if (options.labels === 'number') {
    arena.f32.set(values, target / 4);
    return {
      target,
      exact: doubles && allocateExactLabels(arena, exactValues),
      classes: [],
      warnings: [],
    };
  }
  const formatLabel = (value: number) => String(Number(value.toPrecision(7)));
  const distinct = [...new Set(values)];
  const { toTarget, ...classMap } = buildSampleClassMap(
    await collectLabels(distinct.map(formatLabel), probe.path),
    options,
  );
  const numbers = new Map(distinct.map((value) => [value, toTarget(formatLabel(value))]));
  values.forEach((value, row) => (arena.i32[target / 4 + row] = numbers.get(value)!));
  return { target, exact: undefined, ...classMap };
}

/** Loads an idx file of images (an array with two or more dimensions), and their labels. */
export async function loadIdx(
  session: Session,
  probes: readonly Probe[],
  options: SamplesOptions,
): Promise<LoadedSamples> {
  requireStorage(probes[0]?.path ?? '', false, options);
  const { images, labels, rows, columns, rowBytes, image } = checkShapes(probes, options);
  const { floats } = asIdxShape(images);
  const { target, exact, warnings, ...labelling } = labels
    ? await readLabels(session, labels, rows, options)
    : {
        target: allocateFilled(session.arena, rows, -1),
        exact: undefined,
        classes: options.like?.classes ?? [],
        warnings: [],
      };
  const read = await readImages(session, images, rowBytes, target);
  return {
    ...sampleDefaults,
    format: 'idx',
    rowCounts: declareRows(rows),
    storage: floats ? 'f32' : 'u8',
    scale: floats ? 1 : 1 / 255,
    rows,
    columns,
    labels: options.labels === 'number' ? 'number' : 'class',
    ...read,
    ...(exact && {
      blocks: withLabelsAt(read.blocks, target + 4 * read.first, exact + 8 * read.first),
    }),
    classes: labelling.classes,
    ...pickUnknownClasses(labelling),
    warnings,
    ...(image !== undefined && { image }),
    ...(labels === undefined && { unlabelled: true as const }),
  };
}
