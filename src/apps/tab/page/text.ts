// Converts a file that was given to the page into the text that parsers read.
import {
  delimiterOf,
  linesOrText,
  type GivenTable,
} from '../../../models/anywhere/page/separated.ts';
import { createPlainer } from '../../../data/open/lines.ts';
import { lineText } from '../../../data/open/tables/cells.ts';

async function plainText(table: GivenTable): Promise<string> {
  const found = await linesOrText(table);
  if (typeof found !== 'string') return found.map((cells) => `${lineText(cells)}\n`).join('');
  const plainer = createPlainer(table.name, delimiterOf(found, new Set()));
  return plainer.push(found) + plainer.end();
}

/** @throws ERR_DATA for an unclosed quote or unsupported JSON; RangeError for a zip file that is not a workbook */
export async function tableText(table: GivenTable): Promise<SharedArrayBuffer> {
  const text = new TextEncoder().encode(await plainText(table));
  const shared = new SharedArrayBuffer(text.length);
  new Uint8Array(shared).set(text);
  return shared;
}
