// A model as bytes: its saved folder as a zip file without compression. Unpacked, it is a model for the command line.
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
  listPipelineParts,
  PipelineModel,
  parsePipelineCard,
} from '../pipelines/pipeline-model.ts';
import { findFitted, restoreFitted, serializeFitted, type Fitted } from './fitted.ts';
import type { ModelSource } from './model-source.ts';
import { readAbortOptions, type AbortOptions } from '../options/abort-options.ts';
import { runCooperatively, startSlice, yieldIfDue } from '../../../base/run-cooperatively.ts';
import { forEachRange, type Steps } from '../../../base/steps.ts';
import { readZip } from '../../../base/zip-entries.ts';
import { runMethod } from '../calls/life-cycle.ts';

type Files = Readonly<Record<string, string | Uint8Array>>;

async function collectFiles(model: object, signal: AbortSignal | undefined): Promise<Files> {
  if (model instanceof PipelineModel) {
    const { parts, card } = listPipelineParts(model);
    const files: Record<string, string | Uint8Array> = { [pipelineCardName]: card };
    for (const [name, part] of parts) {
      for (const [path, file] of Object.entries(await collectFiles(part, signal)))
        files[`${name}/${path}`] = file;
    }
    return files;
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
    return runCooperatively((await import('../../../base/zip.ts')).createZip(files), signal);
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

async function readFitted(
  text: Uint8Array | undefined,
  weights: Uint8Array | undefined,
  signal: AbortSignal | undefined,
): Promise<Fitted> {
  if (text === undefined || weights === undefined) throwDamaged();
  const { card, sealed } = parseCard(name, decode(text));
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
  const files = attempt(() => readZip(copy)) ?? throwDamaged();
  const open = (folder: string): ModelSource => ({
    name,
    readPipelineCard() {
      const card = files[folder + pipelineCardName];
      return card && parsePipelineCard(name, () => decode(card));
    },
    selectPart: (part) => open(`${folder}${part}/`),
    readFitted: () => readFitted(files[folder + cardName], files[folder + weightsName], signal),
  });
  return open('');
}
