// Opens a zip file that is a workbook, NumPy arrays, or a single file to extract. With several files, the user must
// choose.
import { SystemError } from '../../../base/errors.ts';
import { withOutput } from '../output.ts';
import { refuse } from '../refused.ts';
import { spreadsheet } from '../signatures.ts';
import { readEntry, readZip, type Entry, type Zip } from './zip.ts';
import { someOf, sumOf } from '../../../base/lists.ts';
import type { Bytes } from '../../../base/files/bytes.ts';
import type { Opened, OpenTask } from '../../tasks.ts';
import { assertBounded } from './bound.ts';

/** Document formats that are zip files, recognised by a characteristic entry. */
const documents: readonly (readonly [entry: string, what: string, next: string])[] = [
  ['xl/workbook.bin', 'a binary workbook (xlsb)', spreadsheet],
  ['word/document.xml', 'a Word document', 'save it as plain text'],
  ['ppt/presentation.xml', 'a presentation', 'save its texts as plain text'],
  ['content.xml', 'an OpenDocument file (ods, odt)', `${spreadsheet}; a text as plain text`],
  ['Index/Document.iwa', 'a document of Numbers or Pages', 'export it as CSV or plain text'],
];

/** False for folders and for macOS metadata. */
const isFile = ({ name }: Entry) =>
  !name.endsWith('/') && !/(^|\/)(__MACOSX\/|\._|\.DS_Store$)/.test(name);

/** Zip-bomb check. It uses the file size rather than the entries' packed sizes, because entries may overlap. */
function assertUnpacks(path: string, { file, entries }: Zip): void {
  const bytes = sumOf(entries, (entry) => entry.bytes);
  assertBounded(path, file.size, bytes);
}

async function takeOut(task: OpenTask, zip: Zip, files: readonly Entry[]): Promise<Opened> {
  const { path } = task;
  const [entry, ...others] = files;
  if (entry === undefined) throw new SystemError('ERR_DATA', `${path}: the zip file has no files`);
  if (others.length > 0) {
    const list = someOf(files.map(({ name }) => name));
    const next = 'unpack it, or hand one on: unzip -p FILE NAME | perpetuum … -';
    throw refuse(path, { what: `a zip of ${files.length} files (${list})`, next });
  }
  if (entry.encrypted) {
    throw refuse(path, { what: 'a zip with a password', next: 'unpack it: 7z x FILE' });
  }
  assertUnpacks(path, zip);
  await withOutput(task, async (output) => {
    for await (const piece of readEntry(zip, entry)) output.write(piece);
  });
  return { content: 'bytes', was: `zip of ${entry.name}`, notes: [] };
}

export async function openArchive(task: OpenTask, file: Bytes): Promise<Opened> {
  const zip = readZip(file, task.control);
  const has = (name: string) => zip.entries.some((entry) => entry.name === name);
  const known = documents.find(([entry]) => has(entry));
  if (known !== undefined) throw refuse(task.path, { what: known[1], next: known[2] });
  const files = zip.entries.filter(isFile);
  if (has('[Content_Types].xml') && files.some(({ name }) => /workbook\d*\.xml$/i.test(name))) {
    assertUnpacks(task.path, zip);
    return (await import('../tables/workbook.ts')).openWorkbook(task, zip);
  }
  if (files.length > 0 && files.every(({ name }) => name.endsWith('.npy'))) {
    assertUnpacks(task.path, zip);
    return (await import('../tables/arrays.ts')).openArrays(task, zip);
  }
  return takeOut(task, zip, files);
}
