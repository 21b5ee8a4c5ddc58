// Trains in the test's own process, and stops the training as a signal or the deadline would.
import { parseCommandLine } from '../../src/apps/cli/arguments/parse.ts';
import { formatMessage } from '../../src/base/message.ts';
import type { EarlyEnd } from '../../src/base/signals.ts';
import { createInlineHost } from '../../src/jobs/host/inline-host.ts';
import { runJob } from '../../src/jobs/run-job.ts';
import { trainable } from './registry.ts';

/** Runs `perpetuum train WORDS…`. With `cause`, it ends at the first opportunity. */
export async function trainUntil(words: readonly string[], cause?: EarlyEnd) {
  const request = parseCommandLine(['train', ...words], trainable);
  if (request.kind !== 'job') throw new Error(`${words.join(' ')} is no job`);
  const messages: string[] = [];
  let endEarly: ((by: EarlyEnd) => unknown) | undefined;
  const done = await runJob(request.job, {
    signal: new AbortController().signal,
    onEvent(event) {
      if (event.kind === 'warning') messages.push(formatMessage(event.text));
      if (event.kind === 'progress' && cause !== undefined) endEarly?.(cause);
    },
    onCanEndEarly: (own) => (endEarly = own),
    makeHost: createInlineHost,
  });
  if (done.command !== 'train') throw new Error('a training has its result');
  return { done: done.result, messages };
}
