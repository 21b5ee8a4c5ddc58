// Recognizes Delta Lake, Iceberg and Hudi tables. Their folders keep the files of earlier versions, and only their
// logs say which rows are live. We do not read those logs.
import { readdir, realpath } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { isFolder } from './paths.ts';

/** `log`: a folder in the table's root. `entry`: the name of some file in it, if the folder's name is too common. */
const lakeFormats = [
  {
    name: 'a Delta Lake',
    log: '_delta_log',
    command: (root: string) => `DuckDB: COPY (FROM delta_scan('${root}')) TO 'live.parquet'`,
  },
  {
    name: 'an Iceberg',
    log: 'metadata',
    entry: /^(v\d+|\d{5}-[\w-]+)(\.gz)?\.metadata\.json|^snap-.*\.avro$|-m\d+\.avro$/,
    command: (root: string) =>
      `Spark: spark.table("NAME").write.parquet("live"), or DuckDB: COPY (FROM iceberg_scan('${root}/metadata/LATEST.metadata.json')) TO 'live.parquet'`,
  },
  {
    name: 'a Hudi',
    log: '.hoodie',
    command: (root: string) =>
      `Spark: spark.read.format("hudi").load("${root}").write.parquet("live")`,
  },
];

/** Names of some entries of the folder `log` in `root`; undefined if there is no such folder. */
type ListLog = (root: string, log: string) => Promise<readonly string[] | undefined>;

/** If one of `roots` is such a table, returns a message that says how to export its live rows. */
export async function describeLakeTable(
  roots: Iterable<string>,
  listLog: ListLog,
): Promise<string | undefined> {
  for (const root of roots) {
    const logs = await Promise.all(lakeFormats.map(({ log }) => listLog(root, log)));
    const format = lakeFormats.find(({ entry }, i) =>
      entry === undefined ? logs[i] : logs[i]?.some((name) => entry.test(name)),
    );
    if (format === undefined) continue;
    const rule = `${root} is ${format.name} table, whose files also hold deleted and outdated rows`;
    return `${rule}; export its live rows, as with ${format.command(root)}`;
  }
  return undefined;
}

/** Like `describeLakeTable`, for a table that contains one of these local folders. */
export async function describeLocalLakeTable(
  folders: readonly string[],
): Promise<string | undefined> {
  const roots = new Set<string>();
  for (const folder of new Set(folders)) {
    let root = await realpath(folder).catch(() => undefined);
    for (; root !== undefined && !roots.has(root); root = dirname(root)) roots.add(root);
  }
  // A log that cannot be read still marks its table.
  return describeLakeTable(roots, async (root, log) =>
    (await isFolder(join(root, log))) ? readdir(join(root, log)).catch(() => []) : undefined,
  );
}
