// A model as bytes: its saved folder as a zip file without compression. Unpacked, it is a model for the command line.
// The comment at its end is the SHA-256 of all bytes before it. Releases up to 2.0 wrote none.
import { createHash } from 'node:crypto';
import { isFloat32Array, isInt32Array, isUint8Array } from '../../../base/built-ins.ts';
import { attempt } from '../../../base/attempt.ts';
import { configError, SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { sumBy } from '../../../base/lists.ts';
import { readTensors } from '../../../models/anywhere/tensors.ts';
import { findModel } from '../../../models/registry.ts';
import { sortClasses } from '../../../models/store/class-layout.ts';
import { parseCard, readCardMetadata } from '../../../models/store/card.ts';
import { pipelineCardName } from '../../../models/store/library-models.ts';
import { cardName, weightsName } from '../../../models/store/model-folder.ts';
import {
  createPartCheck,
  formatPipelineCard,
  parsePipelineCard,
  type PartCheck,
} from '../pipelines/pipeline-card.ts';
import { listPipelineParts, PipelineModel } from '../pipelines/pipeline-model.ts';
import { findFitted, restoreFitted, serializeFitted, type Fitted } from './fitted.ts';
import type { ModelSource } from './model-source.ts';
import { readAbortOptions, type AbortOptions } from '../options/abort-options.ts';
import { runCooperatively, startSlice, yieldIfDue } from '../../../base/run-cooperatively.ts';
import { forEachRange, type Steps } from '../../../base/steps.ts';
import { readZip } from '../../../base/zip-entries.ts';
import { runMethod } from '../calls/life-cycle.ts';

/** In hexadecimal digits. */
const hashLength = 64;

type Files = Readonly<Record<string, string | Uint8Array>>;

async function collectFiles(model: object, signal: AbortSignal | undefined): Promise<Files> {
  if (model instanceof PipelineModel) {
    const { parts, fields } = listPipelineParts(model);
    const files: Record<string, string | Uint8Array> = {};
    const partCards = new Map<string, string>();
    for (const [name, part] of parts) {
      const own = await collectFiles(part, signal);
      partCards.set(name, (own[pipelineCardName] ?? own[cardName]) as string);
      for (const [path, file] of Object.entries(own)) files[`${name}/${path}`] = file;
    }
    return { [pipelineCardName]: formatPipelineCard(fields, partCards), ...files };
  }
  const fitted = findFitted(model);
  if (fitted === undefined || 'program' in fitted.facts)
    throw configError(
      "toBytes takes a fitted model or pipeline of the library, or a search's bestEstimator",
      'another value',
    );
  if (
    sumBy(fitted.tensors, ({ shape }) => shape.reduce((all, size) => all * size, 4)) <=
    limits.partBytes
  )
    return serializeFitted(fitted, signal);
  throw new SystemError(
    'ERR_LIMIT',
    `toBytes takes models of up to ${limits.partBytes} bytes: use model.save(directory)`,
  );
}

/**
 * A fitted model or pipeline as bytes, for a database or a cache. `load` opens them. Neither touches the disk.
 * Unless the model is a classifier, a regressor or a pipeline, `load` also needs its class.
 * @example const copy = await load(await toBytes(classifier));
 * const clusters = await load(await toBytes(kmeans), KMeans);
 * @throws ERR_CONFIG for any other value, ERR_LIMIT above 1 GiB
 */
export function toBytes(model: object, options: AbortOptions): Promise<Uint8Array<ArrayBuffer>>;
/** Without options, it can be passed to `map`. */
export function toBytes(model: object): Promise<Uint8Array<ArrayBuffer>>;
export function toBytes(
  ...args: [model: object, ...extra: unknown[]]
): Promise<Uint8Array<ArrayBuffer>> {
  return runMethod(args, async ([model, ...extra]) => {
    const { signal } = readAbortOptions('toBytes', extra);
    const files = await collectFiles(model, signal);
    const { createZip } = await import('../../../base/zip.ts');
    const zip = await runCooperatively(createZip(files, hashLength), signal);
    const hash = await runCooperatively(hashBytes(zip.subarray(0, -hashLength)), signal);
    zip.set(new TextEncoder().encode(hash), zip.length - hashLength);
    return zip;
  });
}

const name = 'the byte array';

function throwDamaged(): never {
  throw new SystemError(
    'ERR_CHECKPOINT',
    `${name} is damaged, or no model: pass the unchanged result of toBytes`,
  );
}

const decode = (bytes: Uint8Array) => new TextDecoder().decode(bytes);

function* hashBytes(bytes: Uint8Array): Steps<string> {
  const hash = createHash('sha256');
  yield* forEachRange(bytes.length, 1 / 8, (first, last) =>
    hash.update(bytes.subarray(first, last)),
  );
  return hash.digest('hex');
}

/** @throws ERR_CHECKPOINT */
function* verifyZip(zip: Uint8Array): Steps {
  // The end record of a zip file begins with this signature, and ends with the length of the comment.
  const end = zip.subarray(-22);
  const hasNoComment =
    decode(end.subarray(0, 4)) === 'PK\x05\x06' && end[20] === 0 && end[21] === 0;
  if (hasNoComment) return;
  const hash = yield* hashBytes(zip.subarray(0, -hashLength));
  if (hash !== decode(zip.subarray(-hashLength))) throwDamaged();
}

async function readFitted(
  text: Uint8Array | undefined,
  weights: Uint8Array | undefined,
  {
    signal,
    check,
  }: { readonly signal: AbortSignal | undefined; readonly check: PartCheck | undefined },
): Promise<Fitted> {
  if (text === undefined || weights === undefined) throwDamaged();
  const { card, sealed, checksum } = parseCard(name, decode(text));
  check?.({ checksum, version: card.version });
  if (!sealed || (await runCooperatively(hashBytes(weights), signal)) !== card.modelHash)
    throwDamaged();
  const copies: Steps[] = [];
  const copyLater = (bytes: Uint8Array) => {
    const copy = new Uint8Array(bytes.length);
    copies.push(
      forEachRange(bytes.length, 1 / 8, (first, last) =>
        copy.set(bytes.subarray(first, last), first),
      ),
    );
    return copy;
  };
  const tensors = readTensors(weights, copyLater).map((tensor) => {
    if (isFloat32Array(tensor.values)) return tensor;
    return {
      ...tensor,
      type: isInt32Array(tensor.values) ? ('I32' as const) : ('U8' as const),
    };
  });
  for (const steps of copies) await runCooperatively(steps, signal);
  const contents = sortClasses({ model: card.model, facts: readCardMetadata(card), tensors });
  return restoreFitted(contents, { name, card }, await findModel(card.model));
}

/** @throws ERR_CHECKPOINT unless `toBytes` has made the bytes */
export async function openBytes(
  bytes: Uint8Array | ArrayBuffer,
  signal?: AbortSignal,
): Promise<ModelSource> {
  startSlice();
  // The caller may reuse its array once the call has returned.
  const copy = new Uint8Array(isUint8Array(bytes) ? bytes : bytes.slice(0));
  await yieldIfDue();
  await runCooperatively(verifyZip(copy), signal);
  const files = attempt(() => readZip(copy)) ?? throwDamaged();
  const readCard = (folder: string) => {
    const text = files[folder + pipelineCardName];
    return text && parsePipelineCard(name, () => decode(text));
  };
  const open = (folder: string, check?: PartCheck): ModelSource => ({
    name,
    readPipelineCard() {
      const card = readCard(folder);
      if (card !== undefined) check?.(card);
      return card;
    },
    selectPart: (part) => open(`${folder}${part}/`, createPartCheck(name, readCard(folder)!, part)),
    readFitted: () =>
      readFitted(files[folder + cardName], files[folder + weightsName], { signal, check }),
  });
  return open('');
}
