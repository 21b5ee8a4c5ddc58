// The explain job: explains a saved model, or its prediction for a row.
import { SystemError } from '../base/errors.ts';
import type { Dataset, Samples } from '../engine/dataset/dataset.ts';
import { selectTarget, listTargetNames } from '../models/core/targets.ts';
import { explainModel } from '../models/explain/explain.ts';
import type { Explanation } from '../models/explain/explanation.ts';
import { readFilesForModel, withModel, type AppliedModel } from './applied-model.ts';
import type { ExplainJob, JobDone, JobHooks } from './job.ts';
import { selectTableOptions } from './training-data.ts';
import { pickRowCounts, type RowCounts } from '../base/row-counts.ts';

/** The error for a model of texts or ratings: it points to `topics` or `recommend`. */
function wrongCommandError(
  directory: string,
  name: string,
  input: Exclude<Dataset['kind'], 'samples'>,
) {
  const command = { corpus: 'topics', ratings: 'recommend' }[input];
  const rule = `${directory} contains ${name}, which has no features to explain`;
  return new SystemError('ERR_CONFIG', `${rule}: use perpetuum ${command} ${directory}`);
}

/** Explains a model that is already loaded. @throws ERR_CONFIG, and the errors of `explainModel` */
export async function explainTrained(
  { host, session, model, trained: saved }: Omit<AppliedModel, 'card' | 'sealed'>,
  {
    modelDirectory,
    data: paths,
    ask,
    input: inputOptions,
  }: Omit<ExplainJob, 'command' | 'threads'>,
  hooks: JobHooks,
): Promise<{ readonly explanation: Explanation; readonly rowCounts?: RowCounts }> {
  const isSingleTarget = listTargetNames(saved.facts) === undefined;
  // With several targets, the label names the one to explain.
  const trained = isSingleTarget ? saved : selectTarget(saved, inputOptions.label).trained;
  if (model.input !== 'samples')
    throw wrongCommandError(modelDirectory, trained.model, model.input);
  const reading = {
    host,
    hooks,
    input: isSingleTarget ? inputOptions : { ...inputOptions, label: 'last' },
    // The user selects rows to explain by their line numbers in the file.
    dropsFooter: ask.row === undefined && ask.rows === undefined,
    ...selectTableOptions(model, trained.facts),
  };
  const data =
    paths.length > 0 ? await readFilesForModel(reading, paths, { model, trained }) : undefined;
  const explanation = await explainModel(
    session,
    { model, trained },
    { ...ask, data: data as Samples | undefined },
  );
  return { explanation, ...pickRowCounts(data) };
}

/** @throws ERR_CONFIG for a model without columns, and the errors of `explainModel` */
export const explainJob = (job: ExplainJob, hooks: JobHooks): Promise<JobDone> =>
  withModel(job, hooks, async (applied) => {
    const explained = await explainTrained(applied, job, hooks);
    return { command: 'explain', model: applied.trained.model, ...explained };
  });
