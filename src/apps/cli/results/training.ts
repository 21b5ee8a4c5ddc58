// Prints the result of a training: the quality of the model, and next steps. --details adds details of the run.
import {
  formatBytes,
  formatMetric,
  formatNumber,
  formatPercent,
  formatSeconds,
  quoteForShell,
  formatTable,
} from '../../../base/format.ts';
import { limits } from '../../../base/limits.ts';
import { printable } from '../../../base/printable.ts';
import { isProgramPath } from '../../../base/program-path.ts';
import type { InputOptions, TrainDone, TrainJob } from '../../../jobs/job.ts';
import type { DataSummary } from '../../../jobs/data-summary.ts';
import type { StallReason } from '../../../models/core/options.ts';
import {
  isConvergenceMetric,
  metricName,
  stepInfoNames,
} from '../../../tools/dashboard/reading/progress.ts';
import { wrapText, type OutputStyle, formatPairs, metricRows } from './text-layout.ts';
import { listScoreWarnings } from './score-warnings.ts';
import { describeCost, formatCount } from '../../../models/metrics/format.ts';
import { formatRanking, withoutRanking } from './ranking.ts';
import { formatReport, formatTargets } from './report.ts';
import { formatClusters } from './clusters.ts';
import { formatFactors } from './factors.ts';
import { formatTimeShares } from './scaling.ts';
import { formatTopics } from './topics.ts';
import type { HoldoutEvaluation } from '../../../jobs/holdout-types.ts';

/** Says which signal or deadline ended the training early, and after how many passes. */
function formatEarlyStop({ stoppedEarly, passes }: TrainDone): string {
  const by = stoppedEarly === 'deadline' ? 'by --deadline' : `by ${stoppedEarly}`;
  return `${by}, after ${formatNumber(passes)} ${passes === 1 ? 'pass' : 'passes'}`;
}

/** Messages for a solver that stalled or diverged, so that more passes would not help. */
const stalls: Readonly<Record<StallReason, string>> = {
  rounding: 'no step lowers the objective any more, so give a larger --tolerance',
  divergence: 'it diverged, so more --passes do not help',
};

/** Says whether the training has converged; if not, also why, and what to do. */
function formatConvergence(done: TrainDone): string {
  const { converged, gap, gapScale, tolerance, passes, stoppedEarly, stalled } = done;
  const of = gapScale === undefined ? '' : ` × ${formatNumber(gapScale)}`;
  const limit = tolerance === null ? '' : ` ${formatNumber(tolerance)}${of}`;
  if (converged === null) return 'not measured: it ends after its passes';
  if (converged) {
    if (gap === null) return 'yes';
    return `yes: gap ${formatNumber(gap)}${limit && ` <= tolerance${limit}`}`;
  }
  if (stoppedEarly !== undefined) {
    return gap === null ? 'no' : `no: gap ${formatNumber(gap)}${limit && ` > tolerance${limit}`}`;
  }
  const than = gap === null ? '' : `gap ${formatNumber(gap)}${limit && ` > tolerance${limit}`}; `;
  return `no, after ${formatNumber(passes)} passes: ${than}${formatRemedy({ gap, stalled })}`;
}

function formatRemedy({
  gap,
  stalled,
}: Pick<TrainDone, 'gap'> & { stalled: StallReason | undefined }) {
  if (stalled !== undefined) return stalls[stalled];
  return gap === null ? 'give it more --passes' : 'more --passes or a larger --tolerance';
}

/** `0: 62.1 %, 1: 37.9 % of reads`; lags of 5 and more are combined. */
function formatStaleness(histogram: readonly number[]): string {
  const shown = 5;
  const total = histogram.reduce((sum, count) => sum + count, 0);
  const share = (count: number) => formatPercent(total === 0 ? 0 : count / total);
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
function formatDetails(done: TrainDone): string {
  const { seconds, threads, consistency, staleness, clocks, passes } = done;
  const times = `load ${formatSeconds(seconds.load)}, train ${formatSeconds(seconds.train)}`;
  const plural = threads === 1 ? 'thread' : 'threads';
  const isReported = !Number.isNaN(done.objective);
  const rows: (readonly [string, string])[] = [
    // A user's program need not have an objective.
    ['objective', isReported ? formatNumber(done.objective) : 'none: the program gives no loss'],
    ...metricRows(done.metrics),
    ...(done.stoppedEarly === undefined ? [] : [['stopped early', formatEarlyStop(done)] as const]),
    ['converged', formatConvergence(done)],
    ['time', `${formatSeconds(seconds.total)} (${times})`],
    ['clocks', `${clocks} (${formatNumber(passes)} ${passes === 1 ? 'pass' : 'passes'})`],
  ];
  if (done.stalenessHistogram.length > 0) {
    rows.push(['staleness', formatStaleness(done.stalenessHistogram)]);
  }
  rows.push(['memory', formatBytes(done.memoryBytesMax)]);
  if (done.bytesSent > 0) rows.push(['sent', formatBytes(done.bytesSent)]);
  rows.push(['model hash', done.modelHash.slice(0, 12)]);
  const policy = `${consistency}, staleness ${staleness}`;
  const where = `${done.hosts > 1 ? `${done.hosts} hosts × ` : ''}${threads} ${plural}`;
  return `\n${done.model} on ${where}, ${policy}, seed ${done.seed}\n${formatPairs(rows)}`;
}

/** Describes the rows that a model was tested on. */
function describeTestRows(
  { from, files, folds = 1 }: HoldoutEvaluation,
  { test }: TrainJob,
): string {
  if (from === 'files') return `of ${(files ?? test).join(' and ')}`;
  return folds === 1 ? 'held back' : 'that it had not seen';
}

/** Range of the scores over the parts of a cross-validation. */
function formatFoldRange({ folds = 1, metric = '', scores = [] }: HoldoutEvaluation): string {
  const finite = scores.filter(Number.isFinite);
  if (folds < 2 || finite.length < 2) return '';
  const range = [Math.min(...finite), Math.max(...finite)].map((score) =>
    metric === 'accuracy' ? `${(100 * score).toFixed(1)} %` : String(Number(score.toPrecision(2))),
  );
  if (range[0] === range[1]) return '';
  return `Tested ${folds} times, each on another part of the rows: ${metricName(metric)} ${range.join(' to ')}.\n`;
}

/** The line with the cost of the mistakes. With --cost, this matters more than accuracy. */
function formatCost({ report }: HoldoutEvaluation, { wish }: TrainJob): string {
  const text = wish?.costs && report?.kind === 'classes' && describeCost(report, wish.costs);
  return text ? `${text}\n` : '';
}

/** True for a user's program. It gets no suggested next commands, and its objective is always shown. */
const isCustom = ({ model }: TrainJob) => isProgramPath(model);

/** Metrics of the training data, if there was no test. */
function formatTrainMetrics(done: TrainDone, job: TrainJob): string {
  const { metrics, objective, unseen, topics, clusters, factors } = done;
  const isResult = (name: string) => !stepInfoNames.has(name) && !isConvergenceMetric(name);
  const shown = Object.entries(withoutRanking(metrics)).filter(([name]) => isResult(name));
  const rows = shown.map(([name, value]) => [metricName(name), formatMetric(name, value)] as const);
  const others = [unseen, topics, clusters, factors];
  const isOnlyResult = rows.length === 0 && others.every((other) => other === undefined);
  const showsObjective = !Number.isNaN(objective) && (isCustom(job) || isOnlyResult);
  const all = showsObjective ? [['objective', formatNumber(objective)] as const, ...rows] : rows;
  return (all.length === 0 ? '' : formatPairs(all)) + formatRanking(metrics);
}

/** Metrics on held-out rows for models without labels. */
function formatHoldoutMetrics({ unseen, metrics }: TrainDone): string {
  if (unseen === undefined) return '';
  const where = unseen.from === 'files' ? 'On the test data' : 'On data that it had not seen';
  const others = Object.entries(withoutRanking(unseen.metrics));
  // Implicit-feedback models only rank items, so their errors against the counts are meaningless.
  const isRankingOnly = 'ndcg10' in unseen.metrics && !('trainRmse' in metrics);
  const shown = isRankingOnly ? [] : others;
  const rows = shown.map(([name, value]) => [metricName(name), formatMetric(name, value)] as const);
  const errors = rows.length === 0 ? '' : `\n${where}:\n${formatPairs(rows)}`;
  return errors + formatRanking(unseen.metrics);
}

function formatEnding(done: TrainDone, quiet: boolean): string {
  const { out, seconds, stoppedEarly, converged } = done;
  const end = [
    stoppedEarly !== undefined && `Ended ${formatEarlyStop(done)}.`,
    stoppedEarly === undefined &&
      converged === false &&
      `It has not converged after ${formatNumber(done.passes)} passes: ${formatRemedy({ gap: done.gap, stalled: done.stalled })}.`,
    !quiet &&
      `${out === null ? 'Trained' : `Saved in ${out}, trained`} in ${formatSeconds(seconds.total)}.`,
    !quiet && out === null && 'Not saved: --out DIR saves the model.',
  ];
  const lines = end.filter((line) => line !== false);
  return lines.length === 0 ? '' : `\n${lines.join('\n')}\n`;
}

type NextStep = readonly [command: string, rest: string, why: string];

const predictStep: NextStep = ['predict', 'FILE', 'for new rows'];
const topicsStep: NextStep = ['topics', '', 'what are the texts about?'];
/** Suggested commands for each kind of model. */
const nextSteps: Readonly<Record<string, readonly NextStep[]>> = {
  mf: [['recommend', '--user ID', 'what would a user like?']],
  lda: [topicsStep, ['predict', 'FILE', 'for new texts']],
  medlda: [topicsStep, ['predict', 'FILE', 'for new texts']],
  cnn: [['predict', 'FOLDER', 'for new images']],
  pca: [['explain', '', 'what are its components?'], predictStep],
  nmf: [['explain', '', 'what are its parts?'], predictStep],
  'sparse-coding': [['explain', '', 'what are its atoms?'], predictStep],
  dml: [['explain', '', 'what are its directions?'], predictStep],
  kmeans: [
    ['explain', '', 'what is in each cluster?'],
    ['predict', 'FILE', 'which one is a new row in?'],
  ],
};

/** True for black-box models, which `explain` can only probe by predicting rows. */
const needsRows = (model: string, { options }: TrainJob) =>
  model === 'dnn' || model === 'neighbours' || options['kernel'] === 'rbf';

function createExplainStep(model: string, { learnt }: TrainDone, job: TrainJob): NextStep {
  const target = learnt?.targets?.[0];
  const labelFlag =
    target === undefined ? '' : `--label ${quoteForShell(target.name || String(target.at))}`;
  if (!needsRows(model, job)) return ['explain', labelFlag, 'what decides?'];
  return [
    'explain',
    labelFlag === '' ? 'FILE' : `${labelFlag} FILE`,
    'what decides in these rows?',
  ];
}

function formatNextSteps(done: TrainDone, job: TrainJob, program = 'perpetuum'): string {
  const { out, chosen } = done;
  if (out === null || isCustom(job)) return '';
  const inputFlags = inputArguments(job.input).map(quoteForShell);
  const isAutoencoder = job.options['task'] === 'autoencoder';
  const model = chosen?.model ?? done.model;
  const defaults = isAutoencoder
    ? [predictStep]
    : [createExplainStep(model, done, job), predictStep];
  const lines = (nextSteps[model] ?? defaults).map(([command, rest, why]) => {
    const flags = rest.endsWith('FILE') ? inputFlags : [];
    const words = [program, command, quoteForShell(out), rest, ...flags];
    return { typed: words.filter((word) => word !== '').join(' '), why };
  });
  // Cap the padding, so that one long command does not push the other descriptions off the screen.
  const width = Math.min(50, Math.max(...lines.map(({ typed }) => typed.length)));
  const text = lines.map(({ typed, why }) => `${typed.padEnd(width)}   ${why}`);
  return `\nNext:  ${text.join('\n       ')}\n`;
}

type Predicted = NonNullable<DataSummary['label']>;

/** Says which columns the model predicts, and from how many input columns. */
function formatTargetSummary({ learnt }: TrainDone): string {
  if (learnt === undefined) return '';
  const { label, targets = label ? [label] : [], columns } = learnt;
  if (targets.length === 0) return '';
  const from = `${formatCount(columns)} ${columns === 1 ? 'column' : 'columns'}`;
  return `Predicts ${targets.map(formatLabel).join('; ')} from ${from}.${formatPositiveClass(label)}\n\n`;
}

/** Names the positive class, and the option that selects the other class. */
function formatPositiveClass({ wanted, classes = [] }: Partial<Predicted> = {}): string {
  if (wanted === undefined) return '';
  const others = classes.filter((label) => label !== wanted);
  const other = quoteForShell(printable(others[0] ?? ''));
  const remedy = others.length === 1 ? `; --positive ${other} looks for the other` : '';
  return `\nIt looks for "${printable(wanted)}"${remedy}.`;
}

function formatLabel({ name, at, classes }: Predicted): string {
  const column = name === '' ? `column ${at}` : printable(name);
  if (classes === undefined) return `the number ${column}`;
  const names = classes.slice(0, 5).map(printable);
  const last = names.at(-1) ?? '';
  const all = names.length < 2 ? last : `${names.slice(0, -1).join(', ')} or ${last}`;
  return `${column} (${classes.length > 5 ? `${formatCount(classes.length)} classes` : all})`;
}

export function formatTraining(
  done: TrainDone,
  job: TrainJob,
  { width, details, quiet = false, program }: OutputStyle,
): string {
  const { unseen, chosen } = done;
  const evaluation = unseen?.targets
    ? formatTargets(unseen.targets, { width, details, which: describeTestRows(unseen, job) })
    : unseen?.report === undefined
      ? formatTrainMetrics(done, job) + formatHoldoutMetrics(done)
      : formatReport(unseen.report, { width, details, which: describeTestRows(unseen, job) }) +
        wrapText(
          formatCost(unseen, job) +
            formatFoldRange(unseen) +
            listScoreWarnings(unseen, done.learnt?.label?.name)
              .map(({ text, remedy = '' }) => `\n${`${text} ${remedy}`.trim()}\n`)
              .join(''),
          width,
        );
  const parts = [
    quiet ? '' : wrapText(formatTargetSummary(done), width),
    chosen === undefined ? '' : `The best model: ${chosen.model}.\n\n`,
    evaluation,
    chosen === undefined || details ? formatPath(done.path) : '',
    formatTrials(done.tried),
    formatTopics(done.topics),
    done.clusters === undefined ? '' : `\n${formatClusters(done.clusters, { width, all: false })}`,
    done.factors === undefined
      ? ''
      : `\n${formatFactors(done.factors, { width, heading: 'component' })}`,
    details ? formatDetails(done) : '',
    quiet ? '' : wrapText(formatTimeShares(done), width),
    wrapText(formatEnding(done, quiet), width),
    ...(quiet ? [] : [suggestHoldout(done, job), formatNextSteps(done, job, program)]),
  ];
  return parts.join('').replace(/^\n+/, '');
}

/** Suggests --test if the model has only been evaluated on its training rows. */
function suggestHoldout(done: TrainDone, { warmStart }: TrainJob): string {
  const { unseen, metrics, learnt, topics, hosts } = done;
  const isEvaluated = Object.keys(metrics).some((name) => /^(heldOut|outOfBag)/.test(name));
  const hasLabelledDocuments = topics !== undefined && 'trainAccuracy' in metrics;
  const isLabelled = hasLabelledDocuments || (learnt?.label ?? learnt?.targets) !== undefined;
  if (unseen !== undefined || isEvaluated || !isLabelled) return '';
  const hasEnoughRows = learnt === undefined || learnt.rows >= limits.holdoutRowsMin;
  const canHold = hasEnoughRows && hosts === 1 && warmStart === undefined;
  const advice = canHold ? '--test 20% holds some back' : '--test FILE tells';
  return `How good is it on rows that it has not seen? ${advice}.\n`;
}

/** Every value that was tried for an option; a star marks the best. */
function formatTrials(tried: TrainDone['tried']): string {
  if (tried === undefined) return '';
  const { option, measure, values, chosen } = tried;
  const rows = values.map(({ value, score }) => {
    return [value === chosen ? '*' : '', String(value), String(Number(score.toPrecision(4)))];
  });
  return `\n${formatTable([['', option, measure], ...rows])}`;
}

const pathRows = 20;

/** A table of the λ values on the regularisation path, thinned out if it is long. A star marks the chosen λ. */
function formatPath(path: TrainDone['path']): string {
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
      formatNumber(lambda),
      formatNumber(objective),
      formatNumber(gap),
      String(nonzeros),
      ...(scored ? [formatNumber(error), formatNumber(standardError)] : []),
    ];
  });
  const head = ['', 'lambda', 'objective', 'gap', 'nonzeros'];
  const scores = scored ? ['mean squared error', 'standard error'] : [];
  const all = step > 1 ? `, ${shown.length} of them here` : '';
  return `path of ${values.length} values${all}; * is the model\n${formatTable([[...head, ...scores], ...rows])}`;
}
