// Reads the sheets of an xlsx workbook, an archive of XML files. Uses no Node APIs, because web pages run it too.
import { limits } from '../../../base/limits.ts';
import { shownBy, type Shown } from './formats.ts';
import { createFiller, headerOf } from './merged.ts';
import { rowsOf, type Book, type Row, type Merge } from './sheet.ts';
import { attribute, tagsOf, unescaped, type Tag } from './xml.ts';

export type Archive = {
  readonly names: readonly string[];
  read(name: string): AsyncIterable<Uint8Array>;
};

/** `file`: its name in the archive. */
export type Sheet = { readonly name: string; readonly hidden: boolean; readonly file: string };

/** Tags of a file; none if the archive lacks it. */
async function* tagsIn(archive: Archive, name: string | undefined): AsyncGenerator<Tag> {
  if (name === undefined) return;
  let bytes = 0;
  const pieces = async function* () {
    for await (const piece of archive.read(name)) {
      bytes += piece.length;
      if (bytes > limits.workbookTextBytes) throw new RangeError('its texts are too large');
      yield piece;
    }
  };
  for await (const tags of tagsOf(pieces())) yield* tags;
}

/** Reads the shared strings, which cells refer to by index. A string with several styles is stored in pieces. */
async function textsOf(archive: Archive, name: string | undefined): Promise<string[]> {
  const texts: string[] = [];
  let text = '';
  // Pronunciation guides are not part of the text.
  let spoken = false;
  for await (const tag of tagsIn(archive, name)) {
    if (tag.name === 'si') text = '';
    else if (tag.name === 'rPh') spoken = true;
    else if (tag.name === '/rPh') spoken = false;
    else if (tag.name === 't' && !spoken) text += tag.text;
    else if (tag.name === '/si') texts.push(unescaped(text));
    else if (tag.name === 'si/') texts.push('');
  }
  return texts;
}

async function stylesOf(archive: Archive, name: string | undefined): Promise<Shown[]> {
  const formats = new Map<string, string>();
  const styles: Shown[] = [];
  let cells = false;
  for await (const tag of tagsIn(archive, name)) {
    const kind = tag.name.replace(/\/$/, '');
    const id = attribute(tag, 'numFmtId') ?? '0';
    if (kind === 'numFmt') formats.set(id, attribute(tag, 'formatCode') ?? '');
    else if (kind === 'cellXfs') cells = true;
    else if (kind === '/cellXfs') cells = false;
    else if (kind === 'xf' && cells) styles.push(shownBy(Number(id), formats.get(id)));
  }
  return styles;
}

/** Finds the parts of the workbook by their relationships. */
async function partsOf(archive: Archive) {
  const workbook = archive.names.find((name) => /(^|\/)workbook\d*\.xml$/i.test(name));
  if (workbook === undefined) throw new RangeError('it has no workbook');
  const [, folder = '', file = ''] = /^(.*\/)?([^/]+)$/.exec(workbook) ?? [];
  const find = (name: string) =>
    archive.names.find((own) => own.toLowerCase() === name.toLowerCase());
  const targets = new Map<string, string | undefined>();
  const byType = new Map<string, string | undefined>();
  for await (const tag of tagsIn(archive, find(`${folder}_rels/${file}.rels`))) {
    const target = attribute(tag, 'Target') ?? '';
    const name = find(target.startsWith('/') ? target.slice(1) : folder + target);
    targets.set(attribute(tag, 'Id') ?? '', name);
    byType.set((attribute(tag, 'Type') ?? '').replace(/^.*\//, ''), name);
  }
  return { workbook, targets, byType };
}

/** Opens a workbook; `path`: its name in messages. */
export async function openBook(
  archive: Archive,
  path: string,
): Promise<{ readonly book: Book; readonly sheets: readonly Sheet[] }> {
  const { workbook, targets, byType } = await partsOf(archive);
  const sheets: Sheet[] = [];
  let mac = false;
  for await (const tag of tagsIn(archive, workbook)) {
    if (/^workbookPr\/?$/.test(tag.name)) {
      mac = /^(1|true)$/.test(attribute(tag, 'date1904') ?? '');
    }
    if (!/^sheet\/?$/.test(tag.name)) continue;
    const file = targets.get(attribute(tag, 'id') ?? '');
    const hidden = /hidden/i.test(attribute(tag, 'state') ?? '');
    // Skip chart sheets, which have no cells.
    if (file === undefined || /chartsheets/i.test(file)) continue;
    sheets.push({ name: attribute(tag, 'name') ?? '', hidden, file });
  }
  const texts = await textsOf(archive, byType.get('sharedStrings'));
  const styles = await stylesOf(archive, byType.get('styles'));
  return { book: { path, mac, texts, styles }, sheets };
}

/** Number of leading rows searched for titles and headers. */
const HEAD_ROWS = 50;

/** Searches a sheet for the columns that have values, and for merged cells. */
async function measure(archive: Archive, { file }: Sheet, book: Book) {
  let [first, last] = [Infinity, -1];
  const merges: Merge[] = [];
  const head: Row[] = [];
  for await (const row of rowsOf(archive.read(file), book, merges)) {
    first = Math.min(first, row.cells[0]?.[0] ?? Infinity);
    last = Math.max(last, row.cells.at(-1)?.[0] ?? -1);
    if (head.length < HEAD_ROWS) head.push(row);
  }
  const columns = [first, last] as const;
  // Merged cells may reach beyond the last column with values.
  const inside = merges.map((merge): Merge => {
    return { ...merge, columns: [merge.columns[0], Math.min(merge.columns[1], last)] };
  });
  return { columns, merges: inside, head };
}

type Measured = Awaited<ReturnType<typeof measure>>;

/** Yields the rows of a sheet with merged cells filled in, and a multi-row header joined into one row. */
async function* tableRows(
  pieces: AsyncIterable<Uint8Array>,
  book: Book,
  measured: Measured,
): AsyncGenerator<{ readonly number: number; readonly texts: readonly string[] }> {
  const [first, last] = measured.columns;
  const header = headerOf(measured);
  const fill = createFiller(measured);
  const textsIn = (cells: Iterable<readonly [number, string]>) => {
    const texts = new Array<string>(last - first + 1).fill('');
    for (const [column, text] of cells) texts[column - first] = text;
    return texts;
  };
  for await (const row of rowsOf(pieces, book)) {
    const { number } = row;
    const [begin, end] = header?.rows ?? [0, 0];
    if (number < begin || number > end) yield { number, texts: textsIn(fill(row).cells) };
    else if (number === end) yield { number, texts: textsIn(header?.names ?? []) };
  }
}

/** Returns the rows of a sheet with their 1-based numbers; undefined if the sheet is empty. */
export async function openSheet(archive: Archive, sheet: Sheet, book: Book) {
  const measured = await measure(archive, sheet, book);
  return measured.columns[1] < 0 ? undefined : tableRows(archive.read(sheet.file), book, measured);
}
