// Writes the lines of a job's result to standard output or a file.
import { SystemError } from '../base/errors.ts';
import { openAtomicFile, type AtomicFile } from '../base/files/atomic-file.ts';
import type { JobHooks } from './job.ts';

/** Lines are joined into chunks of about this size. Each chunk is one message or write. */
const chunkChars = 1 << 16;

function* toChunks(lines: Iterable<string>): Generator<string> {
  let chunk = '';
  for (const line of lines) {
    chunk += line + '\n';
    if (chunk.length < chunkChars) continue;
    yield chunk;
    chunk = '';
  }
  if (chunk !== '') yield chunk;
}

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

/** Runs `body`, which passes its lines, or their UTF-8, to the file `out` or to standard output. */
export async function withOutput<T>(
  out: string | undefined,
  hooks: JobHooks,
  body: (write: (lines: Iterable<string> | Uint8Array) => Promise<void>) => Promise<T>,
): Promise<T> {
  // Opened before any input is read, so that a bad path fails at once.
  const sink =
    out === undefined ? createStdoutSink(hooks) : await openAtomicFile(out, `--out ${out}`);
  try {
    const result = await body(async (lines) => {
      for (const text of lines instanceof Uint8Array ? [lines] : toChunks(lines)) {
        await sink.write(text);
        await new Promise((resolve) => setImmediate(resolve));
        if (hooks.signal.aborted) throw new SystemError('ERR_ABORTED', 'the output was stopped');
      }
    });
    await sink.finish();
    return result;
  } finally {
    await sink.discard();
  }
}
