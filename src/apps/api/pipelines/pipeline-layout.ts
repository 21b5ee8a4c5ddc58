// The names in the folder of a saved pipeline, for its readers and its writer.
import type { FolderLayout } from '../../../base/files/staged-folder.ts';
import { pipelineCardName } from '../../../models/store/library-models.ts';
import { lockName } from '../../../models/store/model-folder.ts';

export const partNames = ['step', 'model'];

/** The lock is that of a model, which may be meant for the same folder. */
export const pipelineLayout: FolderLayout = {
  cardName: pipelineCardName,
  stagingName: '.pipeline.partial',
  lockName,
};
