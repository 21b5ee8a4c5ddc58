// Models of tables: a job of job.ts, with the checks of checks.ts and routes.ts.
import { smoke } from '../../bench.ts';
import { compareLosses, qualityChecks, type Result } from '../checks.ts';
import type { Family, JobContext, Verdicts } from '../family.ts';
import { describeJob, drawJob, type Job } from '../job.ts';
import { describeError, fit } from '../library.ts';
import type { ModelSpec } from '../models.ts';
import { predict } from '../outputs.ts';
import { predictByPeer } from '../peer.ts';
import type { PublicTable } from '../public-tables.ts';
import { routeChecks } from '../routes.ts';

async function judge(job: Job, { library, folder, askPeer }: JobContext) {
  const trial = { ...job, library, folder };
  const asked = predictByPeer(askPeer, job);
  const model = await fit(trial, trial.table.train);
  const predictions = await predict(trial, model, trial.table.test);
  const result: Result = { ...trial, model, predictions, peer: await asked };
  const verdicts: Verdicts = {};
  for (const [name, check] of Object.entries({ ...qualityChecks, ...routeChecks }))
    verdicts[name] = await Promise.resolve(result).then(check).catch(describeError);
  return { verdicts, losses: compareLosses(result) };
}

export const createTableFamily =
  (models: readonly ModelSpec[], publicTables: readonly PublicTable[]): Family =>
  (draw) => {
    const job = drawJob(models, draw, publicTables);
    // What fits into a time budget depends on the machine's load, and a test must not.
    if (smoke && 'budget' in job.options) return undefined;
    const isPublic = publicTables.some(({ name }) => name === job.table.traits[0]);
    return {
      name: describeJob(job),
      judge: async (context) => ({
        source: isPublic ? 'public' : 'synthetic',
        hasDefaults: job.hasDefaults,
        ...(await judge(job, context)),
      }),
    };
  };
