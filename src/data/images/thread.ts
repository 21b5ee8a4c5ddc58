// Image tasks of a loader thread: measures images, and decodes and scales them to a common size.
import { isUint16Array } from '../../base/built-ins.ts';
import { limits } from '../../base/limits.ts';
import type { ImageShape } from '../../engine/dataset/dataset.ts';
import { addProgress, isCancelled } from '../parse/stream.ts';
import type { LoaderThread } from '../parse/thread.ts';
import type { DecodeTask, MeasureTask } from '../tasks.ts';
import { readImageShape } from './header.ts';
import {
  readFirstBytes,
  withBytes,
  type ByteSource,
  type ByteReader,
} from '../../base/files/bytes.ts';
import { image_add, image_add_wide } from '../../engine/memory/bindings/parse/images.ts';
import type { Pixels } from './pixels.ts';

/** Most files state the image's dimensions within this many leading bytes. */
const HEAD_BYTES = 4096;

/** Smallest difference from white that counts as visible, as a fraction of the full range. */
const MIN_VISIBLE_CONTRAST = 0.05;

/** Reads a whole file into unshared memory, which the decoders require. */
const readAllBytes = (source: ByteSource): Buffer => readFirstBytes(source, Infinity);

function readSourceShape({ read }: ByteReader): ImageShape | undefined {
  const head = read(0, HEAD_BYTES);
  return readImageShape((at, length) =>
    at + length <= head.length ? head.subarray(at, at + length) : read(at, length),
  );
}

const readBufferShape = (bytes: Buffer) =>
  readImageShape((at, length) => bytes.subarray(at, at + length));

/** Bits needed for the brightest channel value. A transparent pixel counts as white. */
function countSignificantBits({ data }: Pixels): number {
  const white = isUint16Array(data) ? 0xffff : 0xff;
  let usedBits = 1;
  for (let at = 0; at < data.length; at += 4) {
    if (data[at + 3]! < white) return 32 - Math.clz32(white);
    usedBits |= data[at]! | data[at + 1]! | data[at + 2]!;
  }
  return 32 - Math.clz32(usedBits);
}

/** Bits needed for the brightest pixel of a file; 0 if the file is damaged or too large. */
async function measureBitDepth(source: ByteSource, shape: ImageShape): Promise<number> {
  if (checkImageSize(shape) !== undefined) return 0;
  const { decodeImage } = await import('./decode.ts');
  const pixels = await decodeImage(readAllBytes(source), true);
  return typeof pixels === 'string' ? 0 : countSignificantBits(pixels);
}

export async function measureImages(task: MeasureTask) {
  const { sources, control, pixels = false } = task;
  const shapes: (ImageShape | null)[] = [];
  for (const source of sources) {
    if (isCancelled(control)) break;
    const shape = withBytes(source, readSourceShape);
    if (shape === undefined) shapes.push(null);
    else shapes.push(pixels ? { ...shape, depth: await measureBitDepth(source, shape) } : shape);
  }
  return shapes;
}

/** Returns a message if the image exceeds the size limits. */
function checkImageSize({ width, height }: ImageShape): string | undefined {
  const { imagePixelsMax, imageSideMax } = limits;
  if (width * height <= imagePixelsMax && Math.max(width, height) <= imageSideMax) return undefined;
  const limit = `${imagePixelsMax / 1e6} million pixels, and ${imageSideMax} on a side`;
  return `it has ${width} × ${height} pixels, at most ${limit} are read`;
}

/** Transparent images normally go on white. A white drawing would vanish, so this blends it onto black. */
function makeVisible({ data }: Pixels): void {
  const white = isUint16Array(data) ? 0xffff : 0xff;
  let isTransparent = false;
  for (let at = 0; at < data.length; at += 4) {
    const alpha = data[at + 3]!;
    isTransparent ||= alpha < white;
    const darkest = Math.min(data[at]!, data[at + 1]!, data[at + 2]!);
    if ((white - darkest) * alpha > white * white * MIN_VISIBLE_CONTRAST) return;
  }
  if (!isTransparent) return;
  for (let at = 0; at < data.length; at += 4) {
    for (let i = at; i < at + 3; i++) data[i] = Math.round((data[i]! * data[at + 3]!) / white);
    data[at + 3] = white;
  }
}

/** Scales an image into the data row at `to`. Its pixel rows are copied to the scratch memory in batches. */
function scale(thread: LoaderThread, pixels: Pixels, image: ImageShape, to: number): void {
  const { kernels, bytes, scratch, text: line, end } = thread;
  const { width, height, data } = pixels;
  const isWide = isUint16Array(data);
  const lineBytes = 4 * width * data.BYTES_PER_ELEMENT;
  const all = new Uint8Array(data.buffer, data.byteOffset, data.byteLength);
  const sums = line + image.width * 16;
  const sumBytes = image.width * image.height * 16;
  const lines = sums + sumBytes;
  const batchRows = Math.floor((end - lines) / lineBytes);
  kernels.bytes_zero(sumBytes, sums);
  for (let first = 0; first < height; first += batchRows) {
    const rows = Math.min(batchRows, height - first);
    bytes.set(all.subarray(first * lineBytes, (first + rows) * lineBytes), lines - scratch);
    const sizes = { width, height, first, rows, toWidth: image.width, toHeight: image.height };
    (isWide ? image_add_wide : image_add)(kernels, { ...sizes, pixels: lines, line, sums });
  }
  const { depth, channels } = image;
  const count = image.width * image.height;
  if (depth === undefined) return void kernels.image_bytes(count, channels, sums, to);
  const white = isWide ? 2 ** depth - 1 : 255;
  kernels.image_floats(count, channels, white, sums, to);
}

export async function decodeImages(thread: LoaderThread, task: DecodeTask) {
  const { sources, control, image, stride, x } = task;
  const { decodeImage } = await import('./decode.ts');
  const failed = sources.map(() => '');
  for (const [file, source] of sources.entries()) {
    if (isCancelled(control)) break;
    const bytes = readAllBytes(source);
    const shape = readBufferShape(bytes);
    const decoded =
      (shape && checkImageSize(shape)) ?? (await decodeImage(bytes, image.depth !== undefined));
    if (typeof decoded === 'string') failed[file] = decoded;
    else {
      makeVisible(decoded);
      thread.kernels.bytes_zero(stride, x + file * stride);
      scale(thread, decoded, image, x + file * stride);
    }
    addProgress(control, bytes.length);
  }
  return failed;
}
