// Probes the files of a load until each has a format. A file that is wrapped (compressed, archived, …) or has oddities
// is first rewritten to a local temporary file, one layer at a time. The calling thread only waits.
import { stat } from 'node:fs/promises';
import { SystemError } from '../../base/errors.ts';
import type { Session } from '../load/session.ts';
import type { CsvShape, Probe, FileForm } from '../probe/shapes.ts';
import type { ProbeTask, Wrapped, Wrapping, Opened } from '../tasks.ts';
import { bitsOf, oddity, renew } from './oddities.ts';
import { isFolder } from './paths.ts';
import { isPipe, receive } from './pipe.ts';
import type { TextFiles } from './text-folder.ts';
import { inOrder } from '../../base/lists.ts';

export type Asked = Omit<ProbeTask, 'kind' | 'path' | 'place' | 'text' | 'known'>;

/** The result of probing a file. */
export type Look = {
  readonly probe: Probe;
  /** Bytes of the named file; undefined if it has no size. */
  readonly size: number | undefined;
  /** Path of the rewritten text, if the named file is not read directly. */
  readonly place?: string;
  /** Set if compression is the only layer, so that any host can unpack the file itself. */
  readonly packing?: Wrapping;
  /** The `oddity` bits known for the text (oddities.ts). */
  readonly known: number;
};

/** Maximum layers to unwrap. Real data has at most three, such as a workbook inside two nested archives. */
const LAYERS_MAX = 5;
/** Source format (see `Text.was`) of a table that is built from one text file per row. */
export const TEXTS = 'a folder of texts';
/** Compressed formats of files of any kind. */
const packings = ['gzip', 'bzip2', 'xz', 'zstd'] as const;
/** Source formats that give a table with a text and a label in each row. */
const labelledTexts = [TEXTS, 'fastText'];

/** Redirects `path` to the rewritten file at `place`, and records the layer that was removed. */
function replace(
  { files, texts, tell }: Session,
  path: string,
  place: string,
  opened: Opened,
): void {
  const { was, content, names: header, notes } = opened;
  const text = texts.of(path);
  files.alias(path, place);
  text.was.add(was);
  if (content === 'table') text.table = { delimiter: ',', ...(header !== undefined && { header }) };
  notes.forEach(tell);
}

/** Unwraps one layer of `path` into a temporary file, which is read in its place. */
export async function open(
  session: Session,
  path: string,
  how: Wrapped & Partial<Pick<Asked, 'arrays' | 'purpose'>>,
): Promise<void> {
  const { files, texts, control, opening } = session;
  const place = files.placeOf(path);
  const { place: to } = await files.scratch.create();
  const text = texts.of(path);
  // Text that we have already rewritten is UTF-8, whatever the original encoding.
  const encoding = bitsOf(text.cell) & oddity.plain ? 'utf-8' : opening.encoding;
  const task = { ...how, ...opening, encoding, path, place, to, control };
  const result = await session.ask({ ...task, kind: 'open' });
  replace(session, path, to, result);
  text.isConverted ||= result.content === 'table' && how.wrapping !== 'layout';
  await files.scratch.drop(place);
  const unbroken = result.content === 'table' || how.delimiter !== undefined;
  renew(text, (result.content === 'bytes' ? 0 : oddity.plain) | (unbroken ? oddity.unbroken : 0));
}

/** Builds a table with one row per text file. The table is read in place of `path`. */
export async function gatherTexts(session: Session, path: string, texts: TextFiles): Promise<void> {
  const { writeTexts } = await import('./text-folder.ts');
  const { place: to } = await session.files.scratch.create();
  const notes = await writeTexts(session, { path, to }, texts);
  replace(session, path, to, { was: TEXTS, content: 'table', names: true, notes });
}

/** If `path` is a folder of texts, converts it to a table. */
async function openFolder(session: Session, path: string, asked: Asked): Promise<void> {
  const { files, given } = session;
  const { purpose, format = 'csv', columns } = asked;
  if (purpose !== 'samples' || format !== 'csv' || given.has(path)) return;
  if (files.placeOf(path) !== files.homeOf(path) || !(await isFolder(path))) return;
  const found = await (await import('./text-folder.ts')).textsIn(path, columns !== undefined);
  if (found !== undefined) await gatherTexts(session, path, found);
}

/** Warns that the `options` that are set have no effect on this file. */
export function tellIdle({ tell }: Session, path: string, options: object, why: string): void {
  const names = Object.entries(options).flatMap(([name, value]) =>
    value === undefined ? [] : [`--${name.replace(/[A-Z]/g, '-$&').toLowerCase()}`],
  );
  const rule = `${names.join(' and ')} ${names.length > 1 ? 'have' : 'has'} no effect`;
  if (names.length > 0) tell({ text: `${path}: ${rule}: ${why}`, doubt: true });
}

/** Warns of --sheet, --delimiter and --header if they do not apply to this file. */
function tellUnformed(
  session: Session,
  { path, format }: Probe,
  { delimiter, header }: Asked,
): void {
  const { was, table, isConverted } = session.texts.of(path);
  const what = [...was].at(-1) ?? format;
  const { sheet } = [...was].some((own) => own.startsWith('xlsx')) ? {} : session.opening;
  tellIdle(session, path, { sheet }, 'this is no workbook');
  // No warning for images, which a table may list, or for in-memory rows, whose format the caller sets.
  if (session.given.has(path) || format === 'images') return;
  const isTable = format === 'csv' || format === 'ratings';
  const isNamed = !isTable || (isConverted && table?.header !== undefined);
  const idle = { ...((!isTable || isConverted) && { delimiter }), ...(isNamed && { header }) };
  tellIdle(session, path, idle, `this is ${isTable ? what : format}`);
}

async function lookAt(session: Session, path: string, asked: Asked): Promise<Look> {
  const { files, texts, opening, given } = session;
  const { arrays, purpose } = asked;
  const text = texts.of(path);
  await openFolder(session, path, asked);
  const size = await sizeAt(session, path);
  if (text.odd !== 0 && text.last !== undefined) {
    const { shape } = text.last;
    const broken = (text.odd & oddity.oddQuotes) !== 0 && shape?.kind === 'csv';
    await open(session, path, { wrapping: 'text', ...(broken && { delimiter: shape.delimiter }) });
  }
  for (let layer = 0; layer <= LAYERS_MAX; layer++) {
    const place = files.placeOf(path);
    const known = bitsOf(text.cell);
    // A file that was converted to a table uses the converter's delimiter and header, not the user's.
    const format = purpose === 'ratings' ? purpose : ('csv' as const);
    const form: FileForm | undefined = text.table && { ...text.table, format };
    const how = { ...asked, ...form, encoding: opening.encoding, text: given.get(path) };
    const result = await session.ask({ ...how, kind: 'probe', path, place, known });
    if (result.kind === 'wrapped') {
      await open(session, path, { ...result, arrays, purpose });
      continue;
    }
    text.last = result.probe;
    tellUnformed(session, result.probe, asked);
    const isTexts = labelledTexts.some((was) => text.was.has(was));
    const probe = { ...result.probe, ...(isTexts && { isTexts }) };
    const packing = packings.find((name) => [...text.was].join() === name);
    const isElsewhere = place !== files.homeOf(path);
    return { probe, size, known, ...(isElsewhere && { place }), ...(packing && { packing }) };
  }
  throw new SystemError('ERR_DATA', `${path}: more than ${LAYERS_MAX} wrappings; unpack it first`);
}

/** Size of the file in bytes, or undefined if it has none. A pipe is first copied to a temporary file. */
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
 * Position of the label column in a file that has only labels and an optional index column; −1 for any other file.
 * The index must ascend. If the data file has an index column too, any order is accepted, as rows may be shuffled.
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
  if (texts.of(path).was.has(JOINED)) return looks.slice(0, 1);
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
  const found = await inOrder(paths.map((path) => looks.get(path)!));
  return asked.purpose === 'samples' ? withLabels(session, found, asked) : found;
}
