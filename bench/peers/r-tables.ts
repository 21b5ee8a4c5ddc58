// The public tables of R packages: see scripts/tables.R.
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const script = fileURLToPath(new URL('../../bench/peers/scripts/tables.R', import.meta.url));

export type RTable = { readonly name: string; readonly label: string; readonly numbers: boolean };

/** Writes each installed table to `folder`, as NAME.csv. */
export function exportRTables(folder: string): readonly RTable[] {
  const lines = execFileSync('Rscript', [script, folder], { encoding: 'utf8' }).trim().split('\n');
  return lines.map((line) => {
    const [name = '', label = '', kind] = line.split(' ');
    return { name, label, numbers: kind === 'number' };
  });
}
