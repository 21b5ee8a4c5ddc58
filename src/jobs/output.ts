// Writes the bytes of a job's result to standard output or a file.
import { SystemError } from '../base/errors.ts';
import { openAtomicFile, type AtomicFile } from '../base/files/atomic-file.ts';
import type { JobHooks } from './job.ts';
import type { ByteSink } from './writers/table-writer.ts';

/** Destination of the text. */
type Sink = Pick<AtomicFile, 'write' | 'finish' | 'discard'>;

const createStdoutSink = (hooks: JobHooks): Sink => ({
  async write(text) {
    hooks.onEvent({
      kind: 'output',
      text: typeof text === 'string' ? text : Buffer.from(text).toString(),
    });
    await hooks.outputDrained?.();
  },
  finish: () => Promise.resolve(),
  discard: () => Promise.resolve(),
});

/** Runs `body`, which passes its bytes to the file `out` or to standard output. */
export async function withOutput<T>(
  out: string | undefined,
  hooks: JobHooks,
  body: (write: ByteSink) => Promise<T>,
): Promise<T> {
  // Opened before any input is read, so that a bad path fails at once.
  const sink =
    out === undefined ? createStdoutSink(hooks) : await openAtomicFile(out, `--out ${out}`);
  try {
    const result = await body(async (bytes) => {
      await sink.write(bytes);
      await new Promise((resolve) => setImmediate(resolve));
      if (hooks.signal.aborted) throw new SystemError('ERR_ABORTED', 'the output was stopped');
    });
    await sink.finish();
    return result;
  } finally {
    await sink.discard();
  }
}
