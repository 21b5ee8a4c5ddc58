// Trained topics in the arena, where kernels can read them, with the plan that assembly/topics/plan.ts describes.
// The supervisor places them once; threads get the address of the plan.
import { isInt32Array } from '../../../base/built-ins.ts';
import { assert } from '../../../base/assert.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import type { Context } from '../../../engine/program/program.ts';
import { viewStruct, allocateStruct } from '../../../engine/memory/struct.ts';
import { TopicsPlan, TopicStats } from '../../../engine/memory/bindings/topics/plan.ts';
import type { DocTopics, TopicCounts, WordTopics } from './trained-topics.ts';

export type KernelMemory = Pick<Context<unknown>, 'arena' | 'kernels'>;

export type ArenaTopics = {
  readonly model: WordTopics;
  /** Byte offsets of the plan, and of the word totals Σ_k n_kw: one f64 per word on this host. */
  readonly plan: number;
  readonly totals: number;
  /** Σ n_k, the number of tokens. */
  readonly tokens: number;
  /** 1 / (n_k + Vβ). */
  inverse(topic: number): number;
};

/** Address of the values in the arena; copies them there if needed. */
export function ensureInArena({ arena }: KernelMemory, values: Int32Array | Float64Array): number {
  if (values.buffer === arena.memory.buffer) return values.byteOffset;
  const at = arena.allocate(values.byteLength + 16);
  const cells = isInt32Array(values) ? arena.i32 : arena.f64;
  cells.set(values, at / values.BYTES_PER_ELEMENT);
  return at;
}

export function allocateZeros({ arena }: KernelMemory, bytes: number): number {
  const at = arena.allocate(bytes + 16);
  arena.wipe(at, bytes);
  return at;
}

export function loadTopics(memory: KernelMemory, model: WordTopics): ArenaTopics {
  const { arena, kernels } = memory;
  const { words, nComponents, beta } = model;
  const localWords = model.starts.length - 1;
  const isWhole = model.first === undefined && model.filed === undefined;
  assert(!isWhole || localWords === words, 'starts has V + 1 entries');
  assert(
    model.totals.length === nComponents && model.alpha.length === nComponents,
    'K totals and alphas',
  );
  const topicStats = arena.allocate(nComponents * TopicStats.bytes + 16);
  const addresses = [model.starts, model.topic, model.count].map((values) =>
    ensureInArena(memory, values),
  );
  const [starts = 0, topic = 0, count = 0] = addresses;
  const fields = { k: nComponents, words, starts, topic, count, stats: topicStats, beta };
  const plan = allocateStruct(arena, TopicsPlan, fields);
  const alpha = ensureInArena(memory, Float64Array.from(model.alpha));
  kernels.topics_facts(plan, alpha, ensureInArena(memory, model.totals));
  // Kernels that use this plan visit only the words on this host, or in this part of a file.
  viewStruct(arena, TopicsPlan, plan).set({ words: localWords });
  const totals = arena.allocate(localWords * 8 + 16);
  kernels.topics_word_totals(localWords, starts, count, totals);
  return {
    model,
    plan,
    totals,
    tokens: model.totals.reduce((sum, total) => sum + total, 0),
    inverse: (topic) =>
      viewStruct(arena, TopicStats, topicStats + topic * TopicStats.bytes).get('inverse'),
  };
}

/** Writes K × i32: each topic's index in `chosen`, or −1 if it is not chosen. Returns the address. */
export function writeTopicSlots(
  { arena }: KernelMemory,
  nComponents: number,
  chosen: readonly number[],
): number {
  const at = arena.allocate(nComponents * 4 + 16);
  arena.i32.fill(-1, at / 4, at / 4 + nComponents);
  chosen.forEach((topic, number) => (arena.i32[at / 4 + topic] = number));
  return at;
}

/** Calls `visit` with all word counts: once if they are in memory, part by part if they are in files. */
export async function forEachWordPart(
  memory: KernelMemory,
  placed: ArenaTopics,
  visit: (part: ArenaTopics) => void,
): Promise<void> {
  const { filed, ...model } = placed.model;
  if (filed === undefined) return visit(placed);
  const visitPart = (part: TopicCounts) => visit(loadTopics(memory, { ...model, ...part }));
  await runCooperatively(visitParts(memory, filed.parts(), visitPart), undefined);
}

/** Calls `visit` with the addresses of the documents' topic counts; part by part if the counts are in files. */
export async function forEachDocumentPart(
  memory: KernelMemory,
  { filed, ...all }: DocTopics,
  visit: (
    part: Readonly<Record<'first' | 'documents' | 'starts' | 'topic' | 'count', number>>,
  ) => void,
): Promise<void> {
  const at = (values: Int32Array) => ensureInArena(memory, values);
  const visitPart = ({ first = 0, starts, topic, count }: TopicCounts) =>
    visit({
      first,
      documents: starts.length - 1,
      starts: at(starts),
      topic: at(topic),
      count: at(count),
    });
  await runCooperatively(visitParts(memory, filed?.parts() ?? [all], visitPart), undefined);
}

/** A word's topics, each with its count n_kw. */
export function listWordTopics({ model }: ArenaTopics, word: number) {
  const {
    first = 0,
    starts,
    topic,
    count,
  } = model.filed?.read({ first: word, last: word + 1 }) ?? model;
  const [from = 0, to = 0] = starts.subarray(word - first, word - first + 2);
  return Array.from({ length: to - from }, (_, i) => ({
    topic: topic[from + i]!,
    count: count[from + i]!,
  }));
}

/** Runs `body`, then frees what it has allocated. Only for the supervisor, between runs. */
export async function withArenaScope<T>(
  { arena }: KernelMemory,
  body: () => T | Promise<T>,
): Promise<T> {
  const mark = arena.mark();
  try {
    return await body();
  } finally {
    arena.release(mark);
  }
}

/** Calls `visit` on every part, and frees what it has allocated after each call. */
function* visitParts<Part>(
  { arena }: KernelMemory,
  parts: Iterable<Part>,
  visit: (part: Part) => void,
): Generator<void, void> {
  for (const part of parts) {
    const mark = arena.mark();
    visit(part);
    arena.release(mark);
    yield;
  }
}
