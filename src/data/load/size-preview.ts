// Tells a caller the size of a training set before its rows are parsed, from a sample that all hosts read together.
// jobs/read/first-read.ts decides by it whether rank 0 trains alone.
import { limits } from '../../base/limits.ts';
import { upTo } from '../../base/lists.ts';
import type { Corpus } from '../../engine/dataset/dataset.ts';
import { sampleJointly, type ChunkSample, type JointSample } from './chunk-sample.ts';
import type { FilePlan } from './parse-tasks.ts';
import type { Session } from './session.ts';
import {
  applySpillPolicy,
  type SampleSizeEstimate,
  type SizeEstimate,
  type SpillPolicy,
} from './spill-policy.ts';

/** `tokens` includes those that --min-df and --max-df will drop. `words` is an upper bound. */
export type CorpusSizeEstimate = Pick<
  Corpus,
  'kind' | 'documents' | 'words' | 'tokens' | 'nonzeros'
>;

export type PreviewedSize = SizeEstimate | CorpusSizeEstimate;

/**
 * Is called on all hosts with the same estimates: one, or the extremes of what the sample leaves open. It may throw to end
 * the load.
 */
export type SizePreview = (estimates: readonly PreviewedSize[]) => Promise<void>;

type Labels = {
  /** The classes of the model that a warm start continues. */
  readonly saved: readonly string[];
  /** The caller will read the labels as numbers if they are too many for classes. */
  readonly mayBeNumbers: boolean;
};

/** The estimate with the fewest and the most classes that the sample suggests. */
function boundClasses(
  estimate: SampleSizeEstimate,
  { unseenClasses, rows }: JointSample,
  { saved, mayBeNumbers }: Labels,
): readonly SampleSizeEstimate[] {
  if (estimate.labels !== 'class') return [estimate];
  const fewest = { ...estimate, classes: [...new Set([...saved, ...estimate.classes])] };
  if (unseenClasses === 0) return [fewest];
  const count = Math.min(fewest.classes.length + unseenClasses, rows, limits.classesMax);
  const most = { ...estimate, classes: upTo(count).map(String) };
  return [
    fewest,
    most,
    ...(mayBeNumbers ? [{ ...estimate, labels: 'number' as const, classes: [] }] : []),
  ];
}

type StorageOptions = {
  readonly spillPolicy?: SpillPolicy | undefined;
  readonly preview?: SizePreview | undefined;
  readonly like?: { readonly classes: readonly string[] } | undefined;
  readonly inferTargetKind?: unknown;
};

/** Like `applySpillPolicy`, after a call of `preview`. */
export async function planSampleStorage(
  session: Session,
  plans: readonly FilePlan[],
  { spillPolicy, preview, like, inferTargetKind }: StorageOptions,
  estimateSize: (sample: ChunkSample) => SampleSizeEstimate,
): Promise<Session> {
  const sample = preview && (await sampleJointly(session, plans));
  const labels = { saved: like?.classes ?? [], mayBeNumbers: inferTargetKind !== undefined };
  if (sample) await preview(boundClasses(estimateSize(sample), sample, labels));
  return applySpillPolicy(session, plans, spillPolicy, estimateSize);
}
