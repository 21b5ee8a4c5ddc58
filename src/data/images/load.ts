// Loads images as samples. A folder has one subfolder per class; files given directly get no class from a folder.
//
//   rank 0: list the files ──> measure them ──> one size for all      every host: decode the images of its own rows
import { existsSync } from 'node:fs';
import { extname, join } from 'node:path';
import { dropSystemPaths } from '../../base/files/system-files.ts';
import { SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import { printable } from '../../base/printable.ts';
import { readFirstBytes, type ByteSource } from '../../base/files/bytes.ts';
import { sampleDefaults, splitDenseRows, type ImageShape } from '../../engine/dataset/dataset.ts';
import { isNumber } from '../probe/cells.ts';
import { collectLabels } from '../load/labels.ts';
import type { Session } from '../load/session.ts';
import { localRowRange } from '../load/shares.ts';
import { requireStorage } from '../load/text-samples.ts';
import { findClassFolder, findSplits, splitsError } from '../convert/splits.ts';
import { isFolder, expandPaths, type NamedFile } from '../convert/paths.ts';
import { dropLeftovers } from '../convert/leftovers.ts';
import type { DecodeTask, MeasureTask } from '../tasks.ts';
import {
  formatConvertHint,
  imageFormats,
  imageNamePattern,
  MAGIC_BYTES,
  detectUnsupportedImage,
} from './header.ts';
import type { ListedImage } from './table.ts';
import { isForTraining, type LoadedSamples, type SamplesOptions } from '../load/sample-options.ts';
import { countOccurrences, formatTruncatedList, sumBy } from '../../base/lists.ts';
import { buildSampleClassMap, pickUnknownClasses } from '../load/classes.ts';
import { allocateExactLabels } from '../exact-labels.ts';
import { withLabelsAt } from '../../engine/dataset/targets.ts';
import { declareRows, skipRows, type RowCounts } from '../../base/row-counts.ts';

/** `named`: images listed in a table, loaded instead of the files under the paths. */
type ImagesOptions = SamplesOptions & { readonly named?: readonly ListedImage[] };

/** Equal-sized images are not scaled if no side exceeds `MAX_UNSCALED_SIDE`. Otherwise the longer side becomes `DEFAULT_SIDE`. */
const MAX_UNSCALED_SIDE = 96;
const DEFAULT_SIDE = 64;

type ShapeOptions = Pick<SamplesOptions, 'imageSize' | 'like'>;
type Size = Pick<ImageShape, 'width' | 'height'>;

const isSameSize = (a: Size, b: Size) => a.width === b.width && a.height === b.height;

/** Default size: the images' common size, scaled down if it is large, or a square if their sizes differ. */
function chooseDefaultSize(images: readonly Size[]): Size {
  const [first = { width: DEFAULT_SIDE, height: DEFAULT_SIDE }] = images;
  if (!images.every((image) => isSameSize(image, first)))
    return { width: DEFAULT_SIDE, height: DEFAULT_SIDE };
  const { width, height } = first;
  const longer = Math.max(width, height);
  if (longer <= MAX_UNSCALED_SIDE) return { width, height };
  const scaled = (side: number) => Math.max(1, Math.round((side * DEFAULT_SIDE) / longer));
  return { width: scaled(width), height: scaled(height) };
}

/** The shape of the training data, else the requested one, else one that suits the images. */
function chooseShape(
  images: readonly ImageShape[],
  /** Bits needed for the brightest pixel; 0 if all images are 8-bit. */
  depth: number,
  { imageSize, like }: ShapeOptions,
): ImageShape {
  if (like !== undefined) return requireTrainedShape(like, imageSize);
  const { width, height } = imageSize ?? chooseDefaultSize(images);
  const channels = images.some((one) => one.channels > 1) ? 3 : 1;
  const image = { width, height, channels, ...(depth > 0 && { depth }) };
  const bytes = width * height * image.channels;
  if (bytes <= limits.chunkBytes) return image;
  const rule = `an image has at most ${limits.chunkBytes} values (width × height × colours)`;
  throw new SystemError('ERR_CONFIG', msg`--image-size ${width}x${height}: ${rule}, got ${bytes}`);
}

function requireTrainedShape(
  { image }: NonNullable<ShapeOptions['like']>,
  requested: ShapeOptions['imageSize'],
): ImageShape {
  if (image === undefined || (image.channels !== 1 && image.channels !== 3)) {
    const rule = 'the model was not trained on grayscale or color images';
    throw new SystemError('ERR_DATA', `${rule}; use data like its training set`);
  }
  if (requested === undefined || isSameSize(requested, image)) return image;
  const rule = `the model was trained on images of ${image.width} × ${image.height} pixels`;
  throw new SystemError('ERR_CONFIG', msg`${rule}; remove --image-size`);
}

/** Describes the conversion of the images. */
function describeShapes(
  images: readonly ImageShape[],
  image: ImageShape,
  { imageSize, like }: ShapeOptions,
): Message {
  const { width, height, channels, depth } = image;
  const scaled = images.filter((one) => !isSameSize(one, image)).length;
  const option =
    like === undefined && imageSize === undefined ? msg`; override with --image-size` : '';
  const bits = depth === undefined ? '' : ` of ${depth} bits`;
  const colours = channels === 1 ? 'grey' : 'colour';
  const what = `images of ${width} × ${height} pixels in ${colours}${bits}`;
  return scaled === 0
    ? what
    : msg`${what}: ${scaled} ${scaled === 1 ? 'was' : 'were'} scaled${option}`;
}

type ImageScan = {
  readonly rowCounts: RowCounts;
  readonly images: readonly ListedImage[];
  readonly image: ImageShape;
  readonly notes: readonly Message[];
  readonly warnings: readonly string[];
};

/** Files per measuring task, and bytes per decoding task. Either takes a few tenths of a second. */
const FILES_PER_TASK = 256;
const BYTES_PER_TASK = 1 << 21;
/** Number of files sampled to find the bit depth, or to detect unsupported formats. */
const SAMPLE_FILES = 32;

/** Source of a file. A file that the user named may have come through a pipe, or be in memory. */
const resolveSource = ({ files, given }: Session, { path, folder }: NamedFile): ByteSource =>
  folder === undefined ? (given.get(path) ?? files.resolvePath(path)) : path;

const fileStem = ({ name }: NamedFile) =>
  name.slice(name.lastIndexOf('/') + 1).replace(/\.[a-z]+$/i, '');

/** Shapes of all files; null for a file that is not an image. */
async function readShapes(
  session: Session,
  files: readonly NamedFile[],
  options: Pick<MeasureTask, 'pixels'> = {},
): Promise<readonly (ImageShape | null)[]> {
  const { control } = session;
  const count = options.pixels === true ? 1 : FILES_PER_TASK;
  const tasks = Array.from({ length: Math.ceil(files.length / count) }, (_, i) => {
    const sources = files
      .slice(i * count, (i + 1) * count)
      .map((file) => resolveSource(session, file));
    return { kind: 'measure', control, sources, ...options } as const;
  });
  return (await session.askEach(tasks)).flat();
}

/**
 * Bits needed for the brightest pixel in a sample of the 16-bit images: sensors use only 10 to 14 of the 16 bits.
 * Returns 0 if all images are 8-bit.
 */
async function detectBitDepth(
  session: Session,
  images: readonly NamedFile[],
  shapes: readonly ImageShape[],
): Promise<number> {
  const wide = images.filter((_, i) => shapes[i]!.depth !== undefined);
  if (wide.length === 0) return 0;
  const step = Math.max(1, Math.floor(wide.length / SAMPLE_FILES));
  const sampled = wide.filter((_, i) => i % step === 0);
  const measured = await readShapes(session, sampled, { pixels: true });
  return measured.reduce((max, shape) => Math.max(max, shape?.depth ?? 0), 1);
}

const detectUnsupportedFile = ({ path }: NamedFile) =>
  existsSync(path) ? detectUnsupportedImage(readFirstBytes(path, MAGIC_BYTES)) : undefined;

/** False for the other files in a folder of images, such as annotations. */
const isMeantAsImage = (file: NamedFile) =>
  imageNamePattern.test(file.name) || detectUnsupportedFile(file) !== undefined;

/** A message that names the unsupported image formats among the files and a command to convert them, if any. */
function describeUnsupported(files: readonly NamedFile[]): string | undefined {
  const globs = new Map<string, string>();
  for (const file of files.slice(0, SAMPLE_FILES)) {
    const [{ path, name, folder }, format] = [file, detectUnsupportedFile(file)];
    if (format === undefined || globs.has(format)) continue;
    // A glob that covers all class folders: web/*/*.webp.
    const between = Array<string>(name.split('/').length - 1).fill('*');
    const pattern = `*${extname(path)}`;
    globs.set(format, folder === undefined ? path : join(folder, ...between, pattern));
  }
  if (globs.size === 0) return undefined;
  const shown = [...globs.values()].join(' ');
  return `${[...globs.keys()].join(' and ')} images are not supported, ${formatConvertHint(shown)}`;
}

/** Lists all files, each labelled with its subfolder. @throws ERR_DATA */
async function listLabelledFiles(
  session: Session,
  paths: readonly string[],
  options: SamplesOptions,
): Promise<readonly ListedImage[]> {
  const { like, labels, compared } = options;
  const files: ListedImage[] = [];
  for (const path of dropSystemPaths(paths)) {
    const parts = (await isFolder(path)) ? await findSplits(path) : undefined;
    // If labels are needed, the path must be a single split of a data set, such as train.
    const allowsSplits = labels === 'none' || (like !== undefined && compared !== true);
    if (parts !== undefined && !allowsSplits) throw splitsError(parts);
    const all = await expandPaths([path], session.files.originalPath);
    for (const file of dropLeftovers(all, session.notify)) {
      const label = file.folder === undefined ? undefined : findClassFolder(file.name, parts);
      files.push(label === undefined ? file : { ...file, label: printable(label) });
    }
  }
  return files;
}

/** Prefixes of file names that cameras and programs generate. They are not class names. */
const NUMBERED =
  /^(img|image|dsc[nf]?|pxl|photo|pic|picture|scan|screenshot|frame|file|foto|bild)s?$/i;

/** The text before the number in the name of a file: cat.0.jpg, great_pyrenees_12.png. */
function parseClassFromName(image: ListedImage): string | undefined {
  const text = /^(.*\p{L}\P{L}*?)(?<![ ._-])[ ._-]*\(?(?<!\d)\d+\)?$/u.exec(fileStem(image))?.[1];
  return text === undefined || NUMBERED.test(text) ? undefined : text.normalize('NFC');
}

/**
 * Takes classes from the file names if no folder or table gives any. Every class must occur in several names. With a
 * trained model, at least one of them must be a class of the model.
 */
function labelByFileNames(
  images: readonly ListedImage[],
  { like, labels = 'class', compared }: SamplesOptions,
): readonly ListedImage[] {
  const needsLabels = like === undefined || compared === true;
  if (labels !== 'class' || !needsLabels || images.some(({ label }) => label !== undefined))
    return images;
  const classes = images.map(parseClassFromName);
  const counts = countOccurrences(classes);
  const areKnown = like?.classes.some((name) => counts.has(name)) ?? counts.size > 1;
  const hasSingleton = counts.has(undefined) || [...counts.values()].includes(1);
  if (!areKnown || hasSingleton) return images;
  return images.map((image, i) => ({ ...image, label: classes[i]! }));
}

/** Finds the images among the files of folders, and their common shape. @throws ERR_DATA, ERR_CONFIG, ERR_LIMIT */
async function scanImages(
  session: Session,
  paths: readonly string[],
  options: ImagesOptions,
): Promise<ImageScan> {
  const listed = options.named ?? (await listLabelledFiles(session, paths, options));
  const files = listed.filter(({ isSkipped }) => !isSkipped);
  const { imagesMax } = limits;
  if (files.length > imagesMax) {
    const rule = `at most ${imagesMax} images, got ${files.length} files`;
    throw new SystemError('ERR_LIMIT', `${paths[0]}: ${rule}`);
  }
  const measured = await readShapes(session, files);
  const shapes = measured.filter((shape) => shape !== null);
  const readable = files.filter((_, i) => measured[i] !== null);
  const images = labelByFileNames(readable, options);
  const others = files.filter((_, i) => measured[i] === null);
  const names = formatTruncatedList(others.map(({ name }) => name));
  const lost = others.filter((file) => file.folder === undefined || isMeantAsImage(file));
  const unsupported = describeUnsupported(lost);
  const convert = unsupported === undefined ? '' : `; ${unsupported}`;
  const named = others.find(({ folder }) => folder === undefined);
  if (named !== undefined) {
    const rule = `not a supported image (${imageFormats})${convert}`;
    throw new SystemError('ERR_DATA', `${named.path}: ${rule}`);
  }
  if (images.length === 0) {
    const what = others.length === 0 ? 'no files' : names;
    const rule = `a folder with no ${imageFormats} images; pass the data files themselves`;
    throw new SystemError('ERR_DATA', `${paths[0]}: ${rule}; found ${what}${convert}`);
  }
  if (lost.length > 0) {
    const rule = `${paths[0]}: ${lost.length} of ${files.length} files cannot be read as images (${imageFormats})`;
    const list = formatTruncatedList(lost.map(({ name }) => name));
    throw new SystemError('ERR_DATA', `${rule}: ${list}${convert}\nreplace or remove them`);
  }
  const depth = options.like === undefined ? await detectBitDepth(session, images, shapes) : 0;
  const image = chooseShape(shapes, depth, options);
  const skipWarning = `skipped files that are not images (${imageFormats}): ${names}`;
  const classes = formatTruncatedList([...new Set(images.map(({ label = '' }) => label))]);
  const byNames = `${paths[0]}: classes taken from the file names: ${classes}`;
  return {
    images,
    image,
    rowCounts: skipRows(declareRows(listed.length), {
      missingLabel: listed.length - files.length,
      unreadable: others.length,
    }),
    notes: [describeShapes(shapes, image, options)],
    warnings: [
      ...(others.length === 0 ? [] : [skipWarning]),
      ...(images === readable ? [] : [byNames]),
    ],
  };
}

/** Decodes this host's share of the images into consecutive rows at address `x`. @throws ERR_DATA for a damaged image on any host */
async function decodeLocalShare(session: Session, { images, image }: ImageScan) {
  const { arena, control, comm } = session;
  const share = localRowRange(session, images.length);
  const rows = images.slice(share.first, share.last);
  const stride = computeStride(image);
  const x = arena.allocate(rows.length * stride);
  const tasks: DecodeTask[] = [];
  for (let first = 0, last = 0; first < rows.length; first = last) {
    for (let bytes = 0; last < rows.length && bytes < BYTES_PER_TASK; last++)
      bytes += rows[last]!.bytes + 4096;
    const sources = rows.slice(first, last).map((one) => resolveSource(session, one));
    tasks.push({ kind: 'decode', control, sources, image, stride, x: x + first * stride });
  }
  const reasons = (await session.askEach(tasks)).flat();
  const own = reasons.flatMap((reason, i) => (reason === '' ? [] : `${rows[i]!.path}: ${reason}`));
  const [failure, ...others] = new Set((await comm.allGather(own)).flat());
  if (failure === undefined) return { x, rows, first: share.first };
  const more = others.length > 0 ? `; also ${formatTruncatedList(others)}` : '';
  const remedy = images.length > 1 ? '\nreplace or remove such images' : '';
  throw new SystemError('ERR_DATA', failure + more + remedy);
}

/** Bytes from one row to the next. */
const computeStride = ({ width, height, channels, depth }: ImageShape) =>
  Math.ceil((width * height * channels * (depth === undefined ? 1 : 4)) / 16) * 16;

/** The number in the name of a folder or file: `ages/34/1.jpg`, `ages/34.jpg`. */
function parseNumericLabel(image: ListedImage): number {
  const text = image.label ?? fileStem(image);
  return isNumber(text) ? Number(text) : NaN;
}

const hasLabel = (image: ListedImage, isNumeric: boolean) =>
  isNumeric ? !Number.isNaN(parseNumericLabel(image)) : image.label !== undefined;

/** @throws ERR_DATA if a training image has no class, or no number for a regression */
function requireLabels(images: readonly ListedImage[], options: SamplesOptions): void {
  const { labels } = options;
  const isNumeric = labels === 'number';
  const unlabelled = images.find((image) => !hasLabel(image, isNumeric));
  if (!isForTraining(options) || labels === 'none' || unlabelled === undefined) return;
  const rule = isNumeric
    ? 'for regression, the folder or file names of the images must be numbers: ages/34/1.jpg'
    : 'for classification, images must be in one subfolder per class: photos/cat/1.jpg';
  const remedy = isNumeric
    ? msg`--task classification treats the folders as classes`
    : 'pass the parent folder of these subfolders, or a table of image names and classes';
  throw new SystemError('ERR_DATA', msg`${unlabelled.path}: ${rule}; ${remedy}`);
}

export async function loadImages(
  session: Session,
  paths: readonly string[],
  options: ImagesOptions,
): Promise<LoadedSamples> {
  const isNumeric = options.labels === 'number';
  requireStorage(paths[0] ?? '', false, options);
  const { arena } = session;
  const scan = await session.broadcast(() => scanImages(session, paths, options));
  const { image, notes, warnings, images } = scan;
  requireLabels(images, options);
  session.setTotalBytes(sumBy(images, ({ bytes }) => bytes));
  const { rows, x, first } = await decodeLocalShare(session, scan);
  const labels = images.map(({ label }) => (isNumeric ? undefined : label));
  const classes = buildSampleClassMap(await collectLabels(labels, images[0]?.path ?? ''), options);
  const target = arena.allocate(rows.length * 4);
  for (const [i, row] of rows.entries()) {
    if (isNumeric) arena.f32[target / 4 + i] = parseNumericLabel(row);
    else arena.i32[target / 4 + i] = classes.toTarget(row.label);
  }
  const stride = computeStride(image);
  const isDeep = image.depth !== undefined;
  const blockRows = Math.floor(limits.chunkBytes / stride) || 1;
  const blocks = splitDenseRows({ rows: rows.length, x, target }, stride, blockRows);
  return {
    ...sampleDefaults,
    format: 'images',
    rowCounts: scan.rowCounts,
    storage: isDeep ? 'f32' : 'u8',
    labels: isNumeric ? 'number' : 'class',
    rows: images.length,
    columns: image.width * image.height * image.channels,
    stride: isDeep ? stride / 4 : stride,
    first,
    scale: isDeep ? 1 : 1 / 255,
    classes: isNumeric ? [] : classes.classes,
    ...pickUnknownClasses(classes),
    image,
    notes,
    ids: {
      column: 'file',
      parts: rows.map(({ name }) => ({ rows: 1, lines: name })),
      always: true,
    },
    ...(!images.some((one) => hasLabel(one, isNumeric)) && { unlabelled: true as const }),
    blocks: isNumeric
      ? withLabelsAt(blocks, target, allocateExactLabels(arena, rows.map(parseNumericLabel)))
      : blocks,
    warnings: [...warnings, ...classes.warnings],
  };
}
