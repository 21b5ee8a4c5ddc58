// Runs independent trainings on the same data. They start one after the other. Once one has shown that it takes long and
// leaves threads idle, the others run side by side, each on a fork of the host.
import { limits } from '../../../base/limits.ts';
import { upTo } from '../../../base/lists.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { JobHost } from '../../../engine/supervisor/host.ts';
import type { Session } from '../model.ts';

/** The workers of a training, and the bytes that it had allocated, with the data. */
type Cost = Readonly<Record<'workers' | 'bytes', number>>;
type Train<T> = (session: Session, index: number) => Promise<T>;

/** The time that a new thread needs to start, and to compile a model's code. */
const coldStartMs = 200;

/** `left`: the number of trainings that remain, and their time on one lane. */
function countLanes(session: Session, cost: Cost, left: Readonly<Record<'count' | 'ms', number>>) {
  const freeBytes = Math.min(limits.searchCopyBytes, session.countFreeBytes?.() ?? Infinity);
  const byMemory = freeBytes / (cost.bytes + cost.workers * limits.threadBytes);
  const byThreads = session.host.threads / cost.workers;
  return Math.floor(Math.min(left.count, left.ms / coldStartMs, byThreads, byMemory));
}

/** A session on another host. Its messages wait in `messages`, so that their order does not depend on timing. */
const deferMessages = (session: Session, host: JobHost, messages: (() => void)[]): Session => ({
  ...session,
  host,
  world: host.world,
  warn: (...args) => void messages.push(() => session.warn(...args)),
  say: (...args) => void messages.push(() => session.say?.(...args)),
  onTrial: (trial) => void messages.push(() => session.onTrial?.(trial)),
});

async function trainOnForks<T>(
  session: Session,
  { indices, lanes }: { readonly indices: readonly number[]; readonly lanes: number },
  train: Train<T>,
): Promise<T[]> {
  const threads = Math.floor(session.host.threads / lanes);
  const outcomes: { messages: (() => void)[]; result: Promise<T> }[] = [];
  let hasFailed = false;
  const work = async () => {
    const host = session.host.fork!(threads);
    while (outcomes.length < indices.length && !hasFailed) {
      const messages: (() => void)[] = [];
      const result = train(deferMessages(session, host, messages), indices[outcomes.length]!);
      outcomes.push({ messages, result });
      await result.catch(() => (hasFailed = true));
    }
    await host.close();
  };
  // A fork that cannot be opened leaves its work to the others.
  const [first] = await Promise.allSettled(upTo(lanes).map(work));
  if (outcomes.length === 0) throw (first as PromiseRejectedResult).reason;
  const results: T[] = [];
  for (const { messages, result } of outcomes) {
    for (const send of messages) send();
    results.push(await result);
  }
  return results;
}

/** Calls `train` for 0 … count − 1. Each call must leave the memory as it was. @throws the first error, as a loop would */
export async function mapOnForks<T extends Cost>(
  session: Session,
  { data, count }: { readonly data: Samples; readonly count: number },
  train: Train<T>,
): Promise<T[]> {
  const canFork = session.host.fork && !session.checkpointer && data.spill === undefined;
  const results: T[] = [];
  for (const index of upTo(count)) {
    const startMs = performance.now() + (index === 0 ? coldStartMs : 0);
    results.push(await train(session, index));
    const indices = upTo(count).slice(index + 1);
    const left = { count: indices.length, ms: indices.length * (performance.now() - startMs) };
    const lanes = canFork ? countLanes(session, results[index]!, left) : 1;
    if (lanes > 1) return [...results, ...(await trainOnForks(session, { indices, lanes }, train))];
  }
  return results;
}
