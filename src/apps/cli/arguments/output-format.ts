// Chooses the format of a command's rows from --as and the name in --out.
import {
  isBinaryFormat,
  parseOutputName,
  type TableFormat,
} from '../../../base/files/output-formats.ts';
import { switchFlag } from '../../../jobs/options/option.ts';
import { usageError } from './values.ts';

type OutputOptions = { readonly as: TableFormat | undefined; readonly out: string | undefined };

/**
 * The format that --as requests, or the binary format that --out names.
 * @throws ERR_CONFIG if they contradict each other, or if a binary format has no file
 */
export function chooseOutputFormat({ as, out }: OutputOptions): TableFormat | undefined {
  const { format: named } = parseOutputName(out);
  if (as === undefined) return isBinaryFormat(named) ? named : undefined;
  if (isBinaryFormat(as) && out === undefined)
    throw usageError(`--as ${as} is a binary format and needs --out`, `add --out FILE.${as}`);
  if (named !== undefined && named !== as && [as, named].some(isBinaryFormat)) {
    const rule = `--as ${as} does not match the extension of --out ${out}`;
    throw usageError(rule, `use --as ${named}, or a name that ends in .${as}`);
  }
  return as;
}

/** @throws ERR_CONFIG for an empty name */
export function parseKeep(lists: readonly string[]) {
  const names = [...new Set(lists.flatMap((list) => list.split(',')).map((name) => name.trim()))];
  if (names.includes(''))
    throw usageError(
      `--keep must list column names, got "${lists.join(',')}"`,
      'write --keep id,date',
    );
  return names.length === 0 ? undefined : { names };
}

export const rawOption = switchFlag(
  "with --as csv: do not escape cells that a spreadsheet would run as formulas, such as '=1+1'",
);

/** @throws ERR_CONFIG for --raw with a format other than CSV */
export function checkRaw(raw: boolean, as: TableFormat | undefined): void {
  if (!raw || as === 'csv') return;
  throw usageError(
    '--raw needs --as csv: other formats are not escaped for spreadsheets',
    'remove it',
  );
}

/** Warns about an extension that promises a format which no command writes. */
export function listExtensionWarnings(out = ''): readonly string[] {
  const [extension] = /\.(zstd?|bz2|xz|lz4|zip|orc|avro|np[yz]|arrows)$/i.exec(out) ?? [];
  if (extension === undefined) return [];
  return [`${out} will not be a ${extension} file: use .parquet, .arrow or .gz`];
}
