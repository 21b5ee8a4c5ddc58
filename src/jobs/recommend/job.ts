// The recommend job: uses a saved model of ratings to find the best items for users, or similar items. The lists of
// users are computed and written in batches, so memory does not grow with the output.
import { countOffsetDigits } from '../../models/core/label-offset.ts';
import { SystemError } from '../../base/errors.ts';
import { extractPreprocessing } from '../../data/preprocessing.ts';
import { countBatchUsers } from '../../models/core/recommend-batches.ts';
import { unsupportedModelError, withModel, type AppliedModel } from '../applied-model.ts';
import { withLoaders } from '../input.ts';
import type { JobDone, JobHooks, RecommendJob } from '../job.ts';
import { withOutput } from '../output.ts';
import { recommendsByRows } from '../saved-model.ts';
import { createLastBatch, layOutLists, type ListBatch, type RankedList } from './format.ts';
import { parseOutputName } from '../../base/files/output-formats.ts';
import { openTableWriter, withTableWriter } from '../writers/table-writer.ts';
import { findIds, readUsers, resolveIds, type Side } from './users.ts';

type WriteBatch = (batch: ListBatch) => Promise<void>;

function describeItems({ trained }: AppliedModel): Side {
  const { items, itemBase, itemIds } = extractPreprocessing('ratings', trained);
  return { size: items, base: itemBase, texts: itemIds };
}

function createBatch(applied: AppliedModel, lists: readonly RankedList[]): ListBatch {
  function* listItems() {
    for (const { items } of lists) for (const { item } of items) yield item;
  }
  return {
    lists,
    getItemId: resolveIds(applied.host, describeItems(applied), listItems()),
    offsetDigits: countOffsetDigits(applied.trained.facts),
  };
}

/** The items most similar to each of `ids`. @throws ERR_CONFIG for an id that is not in the training data */
async function findSimilarItems(
  ids: readonly string[],
  { top, leastRatings }: RecommendJob,
  applied: AppliedModel,
): Promise<ListBatch> {
  const { host, session, trained, model } = applied;
  const items = await withLoaders(
    host,
    (pool) => findIds(host, pool, ids, describeItems(applied)),
    [],
  );
  const missing = ids[items.indexOf(-1)];
  if (missing !== undefined) {
    const rule = '--item must be an item in the training set';
    throw new SystemError('ERR_CONFIG', `${rule}, got ${JSON.stringify(missing)}`);
  }
  const neighbours = await model.itemsAlike!(session, trained, { items, top, leastRatings });
  return createBatch(
    applied,
    neighbours.map((similar, i) => ({ of: { like: ids[i]! }, items: similar })),
  );
}

/** Number of unknown users that the warning names. */
const namedUnknownUsers = 5;

/** Writes the best items of each user. A batch is computed while the one before it is written. */
async function recommendForUsers(
  job: RecommendJob,
  applied: AppliedModel,
  { hooks, write }: { readonly hooks: JobHooks; readonly write: WriteBatch },
): Promise<void> {
  const { host, session, trained, model } = applied;
  const { top, leastRatings } = job;
  const { ids, describe } = await readUsers(job, applied, hooks);
  const size = countBatchUsers(top);
  const unknown: string[] = [];
  const computeBatch = async (first: number) => {
    const mark = host.arena.mark();
    const users = ids.slice(first, first + size).map((_, i) => describe(first + i));
    const results = await model.recommend!(session, trained, { top, leastRatings, users });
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
    session.warn(`not in the training set: ${examples}; showing the top-rated items`);
  }
  await write(batch);
}

/** @throws ERR_CONFIG if the model was not trained on ratings */
export const recommendJob = (job: RecommendJob, hooks: JobHooks): Promise<JobDone> =>
  withOutput(job.out, hooks, (sink) =>
    withModel(
      job,
      hooks,
      async (applied) => {
        const { trained, model } = applied;
        if (model.recommend === undefined) {
          throw await unsupportedModelError(
            job.modelDirectory,
            trained,
            (candidate) => candidate.recommend !== undefined,
          );
        }
        const { as = 'lines', items = [] } = job;
        if (as === 'lines' && !job.json && /\.(tsv|xlsx?|json)$/i.test(job.out ?? '')) {
          applied.session.warn(`${job.out} will be plain text: add --as csv or --as jsonl`);
        }
        const format = { as, gzip: parseOutputName(job.out).gzip, threads: 1 } as const;
        await withTableWriter(
          await openTableWriter(layOutLists(job), format, sink),
          async (writeBatch) => {
            let written = 0;
            const write: WriteBatch = (batch) => {
              written += batch.lists.length;
              return writeBatch(batch);
            };
            if (items.length > 0) await write(await findSimilarItems(items, job, applied));
            else await recommendForUsers(job, applied, { hooks, write });
            await write(
              createLastBatch({
                model: trained.model,
                [items.length > 0 ? 'items' : 'users']: written,
              }),
            );
          },
        );
        return { command: 'recommend', model: trained.model, out: job.out ?? null };
      },
      recommendsByRows,
    ),
  );
