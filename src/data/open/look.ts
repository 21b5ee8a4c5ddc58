// Examines the files of a load until each has a format: a file that is wrapped, or has oddities, is first rewritten
// as a file of this host's own, a layer at a time. The caller's thread only waits.
import { stat } from 'node:fs/promises';
import { SystemError } from '../../base/errors.ts';
import type { Session } from '../load/session.ts';
import type { CsvShape, Probe } from '../probe/shapes.ts';
import type { ProbeTask, Wrapped, Wrapping } from '../tasks.ts';
import { bitsOf, oddity } from './oddities.ts';
import { isFolder } from './paths.ts';
import { isPipe, receive } from './pipe.ts';
import type { TextFile } from './text-folder.ts';
import { someOf } from '../lists.ts';

export type Asked = Omit<ProbeTask, 'kind' | 'path' | 'place' | 'text' | 'known'>;

/** A file that was looked at. */
export type Look = {
  readonly probe: Probe;
  /** Bytes of the named file; undefined if it has no size. */
  readonly size: number | undefined;
  /** Place of the text, if it is not in the named file. */
  readonly place?: string;
  /** The file is only compressed, and any host can unpack it. */
  readonly packing?: Wrapping;
  /** Known facts about the text: bits of its cell (oddities.ts). */
  readonly known: number;
};

/** A workbook in an archive in an archive has three layers; more do not occur in real data. */
const LAYERS_MAX = 5;
/** Former format of a table that was made of texts with a file each. */
export const TEXTS = 'a folder of texts';
/** Compressed formats of files of any kind. */
const packings = ['gzip', 'bzip2', 'xz', 'zstd'] as const;
/** Former formats of tables that have a text and its label in each row. */
const labelledTexts = [TEXTS, 'fastText'];

/** Writes the contents of `path` into a new file, which takes its place. */
export async function open(
  session: Session,
  path: string,
  how: Wrapped & Partial<Pick<Asked, 'arrays' | 'purpose'>>,
): Promise<void> {
  const { files, texts, control, opening } = session;
  const place = files.placeOf(path);
  const { place: to } = await files.scratch.create();
  // Text that was written here before is UTF-8, whatever the file was.
  const isPlain = (bitsOf(texts.cellOf(path)) & oddity.plain) !== 0;
  const { sheet, encoding } = opening;
  const result = await session.ask({
    ...how,
    sheet,
    encoding: isPlain ? 'utf-8' : encoding,
    kind: 'open',
    path,
    place,
    to,
    control,
  });
  result.notes.forEach((note) => session.tell(note));
  files.alias(path, to);
  await files.scratch.drop(place);
  texts.opened(path, result);
  const unbroken = result.content === 'table' || how.delimiter !== undefined;
  const plain = result.content === 'bytes' ? 0 : oddity.plain;
  texts.renew(path, plain | (unbroken ? oddity.unbroken : 0));
}

/** Bytes of the file at `path`; undefined for a source without a size, which is received first. */
async function sizeAt({ files, control, tell, given }: Session, path: string) {
  const text = given.get(path);
  if (text !== undefined) return text.byteLength;
  const home = files.homeOf(path);
  const found = await stat(home).catch(() => undefined);
  if (found?.isFile() === true) return found.size;
  if (files.placeOf(path) === home && isPipe(path, found)) {
    const to = await files.scratch.create();
    await receive(path, { to, control, tell });
    files.alias(path, to.place);
  }
  return undefined;
}

/**
 * Makes a table of texts with a file each, which takes the place of `path`. `names`: of the columns behind the text.
 * Messages name the files that are left out.
 */
export async function gatherTexts(
  session: Session,
  path: string,
  {
    names,
    files,
    left,
  }: {
    readonly names: readonly string[];
    readonly files: readonly TextFile[];
    readonly left: readonly string[];
  },
): Promise<void> {
  const { files: places, texts, control, tell } = session;
  const { writeTexts } = await import('./text-folder.ts');
  const { place: to } = await places.scratch.create();
  const guessed = await writeTexts({ path, to, control }, names, files, session);
  places.alias(path, to);
  texts.opened(path, { was: TEXTS, content: 'table', names: true, notes: [] });
  const each = 'each was read in the encoding that suits its words; --encoding names one';
  if (guessed > 0) tell({ text: `${guessed} documents are not UTF-8; ${each}`, doubt: true });
  const some = someOf(left);
  if (left.length > 0) tell({ text: `left out, for they are no texts: ${some}`, doubt: true });
}

/** Makes a table of a folder with texts, if `path` is one. */
async function openFolder(session: Session, path: string, asked: Asked): Promise<void> {
  const { files, given } = session;
  const { purpose, format = 'csv', columns } = asked;
  if (purpose !== 'samples' || format !== 'csv' || given.has(path)) return;
  if (files.placeOf(path) !== files.homeOf(path) || !(await isFolder(path))) return;
  const { textsIn } = await import('./text-folder.ts');
  const found = await textsIn(path, columns !== undefined);
  if (found !== undefined) await gatherTexts(session, path, { names: ['class'], ...found });
}

/** Settings of a file that was converted to a table. Options about the text of tables do not apply to it. */
function tableAt({ texts }: Session, path: string, { purpose }: Asked): Partial<Asked> {
  const table = texts.tableOf(path);
  return table === undefined ? {} : { ...table, format: purpose === 'ratings' ? purpose : 'csv' };
}

async function lookAt(session: Session, path: string, asked: Asked): Promise<Look> {
  const { files, texts, opening } = session;
  const text = session.given.get(path);
  await openFolder(session, path, asked);
  const size = await sizeAt(session, path);
  for (let layer = 0; layer <= LAYERS_MAX; layer++) {
    const odd = texts.oddOf(path);
    const last = texts.lastOf(path);
    if (odd !== 0 && last !== undefined) {
      const { shape } = last;
      const broken = (odd & oddity.oddQuotes) !== 0 && shape?.kind === 'csv';
      const delimiter = broken ? { delimiter: shape.delimiter } : {};
      await open(session, path, { wrapping: 'text', ...delimiter });
    }
    const place = files.placeOf(path);
    const known = bitsOf(texts.cellOf(path));
    const { encoding } = opening;
    const how = { ...asked, ...tableAt(session, path, asked), encoding, text };
    const result = await session.ask({ ...how, kind: 'probe', path, place, known });
    if (result.kind === 'wrapped') {
      const { kind: _, ...wrapped } = result;
      await open(session, path, { ...wrapped, arrays: asked.arrays, purpose: asked.purpose });
      continue;
    }
    texts.remember(path, result.probe);
    const isTexts = texts.wasOf(path).some((was) => labelledTexts.includes(was));
    const probe = { ...result.probe, ...(isTexts && { isTexts }) };
    const packing = packings.find((name) => texts.wasOf(path).join() === name);
    const isElsewhere = place !== files.homeOf(path);
    return { probe, size, known, ...(isElsewhere && { place }), ...(packing && { packing }) };
  }
  throw new SystemError('ERR_DATA', `${path}: more than ${LAYERS_MAX} wrappings; unpack it first`);
}

/**
 * The column with labels, in a file of labels and perhaps numbers of the rows; −1: the file has other columns.
 * Shuffled rows have such numbers in both files.
 */
function labelsIn({ headings, fields, rising = [] }: CsvShape, data: CsvShape): number {
  if (fields === 1) return 0;
  const areNumbered = rising.includes(0) || data.headings[0] === '';
  return fields === 2 && headings[0] === '' && areNumbered ? 1 : -1;
}

const JOINED = 'two tables';

/** Joins a table with the labels of its rows, which are in a file of their own: X.csv and y.csv. */
async function withLabels(
  session: Session,
  looks: readonly Look[],
  asked: Asked,
): Promise<readonly Look[]> {
  const [data, beside] = looks.map(({ probe }) => probe);
  const [own, other] = [data?.shape, beside?.shape];
  if (looks.length !== 2 || own?.kind !== 'csv' || other?.kind !== 'csv') return looks;
  const { files, texts } = session;
  const { path } = data!;
  if (texts.wasOf(path).includes(JOINED)) return looks.slice(0, 1);
  const column = labelsIn(other, own);
  const areNamed = own.hasHeader && other.hasHeader;
  const isNext =
    own.fields === other.fields && !(areNamed && own.headings[0] !== other.headings[0]);
  if (column < 0 || isNext || own.fields < other.fields) return looks;
  const place = await files.fetched(beside!.path);
  await open(session, path, {
    wrapping: 'layout',
    beside: { data: data!, labels: beside!, place, column },
  });
  return [await lookAt(session, path, asked)];
}

/** Examines all files. @throws the error of the first file that has no format */
export async function lookAtFiles(
  session: Session,
  paths: readonly string[],
  asked: Asked,
): Promise<readonly Look[]> {
  const looks = new Map([...new Set(paths)].map((path) => [path, lookAt(session, path, asked)]));
  const settled = await Promise.allSettled(paths.map((path) => looks.get(path)!));
  const found = settled.map((look) => {
    if (look.status === 'rejected') throw look.reason;
    return look.value;
  });
  return asked.purpose === 'samples' ? withLabels(session, found, asked) : found;
}
