// Converts a file that was given to the page into the text that parsers read.
import { readLinesOrText, type TableFile } from '../../../models/anywhere/page/read-table.ts';
import { normalizeText } from '../../../data/probe/split-text.ts';
import { formatCsvRow } from '../../../data/convert/tables/cells.ts';

async function toPlainText(table: TableFile): Promise<string> {
  const content = await readLinesOrText(table);
  if (typeof content !== 'string')
    return content.map((cells) => `${formatCsvRow(cells)}\n`).join('');
  return normalizeText(table.name, content);
}

/** @throws ERR_DATA for an unclosed quote or unsupported JSON; RangeError for a zip file that is not a workbook */
export async function encodeTable(table: TableFile): Promise<SharedArrayBuffer> {
  const text = new TextEncoder().encode(await toPlainText(table));
  const shared = new SharedArrayBuffer(text.length);
  new Uint8Array(shared).set(text);
  return shared;
}
