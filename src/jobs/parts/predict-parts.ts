// Predicts into a part folder, on one host or several. Each batch of input files (batches.ts) gives one part.
import { broadcast, collective } from '../../base/collective.ts';
import { SystemError } from '../../base/errors.ts';
import { isBinaryFormat } from '../../base/files/output-formats.ts';
import { formatMessage, type Message } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import { sumBy, upTo } from '../../base/lists.ts';
import { listTableFiles, type LoadOptions } from '../../data/load-samples.ts';
import type { LoaderPool } from '../../data/loader-pool.ts';
import type { Dataset } from '../../engine/dataset/dataset.ts';
import { localSamples } from '../../models/core/parallel/rows.ts';
import { applyAlone, type AppliedModel } from '../apply/applied-model.ts';
import { filterHooks } from '../host/job-host.ts';
import type { JobEvent, JobHooks, PredictJob } from '../job.ts';
import { createReadOptions, withLoaders } from '../read/input.ts';
import type { ByteSink } from '../writers/table-writer.ts';
import { sumInvalidRowReports, type InvalidRowReport } from '../../base/invalid-rows.ts';
import { checkSomeValid, reportInvalid } from '../predict/invalid-rows.ts';
import { planBatches, type Batch, type SizedFile } from './batches.ts';
import { withPartFolder, type PartFolder } from './part-folder.ts';
import {
  checkRowCounts,
  declareRows,
  subtractRowCounts,
  sumRowCounts,
  type RowCounts,
} from '../../base/row-counts.ts';

/** Rows of this host. `first`: their position among the rows that were read. */
export type Share = { readonly data: Dataset; readonly first: number };

/** Returns the number of rows that it has written. */
type WriteShare = (applied: AppliedModel, share: Share, sink: ByteSink) => Promise<number>;

/** Reads the job's files with the hosts of `applied`. `use` gets the rows, and a function that writes predictions. */
export type ReadRows = <T>(
  job: PredictJob,
  context: Pick<Context, 'applied' | 'hooks' | 'tableStart'>,
  use: (data: Dataset, write: WriteShare) => Promise<T>,
) => Promise<T>;

type Context = Pick<LoadOptions, 'tableStart'> & {
  readonly job: PredictJob;
  readonly applied: AppliedModel;
  readonly hooks: JobHooks;
  readonly read: ReadRows;
  readonly folder: PartFolder;
};

/** What has become of some records. */
type Outcome = { readonly rowCounts: RowCounts; readonly invalid: InvalidRowReport };

const sumOutcomes = (all: readonly Outcome[]): Outcome => ({
  rowCounts: sumRowCounts(all.map(({ rowCounts }) => rowCounts)),
  invalid: sumInvalidRowReports(all.map(({ invalid }) => invalid)),
});

function selectShare(data: Dataset, rank: number): Share & { readonly rows: number } {
  if (data.kind === 'corpus')
    return { data, first: 0, rows: sumBy(data.blocks, ({ documents }) => documents) };
  if (data.kind === 'samples') {
    const local = localSamples(data);
    return { data: local, first: data.first, rows: local.rows };
  }
  const { countsByHost = [], ...ratings } = data;
  const count = sumBy(data.blocks, (block) => block.count);
  const first = sumBy(countsByHost.slice(0, rank).flat());
  return { data: { ...ratings, count }, first, rows: count };
}

/** All hosts read the files together, and each writes its share of the rows. Rank 0 counts the records that are read, skipped and invalid. */
function predictShare({ job, applied, hooks, read, folder }: Context): Promise<Outcome> {
  const { world } = applied.session;
  return read(job, { applied, hooks: filterHooks(world, hooks) }, async (data, write) => {
    await folder.begin();
    const share = selectShare(data, world.rank);
    const { rowCounts, invalid } = sumOutcomes(
      world.rank === 0 ? [{ rowCounts: data.rowCounts!, invalid: reportInvalid(data) }] : [],
    );
    const report = (used: number) => ({ rowCounts: { ...rowCounts, used }, invalid });
    const writePart = (own: AppliedModel) => folder.writePart(0, (sink) => write(own, share, sink));
    // The hosts exchange values while they infer topics, so those without documents take part, too.
    if (data.kind === 'corpus') return report(await writePart(applied));
    return report(share.rows > 0 ? await applyAlone(applied, writePart) : 0);
  });
}

/** Reads some of the job's files. Afterwards their memory and their downloads are freed. */
async function readFiles<T>(
  { job, applied, hooks, read, tableStart }: Context,
  paths: readonly string[],
  use: (data: Dataset, write: WriteShare) => Promise<T>,
): Promise<T> {
  const { arena } = applied.host;
  const mark = arena.mark();
  try {
    return await read({ ...job, data: paths }, { applied, hooks, tableStart }, use);
  } finally {
    arena.release(mark);
    for (const path of paths) await hooks.remote?.get(path)?.evict?.();
  }
}

const isDataError = (error: unknown) => error instanceof SystemError && error.code === 'ERR_DATA';

/**
 * Looks for a file that has rows, and all columns that the job needs: the latest, the largest, then some others. JSON
 * that omits its nulls may have the columns only in all of these together.
 */
async function findCompleteFiles(context: Context, files: readonly SizedFile[]) {
  const largest = files.reduce((a, b) => (b.bytes > a.bytes ? b : a));
  const step = files.length / limits.completePartTries;
  const spread = upTo(limits.completePartTries).map((i) => files[Math.floor(i * step)]!);
  const quiet = { ...context, hooks: { ...context.hooks, onEvent: () => undefined } };
  const tried = Array.from(new Set([files.at(-1)!, largest, ...spread]), ({ path }) => path);
  for (const paths of [...tried.map((path) => [path]), tried]) {
    try {
      return await readFiles(quiet, paths, (data) =>
        Promise.resolve({ paths, rowCounts: data.rowCounts! }),
      );
    } catch (error) {
      if (!isDataError(error)) throw error;
    }
  }
  return undefined;
}

/** Drops the notes about each batch, and warnings that differ from an earlier one only in their file and counts. */
function filterBatchEvents(hooks: JobHooks): JobHooks {
  const seen = new Set<string>();
  const isNew = (text: Message) =>
    seen.size < seen.add(formatMessage(text).replace(/^\S+: |(?<!\S)\d[\d,.]*/g, '')).size;
  const onEvent = (event: JobEvent) => {
    if (event.kind === 'warning' ? isNew(event.text) : event.kind !== 'facts') hooks.onEvent(event);
  };
  return { ...hooks, onEvent };
}

/** Writes a part for each of this host's batches, by their index. */
async function predictBatches(
  context: Context,
  batches: readonly (readonly [number, Batch])[],
  files: readonly SizedFile[],
): Promise<Outcome> {
  const { applied, folder } = context;
  let complete: Awaited<ReturnType<typeof findCompleteFiles>>;
  const outcomes: Outcome[] = [];
  for (const [index, { paths }] of batches) {
    let isRead = false;
    const predict = (all: readonly string[], extra: RowCounts) =>
      readFiles(context, all, async (read, write) => {
        isRead = true;
        await folder.begin();
        const own = subtractRowCounts(read.rowCounts!, extra);
        const data = { ...read, [read.kind === 'ratings' ? 'count' : 'rows']: own.used };
        const invalid = reportInvalid(data);
        if (own.used === 0) return { rowCounts: own, invalid };
        const rowCounts = await folder.writePart(index, async (sink) =>
          checkRowCounts(paths[0]!, own, await write(applied, { data, first: 0 }, sink)),
        );
        return { rowCounts, invalid };
      });
    const written = await predict(paths, declareRows(0)).catch(async (error: unknown) => {
      if (isRead || !isDataError(error)) throw error;
      // A batch may have no rows, or lack a column that was added later. It is valid if it can be read together with a
      // complete file, whose rows are then left out.
      complete ??= await findCompleteFiles(context, files);
      if (complete === undefined || complete.paths.every((path) => paths.includes(path)))
        throw error;
      return predict([...paths, ...complete.paths], complete.rowCounts);
    });
    outcomes.push(written);
  }
  return sumOutcomes(outcomes);
}

/** Adds the types of the kept columns or row IDs to the job, so that all parts get the same schema. `paths`: this host's files. */
async function surveyInput(
  { job, applied, hooks }: Context,
  paths: readonly string[],
  files: readonly SizedFile[],
): Promise<PredictJob> {
  const { host, session, trained } = applied;
  const [isTyped, { schema }] = [isBinaryFormat(job.as), trained.facts];
  if (job.keep === undefined && !(isTyped && schema)) return job;
  const copier = await import('../../data/copy/copier.ts');
  const options = createReadOptions({
    hooks: { ...hooks, onEvent: () => undefined },
    input: job.input,
  });
  const survey = async (pool?: LoaderPool) => {
    const probing = pool && { host: { arena: host.arena, pool }, options };
    const bySize = files.toSorted((a, b) => b.bytes - a.bytes).map(({ path }) => path);
    const findId = () => copier.findTypedIdName(bySize, schema!, probing!);
    const names = job.keep?.names ?? [(await broadcast(session.world, findId)) ?? []].flat();
    if (names.length === 0) return job;
    const fields = await copier.surveyKeptFields(paths, names, {
      world: session.world,
      remote: hooks.remote,
      describeText:
        probing &&
        ((path) =>
          copier
            .describeTextFile(path, { names, isTyped }, probing)
            .finally(() => hooks.remote?.get(path)?.evict?.())),
    });
    return job.keep || fields[0]!.isFound ? { ...job, keep: { names, fields } } : job;
  };
  return isTyped ? withLoaders(host, survey, paths) : survey();
}

/** Returns the outcome of all hosts. All hosts must call this. */
export async function predictParts(
  job: PredictJob & { readonly out: string },
  { applied, hooks, read }: Pick<Context, 'applied' | 'hooks' | 'read'>,
): Promise<Outcome> {
  const { world } = applied.session;
  const warnings: Message[] = [];
  // The topics of a document depend on its position in the corpus, which seeds the sampler.
  const files = await broadcast(world, async () =>
    applied.model.input === 'corpus' || applied.lacksFiles === true
      ? []
      : listTableFiles(job.data, {
          remote: hooks.remote,
          fileLists: hooks.fileLists,
          notify: ({ text }) => warnings.push(text),
        }),
  );
  const batches = planBatches(files, world.threads);
  const predict = async (folder: PartFolder) => {
    const context = { job, applied, hooks, read, folder };
    if (batches.length < 2) return predictShare(context);
    const batchHooks = filterBatchEvents(hooks);
    for (const text of warnings) batchHooks.onEvent({ kind: 'warning', text });
    const own = [...batches.entries()].filter(([, { rank }]) => rank === world.rank);
    const surveyed = await surveyInput(
      context,
      own.flatMap(([, { paths }]) => paths),
      files,
    );
    // Positions in --keep refer to the table's first part.
    const needsLead = job.keep?.names.some((name) => /^\d+$/.test(name)) === true;
    const tableStart = { paths: files.map(({ path }) => path), needsLead };
    return applyAlone(applied, (alone) =>
      predictBatches(
        { ...context, job: surveyed, applied: alone, hooks: batchHooks, tableStart },
        own,
        files,
      ),
    );
  };
  return withPartFolder(job, { world, hooks }, async (folder) => {
    const own = await predict(folder);
    await folder.begin();
    const all = sumOutcomes(await collective(world, 'row counts', (comm) => comm.allGather(own)));
    const { used } = all.rowCounts;
    checkRowCounts(job.data[0]!, all.rowCounts, used);
    checkSomeValid(all.invalid, used);
    return all;
  });
}
