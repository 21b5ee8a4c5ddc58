// Prints the result of a training: the quality of the model, and next steps. --details adds facts about the run.
import {
  bytesText,
  metricText,
  numberText,
  percentText,
  secondsText,
  shellText,
  tableText,
} from '../../../base/format.ts';
import { limits } from '../../../base/limits.ts';
import { printable } from '../../../base/printable.ts';
import { isProgramPath } from '../../../base/program-path.ts';
import type { InputOptions, TrainDone, TrainJob } from '../../../jobs/job.ts';
import type { Learnt } from '../../../jobs/learnt.ts';
import type { Stall } from '../../../models/core/options.ts';
import { isSign, metricName, settings } from '../../../tools/dashboard/reading/progress.ts';
import { wrapped, type Look, block, metricRows } from './aligned.ts';
import { doubtsOf } from './doubts.ts';
import { costText, countText } from '../../../models/metrics/words.ts';
import { rankingText, withoutRanking } from './ranking.ts';
import { reportText, targetsText } from './report.ts';
import { clustersText } from './clusters.ts';
import { factorsText } from './factors.ts';
import { topicsText } from './topics.ts';
import type { Unseen } from '../../../jobs/unseen-types.ts';

/** Says which signal or deadline ended the training early, and after how many passes. */
function stoppedText({ stoppedEarly, passes }: TrainDone): string {
  const by = stoppedEarly === 'deadline' ? 'by --deadline' : `by ${stoppedEarly}`;
  return `${by}, after ${numberText(passes)} ${passes === 1 ? 'pass' : 'passes'}`;
}

/** Messages for a solver that stalled or diverged, so that more passes would not help. */
const stalls: Readonly<Record<Stall, string>> = {
  rounding: 'no step lowers the objective any more, so give a larger --tolerance',
  divergence: 'it diverged, so more --passes do not help',
};

/** Says whether the training has converged; if not, also why, and what to do. */
function convergedText(done: TrainDone): string {
  const { converged, gap, gapScale, tolerance, passes, stoppedEarly, stalled } = done;
  const of = gapScale === undefined ? '' : ` × ${numberText(gapScale)}`;
  const limit = tolerance === null ? '' : ` ${numberText(tolerance)}${of}`;
  if (converged === null) return 'not measured: it ends after its passes';
  if (converged) {
    if (gap === null) return 'yes';
    return `yes: gap ${numberText(gap)}${limit && ` <= tolerance${limit}`}`;
  }
  if (stoppedEarly !== undefined) {
    return gap === null ? 'no' : `no: gap ${numberText(gap)}${limit && ` > tolerance${limit}`}`;
  }
  const than = gap === null ? '' : `gap ${numberText(gap)}${limit && ` > tolerance${limit}`}; `;
  return `no, after ${numberText(passes)} passes: ${than}${remedyText({ gap, stalled })}`;
}

function remedyText({ gap, stalled }: Pick<TrainDone, 'gap'> & { stalled: Stall | undefined }) {
  if (stalled !== undefined) return stalls[stalled];
  return gap === null ? 'give it more --passes' : 'more --passes or a larger --tolerance';
}

/** `0: 62.1 %, 1: 37.9 % of reads`; lags of 5 and more are combined. */
function stalenessText(histogram: readonly number[]): string {
  const shown = 5;
  const all = histogram.reduce((sum, count) => sum + count, 0);
  const share = (count: number) => percentText(all === 0 ? 0 : count / all);
  const parts = histogram.slice(0, shown).map((count, lag) => `${lag}: ${share(count)}`);
  const rest = histogram.slice(shown).reduce((sum, count) => sum + count, 0);
  if (rest > 0) parts.push(`${shown} and more: ${share(rest)}`);
  return `${parts.join(', ')} of reads`;
}

/** Options for reading the data that a later command must repeat for files of the same kind. */
function inputArguments(input: InputOptions): string[] {
  const { format, delimiter, header, corpus } = input;
  const column = (name: string, value: string | undefined) =>
    value === undefined ? [] : [`--${name}`, value];
  return [
    ...(format === undefined ? [] : ['--format', format]),
    ...(delimiter === undefined ? [] : ['--delimiter', delimiter === '\t' ? 'tab' : delimiter]),
    ...(header === undefined ? [] : [header ? '--header' : '--no-header']),
    ...column('documents', corpus?.documents),
    ...column('text-column', corpus?.textColumn),
  ];
}

/** A table with details of the result and the run. */
function detailsText(done: TrainDone): string {
  const { seconds, threads, consistency, staleness, clocks, passes } = done;
  const times = `load ${secondsText(seconds.load)}, train ${secondsText(seconds.train)}`;
  const plural = threads === 1 ? 'thread' : 'threads';
  const isReported = !Number.isNaN(done.objective);
  const rows: (readonly [string, string])[] = [
    // A user's program need not have an objective.
    ['objective', isReported ? numberText(done.objective) : 'none: the program gives no loss'],
    ...metricRows(done.metrics),
    ...(done.stoppedEarly === undefined ? [] : [['stopped early', stoppedText(done)] as const]),
    ['converged', convergedText(done)],
    ['time', `${secondsText(seconds.total)} (${times})`],
    ['clocks', `${clocks} (${numberText(passes)} ${passes === 1 ? 'pass' : 'passes'})`],
  ];
  if (done.stalenessHistogram.length > 0) {
    rows.push(['staleness', stalenessText(done.stalenessHistogram)]);
  }
  rows.push(['memory', bytesText(done.memoryBytesMax)]);
  if (done.bytesSent > 0) rows.push(['sent', bytesText(done.bytesSent)]);
  rows.push(['model hash', done.modelHash.slice(0, 12)]);
  const policy = `${consistency}, staleness ${staleness}`;
  const where = `${done.hosts > 1 ? `${done.hosts} hosts × ` : ''}${threads} ${plural}`;
  return `\n${done.model} on ${where}, ${policy}, seed ${done.seed}\n${block(rows)}`;
}

/** Describes the rows that a model was tested on. */
function whichRows({ from, files, folds = 1 }: Unseen, { test }: TrainJob): string {
  if (from === 'files') return `of ${(files ?? test).join(' and ')}`;
  return folds === 1 ? 'held back' : 'that it had not seen';
}

/** Range of the scores over the parts of a cross-validation. */
function spreadText({ folds = 1, metric = '', scores = [] }: Unseen): string {
  const known = scores.filter(Number.isFinite);
  if (folds < 2 || known.length < 2) return '';
  const range = [Math.min(...known), Math.max(...known)].map((score) =>
    metric === 'accuracy' ? `${(100 * score).toFixed(1)} %` : String(Number(score.toPrecision(2))),
  );
  if (range[0] === range[1]) return '';
  return `Tested ${folds} times, each on another part of the rows: ${metricName(metric)} ${range.join(' to ')}.\n`;
}

/** The line with the cost of the mistakes. With --cost, this matters more than accuracy. */
function costLine({ report }: Unseen, { wish }: TrainJob): string {
  const text = wish?.costs && report?.kind === 'classes' && costText(report, wish.costs);
  return text ? `${text}\n` : '';
}

/** True for a user's program. It gets no suggested next commands, and its objective is always shown. */
const isOwn = ({ model }: TrainJob) => isProgramPath(model);

/** Metrics of the training data, if there was no test. */
function seenText(done: TrainDone, job: TrainJob): string {
  const { metrics, objective, unseen, topics, clusters, factors } = done;
  const isResult = (name: string) => !settings.has(name) && !isSign(name);
  const shown = Object.entries(withoutRanking(metrics)).filter(([name]) => isResult(name));
  const rows = shown.map(([name, value]) => [metricName(name), metricText(name, value)] as const);
  const others = [unseen, topics, clusters, factors];
  const isAlone = rows.length === 0 && others.every((other) => other === undefined);
  const isTold = !Number.isNaN(objective) && (isOwn(job) || isAlone);
  const all = isTold ? [['objective', numberText(objective)] as const, ...rows] : rows;
  return (all.length === 0 ? '' : block(all)) + rankingText(metrics);
}

/** Metrics on held-out rows for models without labels. */
function unseenText({ unseen, metrics }: TrainDone): string {
  if (unseen === undefined) return '';
  const where = unseen.from === 'files' ? 'On the test data' : 'On data that it had not seen';
  const others = Object.entries(withoutRanking(unseen.metrics));
  // Implicit-feedback models only rank items, so their errors against the counts are meaningless.
  const isOrder = 'ndcg10' in unseen.metrics && !('trainRmse' in metrics);
  const shown = isOrder ? [] : others;
  const rows = shown.map(([name, value]) => [metricName(name), metricText(name, value)] as const);
  const errors = rows.length === 0 ? '' : `\n${where}:\n${block(rows)}`;
  return errors + rankingText(unseen.metrics);
}

function endText(done: TrainDone, quiet: boolean): string {
  const { out, seconds, stoppedEarly, converged } = done;
  const end = [
    stoppedEarly !== undefined && `Ended ${stoppedText(done)}.`,
    stoppedEarly === undefined &&
      converged === false &&
      `It has not converged after ${numberText(done.passes)} passes: ${remedyText({ gap: done.gap, stalled: done.stalled })}.`,
    !quiet &&
      `${out === null ? 'Trained' : `Saved in ${out}, trained`} in ${secondsText(seconds.total)}.`,
    !quiet && out === null && 'Not saved: --out DIR saves the model.',
  ];
  const lines = end.filter((line) => line !== false);
  return lines.length === 0 ? '' : `\n${lines.join('\n')}\n`;
}

type Next = readonly [command: string, rest: string, why: string];

const predicts: Next = ['predict', 'FILE', 'for new rows'];
const showsTopics: Next = ['topics', '', 'what are the texts about?'];
/** Suggested commands for each kind of model. */
const nextFor: Readonly<Record<string, readonly Next[]>> = {
  mf: [['recommend', '--user ID', 'what would a user like?']],
  lda: [showsTopics, ['predict', 'FILE', 'for new texts']],
  medlda: [showsTopics, ['predict', 'FILE', 'for new texts']],
  cnn: [['predict', 'FOLDER', 'for new images']],
  pca: [['explain', '', 'what are its components?'], predicts],
  nmf: [['explain', '', 'what are its parts?'], predicts],
  'sparse-coding': [['explain', '', 'what are its atoms?'], predicts],
  dml: [['explain', '', 'what are its directions?'], predicts],
  kmeans: [
    ['explain', '', 'what is in each cluster?'],
    ['predict', 'FILE', 'which one is a new row in?'],
  ],
};

/** True for black-box models, which `explain` can only probe by predicting rows. */
const needsRows = (model: string, { options }: TrainJob) =>
  model === 'dnn' || model === 'neighbours' || options['kernel'] === 'rbf';

function explains(model: string, { learnt }: TrainDone, job: TrainJob): Next {
  const target = learnt?.targets?.[0];
  const one = target === undefined ? '' : `--label ${shellText(target.name || String(target.at))}`;
  if (!needsRows(model, job)) return ['explain', one, 'what decides?'];
  return ['explain', one === '' ? 'FILE' : `${one} FILE`, 'what decides in these rows?'];
}

function nextText(done: TrainDone, job: TrainJob, program = 'perpetuum'): string {
  const { out, chosen } = done;
  if (out === null || isOwn(job)) return '';
  const reading = inputArguments(job.input).map(shellText);
  const isCode = job.options['task'] === 'autoencoder';
  const model = chosen?.model ?? done.model;
  const usual = isCode ? [predicts] : [explains(model, done, job), predicts];
  const lines = (nextFor[model] ?? usual).map(([command, rest, why]) => {
    const how = rest.endsWith('FILE') ? reading : [];
    const words = [program, command, shellText(out), rest, ...how];
    return { typed: words.filter((word) => word !== '').join(' '), why };
  });
  // Cap the padding, so that one long command does not push the other descriptions off the screen.
  const width = Math.min(50, Math.max(...lines.map(({ typed }) => typed.length)));
  const text = lines.map(({ typed, why }) => `${typed.padEnd(width)}   ${why}`);
  return `\nNext:  ${text.join('\n       ')}\n`;
}

type Predicted = NonNullable<Learnt['label']>;

/** Says which columns the model predicts, and from how many input columns. */
function learntText({ learnt }: TrainDone): string {
  if (learnt === undefined) return '';
  const { label, targets = label ? [label] : [], columns } = learnt;
  if (targets.length === 0) return '';
  const from = `${countText(columns)} ${columns === 1 ? 'column' : 'columns'}`;
  return `Predicts ${targets.map(labelText).join('; ')} from ${from}.${wantedText(label)}\n\n`;
}

/** Names the positive class, and the option that selects the other class. */
function wantedText({ wanted, classes = [] }: Partial<Predicted> = {}): string {
  if (wanted === undefined) return '';
  const others = classes.filter((label) => label !== wanted);
  const other = shellText(printable(others[0] ?? ''));
  const remedy = others.length === 1 ? `; --positive ${other} looks for the other` : '';
  return `\nIt looks for "${printable(wanted)}"${remedy}.`;
}

function labelText({ name, at, classes }: Predicted): string {
  const column = name === '' ? `column ${at}` : printable(name);
  if (classes === undefined) return `the number ${column}`;
  const names = classes.slice(0, 5).map(printable);
  const last = names.at(-1) ?? '';
  const all = names.length < 2 ? last : `${names.slice(0, -1).join(', ')} or ${last}`;
  return `${column} (${classes.length > 5 ? `${countText(classes.length)} classes` : all})`;
}

export function trainingText(
  done: TrainDone,
  job: TrainJob,
  { width, details, quiet = false, program }: Look,
): string {
  const { unseen, chosen } = done;
  const judged = unseen?.targets
    ? targetsText(unseen.targets, { width, details, which: whichRows(unseen, job) })
    : unseen?.report === undefined
      ? seenText(done, job) + unseenText(done)
      : reportText(unseen.report, { width, details, which: whichRows(unseen, job) }) +
        wrapped(
          costLine(unseen, job) +
            spreadText(unseen) +
            doubtsOf(unseen, done.learnt?.label?.name)
              .map(({ text, remedy = '' }) => `\n${`${text} ${remedy}`.trim()}\n`)
              .join(''),
          width,
        );
  const parts = [
    quiet ? '' : wrapped(learntText(done), width),
    chosen === undefined ? '' : `The best model: ${chosen.model}.\n\n`,
    judged,
    chosen === undefined || details ? pathText(done.path) : '',
    triedText(done.tried),
    topicsText(done.topics),
    done.clusters === undefined ? '' : `\n${clustersText(done.clusters, { width, all: false })}`,
    done.factors === undefined
      ? ''
      : `\n${factorsText(done.factors, { width, what: 'component' })}`,
    details ? detailsText(done) : '',
    wrapped(endText(done, quiet), width),
    ...(quiet ? [] : [tryText(done, job), nextText(done, job, program)]),
  ];
  return parts.join('').replace(/^\n+/, '');
}

/** Suggests --test if the model has only been evaluated on its training rows. */
function tryText(done: TrainDone, { warmStart }: TrainJob): string {
  const { unseen, metrics, learnt, topics, hosts } = done;
  const isTried = Object.keys(metrics).some((name) => /^(heldOut|outOfBag)/.test(name));
  const ofDocuments = topics !== undefined && 'trainAccuracy' in metrics;
  const isLabelled = ofDocuments || (learnt?.label ?? learnt?.targets) !== undefined;
  if (unseen !== undefined || isTried || !isLabelled) return '';
  const isMany = learnt === undefined || learnt.rows >= limits.triedRowsMin;
  const canHold = isMany && hosts === 1 && warmStart === undefined;
  const how = canHold ? '--test 20% holds some back' : '--test FILE tells';
  return `How good is it on rows that it has not seen? ${how}.\n`;
}

/** Every value that was tried for an option; a star marks the best. */
function triedText(tried: TrainDone['tried']): string {
  if (tried === undefined) return '';
  const { option, measure, values, chosen } = tried;
  const rows = values.map(({ value, score }) => {
    return [value === chosen ? '*' : '', String(value), String(Number(score.toPrecision(4)))];
  });
  return `\n${tableText([['', option, measure], ...rows])}`;
}

const pathRows = 20;

/** A table of the λ values on the regularisation path, thinned out if it is long. A star marks the chosen λ. */
function pathText(path: TrainDone['path']): string {
  if (path === undefined) return '';
  const { values, chosen } = path;
  const step = Math.max(1, Math.ceil(values.length / pathRows));
  const last = values.length - 1;
  const shown = [...values.keys()].filter((i) => i % step === 0 || i === chosen || i === last);
  const scored = values[0]?.error !== undefined;
  const rows = shown.map((i) => {
    const { lambda, objective, gap, nonzeros, error = 0, standardError = 0 } = values[i]!;
    return [
      i === chosen ? '*' : '',
      numberText(lambda),
      numberText(objective),
      numberText(gap),
      String(nonzeros),
      ...(scored ? [numberText(error), numberText(standardError)] : []),
    ];
  });
  const head = ['', 'lambda', 'objective', 'gap', 'nonzeros'];
  const scores = scored ? ['mean squared error', 'standard error'] : [];
  const all = step > 1 ? `, ${shown.length} of them here` : '';
  return `path of ${values.length} values${all}; * is the model\n${tableText([[...head, ...scores], ...rows])}`;
}
