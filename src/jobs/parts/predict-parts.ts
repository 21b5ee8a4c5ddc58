// Predicts into a part folder, on one host or several. Each batch of input files (batches.ts) gives one part.
import { broadcast } from '../../base/collective.ts';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { sumBy, upTo } from '../../base/lists.ts';
import { listTableFiles } from '../../data/load-samples.ts';
import { countRecords, type Dataset } from '../../engine/dataset/dataset.ts';
import { localSamples } from '../../models/core/parallel/rows.ts';
import { applyAlone, type AppliedModel } from '../applied-model.ts';
import { filterHooks } from '../job-host.ts';
import type { JobEvent, JobHooks, PredictJob } from '../job.ts';
import type { ByteSink } from '../writers/table-writer.ts';
import { planBatches, type Batch, type SizedFile } from './batches.ts';
import { withPartFolder, type PartFolder } from './part-folder.ts';

/** Rows of this host. `first`: their position among the rows that were read. */
export type Share = { readonly data: Dataset; readonly first: number };

type WriteShare = (applied: AppliedModel, share: Share, sink: ByteSink) => Promise<void>;

/** Reads the job's files with the hosts of `applied`. `use` gets the rows, and a function that writes predictions. */
export type ReadRows = <T>(
  job: PredictJob,
  context: { readonly applied: AppliedModel; readonly hooks: JobHooks },
  use: (data: Dataset, write: WriteShare) => Promise<T>,
) => Promise<T>;

type Context = {
  readonly job: PredictJob;
  readonly applied: AppliedModel;
  readonly hooks: JobHooks;
  readonly read: ReadRows;
  readonly folder: PartFolder;
};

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

/** All hosts read the files together, and each writes its share of the rows. Returns the size of this host's share. */
function predictShare({ job, applied, hooks, read, folder }: Context): Promise<number> {
  const { world } = applied.session;
  return read(job, { applied, hooks: filterHooks(world, hooks) }, async (data, write) => {
    await folder.begin();
    const share = selectShare(data, world.rank);
    const writePart = (own: AppliedModel) => folder.writePart(0, (sink) => write(own, share, sink));
    // The hosts exchange values while they infer topics, so those without documents take part, too.
    if (data.kind === 'corpus') await writePart(applied);
    else if (share.rows > 0) await applyAlone(applied, writePart);
    return share.rows;
  });
}

/** Reads some of the job's files. Afterwards their memory and their downloads are freed. */
async function readFiles<T>(
  { job, applied, hooks, read }: Context,
  paths: readonly string[],
  use: (data: Dataset, write: WriteShare) => Promise<T>,
): Promise<T> {
  const { arena } = applied.host;
  const mark = arena.mark();
  try {
    return await read({ ...job, data: paths }, { applied, hooks }, use);
  } finally {
    arena.release(mark);
    for (const path of paths) await hooks.remote?.get(path)?.evict?.();
  }
}

const isDataError = (error: unknown) => error instanceof SystemError && error.code === 'ERR_DATA';

/** Looks for a file that has rows, and all columns that the job needs: the latest, the largest, then some others. */
async function findCompleteFile(context: Context, files: readonly SizedFile[]) {
  const largest = files.reduce((a, b) => (b.bytes > a.bytes ? b : a));
  const step = files.length / limits.completePartTries;
  const spread = upTo(limits.completePartTries).map((i) => files[Math.floor(i * step)]!);
  const quiet = { ...context, hooks: { ...context.hooks, onEvent: () => undefined } };
  for (const { path } of new Set([files.at(-1)!, largest, ...spread])) {
    try {
      return await readFiles(quiet, [path], (data) =>
        Promise.resolve({ path, rows: countRecords(data) }),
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
  const isNew = (text: string) =>
    seen.size < seen.add(text.replace(/^\S+: |(?<!\S)\d[\d,.]*/g, '')).size;
  const onEvent = (event: JobEvent) => {
    if (event.kind === 'warning' ? isNew(event.text) : event.kind !== 'facts') hooks.onEvent(event);
  };
  return { ...hooks, onEvent };
}

/** Writes a part for each of this host's batches, by their index. Returns the number of rows. */
async function predictBatches(
  context: Context,
  batches: readonly (readonly [number, Batch])[],
  files: readonly SizedFile[],
): Promise<number> {
  const { applied, folder } = context;
  let complete: Awaited<ReturnType<typeof findCompleteFile>>;
  let total = 0;
  for (const [index, { paths }] of batches) {
    let isRead = false;
    const predict = (all: readonly string[], extraRows: number) =>
      readFiles(context, all, async (read, write) => {
        isRead = true;
        await folder.begin();
        const rows = countRecords(read) - extraRows;
        const data = { ...read, [read.kind === 'ratings' ? 'count' : 'rows']: rows };
        if (rows > 0)
          await folder.writePart(index, (sink) => write(applied, { data, first: 0 }, sink));
        return rows;
      });
    total += await predict(paths, 0).catch(async (error: unknown) => {
      if (isRead || !isDataError(error)) throw error;
      // A batch may have no rows, or lack a column that was added later. It is valid if it can be read together with a
      // complete file, whose rows are then left out.
      complete ??= await findCompleteFile(context, files);
      if (complete === undefined || paths.includes(complete.path)) throw error;
      return predict([...paths, complete.path], complete.rows);
    });
  }
  return total;
}

/** Adds the types of the kept columns to the job, so that all parts get the same schema. `paths`: this host's files. */
async function surveyInput(
  { job, applied, hooks }: Context,
  paths: readonly string[],
): Promise<PredictJob> {
  if (job.keep === undefined) return job;
  const [{ names }, { world }] = [job.keep, applied.session];
  const { surveyKeptFields } = await import('../../data/copy/copier.ts');
  return {
    ...job,
    keep: { names, fields: await surveyKeptFields(paths, names, { world, remote: hooks.remote }) },
  };
}

/** Returns the number of rows of all hosts. All hosts must call this. */
export async function predictParts(
  job: PredictJob & { readonly out: string },
  { applied, hooks, read }: Pick<Context, 'applied' | 'hooks' | 'read'>,
): Promise<number> {
  const { world } = applied.session;
  const warnings: string[] = [];
  // The topics of a document depend on its position in the corpus, which seeds the sampler.
  const files = await broadcast(world, async () =>
    applied.model.input === 'corpus'
      ? []
      : listTableFiles(job.data, {
          remote: hooks.remote,
          notify: ({ text }) => warnings.push(text),
        }),
  );
  const batches = planBatches(files, world.threads);
  const counts = await withPartFolder(job, { world, hooks }, async (folder) => {
    const context = { job, applied, hooks, read, folder };
    if (batches.length < 2) return predictShare(context);
    const batchHooks = filterBatchEvents(hooks);
    for (const text of warnings) batchHooks.onEvent({ kind: 'warning', text });
    const own = [...batches.entries()].filter(([, { rank }]) => rank === world.rank);
    const surveyed = await surveyInput(
      context,
      own.flatMap(([, { paths }]) => paths),
    );
    return applyAlone(applied, (alone) =>
      predictBatches({ ...context, job: surveyed, applied: alone, hooks: batchHooks }, own, files),
    );
  });
  return sumBy(counts);
}
