// Converts one sheet of an xlsx workbook to a table.
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { withOutput } from '../output.ts';
import { formatSavedCells, withSavedText } from '../saved-text.ts';
import { readEntry, type Zip } from '../compression/zip.ts';
import { openBook, openSheet, type Archive, type Sheet } from './book.ts';
import { padFraction } from './cells.ts';
import { markLiteral, stripLiteralMarks } from './json-text.ts';
import type { ConversionResult, OpenTask } from '../../tasks.ts';
import { formatTidyNote } from '../../tidy/findings.ts';
import { selectTidyRules } from '#readers/data/tidy/stage';

/** The requested sheet, by name or number, or the first visible one. */
function selectSheet(path: string, sheets: readonly Sheet[], requested: string | undefined): Sheet {
  const firstVisible = sheets.find(({ hidden }) => !hidden) ?? sheets[0];
  const sheet =
    requested === undefined
      ? firstVisible
      : (sheets.find(({ name }) => name === requested) ?? sheets[Number(requested) - 1]);
  if (sheet !== undefined) return sheet;
  const names = sheets.map(({ name }) => `"${name}"`).join(', ');
  const rule = msg`--sheet must be a sheet name or a number from 1, got "${requested}"`;
  throw new SystemError('ERR_CONFIG', msg`${path}: ${rule}; it has ${names}`);
}

export async function convertWorkbook(task: OpenTask, zip: Zip): Promise<ConversionResult> {
  const { path } = task;
  const entries = new Map(zip.entries.map((entry) => [entry.name, entry]));
  const read = (name: string) => readEntry(zip, entries.get(name)!);
  const archive: Archive = { names: [...entries.keys()], read };
  const { book, sheets } = await openBook(archive, path);
  const sheet = selectSheet(path, sheets, task.sheet);
  const ignoresMerges = selectTidyRules(task) === undefined;
  const pad = task.hasDecimalCommas ? padFraction : String;
  const mark = task.textFile ? (text: string) => text && markLiteral(pad(text)) : pad;
  const rows = await openSheet(archive, sheet, { ...book, mark, ignoresMerges });
  if (rows === undefined) {
    const next = msg`choose another with --sheet`;
    throw new SystemError(
      'ERR_DATA',
      msg`${path}: the sheet "${sheet.name}" has no cells; ${next}`,
    );
  }
  const [, savedText] = await withSavedText(task, { kind: 'cells', isMarked: true }, (save) =>
    withOutput(task, async (output) => {
      let line = 1;
      for await (const { number, texts } of rows) {
        // Pad with empty lines, so that line numbers equal the sheet's row numbers.
        const padding = '\n'.repeat(Math.max(number - line, 0));
        line = Math.max(number, line) + 1;
        output.text(padding);
        output.row(save ? texts.map(stripLiteralMarks) : texts);
        save?.(padding + formatSavedCells(texts));
      }
    }),
  );
  const others = sheets.filter(({ name, hidden }) => !hidden && name !== sheet.name);
  const isAmbiguous = others.length > 0 && task.sheet === undefined;
  const names = others.map(({ name }) => `"${name}"`).join(', ');
  const more = isAmbiguous ? msg`; other sheets, for --sheet: ${names}` : '';
  const text = msg`${path}: read from the sheet "${sheet.name}"${more}`;
  const merged = { text: formatTidyNote(`${path}: merged cells repeat their value`), doubt: false };
  return {
    content: 'table',
    isReport: true,
    original: { savedText },
    was: `xlsx, sheet "${sheet.name}"`,
    notes: [{ text, doubt: isAmbiguous }, ...(rows.hasMerges ? [merged] : [])],
  };
}
