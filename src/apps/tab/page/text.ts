// Converts a file that was given to the page into the text that parsers read.
import {
  detectDelimiter,
  readLinesOrText,
  type TableFile,
} from '../../../models/anywhere/page/read-table.ts';
import { createLineNormalizer } from '../../../data/convert/normalize-lines.ts';
import { formatCsvRow } from '../../../data/convert/tables/cells.ts';

async function toPlainText(table: TableFile): Promise<string> {
  const content = await readLinesOrText(table);
  if (typeof content !== 'string')
    return content.map((cells) => `${formatCsvRow(cells)}\n`).join('');
  const normalizer = createLineNormalizer(table.name, detectDelimiter(content, new Set()));
  return normalizer.push(content) + normalizer.end();
}

/** @throws ERR_DATA for an unclosed quote or unsupported JSON; RangeError for a zip file that is not a workbook */
export async function encodeTable(table: TableFile): Promise<SharedArrayBuffer> {
  const text = new TextEncoder().encode(await toPlainText(table));
  const shared = new SharedArrayBuffer(text.length);
  new Uint8Array(shared).set(text);
  return shared;
}
