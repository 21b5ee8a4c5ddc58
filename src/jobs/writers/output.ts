// Writes the bytes of a job's result to standard output, a file or a bucket.
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { isAddress } from '../../base/files/address.ts';
import { openAtomicFile, type AtomicFile, type FileOptions } from '../../base/files/atomic-file.ts';
import type { JobHooks } from '../job.ts';
import type { ByteSink } from './table-writer.ts';
import { nextTurn } from '../../base/next-turn.ts';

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

/** `stagingPath`: names the unfinished file. */
type OutputOptions = FileOptions & { readonly stagingPath?: string };

async function openFile(out: string, { stagingPath, ...options }: OutputOptions): Promise<Sink> {
  if (isAddress(out)) return (await import('../../data/remote/upload.ts')).openUpload(out);
  const file = await openAtomicFile(stagingPath ?? out, msg`--out ${out}`, options);
  return stagingPath === undefined ? file : { ...file, finish: () => file.finish(out) };
}

/** Runs `body`, which passes its bytes to the file `out` or to standard output. */
export async function withOutput<T>(
  out: string | undefined,
  hooks: JobHooks,
  body: (write: ByteSink) => Promise<T>,
  options: OutputOptions = {},
): Promise<T> {
  // Opened before any input is read, so that a bad path fails at once.
  const sink = out === undefined ? createStdoutSink(hooks) : await openFile(out, options);
  try {
    const result = await body(async (bytes) => {
      await sink.write(bytes);
      await nextTurn();
      if (hooks.signal.aborted) throw new SystemError('ERR_ABORTED', 'the output was stopped');
    });
    await sink.finish();
    return result;
  } finally {
    await sink.discard();
  }
}
