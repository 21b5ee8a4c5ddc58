// Writes the lines of a job's result to standard output or a file.
import { SystemError } from '../base/errors.ts';
import { openWhole, type WholeFile } from '../base/files/file.ts';
import type { JobHooks } from './job.ts';

/** Lines are joined into pieces of about this size. Each piece is one message or write. */
const pieceChars = 1 << 16;

function* inPieces(lines: Iterable<string>): Generator<string> {
  let piece = '';
  for (const line of lines) {
    piece += line + '\n';
    if (piece.length < pieceChars) continue;
    yield piece;
    piece = '';
  }
  if (piece !== '') yield piece;
}

/** Destination of the text. */
type Sink = Pick<WholeFile, 'write' | 'finish' | 'discard'>;

const toOutput = (hooks: JobHooks): Sink => ({
  async write(text) {
    hooks.onEvent({ kind: 'output', text: String(text) });
    await hooks.outputRoom?.();
  },
  finish: () => Promise.resolve(),
  discard: () => Promise.resolve(),
});

/** Runs `body`, which passes its lines to the file `out` or to standard output. */
export async function withOutput<T>(
  out: string | undefined,
  hooks: JobHooks,
  body: (give: (lines: Iterable<string>) => Promise<void>) => Promise<T>,
): Promise<T> {
  // Opened before any input is read, so that a bad path fails at once.
  const sink = out === undefined ? toOutput(hooks) : await openWhole(out, `--out ${out}`);
  try {
    const result = await body(async (lines) => {
      for (const text of inPieces(lines)) {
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
