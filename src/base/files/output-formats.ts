// The formats in which commands write rows, and the file names that stand for them.

export const tableFormats = ['csv', 'jsonl', 'parquet', 'arrow'] as const;
export type TableFormat = (typeof tableFormats)[number];
export type BinaryFormat = 'parquet' | 'arrow';

export const isBinaryFormat = (format: string | undefined): format is BinaryFormat =>
  format === 'parquet' || format === 'arrow';

const extensions: Readonly<Record<TableFormat, readonly string[]>> = {
  csv: ['csv'],
  jsonl: ['jsonl', 'ndjson'],
  parquet: ['parquet', 'parq', 'pq'],
  arrow: ['arrow', 'feather', 'ipc'],
};

/** What a path such as scores.csv.gz says about the content. */
export function parseOutputName(path = ''): {
  readonly format: TableFormat | undefined;
  readonly gzip: boolean;
} {
  const [, extension = '', gzip] = /(?:\.(\w+))??(\.gz|\.gzip)?[\\/]?$/.exec(path.toLowerCase())!;
  return {
    format: tableFormats.find((format) => extensions[format].includes(extension)),
    gzip: gzip !== undefined,
  };
}
