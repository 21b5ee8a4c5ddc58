// Where `load` reads from. model-bytes.ts has the other source.
import { existsSync } from 'node:fs';
import { configError } from '../../../base/errors.ts';
import { attachCode, type servesByRows } from '../../../jobs/apply/saved-model.ts';
import { loadModel } from '../../../models/store/saved.ts';
import {
  locatePipelineEntry,
  readPipelineCard,
  readPipelineVersion,
} from '../pipelines/pipeline-model.ts';
import { createPartCheck, type PartCheck, type PipelineCard } from '../pipelines/pipeline-card.ts';
import { loadFitted, type Fitted } from './fitted.ts';
import { isPlainModel, isVectorIndex } from '../../../models/store/library-models.ts';

/** A folder or bytes with a saved model or pipeline. */
export type ModelSource = {
  /** For messages. */
  readonly name: string;
  readPipelineCard(): PipelineCard | undefined;
  /** A text that changes when a save replaces the pipeline; undefined if nothing can. */
  readPipelineVersion?(): string;
  /** A part of the pipeline whose card was read last. Reading it fails unless both were saved together. */
  selectPart(part: string): ModelSource;
  /** `onDisk`: selects large tensors to leave there, since a request reads only a few of their rows. */
  readFitted(onDisk?: typeof servesByRows): Promise<Fitted>;
};

/** Every model is longer as text, and macOS has no longer path. */
const LONG_PATH = 1024;

/** @throws ERR_CONFIG for a text that holds a model, which must not end up in a message */
function requirePath(text: string): string {
  if (text.length <= LONG_PATH || /^\w+:\/\//.test(text) || existsSync(text)) return text;
  const rule = 'load takes the path or URL of a folder, or the bytes of toBytes';
  const remedy = "decode it, as with Buffer.from(text, 'base64')";
  throw configError(rule, `a text of ${text.length} characters: ${remedy}`);
}

/** `check`: for a part of a pipeline. */
export function openFolder(
  directory: string,
  signal: AbortSignal | undefined,
  check?: PartCheck,
): ModelSource {
  let card: PipelineCard | undefined;
  return {
    name: requirePath(directory),
    readPipelineCard() {
      card = readPipelineCard(directory);
      if (card !== undefined) check?.(card);
      return card;
    },
    readPipelineVersion: () => readPipelineVersion(directory),
    selectPart: (part) =>
      openFolder(
        locatePipelineEntry(directory, part),
        signal,
        createPartCheck(directory, card!, part),
      ),
    readFitted: (onDisk) =>
      loadFitted(directory, signal, async (_, arena) => {
        const loaded = await loadModel(directory, arena, onDisk, {
          isLongLived: onDisk !== undefined,
          signal,
        });
        check?.({ checksum: loaded.checksum, version: loaded.card.version });
        const hasNoCode = isPlainModel(loaded.trained) || isVectorIndex(loaded.trained);
        return hasNoCode ? loaded : attachCode(directory, arena, loaded);
      }),
  };
}
