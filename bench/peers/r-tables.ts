// The public tables of R packages: see scripts/tables.R.
import { run, scripts } from './images.ts';

export type RTable = { readonly name: string; readonly label: string; readonly numbers: boolean };

/** Writes each installed table to `folder`, as NAME.csv. */
export function exportRTables(folder: string): readonly RTable[] {
  const lines = run('Rscript', [`${scripts}tables.R`, folder], 1)
    .trim()
    .split('\n');
  return lines.map((line) => {
    const [name = '', label = '', kind] = line.split(' ');
    return { name, label, numbers: kind === 'number' };
  });
}
