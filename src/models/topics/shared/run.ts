// Runs the program topics-read for a model's `evaluate` and `predict`. Each host processes its own documents; scores
// and counts are added up over the hosts in rank order.
import { together } from '../../../base/together.ts';
import type { Corpus } from '../../../engine/dataset/dataset.ts';
import type { RunResult } from '../../../engine/supervisor/host.ts';
import type { Session } from '../../core/model.ts';
import type { Mixture, TopicPredictions } from '../../core/predictions.ts';
import { runHere, totalsOf } from '../../core/run.ts';
import type { PlacedTopics } from './placed.ts';
import { topicsRead, type TopicsWork } from './inference.ts';
import { sweeps as defaultSweeps, type Sweeps } from './unseen.ts';

/** A sparse mixture leaves out topics with a smaller share than this. */
const mixtureThreshold = 0.01;

export type Reading = {
  readonly session: Session;
  readonly placed: PlacedTopics;
  /** The documents; their words are numbered as in the model's vocabulary. */
  readonly data: Corpus;
  readonly seed: number;
};

/** Runs topics-read on this host, over its own documents. */
export function readHere(
  { session, data, seed }: Reading,
  options: TopicsWork,
): Promise<RunResult> {
  // Estimated at 1000 ns per token, because each token's topic is drawn many times.
  return runHere(session, topicsRead, { data, options, seed, stepNs: 1000 * data.tokens });
}

function documentsWork({ session, placed, data }: Reading, sweeps: Sweeps) {
  const { topics, words } = placed.model;
  const longest = data.blocks.reduce((most, { documents, rowStart, count }) => {
    return Math.max(most, session.host.kernels.topics_longest(documents, rowStart, count));
  }, 0);
  return { plan: placed.plan, topics, words, longest, sweeps };
}

/** Held-out score of documents: see sampler.ts. Words that the model does not have are left out. */
export type HeldOut = {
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
export async function heldOut(
  reading: Reading,
  { particles = 0, sweeps = defaultSweeps } = {},
): Promise<HeldOut> {
  const { session } = reading;
  return together(session.world, 'held-out', async (talk) => {
    const work = documentsWork(reading, sweeps);
    const leftToRight = { kind: 'left-to-right', particles, ...work } as const;
    const options = particles > 0 ? leftToRight : ({ kind: 'completion', ...work } as const);
    const all = await talk.exchange(totalsOf(session, await readHere(reading, options), 2));
    const [sum, count] = [0, 1].map((i) => all.reduce((total, share) => total + share[i]!, 0));
    const [total = 0, scored = 0] = [sum, count];
    return { logLikelihood: total, tokens: scored, perplexity: Math.exp(-total / scored) };
  });
}

/**
 * Infers the topics of unseen documents, and returns addresses. `mixtures` has `room` slots {i32 topic, f32 θ} per
 * document; `found` has an i32 per document, the number of slots used. With `dense`, all K topics are written.
 */
export async function placeMixtures(
  reading: Reading,
  { dense = false, sweeps = defaultSweeps } = {},
): Promise<{ readonly mixtures: number; readonly found: number; readonly room: number }> {
  const { topics } = reading.placed.model;
  const threshold = dense ? 0 : mixtureThreshold;
  const room = dense ? topics : Math.min(topics, Math.floor(1 / threshold));
  const work = { kind: 'mixtures', threshold, room } as const;
  const { plan } = await readHere(reading, { ...work, ...documentsWork(reading, sweeps) });
  const { mixtures = 0, found = 0 } = plan.buffers;
  return { mixtures, found, room };
}

/**
 * Topics of the unseen documents on this host: posterior mean of θ by Gibbs sampling.
 * @param dense true for all topics, false for topics with a share of at least 1 %
 */
export async function mixtures(
  reading: Reading,
  { dense = false, sweeps = defaultSweeps } = {},
): Promise<(document: number) => Mixture> {
  const { arena } = reading.session.host;
  const places = await placeMixtures(reading, { dense, sweeps });
  return (document) => {
    const at = places.mixtures / 4 + document * places.room * 2;
    const found = arena.i32[places.found / 4 + document] ?? 0;
    const entries = Array.from({ length: found }, (_, i) => ({
      topic: arena.i32[at + 2 * i] ?? 0,
      share: arena.f32[at + 2 * i + 1] ?? 0,
    }));
    return dense ? entries : entries.sort((a, b) => b.share - a.share || a.topic - b.topic);
  };
}

/** Topics of every document on this host: topics with a share of at least 1 %, or all topics with `dense`. */
export async function predictTopics(reading: Reading, dense: boolean): Promise<TopicPredictions> {
  const of = await mixtures(reading, { dense });
  const documents = reading.data.blocks.reduce((sum, block) => sum + block.documents, 0);
  return { kind: 'topics', documents, topics: reading.placed.model.topics, of };
}
