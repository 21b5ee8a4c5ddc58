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

/** `file`: its name in the archive, unless that lacks it. */
export type Sheet = {
  readonly name: string;
  readonly hidden: boolean;
  readonly file: string | undefined;
};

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
  for await (const tag of readTags(archive, name)) {
    if (tag.name === 'si') text = '';
    else if (tag.name === 't') text += unescapeXml(tag.text);
    else if (tag.name === '/si') texts.push(text);
    else if (tag.name === 'si/') texts.push('');
  }
  return texts;
}

async function readStyles(archive: Archive, name: string | undefined): Promise<DisplayFormat[]> {
  const patterns = new Map<number, string | undefined>();
  const ids: number[] = [];
  // Conditional formats and named styles have elements of the same names.
  let list = '';
  for await (const tag of readTags(archive, name)) {
    const id = Number(readAttribute(tag, 'numFmtId') ?? 0);
    if (/^\/?(numFmts|cellXfs)$/.test(tag.name)) list = tag.name;
    else if (list === 'cellXfs' && /^xf\/?$/.test(tag.name)) ids.push(id);
    else if (list === 'numFmts' && /^numFmt\/?$/.test(tag.name))
      patterns.set(id, readAttribute(tag, 'formatCode'));
  }
  return ids.map((id) => classifyFormat(id, patterns.get(id)));
}

/** The name of a part is a URL, without regard to case. A file URL also takes backslashes for slashes. */
const resolvePart = (name: string, from = '') =>
  new URL(name, new URL(from, 'file:///')).pathname.toLowerCase();

/** Finds the workbook and its parts by their relationships, or else by their usual names. */
async function findWorkbookParts(archive: Archive) {
  const files = new Map(archive.names.map((name) => [resolvePart(name), name]));
  const readRelations = async (from: string) => {
    const relations = [];
    const list = files.get(resolvePart(`_rels/${from.split(/[\\/]/).at(-1)}.rels`, from));
    for await (const tag of readTags(archive, list)) {
      const [id, type, target] = ['Id', 'Type', 'Target'].map((key) => readAttribute(tag, key));
      if (target === undefined) continue;
      // Strict workbooks have other URLs for types, with the same last word.
      const file = files.get(resolvePart(target, from));
      relations.push({ id, type: type?.split('/').at(-1), file });
    }
    return relations;
  };
  const workbook =
    (await readRelations('')).find(({ type }) => type === 'officeDocument')?.file ??
    archive.names.find((name) => /workbook\d*\.xml$/i.test(name));
  if (workbook === undefined) throw new RangeError('it has no workbook');
  const relations = await readRelations(workbook);
  const findPart = (wanted: string) =>
    relations.find(({ type }) => type === wanted)?.file ??
    files.get(resolvePart(`${wanted}.xml`, workbook));
  return { workbook, relations: new Map(relations.map((one) => [one.id, one])), findPart };
}

/** Opens a workbook; `path`: its name in messages. */
export async function openBook(
  archive: Archive,
  path: string,
): Promise<{ readonly book: Book; readonly sheets: readonly Sheet[] }> {
  const { workbook, relations, findPart } = await findWorkbookParts(archive);
  const sheets: Sheet[] = [];
  let date1904 = false;
  for await (const tag of readTags(archive, workbook)) {
    if (/^workbookPr\/?$/.test(tag.name)) {
      // Excel writes a second element of this name, without the attribute.
      date1904 ||= /1|true|on/i.test(readAttribute(tag, 'date1904') ?? '');
    }
    if (!/^sheet\/?$/.test(tag.name)) continue;
    const { type = '', file } = relations.get(readAttribute(tag, 'id')) ?? {};
    const hidden = /hidden/i.test(readAttribute(tag, 'state') ?? '');
    // Charts and dialogs have no cells, and a module of macros is a hidden sheet without a file.
    if (/^(chart|dialog)sheet$/.test(type) || (hidden && file === undefined)) continue;
    sheets.push({ name: readAttribute(tag, 'name') ?? '', hidden, file });
  }
  const texts = await readSharedStrings(archive, findPart('sharedStrings'));
  const styles = await readStyles(archive, findPart('styles'));
  return { book: { path, date1904, texts, styles }, sheets };
}

/** Number of leading rows searched for titles and headers. */
const HEAD_ROWS = 50;

/** Searches a sheet for the columns that have values, and for merged cells. */
async function scanSheet(archive: Archive, file: string, book: Book) {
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
  { name, file }: Sheet,
  book: Book & { readonly ignoresMerges?: boolean },
) {
  if (file === undefined) throw new RangeError(`it lacks the sheet "${name}"`);
  const scan = await scanSheet(archive, file, { ...book, mark: undefined });
  if (scan.columns[1] < 0) return undefined;
  const merges = book.ignoresMerges ? [] : scan.merges;
  const rows = readTableRows(archive.read(file), book, { ...scan, merges });
  return Object.assign(rows, { hasMerges: merges.length > 0 });
}
