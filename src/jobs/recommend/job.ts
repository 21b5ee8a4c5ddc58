// The recommend job: uses a saved model of ratings to find the best items for users, or similar items. The lists of
// users are computed and written in batches, so memory does not grow with the output.
import { countOffsetDigits } from '../../models/core/prepare/label-offset.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { isFolderPath } from '../../base/files/folder-path.ts';
import { hostPartitionRange } from '../../base/world.ts';
import { extractPreprocessing } from '../../data/preprocessing.ts';
import type { RecommendRequest } from '../../models/core/model.ts';
import { countBatchUsers } from '../../models/core/predict/recommend-batches.ts';
import {
  applyAlone,
  unsupportedModelError,
  withModel,
  type AppliedModel,
} from '../apply/applied-model.ts';
import { createEscapeWatcher } from '../predict/escape-warning.ts';
import { withLoaders } from '../read/input.ts';
import type { JobDone, JobHooks, RecommendJob } from '../job.ts';
import { filterHooks } from '../host/job-host.ts';
import { withOutput } from '../writers/output.ts';
import { recommendsByRows } from '../apply/saved-model.ts';
import { createLastBatch, layOutLists, type ListBatch, type RankedList } from './format.ts';
import { parseOutputName } from '../../base/files/output-formats.ts';
import { openTableWriter, withTableWriter, type ByteSink } from '../writers/table-writer.ts';
import { findIds, readExcludedItems, readUsers, resolveIds, type Side } from './users.ts';
import { pickRowCounts } from '../../base/row-counts.ts';
import { checkPredicts } from '../predict/predict.ts';

/** Which items, and how many, a list may have. */
type ListRules = Omit<RecommendRequest, 'users'>;
type WriteBatch = (batch: ListBatch) => Promise<void>;

function describeItems({ trained }: AppliedModel): Side {
  const { items, itemBase, itemIds } = extractPreprocessing('ratings', trained);
  return { size: items, base: itemBase, texts: itemIds };
}

const describeFallback = ({ trained }: AppliedModel) =>
  'recency' in trained.facts ? 'recent best sellers' : 'most popular items';

function createBatch(applied: AppliedModel, lists: readonly RankedList[]): ListBatch {
  function* listItems() {
    for (const { items } of lists) for (const { item } of items) yield item;
  }
  return {
    lists,
    getItemId: resolveIds(applied.host, describeItems(applied), listItems()),
    offsetDigits: countOffsetDigits(applied.trained.facts),
    fallback: describeFallback(applied),
  };
}

/** The items most similar to each of `ids`. @throws ERR_CONFIG for an id that is not in the training data */
async function findSimilarItems(
  ids: readonly string[],
  rules: ListRules,
  applied: AppliedModel,
): Promise<ListBatch> {
  const { host, session, trained, model } = applied;
  if (model.itemsAlike === undefined) {
    const rule = msg`--item is not supported: ${trained.model} scores users and items, but no pairs of items`;
    throw new SystemError('ERR_CONFIG', msg`${rule}\nuse --user, or train mf`);
  }
  const items = await withLoaders(
    host,
    (pool) => findIds(host, pool, ids, describeItems(applied)),
    [],
  );
  const missing = ids[items.indexOf(-1)];
  if (missing !== undefined) {
    const rule = msg`--item must be an item in the training set`;
    throw new SystemError('ERR_CONFIG', msg`${rule}, got ${JSON.stringify(missing)}`);
  }
  const neighbours = await model.itemsAlike(session, trained, { items, ...rules });
  return createBatch(
    applied,
    neighbours.map((similar, i) => ({ of: { like: ids[i]! }, items: similar })),
  );
}

/** Number of unknown users that the warning names. */
const namedUnknownUsers = 5;

/** Writes the best items of each user. A batch is computed while the one before it is written. */
async function recommendForUsers(
  rules: ListRules,
  applied: AppliedModel,
  { ids, describe, write }: Awaited<ReturnType<typeof readUsers>> & { readonly write: WriteBatch },
): Promise<void> {
  const { host, session, trained, model } = applied;
  const size = countBatchUsers(rules.top);
  const unknown: string[] = [];
  const computeBatch = async (first: number) => {
    const mark = host.arena.mark();
    const users = ids.slice(first, first + size).map((_, i) => describe(first + i));
    const results = await model.recommend!(session, trained, { ...rules, users });
    const lists = results.map(({ known, items }, i) => ({
      of: { user: ids[first + i]!, known },
      items,
    }));
    const batch = createBatch(applied, lists);
    host.arena.release(mark);
    for (const { of } of lists) if (!of.known) unknown.push(of.user);
    return batch;
  };
  let batch = await computeBatch(0);
  for (let first = size; first < ids.length; first += size) {
    // Both must end before an error is thrown: the host cannot be closed during a run.
    const both = [computeBatch(first), write(batch)] as const;
    await Promise.allSettled(both);
    [batch] = await Promise.all(both);
  }
  if (unknown.length > 0) {
    const more =
      unknown.length > namedUnknownUsers ? `, … (${unknown.length} of ${ids.length} users)` : '';
    const examples = unknown.slice(0, namedUnknownUsers).join(', ') + more;
    session.warn(`not in the training set: ${examples}; showing the ${describeFallback(applied)}`);
  }
  await write(batch);
}

/** Reads the job's input, on all hosts. `writeLists` computes and writes this host's lists. */
async function prepareLists(job: RecommendJob, applied: AppliedModel, hooks: JobHooks) {
  const { items = [], top, leastRatings } = job;
  const excluded = await readExcludedItems(job, applied, describeItems(applied));
  const rules = { top, leastRatings, excluded };
  if (items.length > 0) {
    const batch = await findSimilarItems(items, rules, applied);
    return { writeLists: (write: WriteBatch) => write(batch), counted: undefined };
  }
  const { world } = applied.session;
  const all = await readUsers(job, applied, filterHooks(world, hooks));
  const { first, last } = hostPartitionRange(world, all.ids.length, world.rank);
  const own = {
    ids: all.ids.slice(first, last),
    describe: (at: number) => all.describe(first + at),
  };
  const writeLists = (write: WriteBatch) =>
    applyAlone(applied, (alone) => recommendForUsers(rules, alone, { ...own, write }));
  return { writeLists, counted: pickRowCounts(all) };
}

/** Returns a function that writes this host's file. @throws ERR_CONFIG if the model was not trained on ratings */
async function prepareFile(job: RecommendJob, applied: AppliedModel, hooks: JobHooks) {
  const { trained, model } = applied;
  if (model.input === 'ratings') checkPredicts(model, trained);
  if (model.recommend === undefined) {
    throw await unsupportedModelError(
      job.modelDirectory,
      trained,
      (candidate) => candidate.recommend !== undefined,
    );
  }
  const { as = 'lines', items = [] } = job;
  if (as === 'lines' && !job.json && /\.(tsv|xlsx?|json)$/i.test(job.out ?? '')) {
    applied.session.warn(msg`${job.out} will be plain text: add --as csv or --as jsonl`);
  }
  const { writeLists, counted } = await prepareLists(job, applied, hooks);
  const layout = layOutLists(job, createEscapeWatcher(job, hooks));
  const format = { as, gzip: parseOutputName(job.out).gzip, threads: 1 } as const;
  return async (sink: ByteSink) =>
    withTableWriter(await openTableWriter(layout, format, sink), async (write) => {
      let written = 0;
      await writeLists((batch) => {
        written += batch.lists.length;
        return write(batch);
      });
      await write(
        createLastBatch({
          model: trained.model,
          [items.length > 0 ? 'items' : 'users']: written,
          ...counted,
        }),
      );
      return counted;
    });
}

export function recommendJob(job: RecommendJob, hooks: JobHooks): Promise<JobDone> {
  const { out } = job;
  const run = (
    write: (applied: AppliedModel) => Promise<Pick<JobDone, 'rowCounts'> | undefined>,
  ) => {
    const recommend = async (applied: AppliedModel): Promise<JobDone> => {
      const counted = await write(applied);
      return { command: 'recommend', model: applied.trained.model, out: out ?? null, ...counted };
    };
    return withModel(job, hooks, recommend, recommendsByRows);
  };
  if (out === undefined || !isFolderPath(out)) {
    return withOutput(out, hooks, (sink) =>
      run(async (applied) => (await prepareFile(job, applied, hooks))(sink)),
    );
  }
  return run(async (applied) => {
    const { withPartFolder } = await import('../parts/part-folder.ts');
    return withPartFolder(
      { ...job, out },
      { world: applied.session.world, hooks },
      async (folder) => {
        const writeFile = await prepareFile(job, applied, hooks);
        await folder.begin();
        return folder.writePart(0, writeFile);
      },
    );
  });
}
