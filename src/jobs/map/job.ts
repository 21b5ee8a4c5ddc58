// The map job: reads a file of vectors, clusters them, and writes their map and their rows.
import { dirname, resolve } from 'node:path';
import { makeFolder, openAtomicFile } from '../../base/files/atomic-file.ts';
import { toWriteError } from '../../base/files/failure.ts';
import { isBinaryFormat, parseOutputName } from '../../base/files/output-formats.ts';
import { formatTruncatedList, sumBy } from '../../base/lists.ts';
import { msg } from '../../base/message.ts';
import { createColumnCopier, type ReadKept } from '../../data/copy/copier.ts';
import { loadVectors, type LoadedVectors, type RowColumn } from '../../data/load-vectors.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import { formatCount, formatRowCount } from '../../models/metrics/format.ts';
import { createSession, withHost } from '../host/job-host.ts';
import type { JobDone, JobHooks, MapDone, MapJob } from '../job.ts';
import { createEscapeWatcher } from '../predict/escape-warning.ts';
import { listMatrixColumns, precision } from '../predict/prediction-columns.ts';
import { layOutColumns } from '../predict/predictions.ts';
import { createReadOptions, withLoaders } from '../read/input.ts';
import { withOutput } from '../writers/output.ts';
import { openTableWriter, withTableWriter, type ByteSink } from '../writers/table-writer.ts';
import {
  clusterVectors,
  explainOrigin,
  type ClusteredMap,
} from '../../models/cluster-map/clusters.ts';
import { countTextCharacters, createPageData, formatValue, shortenText } from './page-data.ts';
import { renderMapPage } from './page/html.ts';

type Copier = ReturnType<typeof createColumnCopier>;

/** The size of the data, and the role of each column. */
function describeColumns(path: string, { samples, vectorName, text, id, colors }: LoadedVectors) {
  const roles = Object.entries({
    vector: vectorName,
    text: text?.name,
    id: id?.name,
    colors: formatTruncatedList(
      colors.map(({ name }) => name),
      8,
    ),
  }).flatMap(([role, name]) => (name ? [`${role}: ${name}`] : []));
  const size = `${formatRowCount(samples.rows)} × ${formatCount(samples.columns)} dimensions`;
  return [`${path}: ${size}`, ...(roles.length > 0 ? [roles.join('; ')] : [])].join('\n');
}

async function readVectors(job: MapJob, host: JobHost, hooks: JobHooks, copier?: Copier) {
  const { data: paths, input, roles, settings } = job;
  const options = {
    ...createReadOptions({ hooks, input }),
    table: input.table,
    roles,
    needsOrigin: explainOrigin(settings),
    observer: copier?.observer,
  };
  const vectors = await withLoaders(
    host,
    (pool) => loadVectors(paths, options, { arena: host.arena, pool }),
    paths,
  );
  hooks.onEvent({ kind: 'facts', text: describeColumns(paths[0]!, vectors) });
  for (const text of vectors.samples.warnings) hooks.onEvent({ kind: 'warning', text });
  return vectors;
}

/** Tells readers of the page what it contains of the rows. */
function describeContents({ samples, text, id, colors }: LoadedVectors): string {
  const names = [...(id ? [id] : []), ...colors].map(({ name }) => `“${name}”`);
  const length = countTextCharacters(samples.rows);
  return [
    ...(text ? [`the text of every row (up to ${length} characters)`] : []),
    ...(names.length > 0 ? [`the values of ${names.join(', ')}`] : []),
  ].join(', and ');
}

function renderPage({ page, roles }: MapJob, map: ClusteredMap, vectors: LoadedVectors): string {
  const data = createPageData(map, vectors, roles.colorBy !== undefined);
  return renderMapPage({ ...page, contents: describeContents(vectors), data });
}

/** The columns of a table that are kept by default. */
const listLeadingColumns = ({ vectorName, id, text }: LoadedVectors): readonly string[] =>
  vectorName === undefined ? [] : [...new Set([id, text].flatMap((column) => column?.name ?? []))];

type RowsOutput = {
  readonly format: NonNullable<MapJob['rows']>;
  readonly sink: ByteSink;
  readonly readKept: ReadKept | undefined;
  readonly hooks: JobHooks;
};

async function writeRows(
  { labels, strengths, positions }: ClusteredMap,
  { id }: LoadedVectors,
  { format, sink, readKept, hooks }: RowsOutput,
): Promise<void> {
  const columns = [
    ...listMatrixColumns(labels, ['cluster'], {}),
    ...listMatrixColumns(strengths, ['strength'], { digits: precision.probability }),
    ...listMatrixColumns(positions, ['x', 'y'], { digits: precision.f32 }),
  ];
  // The names of image files are no column that could be kept.
  const names = id && {
    columns: [id.name],
    readCells: (row: number) => [formatValue(id.values[row]!)],
  };
  const layout = layOutColumns({ ...format, watch: createEscapeWatcher(format, hooks) });
  const { gzip } = parseOutputName(format.file);
  const writer = await openTableWriter(layout, { as: format.as, gzip, threads: 1 }, sink);
  const rows = labels.length;
  await withTableWriter(writer, async (write) => {
    if (readKept === undefined) return write({ columns, rows, names });
    for await (const kept of readKept(0, rows)) await write({ columns, rows, names: { kept } });
  });
}

function summarize(job: MapJob, map: ClusteredMap, vectors: LoadedVectors): MapDone {
  const { samples, vectorName, text, id, colors } = vectors;
  const read = (column: RowColumn, row: number) => shortenText(formatValue(column.values[row]!));
  const clusters = map.clusters.map(({ rows, typical: index }, cluster) => ({
    cluster,
    rows,
    typical: {
      index,
      ...(id && { id: read(id, index) }),
      ...(text && { text: read(text, index) }),
    },
  }));
  return {
    rows: samples.rows,
    dimensions: samples.columns,
    columns: {
      vector: vectorName ?? null,
      text: text?.name ?? null,
      id: id?.name ?? null,
      colorBy: colors.map(({ name }) => name),
    },
    settings: map.settings,
    clusters,
    noiseRows: samples.rows - sumBy(clusters, ({ rows }) => rows),
    page: job.page.file,
    out: job.rows?.file ?? null,
  };
}

/** Opens the page's file before any input is read, so that a bad path fails at once. */
async function withPageFile<T>(
  path: string,
  body: (write: (text: string) => Promise<void>) => Promise<T>,
): Promise<T> {
  const what = msg`--page ${path}`;
  await makeFolder(dirname(resolve(path))).catch((cause: unknown) => {
    throw toWriteError(what, cause);
  });
  const file = await openAtomicFile(path, what);
  try {
    const result = await body((text) => file.write(text));
    await file.finish();
    return result;
  } finally {
    await file.discard();
  }
}

/** @throws ERR_DATA, ERR_CONFIG, ERR_LIMIT, ERR_ABORTED */
export function mapJob(job: MapJob, hooks: JobHooks): Promise<JobDone> {
  const { threads, rows: format } = job;
  const run = (writePage: (text: string) => Promise<void>, sink?: ByteSink) =>
    withHost({ threads, makeHost: hooks.makeHost, reproducible: true }, async (host) => {
      const copier =
        format &&
        createColumnCopier({ names: [], isTyped: isBinaryFormat(format.as) }, host.module);
      try {
        const vectors = await readVectors(job, host, hooks, copier);
        const { samples } = vectors;
        const kept = format?.keep?.names ?? listLeadingColumns(vectors);
        const readKept =
          kept.length > 0 ? await copier?.open(job.data[0]!, samples.rows, kept) : undefined;
        const map = await clusterVectors(createSession(host, hooks, host.world), samples, job);
        await writePage(renderPage(job, map, vectors));
        if (format && sink) await writeRows(map, vectors, { format, sink, readKept, hooks });
        const { rowCounts } = samples;
        return { command: 'map', ...summarize(job, map, vectors), rowCounts } as const;
      } finally {
        await copier?.close();
      }
    });
  return withPageFile(job.page.file, (writePage) =>
    format ? withOutput(format.file, hooks, (sink) => run(writePage, sink)) : run(writePage),
  );
}
