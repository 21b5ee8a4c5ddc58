// Where `load` reads from. model-bytes.ts has the other source.
import { attachCode, type servesByRows } from '../../../jobs/apply/saved-model.ts';
import { loadModel } from '../../../models/store/saved.ts';
import {
  locatePipelineEntry,
  readPipelineCard,
  readPipelineVersion,
  type PipelineCard,
} from '../pipelines/pipeline-model.ts';
import { loadFitted, type Fitted } from './fitted.ts';
import { isPlainModel, isVectorIndex } from '../../../models/store/library-models.ts';

/** A folder or bytes with a saved model or pipeline. */
export type ModelSource = {
  /** For messages. */
  readonly name: string;
  readPipelineCard(): PipelineCard | undefined;
  /** A text that changes when a save replaces the pipeline; undefined if nothing can. */
  readPipelineVersion?(): string;
  selectPart(part: string): ModelSource;
  /** `onDisk`: selects large tensors to leave there, since a request reads only a few of their rows. */
  readFitted(onDisk?: typeof servesByRows): Promise<Fitted>;
};

export const openFolder = (directory: string, signal: AbortSignal | undefined): ModelSource => ({
  name: directory,
  readPipelineCard: () => readPipelineCard(directory),
  readPipelineVersion: () => readPipelineVersion(directory),
  selectPart: (part) => openFolder(locatePipelineEntry(directory, part), signal),
  readFitted: (onDisk) =>
    loadFitted(directory, signal, async (_, arena) => {
      const loaded = await loadModel(directory, arena, onDisk, {
        isLongLived: onDisk !== undefined,
        signal,
      });
      const hasNoCode = isPlainModel(loaded.trained) || isVectorIndex(loaded.trained);
      return hasNoCode ? loaded : attachCode(directory, arena, loaded);
    }),
});
