// Runs the program topics-read for a model's `evaluate` and `predict`. Each host processes its own documents; scores
// and counts are added up over the hosts in rank order.
import { collective } from '../../../base/collective.ts';
import type { Corpus } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';
import type { Mixture, TopicPredictions } from '../../core/predict/predictions.ts';
import { runLocal } from '../../core/train/run.ts';
import { addPartitionSums } from '../../core/solver/buffers.ts';
import type { ArenaTopics } from './arena-topics.ts';
import { inferenceProgram, type InferenceTask } from './inference.ts';
import { ldaSweeps as defaultSweeps, type Sweeps } from './inference-settings.ts';

/** A sparse mixture leaves out topics with a smaller share than this. */
const mixtureThreshold = 0.01;

export type InferenceInput = {
  readonly session: Session;
  readonly placed: ArenaTopics;
  /** The documents; their words are numbered as in the model's vocabulary. */
  readonly data: Corpus;
  readonly seed: number;
};

/** Runs topics-read on this host, over its own documents. */
export function runInference({ session, data, seed }: InferenceInput, options: InferenceTask) {
  // Estimated at 1000 ns per token, because each token's topic is drawn many times.
  return runLocal(session, inferenceProgram, {
    data,
    options,
    randomState: seed,
    stepNs: 1000 * data.tokens,
  });
}

function createDocumentTask({ session, placed, data }: InferenceInput, sweeps: Sweeps) {
  const { nComponents, words } = placed.model;
  const longest = data.blocks.reduce((max, { documents, rowStart, count }) => {
    return Math.max(max, session.host.kernels.topics_longest(documents, rowStart, count));
  }, 0);
  return { plan: placed.plan, nComponents, words, longest, sweeps };
}

/** Held-out score of documents: see sampler.ts. Words that the model does not have are left out. */
export type HoldoutScore = {
  readonly perplexity: number;
  readonly logLikelihood: number;
  /** Number of scored tokens. */
  readonly tokens: number;
};

/**
 * Perplexity of held-out documents.
 * @param particles number of particles for left-to-right scoring of all tokens. 0 selects document completion, which
 *   scores half of the tokens given the other half.
 */
export async function scoreHoldout(
  input: InferenceInput,
  { particles = 0, sweeps = defaultSweeps } = {},
): Promise<HoldoutScore> {
  const { session } = input;
  return collective(session.world, 'held-out', async (comm) => {
    const task = createDocumentTask(input, sweeps);
    const leftToRight = { kind: 'left-to-right', particles, ...task } as const;
    const options = particles > 0 ? leftToRight : ({ kind: 'completion', ...task } as const);
    const { buffers } = await runInference(input, options);
    const perHost = await comm.allGather(addPartitionSums(buffers.sums, 2));
    const [sum, count] = [0, 1].map((i) => perHost.reduce((total, share) => total + share[i]!, 0));
    const [total = 0, scored = 0] = [sum, count];
    return { logLikelihood: total, tokens: scored, perplexity: Math.exp(-total / scored) };
  });
}

/**
 * Infers the topics of unseen documents. `mixtures` has `slots` slots {i32 topic, f32 θ} per
 * document; `topicCounts` has an i32 per document, the number of slots used. With `dense`, all K topics are written.
 */
export async function inferMixtures(
  input: InferenceInput,
  { dense = false, sweeps = defaultSweeps } = {},
): Promise<{
  readonly mixtures: Int32Array;
  readonly topicCounts: Int32Array;
  readonly slots: number;
}> {
  const { nComponents } = input.placed.model;
  const threshold = dense ? 0 : mixtureThreshold;
  const slots = dense ? nComponents : Math.min(nComponents, Math.floor(1 / threshold));
  const task = { kind: 'mixtures', threshold, slotsPerDocument: slots } as const;
  const { buffers } = await runInference(input, { ...task, ...createDocumentTask(input, sweeps) });
  return { mixtures: buffers.mixtures, topicCounts: buffers.found, slots };
}

/**
 * Topics of the unseen documents on this host: posterior mean of θ by Gibbs sampling.
 * @param dense true for all topics, false for topics with a share of at least 1 %
 */
export async function createMixtureReader(
  input: InferenceInput,
  { dense = false, sweeps = defaultSweeps } = {},
): Promise<(document: number) => Mixture> {
  const { mixtures, topicCounts, slots } = await inferMixtures(input, { dense, sweeps });
  const shares = new Float32Array(mixtures.buffer, mixtures.byteOffset, mixtures.length);
  return (document) => {
    const at = document * slots * 2;
    const count = topicCounts[document] ?? 0;
    const entries = Array.from({ length: count }, (_, i) => ({
      topic: mixtures[at + 2 * i] ?? 0,
      share: shares[at + 2 * i + 1] ?? 0,
    }));
    return dense ? entries : entries.sort((a, b) => b.share - a.share || a.topic - b.topic);
  };
}

/** Topics of every document on this host: topics with a share of at least 1 %, or all topics with `dense`. */
export async function predictTopics(
  input: InferenceInput,
  dense: boolean,
): Promise<TopicPredictions> {
  const getMixture = await createMixtureReader(input, { dense });
  const documents = input.data.blocks.reduce((sum, block) => sum + block.documents, 0);
  return { kind: 'topics', documents, topics: input.placed.model.nComponents, of: getMixture };
}
