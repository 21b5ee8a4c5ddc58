// Reads the file of `recommend --users` or `--filter`: one id a line, or a table whose header names a user or item column.
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { receivePipe } from '../convert/detect-format.ts';
import { readDocument } from '#node/data/convert/document';
import { splitCells } from '../probe/cells.ts';
import { findRoleCandidates } from '../probe/roles.ts';
import type { Side } from './rating-plans.ts';
import { withSession, type LoadHost } from './session.ts';

const delimiters = ['\t', ';', ','];

/** The column of a side in a header line, and the delimiter; undefined if the line names none. */
function findIdColumn(header: string, side: Side) {
  const delimiter = delimiters.find((candidate) => header.includes(candidate)) ?? '\n';
  const names = splitCells(header, delimiter);
  const [column = names.findIndex((name) => /^ids?$/i.test(name))] = findRoleCandidates(
    side,
    names,
  ).best;
  return column < 0 ? undefined : { column, delimiter };
}

/**
 * The ids in a file, in its order. `isKnown`: true for an id of the model; such a first line is never a header.
 * @throws ERR_DATA if the file cannot be read, or has no id
 */
export async function readIdList(
  path: string,
  host: LoadHost,
  {
    side,
    isKnown,
    signal,
    encoding,
  }: {
    readonly side: Side;
    readonly isKnown: (id: string) => Promise<boolean>;
    readonly signal: AbortSignal;
    readonly encoding?: string | undefined;
  },
): Promise<readonly string[]> {
  const text = await withSession(host, { signal }, async (session) => {
    await receivePipe(session, path);
    return readDocument(await session.files.fetchFile(path), { path, encoding });
  });
  const lines = text.split(/[\r\n]+/).filter((line) => line.trim() !== '');
  const header = lines[0]?.trim() ?? '';
  const named = findIdColumn(header, side);
  const table = named && !(await isKnown(header)) ? named : undefined;
  // Without a table the whole line is the id, since ids may contain commas.
  const { column = 0, delimiter = '\n' } = table ?? {};
  const cells = lines.slice(table ? 1 : 0).map((line) => splitCells(line, delimiter)[column] ?? '');
  const ids = cells.filter((id) => id !== '');
  if (ids.length > 0) return ids;
  const option = side === 'user' ? msg`--users` : msg`--filter`;
  throw new SystemError(
    'ERR_DATA',
    msg`${path}: ${option} needs a file with one ${side} ID per line, but it has none`,
  );
}
