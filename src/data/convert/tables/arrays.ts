// Reads NumPy files (.npy, .npz): an array of rows, optionally with an array of labels.
import { limits } from '../../../base/limits.ts';
import { upTo } from '../../../base/lists.ts';
import { splitRange } from '../../../base/ranges.ts';
import { countBatchRows, type ColumnReader, type IdxArrays } from '../../columns/source.ts';
import { withOutput } from '../output.ts';
import { readEntryBytes, type Zip } from '../compression/zip.ts';
import { unsupportedFormatError } from '../errors.ts';
import { writeIdx } from './idx.ts';
import { readNumpyArray, countElements, type NumpyArray } from './npy.ts';
import type { ByteReader } from '../../../base/files/bytes.ts';
import type { ConversionResult, OpenTask } from '../../tasks.ts';

const savezHint = 'save rows and labels together, in Python: numpy.savez("data.npz", X=X, y=y)';

/** Bytes of an array that one task reads. */
const CHUNK_BYTES = 4 * 2 ** 20;

const isIdx = ({ shape }: NumpyArray, arrays: IdxArrays | undefined) =>
  arrays === 'all' || (arrays === 'images' && shape.length > 2);

/** Opens a .npy file as typed columns. */
export function openNpy(path: string, file: ByteReader): ColumnReader {
  const array = readNumpyArray(path, file);
  const { shape, names, width, dataAt, floatType } = array;
  const [rows = 0] = shape;
  const step = countBatchRows(width);
  return {
    headings: names.length > 0 ? names : undefined,
    width,
    matrix: floatType && {
      type: floatType,
      copyRows(first, into) {
        const copied = file.copy(into, array.locateRows({ first, last: rows }).first);
        if (copied < into.length) throw new RangeError('it is truncated');
      },
    },
    isTable: (arrays) =>
      !isIdx(array, arrays) &&
      rows * width > 0 &&
      (names.length === 0 ? shape.length > 1 : names.length === width),
    describe() {
      const count = Math.ceil(Math.min(file.size / CHUNK_BYTES, rows / step));
      const chunks = upTo(count).map((i) => splitRange(rows, count, i));
      return {
        metadata: { first: 0, last: dataAt },
        chunks: chunks.map((chunk) => ({ ...chunk, extent: array.locateRows(chunk) })),
        textBytes: Math.max(file.size, 4 * rows * width),
      };
    },
    *read(chunk, isUsed) {
      for (let { first } = chunk; first < chunk.last; first += step) {
        const last = Math.min(first + step, chunk.last);
        yield { rows: last - first, columns: array.readColumns({ first, last }, isUsed) };
      }
    },
  };
}

/** What the text of some arrays, side by side, does not tell. */
function describeArrays({ textFile }: OpenTask, arrays: readonly NumpyArray[]) {
  const arrayTypes = textFile && arrays.flatMap((array) => upTo(array.width).map(array.findType));
  return { content: 'table', original: { arrayTypes }, notes: [] } as const;
}

/** Converts a .npy file, which holds a single array. */
export async function convertNpy(task: OpenTask, file: ByteReader): Promise<ConversionResult> {
  const array = readNumpyArray(task.path, file);
  const { shape, names, rows } = array;
  if (isIdx(array, task.arrays)) {
    await withOutput(task, (output) => writeIdx(output, task.path, array, file));
    return { content: 'bytes', was: 'npy', notes: [] };
  }
  if (shape.length === 1 && names.length === 0 && task.arrays !== 'tables') {
    throw unsupportedFormatError(task.path, {
      description: 'a one-dimensional array',
      remedy: savezHint,
    });
  }
  await withOutput(task, (output) => {
    if (names.length > 0) output.row(names);
    for (const row of rows()) output.row(row);
  });
  return { ...describeArrays(task, [array]), names: names.length > 0, was: 'npy' };
}

type NamedArray = NumpyArray & { readonly name: string };

/** Picks the data array and the optional label array. */
function pickDataAndLabels(
  path: string,
  arrays: readonly NamedArray[],
): { data: NamedArray; labels: NamedArray | undefined } {
  // Labels may also be a column vector, n × 1.
  const hasList = arrays.some(({ shape }) => shape.length === 1);
  const isList = ({ shape }: NamedArray) =>
    hasList ? shape.length === 1 : shape.length === 2 && shape[1] === 1;
  const [data, ...moreData] = arrays.filter((array) => !isList(array));
  const [labels, ...moreLabels] = arrays.filter(isList);
  const others = moreData.length + moreLabels.length;
  const areMatched = labels === undefined || labels.shape[0] === data?.shape[0];
  if (data !== undefined && others === 0 && areMatched) return { data, labels };
  const has = (name: string) => arrays.some((array) => array.name === name);
  if (has('indptr') && has('indices')) {
    const remedy = 'write it in Python: sklearn.datasets.dump_svmlight_file(X, y, "data.svm")';
    throw unsupportedFormatError(path, { description: 'a SciPy sparse matrix', remedy });
  }
  const list = arrays.map(({ name, shape }) => `${name} ${shape.join(' × ')}`).join(', ');
  throw unsupportedFormatError(path, {
    description: `a file of ${arrays.length} arrays (${list})`,
    remedy: savezHint,
  });
}

/** Converts a .npz archive, as written by `numpy.savez`. */
export async function convertNpz(task: OpenTask, zip: Zip): Promise<ConversionResult> {
  const arrays: NamedArray[] = [];
  for (const entry of zip.entries) {
    const bytes = await readEntryBytes(zip, entry, limits.arrayBytes);
    const read = (at: number, length: number) => bytes.subarray(at, at + length);
    const array = readNumpyArray(task.path, { size: bytes.length, read });
    arrays.push({ ...array, name: entry.name.replace(/\.npy$/, '') });
  }
  const { data, labels } = pickDataAndLabels(task.path, arrays);
  const columns = countElements(data.shape.slice(1));
  const names = Array.from({ length: columns }, (_, i) => `${data.name}.${i}`);
  await withOutput(task, (output) => {
    output.row(labels === undefined ? names : [...names, labels.name]);
    const targets = labels?.rows();
    for (const row of data.rows()) {
      const target = targets?.next().value as readonly string[] | undefined;
      output.row(target === undefined ? row : [...row, ...target]);
    }
  });
  return { ...describeArrays(task, labels ? [data, labels] : [data]), names: true, was: 'npz' };
}
