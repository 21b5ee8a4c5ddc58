// Re-reads the text of a file: to detect phrases and the language from its start, and for excerpts on pages.
import { listTypedChunks } from '../load/parse-tasks.ts';
import type { Session } from '../load/session.ts';
import { readFileChunks } from '../parse/stream.ts';
import type { Probe } from '../probe/shapes.ts';
import { CONTROL_BYTES } from '../tasks.ts';

async function* rereadChunks(
  session: Session,
  path: string,
  bytesMax?: number,
): AsyncGenerator<Uint8Array> {
  const inMemory = session.given.get(path);
  // A separate control block, so that re-read bytes do not count as load progress.
  const control = new SharedArrayBuffer(CONTROL_BYTES);
  if (inMemory !== undefined) yield Buffer.from(new Uint8Array(inMemory));
  else yield* readFileChunks({ path: await session.files.fetchFile(path, bytesMax), control });
}

export type TextFile = Pick<Probe, 'path' | 'typed'>;

/** The first bytes of a file's text; for a typed table, of its CSV file. */
export async function rereadStart(
  session: Session,
  { path, typed }: TextFile,
  bytes: number,
): Promise<Uint8Array> {
  if (typed !== undefined) {
    await session.files.link(path);
    const source = { path, place: session.files.resolvePath(path), text: session.given.get(path) };
    const table = { ...typed, chunks: await listTypedChunks(session, path, typed) };
    return session.ask({ kind: 'excerpt', ...source, table, bytes });
  }
  for await (const chunk of rereadChunks(session, path, bytes)) return chunk.subarray(0, bytes);
  return new Uint8Array(0);
}

/** Yields the lines of a file in batches, one batch per chunk read. */
export async function* rereadLines(
  session: Session,
  path: string,
): AsyncGenerator<readonly string[]> {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const chunk of rereadChunks(session, path)) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n');
    rest = lines.pop() ?? '';
    yield lines;
  }
  if (rest !== '') yield [rest];
}
