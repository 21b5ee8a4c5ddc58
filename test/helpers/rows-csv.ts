// Writes a list of records as a CSV file.
import { writeFileSync } from 'node:fs';

export function writeCsv(path: string, rows: readonly object[]): string {
  const lines = [
    Object.keys(rows[0]!),
    ...rows.map((row) => Object.values(row).map((cell) => JSON.stringify(cell))),
  ];
  writeFileSync(path, lines.join('\n'));
  return path;
}
