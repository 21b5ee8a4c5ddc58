// The life cycle of a public asynchronous generator.
import type { AbortOptions } from '../options/abort-options.ts';
import { runCall } from './life-cycle.ts';

/** `runCall` for a generator, each of whose steps is a call. */
export async function* runSteps<T>(
  options: AbortOptions,
  steps: AsyncGenerator<T, void, undefined>,
): AsyncGenerator<T, void, undefined> {
  try {
    for (;;) {
      const { done, value } = await runCall(options, () => steps.next());
      if (done) return;
      yield value;
    }
  } finally {
    await steps.return();
  }
}
