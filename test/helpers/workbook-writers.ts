// Workbooks by independent writers. Each gets typed cells, and converts and encodes them in its own way.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { requirePackage } from './packages.ts';

export type SheetCell = string | number | boolean | Date | null;

export type SheetTable = {
  readonly names: readonly string[];
  /** The number format of each column. */
  readonly formats: readonly string[];
  readonly rows: readonly (readonly SheetCell[])[];
  /** Settings, for the writers that have them. */
  readonly date1904: boolean;
  readonly hasInlineStrings: boolean;
};

export type WorkbookWriter = (table: SheetTable) => Promise<Uint8Array> | Uint8Array;

export const npmWriters: Readonly<Record<string, WorkbookWriter>> = {
  async ExcelTS({ names, formats, rows, date1904, hasInlineStrings }) {
    const { Workbook } = requirePackage(
      '@cj-tech-master/excelts',
    ) as typeof import('@cj-tech-master/excelts');
    const book = new Workbook();
    book.properties.date1904 = date1904;
    const sheet = book.addWorksheet('Data');
    sheet.columns = names.map((header, i) => ({ header, style: { numFmt: formats[i]! } }));
    for (const row of rows) sheet.addRow([...row]);
    return new Uint8Array(await book.xlsx.writeBuffer({ useSharedStrings: !hasInlineStrings }));
  },
  hucre({ names, formats, rows, date1904, hasInlineStrings }) {
    const { writeXlsx } = requirePackage('hucre/xlsx') as typeof import('hucre/xlsx');
    const columns = names.map((header, i) => ({ header, key: `c${i}`, numFmt: formats[i]! }));
    const data = rows.map((row) => Object.fromEntries(row.map((cell, i) => [`c${i}`, cell])));
    return writeXlsx({
      sheets: [{ name: 'Data', columns, data }],
      dateSystem: date1904 ? '1904' : '1900',
      stringMode: hasInlineStrings ? 'inline' : 'shared',
    });
  },
  'excel-builder-vanilla'({ names, formats, rows }) {
    const { Workbook, createExcelFile } = requirePackage(
      'excel-builder-vanilla',
    ) as typeof import('excel-builder-vanilla');
    const book = new Workbook();
    const styles = formats.map((format) => book.getStyleSheet().createFormat({ format }).id);
    const describe = (cell: SheetCell, i: number) =>
      cell instanceof Date
        ? { value: cell.getTime(), metadata: { type: 'date', style: styles[i] } }
        : { value: cell, metadata: { style: styles[i] } };
    const sheet = book.createWorksheet({ name: 'Data' });
    sheet.setData([[...names], ...rows.map((row) => row.map(describe))]);
    book.addWorksheet(sheet);
    return createExcelFile(book, 'Uint8Array');
  },
};

const program = `
import datetime, json, sys
name, path = sys.argv[1:]
def revive(value):
    return datetime.datetime(1970, 1, 1) + datetime.timedelta(milliseconds=value['ms']) if 'ms' in value else value
table = json.load(sys.stdin.buffer, object_hook=revive)
rows = [table['names'], *table['rows']]
cells = [(i, j, cell, table['formats'][j]) for i, row in enumerate(rows) for j, cell in enumerate(row)]
if name == 'XlsxWriter':
    import xlsxwriter
    options = {'date_1904': table['date1904'], 'constant_memory': table['hasInlineStrings']}
    with xlsxwriter.Workbook(path, options) as book:
        sheet = book.add_worksheet()
        for i, j, cell, pattern in cells:
            sheet.write(i, j, cell, book.add_format({'num_format': pattern}))
else:
    import openpyxl
    book = openpyxl.Workbook(iso_dates=name.endswith('ISO dates'))
    if table['date1904']:
        book.epoch = openpyxl.utils.datetime.MAC_EPOCH
    for i, j, cell, pattern in cells:
        book.active.cell(i + 1, j + 1, cell).number_format = pattern
    book.save(path)
`;

/** `python`: an interpreter that has openpyxl and XlsxWriter. They write to `folder`. */
export function listPythonWriters(python: string, folder: string): Record<string, WorkbookWriter> {
  const path = join(folder, 'python.xlsx');
  const write = (name: string) => (table: SheetTable) => {
    const rows = table.rows.map((row) =>
      row.map((cell) => (cell instanceof Date ? { ms: cell.getTime() } : cell)),
    );
    const input = JSON.stringify({ ...table, rows });
    const { status, stderr } = spawnSync(python, ['-c', program, name, path], { input });
    assert.is(status, 0, String(stderr));
    return readFileSync(path);
  };
  const names = ['XlsxWriter', 'openpyxl', 'openpyxl with ISO dates'];
  return Object.fromEntries(names.map((name) => [name, write(name)]));
}
