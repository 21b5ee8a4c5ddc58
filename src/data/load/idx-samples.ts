// Samples from idx files (MNIST): pixels of one byte each, then labels of one byte each. Pixels stay bytes in
// memory; their value is byte / 255. With several hosts, each reads the pixels of its rows, and all labels.
import { readFile } from 'node:fs/promises';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { plainSamples, denseRows } from '../../engine/dataset/dataset.ts';
import type { IdxShape, Probe } from '../probe/shapes.ts';
import { sourceOf, fewLabels } from './files.ts';
import type { Session } from './session.ts';
import { rowsHere } from './shares.ts';
import { requireStorage } from './text-samples.ts';
import type { LoadedSamples, SamplesOptions } from './sample-options.ts';
import { errorAt } from '../parse/codes.ts';
import { classesOfSamples, pickUnknownClasses } from './classes.ts';
import { filledWith } from '../../engine/memory/integer-arrays.ts';
import { placeExactLabels } from '../exact-labels.ts';
import { labelledAt } from '../../engine/dataset/targets.ts';

/** Positions in a binary file are reported as line 1, with the 1-based byte offset as the column. */
const sizeError = ({ path }: Probe, column: number, rule: string, found: string) =>
  errorAt(path, 1, column, rule, found);

const shapeOf = (probe: Probe) => probe.shape as IdxShape;
const dimensionsOf = (probe: Probe) => shapeOf(probe).dimensions;

/** Bytes of a value. */
const sizeOf = (probe: Probe) => (shapeOf(probe).doubles ? 8 : shapeOf(probe).floats ? 4 : 1);

function promised(probe: Probe): string {
  const unit = shapeOf(probe).floats ? 'floats' : 'bytes';
  return `the header promises ${dimensionsOf(probe).join(' × ')} ${unit}`;
}

/** The image shape of a row with two or three dimensions: height, width and optionally channels. */
function imageOf([height, width, channels = 1, ...more]: readonly number[]) {
  const isImage = height !== undefined && width !== undefined && more.length === 0;
  return isImage ? { image: { width, height, channels } } : {};
}

/** Checks before reading: number of files, dimensions and sizes. */
function checkShapes(probes: readonly Probe[], { like, labels: wanted }: SamplesOptions) {
  const [images, labels] = probes;
  const columnsWanted = like?.columns;
  // Predictions and searches for similar rows need no labels.
  const least = like !== undefined || wanted === 'none' ? 1 : 2;
  if (images === undefined || probes.length < least || probes.length > 2) {
    const rule = 'idx data is two files, images and then labels';
    throw new SystemError('ERR_CONFIG', `${rule}, got ${probes.length}: ${images?.path}`);
  }
  const [rows = 0, ...inner] = dimensionsOf(images);
  const swapped = 'name the images first, then the labels';
  if (inner.length === 0) throw sizeError(images, 4, swapped, 'one dimension, so labels');
  const columns = inner.reduce((product, n) => product * n, 1);
  const rowBytes = columns * sizeOf(images);
  if (rows === 0 || rowBytes === 0)
    throw sizeError(images, 5, 'there must be rows and columns', 'a size of 0');
  if (rowBytes > limits.chunkBytes) {
    throw sizeError(images, 9, `a sample has at most ${limits.chunkBytes} bytes`, `${rowBytes}`);
  }
  if (columnsWanted !== undefined && columns !== columnsWanted) {
    throw sizeError(images, 9, `the training data has ${columnsWanted} columns`, `${columns}`);
  }
  for (const probe of probes) {
    const size =
      probe.dataAt + dimensionsOf(probe).reduce((product, n) => product * n, sizeOf(probe));
    if (probe.bytes === size) continue;
    const found = probe.bytes < size ? 'the end of the file' : 'more bytes';
    throw sizeError(probe, Math.min(probe.bytes, size) + 1, promised(probe), found);
  }
  if (labels !== undefined) {
    const [count = 0, ...more] = dimensionsOf(labels);
    const found = `${more.length + 1} dimensions, so images`;
    if (more.length > 0) throw sizeError(labels, 4, swapped, found);
    const rule = `there must be a label for each of the ${rows} images`;
    if (count !== rows) throw sizeError(labels, 5, rule, `${count} labels`);
  }
  return { images, labels, rows, columns, rowBytes, ...imageOf(inner) };
}

/** Reads this host's rows. `target`: address of the labels of all rows. */
async function readImages(session: Session, probe: Probe, rowBytes: number, target: number) {
  const source = sourceOf(session, probe);
  const most = Math.max(1, Math.floor(source.chunkBytes / rowBytes));
  const stride = Math.ceil(rowBytes / 16) * 16;
  const { floats, dimensions } = shapeOf(probe);
  const { first, last } = rowsHere(session, dimensions[0]!);
  const empty = denseRows({ rows: last - first, target: target + first * 4, x: 0 }, 0, most);
  const task = { kind: 'images', source, floats, rowBytes, stride } as const;
  const found = await session.askEach(
    empty.map(({ rows }, i) => ({ ...task, rows, firstRow: first + i * most })),
  );
  if (found.includes(0)) throw sizeError(probe, 1, promised(probe), 'fewer: the file has changed');
  const blocks = empty.map((block, i) => ({ ...block, x: found[i]! }));
  return { first, stride: stride / sizeOf(probe), blocks };
}

/** Reads labels as numbers or as classes. The classes come from the training data if given, else from the file. */
async function readLabels(session: Session, probe: Probe, rows: number, options: SamplesOptions) {
  const { arena, files } = session;
  const bytes = (await readFile(await files.fetched(probe.path))).subarray(probe.dataAt);
  const { floats, doubles } = shapeOf(probe);
  const readFloat = (row: number) =>
    doubles ? bytes.readDoubleBE(8 * row) : bytes.readFloatBE(4 * row);
  const given = floats ? Float64Array.from({ length: rows }, (_, row) => readFloat(row)) : bytes;
  const values = floats ? Float32Array.from(given) : bytes;
  const target = arena.allocate(rows * 4);
  if (options.labels === 'number') {
    arena.f32.set(values, target / 4);
    return { target, exact: doubles && placeExactLabels(arena, given), classes: [], warnings: [] };
  }
  const textOf = (value: number) => String(Number(value.toPrecision(7)));
  const distinct = [...new Set(values)];
  const { numberOf, ...found } = classesOfSamples(
    await fewLabels(distinct.map(textOf), probe.path),
    options,
  );
  const numbers = new Map(distinct.map((value) => [value, numberOf(textOf(value))]));
  values.forEach((value, row) => (arena.i32[target / 4 + row] = numbers.get(value)!));
  return { target, exact: undefined, ...found };
}

/** Loads an idx file of images (an array with two or more dimensions), and their labels. */
export async function loadIdx(
  session: Session,
  probes: readonly Probe[],
  options: SamplesOptions,
): Promise<LoadedSamples> {
  requireStorage(probes[0]?.path ?? '', false, options);
  const { images, labels, rows, columns, rowBytes, image } = checkShapes(probes, options);
  const { floats } = shapeOf(images);
  const { target, exact, warnings, ...labelling } = labels
    ? await readLabels(session, labels, rows, options)
    : {
        target: filledWith(session.arena, rows, -1),
        exact: undefined,
        classes: options.like?.classes ?? [],
        warnings: [],
      };
  const read = await readImages(session, images, rowBytes, target);
  return {
    ...plainSamples,
    format: 'idx',
    storage: floats ? 'f32' : 'u8',
    scale: floats ? 1 : 1 / 255,
    rows,
    columns,
    labels: options.labels === 'number' ? 'number' : 'class',
    ...read,
    ...(exact && {
      blocks: labelledAt(read.blocks, target + 4 * read.first, exact + 8 * read.first),
    }),
    classes: labelling.classes,
    ...pickUnknownClasses(labelling),
    warnings,
    ...(image !== undefined && { image }),
    ...(labels === undefined && { unlabelled: true as const }),
  };
}
