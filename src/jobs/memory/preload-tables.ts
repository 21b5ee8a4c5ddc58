// Loads the on-disk tables of a custom model before a large batch of sparse rows is scored. Each nonzero would otherwise
// cost a read from the file.
import { runCooperatively } from '../../base/run-cooperatively.ts';
import type { Dataset } from '../../engine/dataset/dataset.ts';
import type { Session, Tensor, TrainedModel } from '../../models/core/model.ts';
import { loadTensor } from '../../models/store/on-disk-rows.ts';
import { tensorBytes } from '../../models/store/tensors.ts';
import type { TrainJob } from '../job.ts';
import { countFreeBytes } from './budget.ts';

/** Reading a single row costs about as much as loading this many consecutive bytes. */
const bytesPerRead = 4096;

type Scoring = Pick<TrainJob, 'memory'> & {
  readonly trained: TrainedModel;
  readonly data: Dataset;
};

/** The model, with those tables in memory that are cheaper to load than to read by row, and fit in half the free budget. */
export async function preloadTables(
  { host, signal }: Session,
  scoring: Scoring,
): Promise<TrainedModel> {
  const { trained, data } = scoring;
  if (!('program' in trained.facts) || data.kind !== 'samples' || data.storage !== 'csr')
    return trained;
  let freeBytes = countFreeBytes(host, scoring) / 2;
  const tensors: Tensor[] = [];
  for (const tensor of trained.tensors) {
    const [{ files }, bytes] = [tensor, tensorBytes(tensor)];
    if (files === undefined || bytes > Math.min(freeBytes, bytesPerRead * data.nonzeros)) {
      tensors.push(tensor);
      continue;
    }
    freeBytes -= bytes;
    tensors.push(await runCooperatively(loadTensor(host.arena, { ...tensor, files }), signal));
  }
  return { ...trained, tensors };
}
