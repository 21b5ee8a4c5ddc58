// Learns to predict a column of a table, like `perpetuum train auto`, and describes the model. Runs in a worker.
import { maxBy } from '../../../base/lists.ts';
import { checkRowLimit } from '../../api/inputs/table-input.ts';
import { sharedHostPool } from '#node/apps/api/hosts/shared-hosts';
import { assert } from '../../../base/assert.ts';
import { formatMessage } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import {
  listScoreWarnings,
  isAtBaseline,
  type ScoreWarning,
} from '../../cli/results/score-warnings.ts';
import { explainTrained } from '../../../jobs/apply/explain.ts';
import { inspectJob } from '../../../jobs/read/inspect.ts';
import type { JobHooks, TrainDone, TrainJob } from '../../../jobs/job.ts';
import {
  canHavePage,
  containsTrainingRows,
  listIdentifyingColumns,
  renderModelPage,
} from '../../../jobs/apply/model-page.ts';
import { createTrainJob } from '../../../jobs/options/create-job.ts';
import { createTrainingMetadata } from '../../../jobs/save/model-saver.ts';
import { trainJob } from '../../../jobs/train/train.ts';
import type { Report } from '../../../models/metrics/report.ts';
import {
  describePrecisionRecall,
  describeTestRows,
  formatHeadline,
  withNoBreakSpaces,
} from '../../../models/metrics/format.ts';
import { auto } from '../../../models/auto/model.ts';
import { parseCard } from '../../../models/store/card.ts';
import { serializeModelFiles } from '../../../models/store/weights.ts';
import type { Explanation } from '../../../models/explain/explanation.ts';
import { renderColumnCards } from '../../../models/explain/page/columns.ts';
import { renderImportanceChart } from '../../../models/explain/page/importance.ts';
import { formatHeading } from '../../../models/explain/format.ts';
import { findModel } from '../../../models/registry.ts';
import type { JobHost } from '../../../engine/supervisor/host.ts';
import type { WorkerMessage, Outcome, Task } from './messages.ts';
import { encodeTable } from './text.ts';
import { formatForPage } from './wording.ts';
import { createCellCopier } from '../../../data/copy/all-cells.ts';
import { nameColumn } from '../../../models/anywhere/page/columns.ts';
import { withExitStack } from '../../../base/exit-stack.ts';

declare const PERPETUUM_VERSION: string;

/** Time budget, short because a user is waiting. After it, no further kind of model is tried. */
const budget = '20s';
const columnsShown = 12;

type PostMessage = (message: WorkerMessage) => void;

/** How the table is read, and its cells. @throws ERR_LIMIT for too many rows */
async function inspect(host: JobHost, { data, input }: TrainJob, hooks: JobHooks) {
  const mark = host.arena.mark();
  const quiet = { ...hooks, onEvent: () => undefined };
  const { observer, readRows } = createCellCopier(host.module);
  const done = await inspectJob({ command: 'inspect', data, threads: 1, input }, quiet, observer);
  assert(done.command === 'inspect' && done.files[0] !== undefined, 'a file has an inspection');
  const [inspection] = done.files;
  checkRowLimit(inspection.rows);
  const names = (inspection.columns ?? []).map(({ name, index }) =>
    nameColumn({ name, at: index }),
  );
  const table = { names, rows: readRows() };
  host.arena.release(mark);
  return { inspection, table };
}

/** The job reads the table from memory. */
async function createJob(task: Task): Promise<TrainJob> {
  const { name, label = 'last', without, predicts } = task;
  const job = createTrainJob(
    { label, table: { drop: without } },
    {
      model: 'auto',
      specs: auto.options,
      options: { budget, task: predicts },
      data: [name],
      threads: 1,
      defaultHoldout: { asked: true },
    },
  );
  const given = new Map([[name, await encodeTable(task)]]);
  return { ...job, input: { ...job.input, opening: { given } } };
}

type ModelArtifacts = Pick<Outcome, 'selected' | 'mayBeNumbers' | 'files'> & {
  readonly explanation: Explanation;
};

/** True if the class labels could also be treated as numbers, such as 1 to 60. */
const mayBeNumbers = ({ labels, label }: Samples): boolean =>
  labels === 'class' && label?.why !== undefined;

/** Trains, and extracts the model's files and explanation while the model is still in the host's memory. */
async function train(
  host: JobHost,
  job: TrainJob,
  hooks: JobHooks,
): Promise<ModelArtifacts & TrainDone> {
  const artifacts: ModelArtifacts[] = [];
  const done = await trainJob(job, {
    ...hooks,
    async onTrained({ data, session, outcome, end, test }) {
      const { trained } = outcome;
      const training = createTrainingMetadata(job, { ...outcome, ...end, test });
      const card = { version: PERPETUUM_VERSION, options: job.options, training };
      const files = await serializeModelFiles(host.arena, trained, card);
      const model = (await findModel(trained.model))!;
      const ask = { row: undefined, label: undefined, show: columnsShown, page: undefined };
      const explainJob = { ...job, modelDirectory: '', ask };
      const quiet = { ...hooks, onEvent: () => undefined };
      const silent = { ...session, warn: () => undefined, say: () => undefined };
      const applied = { host, session: silent, model, trained };
      const { explanation } = await explainTrained(applied, explainJob, quiet);
      const selected = { name: model.name, summary: model.summary };
      artifacts.push({ files, explanation, selected, mayBeNumbers: mayBeNumbers(data as Samples) });
    },
  });
  return { ...done, ...artifacts[0]! };
}

/** Bar lengths for the model and the baseline: their accuracies, or their errors divided by the larger error. */
function computeBars(report: Report | undefined): Outcome['bars'] {
  if (report === undefined) return [0, 0];
  if (report.kind === 'classes') return [report.accuracy, report.baseline.accuracy];
  const errors = [report.meanAbsoluteError, report.baseline.meanAbsoluteError] as const;
  const max = Math.max(maxBy(errors), Number.MIN_VALUE);
  return [errors[0] / max, errors[1] / max];
}

const formatWarning = ({ text, suspectsLeakage }: ScoreWarning) =>
  suspectsLeakage ? `${text} Then clear its box under “Features”.` : text;

function describe(done: ModelArtifacts & TrainDone): Omit<Outcome, 'table'> {
  const { test, files, explanation, mayBeNumbers, selected } = done;
  const { report } = test ?? {};
  const { card } = parseCard('model.json', files['model.json']);
  const [modelScore, guess] =
    report === undefined ? ['', ''] : formatHeadline(report, describeTestRows(test!));
  return {
    selected,
    found: withNoBreakSpaces(modelScore),
    guess: withNoBreakSpaces(guess),
    bars: computeBars(report),
    positiveSummary: report?.kind === 'classes' ? describePrecisionRecall(report) : undefined,
    doubts: listScoreWarnings(done).map(formatWarning),
    isAtBaseline: report !== undefined && isAtBaseline(report),
    mayBeNumbers,
    about: formatHeading(explanation),
    cardsHtml: `${renderImportanceChart(explanation)}<h2 class="next">Partial dependence</h2>${renderColumnCards(explanation)}`,
    files,
    ...(canHavePage(card) && {
      page: {
        text: renderModelPage(card, files['weights.safetensors']),
        hasRows: containsTrainingRows(card),
        identifying: listIdentifyingColumns(card),
      },
    }),
  };
}

/**
 * Trains on a table. `post` receives the table's inspection, and then each step.
 * @throws errors of reading and of training
 */
export async function trainOnTable(task: Task, post: PostMessage): Promise<Outcome> {
  const job = await createJob(task);
  const { signal } = new AbortController();
  const hostRequest = { job: 'fit', threads: 1, reproducible: true } as const;
  return withExitStack(async (exits) => {
    const host = await sharedHostPool.take(exits, hostRequest, signal);
    const hooks: JobHooks = {
      signal,
      makeHost: () => host,
      onEvent(event) {
        if (event.kind === 'warning') post({ kind: 'warning', text: formatForPage(event.text) });
        if (event.kind === 'facts') post({ kind: 'step', text: formatMessage(event.text) });
      },
    };
    const { inspection, table } = await inspect(host, job, hooks);
    post({ kind: 'table', table: inspection });
    return { ...describe(await train(host, job, hooks)), table };
  });
}
