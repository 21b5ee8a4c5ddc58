// Predicts one image: a file, or the bytes of an upload. The program's threads decode it, as they decode files.
import { readFile } from 'node:fs/promises';
import { isArrayBuffer, isBlob, isUint8Array, isUrl } from '../../../base/built-ins.ts';
import { assert } from '../../../base/assert.ts';
import { configError, SystemError } from '../../../base/errors.ts';
import type { Labelling, Samples } from '../../../engine/dataset/dataset.ts';
import { createWorkerLoaderPool } from '../../../data/worker-loader-pool.ts';
import { imageFormats, isImage } from '../../../data/images/header.ts';
import { loadSamples } from '../../../data/load-samples.ts';
import type { Session, TrainedModel } from '../../../models/core/model.ts';
import type { FitOptions } from '../estimators/estimator.ts';
import { withModelOnHost, type Fitted } from './fitted.ts';
import type { AnyRow } from '../inputs/rows.ts';
import { extractPreprocessing } from '../../../data/preprocessing.ts';

/** An image file: its bytes, its path, or a URL with `file:` or `data:`. */
export type ImageFile = Buffer | ArrayBuffer | Blob | string | URL;

/** A single row: an object, numbers, or for a model of images a file. */
export type OneRow = AnyRow | ArrayLike<number> | ImageFile;

/** The result for a row, or a promise of it for an image, which must be decoded first. */
export type Answer<R, T> = 0 extends 1 & R ? T : R extends ImageFile ? Promise<T> : T;

/** True if a model of images gets a file. Bytes that do not begin like an image file are a row of pixels. */
export function isImageFile(input: unknown, { facts }: Fitted): input is ImageFile {
  if (facts.image === undefined) return false;
  const isNamed = typeof input === 'string' || isUrl(input);
  const isUpload = isArrayBuffer(input) || isBlob(input);
  return isNamed || isUpload || (isUint8Array(input) && isImage(input));
}

/** How messages refer to an image that has no file name. */
const UNNAMED = 'the image';
const DATA_URL = /^data:[^,]*?(;base64)?,/i;

/** The name of a file; undefined for bytes, and for a `data:` URL. */
function findFileName(file: ImageFile): string | undefined {
  const name = isUrl(file) ? file.href : file;
  return typeof name === 'string' && !DATA_URL.test(name) ? name : undefined;
}

async function readImageBytes(file: ImageFile): Promise<Uint8Array> {
  if (isArrayBuffer(file)) return new Uint8Array(file);
  if (isBlob(file)) return new Uint8Array(await file.arrayBuffer());
  if (isUint8Array(file)) return file;
  const [prefix, isBase64] = DATA_URL.exec(String(file)) ?? [];
  if (prefix !== undefined) {
    const encoded = String(file).slice(prefix.length);
    const text = encoded.replace(/%([\da-f]{2})/gi, (_, hex: string) =>
      String.fromCharCode(parseInt(hex, 16)),
    );
    return Buffer.from(text, isBase64 === undefined ? 'latin1' : 'base64');
  }
  if (isUrl(file) && file.protocol !== 'file:') {
    const next = 'fetch it first: predictOne(await (await fetch(url)).arrayBuffer())';
    throw configError(`an image URL must be a file URL; ${next}`, file.protocol);
  }
  return readFile(file).catch((cause: Error) => {
    throw new SystemError('ERR_DATA', `the image cannot be read (${cause.message})`, { cause });
  });
}

/** Passes an image to `body` as a data set of one row. @throws ERR_DATA if the file is not an image */
export async function withImageOnHost<T>(
  call: { readonly fitted: Fitted; readonly options: FitOptions },
  file: ImageFile,
  labels: Labelling,
  body: (session: Session, trained: TrainedModel, data: Samples) => Promise<T>,
): Promise<T> {
  const name = findFileName(file) ?? UNNAMED;
  const bytes = await readImageBytes(file);
  if (!isImage(bytes)) {
    throw new SystemError(
      'ERR_DATA',
      `${name}: not an image in a supported format (${imageFormats})`,
    );
  }
  const shared = new SharedArrayBuffer(bytes.length);
  new Uint8Array(shared).set(bytes);
  return withModelOnHost(call, async (session, trained) => {
    const { host, signal } = session;
    const tasks = host.getTaskPool();
    assert(tasks !== undefined, 'the workers of a host in this process are threads');
    const like = extractPreprocessing('samples', trained);
    const loadOptions = { given: new Map([[name, shared]]), labels, like, signal };
    const { arena } = host;
    const pool = createWorkerLoaderPool(tasks, arena);
    const data = await loadSamples([name], loadOptions, { arena, pool }).finally(() =>
      pool.close(),
    );
    return body(session, trained, data);
  });
}
