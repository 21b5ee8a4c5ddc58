// Runs trainings side by side on forks of a host, and passes their results and messages on in order. forks.ts decides when.
import { isLimitError } from '../../../base/limit-error.ts';
import { upTo } from '../../../base/lists.ts';
import type { JobHost } from '../../../engine/supervisor/host.ts';
import type { Session } from '../model.ts';

export type Train<T> = (session: Session, index: number) => Promise<T>;

/** Holds back the messages of a training until `open`, so that their order does not depend on timing. */
function createOutbox() {
  let held: (() => void)[] | undefined = [];
  return {
    post: (send: () => void) => void (held ? held.push(send) : send()),
    open() {
      for (const send of held!) send();
      held = undefined;
    },
  };
}

type Outbox = ReturnType<typeof createOutbox>;

/** It keeps the session's world, which decides the partitions. */
const moveSession = (session: Session, host: JobHost, { post }: Outbox): Session => ({
  ...session,
  host,
  runProgram: undefined,
  warn: (...args) => post(() => session.warn(...args)),
  say: (...args) => post(() => session.say?.(...args)),
  onTrial: (trial) => post(() => session.onTrial?.(trial)),
  onProgress: (...args) => post(() => session.onProgress(...args)),
  onEvent: (...args) => post(() => session.onEvent(...args)),
});

/** Undefined if there is no memory for a single fork. */
export async function trainOnForks<T>(
  session: Session,
  { indices, lanes, goesOn }: { indices: readonly number[]; lanes: number; goesOn: () => boolean },
  train: Train<T>,
): Promise<T[] | undefined> {
  const threads = Math.floor(session.host.threads / lanes);
  const outcomes: { outbox: Outbox; result: Promise<T> }[] = [];
  let hasFailed = false;
  const work = async () => {
    const host = session.host.fork!(threads);
    while (outcomes.length < indices.length && !hasFailed && goesOn()) {
      const outbox = createOutbox();
      const result = train(moveSession(session, host, outbox), indices[outcomes.length]!);
      outcomes.push({ outbox, result });
      await result.catch(() => (hasFailed = true));
    }
    await host.close();
  };
  // A fork that cannot be opened leaves its work to the others.
  const working = Promise.allSettled(upTo(lanes).map(work));
  const results: T[] = [];
  try {
    // A lane adds its next outcome before this loop asks for it.
    for (const { outbox, result } of outcomes) {
      outbox.open();
      results.push(await result);
    }
  } finally {
    await working;
  }
  if (outcomes.length > 0) return results;
  const { reason } = (await working)[0] as { readonly reason?: unknown };
  if (isLimitError(reason)) return undefined;
  throw reason;
}
