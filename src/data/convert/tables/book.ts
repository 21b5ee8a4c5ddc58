// Reads the sheets of an xlsx workbook, an archive of XML files. Uses no Node APIs, because web pages run it too.
import { limits } from '../../../base/limits.ts';
import { classifyFormat, type DisplayFormat } from './formats.ts';
import { createMergeFiller, findMergedHeader } from '../../tidy/merged-cells.ts';
import { readSheetRows, type Book, type SheetRow, type MergedRange } from './sheet.ts';
import { readAttribute, tokenizeXml, unescapeXml, type XmlTag } from './xml.ts';

export type Archive = {
  readonly names: readonly string[];
  read(name: string): AsyncIterable<Uint8Array>;
};

/** `file`: its name in the archive. */
export type Sheet = { readonly name: string; readonly hidden: boolean; readonly file: string };

/** Tags of a file; none if the archive lacks it. */
async function* readTags(archive: Archive, name: string | undefined): AsyncGenerator<XmlTag> {
  if (name === undefined) return;
  let bytes = 0;
  const chunks = async function* () {
    for await (const chunk of archive.read(name)) {
      bytes += chunk.length;
      if (bytes > limits.workbookTextBytes)
        throw new RangeError(
          `its shared strings can have at most ${limits.workbookTextBytes} bytes`,
        );
      yield chunk;
    }
  };
  for await (const tags of tokenizeXml(chunks())) yield* tags;
}

/** Reads the shared strings, which cells refer to by index. A string with several styles is stored as several runs. */
async function readSharedStrings(archive: Archive, name: string | undefined): Promise<string[]> {
  const texts: string[] = [];
  let text = '';
  // Pronunciation guides are not part of the text.
  let isPhonetic = false;
  for await (const tag of readTags(archive, name)) {
    if (tag.name === 'si') text = '';
    else if (tag.name === 'rPh') isPhonetic = true;
    else if (tag.name === '/rPh') isPhonetic = false;
    else if (tag.name === 't' && !isPhonetic) text += tag.text;
    else if (tag.name === '/si') texts.push(unescapeXml(text));
    else if (tag.name === 'si/') texts.push('');
  }
  return texts;
}

async function readStyles(archive: Archive, name: string | undefined): Promise<DisplayFormat[]> {
  const formats = new Map<string, string>();
  const styles: DisplayFormat[] = [];
  let cells = false;
  for await (const tag of readTags(archive, name)) {
    const kind = tag.name.replace(/\/$/, '');
    const id = readAttribute(tag, 'numFmtId') ?? '0';
    if (kind === 'numFmt') formats.set(id, readAttribute(tag, 'formatCode') ?? '');
    else if (kind === 'cellXfs') cells = true;
    else if (kind === '/cellXfs') cells = false;
    else if (kind === 'xf' && cells) styles.push(classifyFormat(Number(id), formats.get(id)));
  }
  return styles;
}

/** Finds the parts of the workbook by their relationships. */
async function findWorkbookParts(archive: Archive) {
  const workbook = archive.names.find((name) => /(^|\/)workbook\d*\.xml$/i.test(name));
  if (workbook === undefined) throw new RangeError('it has no workbook');
  const [, folder = '', file = ''] = /^(.*\/)?([^/]+)$/.exec(workbook) ?? [];
  const find = (name: string) =>
    archive.names.find((entry) => entry.toLowerCase() === name.toLowerCase());
  const targets = new Map<string, string | undefined>();
  const byType = new Map<string, string | undefined>();
  for await (const tag of readTags(archive, find(`${folder}_rels/${file}.rels`))) {
    const target = readAttribute(tag, 'Target') ?? '';
    const name = find(target.startsWith('/') ? target.slice(1) : folder + target);
    targets.set(readAttribute(tag, 'Id') ?? '', name);
    byType.set((readAttribute(tag, 'Type') ?? '').replace(/^.*\//, ''), name);
  }
  return { workbook, targets, byType };
}

/** Opens a workbook; `path`: its name in messages. */
export async function openBook(
  archive: Archive,
  path: string,
): Promise<{ readonly book: Book; readonly sheets: readonly Sheet[] }> {
  const { workbook, targets, byType } = await findWorkbookParts(archive);
  const sheets: Sheet[] = [];
  let date1904 = false;
  for await (const tag of readTags(archive, workbook)) {
    if (/^workbookPr\/?$/.test(tag.name)) {
      // Excel writes a second element of this name, without the attribute.
      date1904 ||= /^(1|true)$/.test(readAttribute(tag, 'date1904') ?? '');
    }
    if (!/^sheet\/?$/.test(tag.name)) continue;
    const file = targets.get(readAttribute(tag, 'id') ?? '');
    const hidden = /hidden/i.test(readAttribute(tag, 'state') ?? '');
    // Skip chart sheets, which have no cells.
    if (file === undefined || /chartsheets/i.test(file)) continue;
    sheets.push({ name: readAttribute(tag, 'name') ?? '', hidden, file });
  }
  const texts = await readSharedStrings(archive, byType.get('sharedStrings'));
  const styles = await readStyles(archive, byType.get('styles'));
  return { book: { path, date1904, texts, styles }, sheets };
}

/** Number of leading rows searched for titles and headers. */
const HEAD_ROWS = 50;

/** Searches a sheet for the columns that have values, and for merged cells. */
async function scanSheet(archive: Archive, { file }: Sheet, book: Book) {
  let [first, last] = [Infinity, -1];
  const merges: MergedRange[] = [];
  const head: SheetRow[] = [];
  for await (const row of readSheetRows(archive.read(file), book, merges)) {
    first = Math.min(first, row.cells[0]?.[0] ?? Infinity);
    last = Math.max(last, row.cells.at(-1)?.[0] ?? -1);
    if (head.length < HEAD_ROWS) head.push(row);
  }
  const columns = [first, last] as const;
  // Merged cells may reach beyond the last column with values.
  const inside = merges.map((merge): MergedRange => {
    return { ...merge, columns: [merge.columns[0], Math.min(merge.columns[1], last)] };
  });
  return { columns, merges: inside, head };
}

type SheetScan = Awaited<ReturnType<typeof scanSheet>>;

/** Yields the rows of a sheet with merged cells filled in, and a multi-row header joined into one row. */
async function* readTableRows(
  chunks: AsyncIterable<Uint8Array>,
  book: Book,
  scan: SheetScan,
): AsyncGenerator<{ readonly number: number; readonly texts: readonly string[] }> {
  const [first, last] = scan.columns;
  const header = findMergedHeader(scan);
  const fill = createMergeFiller(scan);
  const toRowTexts = (cells: Iterable<readonly [number, string]>) => {
    const texts = new Array<string>(last - first + 1).fill('');
    for (const [column, text] of cells) texts[column - first] = text;
    return texts;
  };
  for await (const row of readSheetRows(chunks, book)) {
    const { number } = row;
    const [begin, end] = header?.rows ?? [0, 0];
    if (number < begin || number > end) yield { number, texts: toRowTexts(fill(row).cells) };
    else if (number === end) yield { number, texts: toRowTexts(header?.names ?? []) };
  }
}

/** Returns the rows of a sheet with their 1-based numbers; undefined if the sheet is empty. */
export async function openSheet(
  archive: Archive,
  sheet: Sheet,
  book: Book & { readonly ignoresMerges?: boolean },
) {
  const scan = await scanSheet(archive, sheet, { ...book, mark: undefined });
  if (scan.columns[1] < 0) return undefined;
  const merges = book.ignoresMerges ? [] : scan.merges;
  const rows = readTableRows(archive.read(sheet.file), book, { ...scan, merges });
  return Object.assign(rows, { hasMerges: merges.length > 0 });
}
