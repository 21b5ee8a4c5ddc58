// Learns to predict a column of a table, like `perpetuum train auto`, and describes the model. Runs in a worker.
import { checkCount } from '../../api/given.ts';
import { threadsOfProgram } from '../../api/shared-hosts.ts';
import { assert } from '../../../base/assert.ts';
import { limits } from '../../../base/limits.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { doubtsOf, isGuess, type Doubt } from '../../cli/results/doubts.ts';
import { explainTrained } from '../../../jobs/explain.ts';
import { inspectJob } from '../../../jobs/inspect.ts';
import type { InputOptions, JobHooks, TrainDone, TrainJob } from '../../../jobs/job.ts';
import { canHavePage, hasRows, modelPage } from '../../../jobs/model-page.ts';
import { trainingFacts } from '../../../jobs/saving.ts';
import { trainJob } from '../../../jobs/train.ts';
import type { Report } from '../../../models/metrics/report.ts';
import { findsText, headline, unbroken } from '../../../models/metrics/words.ts';
import { auto } from '../../../models/auto/model.ts';
import type { ModelCard } from '../../../models/store/card.ts';
import { filesOfModel } from '../../../models/store/weights.ts';
import type { Explanation } from '../../../models/explain/explanation.ts';
import { columnsPart } from '../../../models/explain/page/columns.ts';
import { headingOf } from '../../../models/explain/words.ts';
import { findModel } from '../../../models/registry.ts';
import type { JobHost } from '../../../engine/supervisor/host.ts';
import { policyFrom } from '../../../engine/parameter-server/freshness.ts';
import { withDefaults } from '../../api/estimator.ts';
import type { Answer, Outcome, Task } from './messages.ts';
import { tableText } from './text.ts';

declare const PERPETUUM_VERSION: string;

/** Time budget, short because a user is waiting. After it, no further kind of model is tried. */
const budget = '20s';
const columnsShown = 12;

type Tell = (answer: Answer) => void;

/** The table as a job reads it. */
type Table = Pick<Task, 'name' | 'predicts'> & { readonly input: InputOptions };

/** How the table is read. */
async function inspect(host: JobHost, { name, input }: Table, hooks: JobHooks) {
  const mark = host.arena.mark();
  const quiet = { ...hooks, onEvent: () => undefined };
  const done = await inspectJob({ command: 'inspect', data: [name], threads: 1, input }, quiet);
  host.arena.release(mark);
  assert(done.command === 'inspect' && done.files[0] !== undefined, 'a file has an inspection');
  return done.files[0];
}

const jobFor = ({ name, input, predicts }: Table): TrainJob => ({
  command: 'train',
  model: 'auto',
  data: [name],
  test: [],
  out: undefined,
  threads: 1,
  ...policyFrom(),
  partitions: undefined,
  passes: undefined,
  tolerance: undefined,
  seed: 1,
  audit: false,
  pushTimeoutMs: limits.pushTimeoutMs,
  input,
  options: withDefaults(auto.options, { budget, task: predicts }),
  heldBack: { asked: true },
});

type Found = Pick<Outcome, 'mayBeNumbers' | 'files'> & { readonly explanation: Explanation };

/** True if the class labels could also be treated as numbers, such as 1 to 60. */
const mayBeNumbers = ({ labels, label }: Samples): boolean =>
  labels === 'class' && label?.why !== undefined;

/** Trains, and extracts the model's files and explanation while the model is still in the host's memory. */
async function train(host: JobHost, table: Table, hooks: JobHooks): Promise<Found & TrainDone> {
  const job = jobFor(table);
  const found: Found[] = [];
  const done = await trainJob(job, {
    ...hooks,
    async onTrained({ data, session, outcome, end, unseen }) {
      const { trained } = outcome;
      const training = trainingFacts(job, { ...outcome, ...end, unseen });
      const card = { version: PERPETUUM_VERSION, options: job.options, training };
      const files = await filesOfModel(host.arena, trained, card);
      const model = (await findModel(trained.model))!;
      const ask = { row: undefined, label: undefined, show: columnsShown, page: undefined };
      const asked = { ...job, modelDirectory: '', ask };
      const quiet = { ...hooks, onEvent: () => undefined };
      const silent = { ...session, warn: () => undefined, say: () => undefined };
      const applied = { host, session: silent, model, trained };
      const explanation = await explainTrained(applied, asked, quiet);
      found.push({ files, explanation, mayBeNumbers: mayBeNumbers(data as Samples) });
    },
  });
  return { ...done, ...found[0]! };
}

/** Bar lengths for the model and the plain guess: their accuracies, or their errors divided by the larger error. */
function barsOf(report: Report | undefined): Outcome['bars'] {
  if (report === undefined) return [0, 0];
  if (report.kind === 'classes') return [report.accuracy, report.guess.accuracy];
  const errors = [report.meanAbsoluteError, report.guess.meanAbsoluteError] as const;
  const most = Math.max(...errors, Number.MIN_VALUE);
  return [errors[0] / most, errors[1] / most];
}

const doubtText = ({ text, mayTell }: Doubt) =>
  mayTell ? `${text} Then clear its box under “Columns to learn from”.` : text;

function describe(done: Found & TrainDone): Outcome {
  const { unseen, learnt, files, explanation, mayBeNumbers } = done;
  const { report } = unseen ?? {};
  const card = JSON.parse(files['model.json']) as ModelCard;
  const [found, guess] = report === undefined ? ['', ''] : headline(report, 'held back');
  return {
    found: unbroken(found),
    guess: unbroken(guess),
    bars: barsOf(report),
    finds: report?.kind === 'classes' ? findsText(report) : undefined,
    doubts: unseen === undefined ? [] : doubtsOf(unseen, learnt?.label?.name).map(doubtText),
    isGuess: report !== undefined && isGuess(report),
    mayBeNumbers,
    about: headingOf(explanation),
    decides: columnsPart(explanation),
    files,
    ...(canHavePage(card) && {
      page: { text: modelPage(card, files['weights.safetensors']), hasRows: hasRows(card) },
    }),
  };
}

/** Strips advice about command-line options from a message: the page has none. */
const withoutOptions = (text: string) => text.replace(/[;:] [^;:]*--[a-z][^]*$/, '');

/**
 * Trains on a table. `tell` receives the table's inspection, and then each step.
 * @throws errors of reading and of training
 */
export async function learnFrom(task: Task, tell: Tell): Promise<Outcome> {
  const { name, label = 'last', without, predicts } = task;
  const given = new Map([[name, await tableText(task)]]);
  const table = { name, predicts, input: { label, table: { drop: without }, opening: { given } } };
  const { signal } = new AbortController();
  const wanted = { job: 'fit', threads: 1, reproducible: true } as const;
  return threadsOfProgram.use(wanted, signal, async (host) => {
    const hooks: JobHooks = {
      signal,
      makeHost: () => host,
      onEvent(event) {
        if (event.kind === 'warning') tell({ kind: 'warning', text: withoutOptions(event.text) });
        if (event.kind === 'facts') tell({ kind: 'step', text: event.text });
      },
    };
    const inspection = await inspect(host, table, hooks);
    tell({ kind: 'table', table: inspection });
    checkCount(inspection.rows);
    return describe(await train(host, table, hooks));
  });
}
