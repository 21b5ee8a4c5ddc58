// Re-reads the text of a file: to detect phrases and the language from its start, and for excerpts on pages.
import type { Session } from '../load/session.ts';
import { readPieces } from '../parse/stream.ts';
import { CONTROL_BYTES } from '../tasks.ts';

export async function* piecesOf(session: Session, path: string): AsyncGenerator<Uint8Array> {
  const given = session.given.get(path);
  // A separate control block, so that re-read bytes do not count as load progress.
  const control = new SharedArrayBuffer(CONTROL_BYTES);
  if (given !== undefined) yield Buffer.from(new Uint8Array(given));
  else yield* readPieces({ path: await session.files.fetched(path), control });
}

/** Yields the lines of a file in batches, one batch per piece read. */
export async function* linesOf(session: Session, path: string): AsyncGenerator<readonly string[]> {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const piece of piecesOf(session, path)) {
    const lines = (rest + decoder.decode(piece, { stream: true })).split('\n');
    rest = lines.pop() ?? '';
    yield lines;
  }
  if (rest !== '') yield [rest];
}
