// The explain job: explains a saved model, or its prediction for a row.
import { SystemError } from '../../base/errors.ts';
import { escapes } from '../../base/files/format-rows.ts';
import type { ReadKept } from '../../data/copy/copier.ts';
import type { LoadOptions } from '../../data/load-samples.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import { selectTarget, listTargetNames } from '../../models/core/save/targets.ts';
import { explainModel } from '../../models/explain/explain.ts';
import type { Explanation, RowsFormat } from '../../models/explain/explanation.ts';
import { readFilesForModel, withModel, type AppliedModel } from './applied-model.ts';
import type { ExplainJob, JobDone, JobHooks } from '../job.ts';
import { createEscapeWatcher } from '../predict/escape-warning.ts';
import { formatKeptCell, renameKept } from '../predict/kept-cells.ts';
import { selectTableOptions } from '../read/training-data.ts';
import { pickRowCounts, type RowCounts } from '../../base/row-counts.ts';
import type { ColumnFacts } from '../../models/core/model/facts.ts';
import type { TrainedModel } from '../../models/core/model.ts';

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

function createRowsFormat(
  { keep, raw }: ExplainJob,
  hooks: JobHooks,
  readKept: ReadKept | undefined,
): RowsFormat {
  const watch = createEscapeWatcher({ as: 'csv', raw }, hooks);
  const style = { escape: raw === true ? 'rawCsv' : 'csv', watch } as const;
  async function* readLeading(first: number, count: number) {
    for await (const kept of readKept!(first, count)) {
      const columns = kept.columns.map(({ type, values }) =>
        values.map((value) => formatKeptCell(value, type, style)),
      );
      yield { ...kept, columns };
    }
  }
  return {
    formatHeader(own) {
      const names = [...(keep?.names ?? []).map((name) => renameKept(name, own)), ...own];
      if (watch) names.forEach(watch);
      return names.map((name) => escapes[style.escape](name));
    },
    ...(readKept && { readLeading }),
  };
}

/** For `ask.rows`: the observer of the load, and what makes the file's format afterwards. */
type RowsOutput = Pick<LoadOptions, 'observer'> & { open(data: Samples): Promise<RowsFormat> };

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
  output?: RowsOutput,
): Promise<{ readonly explanation: Explanation; readonly rowCounts?: RowCounts }> {
  const isSingleTarget = listTargetNames(saved.facts) === undefined;
  // With several targets, the label names the one to explain.
  const trained = isSingleTarget ? saved : selectTarget(saved, inputOptions.label).trained;
  if (model.input !== 'samples')
    throw wrongCommandError(modelDirectory, trained.model, model.input);
  const reading = {
    host,
    hooks,
    observer: output?.observer,
    rowColumns: ask.weights === undefined ? undefined : { weights: ask.weights },
    input: isSingleTarget ? inputOptions : { ...inputOptions, label: 'last' },
    // The user selects rows to explain by their line numbers in the file.
    dropsFooter: ask.row === undefined && ask.rows === undefined,
    ...selectTableOptions(model, trained.facts),
  };
  const data =
    paths.length > 0 ? await readFilesForModel(reading, paths, { model, trained }) : undefined;
  const rowsFormat = data && (await output?.open(data as Samples));
  const explanation = await explainModel(
    session,
    { model, trained: trained as TrainedModel<ColumnFacts> },
    { ...ask, rowsFormat, data: data as Samples | undefined },
  );
  return { explanation, ...pickRowCounts(data) };
}

/** @throws ERR_CONFIG for a model without columns, and the errors of `explainModel` */
export const explainJob = (job: ExplainJob, hooks: JobHooks): Promise<JobDone> =>
  withModel(job, hooks, async (applied) => {
    const copier =
      job.keep &&
      (await import('#node-lazy/data/copy/copier')).createColumnCopier(
        job.keep,
        applied.host.module,
      );
    const open = async ({ rows }: Samples) =>
      createRowsFormat(job, hooks, await copier?.open(job.data[0]!, rows));
    const explained = await explainTrained(applied, job, hooks, {
      observer: copier?.observer,
      open,
    }).finally(copier?.close);
    return { command: 'explain', model: applied.trained.model, ...explained };
  });
