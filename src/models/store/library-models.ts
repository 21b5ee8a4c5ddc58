// What the library saves, but no job opens: pipelines, vector indexes, and models without weights, whose card is their whole state.
import { SystemError } from '../../base/errors.ts';
import type { TrainedModel } from '../core/model.ts';

export const pipelineCardName = 'pipeline.json';

export const plainModelNames = ['dummy-classifier', 'polynomial-features'] as const;

export const isPlainModel = ({ model, facts }: Pick<TrainedModel, 'model' | 'facts'>): boolean =>
  plainModelNames.includes(model as never) && !('program' in facts);

export const vectorIndexName = 'vector-index';

export const isVectorIndex = ({ model, facts }: Pick<TrainedModel, 'model' | 'facts'>): boolean =>
  model === vectorIndexName && !('program' in facts);

export function createLibraryOnlyError(directory: string, content: string): SystemError {
  const rule = `${directory} holds ${content}, which cannot be exported or used by a command`;
  return new SystemError('ERR_CHECKPOINT', `${rule}\nopen it with load() in a program`);
}
