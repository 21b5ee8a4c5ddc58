// Prints the result of a training run: where the model is, next steps, and last its scores. --details adds run statistics.
import { maxBy, minBy } from '../../../base/lists.ts';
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
import type { DataSummary } from '../../../jobs/read/data-summary.ts';
import { isConvergenceMetric, stepInfoNames } from '../../../tools/dashboard/reading/progress.ts';
import { formatMembers } from '../../../models/ensemble/chosen-members.ts';
import { catalogue } from '../../../models/catalogue.ts';
import type { NextStep } from '../../../models/core/model.ts';
import { traits } from '../../../models/traits/by-model.ts';
import { metricName, formatStepCount } from '../../../models/metrics/progress.ts';
import { wrapText, type OutputStyle, formatPairs, metricRows } from './text-layout.ts';
import { formatMessage } from '../../../base/message.ts';
import { formatConvergenceRemedy } from '../../../models/core/options/convergence.ts';
import { listScoreWarnings } from './score-warnings.ts';
import { formatSearch } from './search.ts';
import {
  describeCost,
  formatCount,
  formatRowCount,
  formatShare,
} from '../../../models/metrics/format.ts';
import { formatRanking, withoutRanking } from './ranking.ts';
import { formatReport, formatTargets } from './report.ts';
import { formatClusters } from './clusters.ts';
import { formatFactors } from './factors.ts';
import { formatTimeShares } from './scaling.ts';
import { formatTopics } from './topics.ts';
import type { HoldoutEvaluation } from '../../../jobs/evaluate/holdout-types.ts';
import { formatSettings } from './settings.ts';

/** `37 rounds`, in the unit of the model that was trained. */
const formatSteps = ({ model, bestModel, nIter }: TrainDone) =>
  formatStepCount(bestModel?.model ?? model, nIter);

/** Separates the non-empty blocks by blank lines. */
const joinBlocks = (blocks: readonly string[]) => blocks.filter((block) => block !== '').join('\n');

/** Says which signal or deadline ended the training early, and after how many passes. */
function formatEarlyStop(done: TrainDone): string {
  const { stoppedEarly } = done;
  const by = stoppedEarly === 'deadline' ? 'by --deadline' : `by ${stoppedEarly}`;
  return `${by} after ${formatSteps(done)}`;
}

/** Says whether the training has converged; if not, also why, and what to do. */
function formatConvergence(done: TrainDone): string {
  const { converged, gap, gapScale, tol, stoppedEarly } = done;
  const of = gapScale === undefined ? '' : ` × ${formatNumber(gapScale)}`;
  const limit = tol === null ? '' : ` ${formatNumber(tol)}${of}`;
  if (converged === null) return 'not checked: this solver has no convergence test';
  if (converged) {
    if (gap === null) return 'yes';
    return `yes: gap ${formatNumber(gap)}${limit && ` <= tolerance${limit}`}`;
  }
  if (stoppedEarly !== undefined) {
    return gap === null ? 'no' : `no: gap ${formatNumber(gap)}${limit && ` > tolerance${limit}`}`;
  }
  const than = gap === null ? '' : `gap ${formatNumber(gap)}${limit && ` > tolerance${limit}`}; `;
  return `no, after ${formatSteps(done)}: ${than}${formatRemedy(done)}`;
}

const formatRemedy = (done: TrainDone) => formatMessage(formatConvergenceRemedy(done));

/** `0: 62.1 %, 1: 37.9 % of reads`; lags of 5 and more are combined. */
function formatStaleness(histogram: readonly number[]): string {
  const shown = 5;
  const total = histogram.reduce((sum, count) => sum + count, 0);
  const share = (count: number) => formatPercent(total === 0 ? 0 : count / total);
  const parts = histogram.slice(0, shown).map((count, lag) => `${lag}: ${share(count)}`);
  const rest = histogram.slice(shown).reduce((sum, count) => sum + count, 0);
  if (rest > 0) parts.push(`${shown} or more: ${share(rest)}`);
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
    ...column('encoding', input.opening?.encoding),
    ...(input.opening?.tidy === false ? ['--no-tidy'] : []),
    ...column('documents', corpus?.documents),
    ...column('text-column', corpus?.textColumn),
  ];
}

/** A table with details of the result and the run. */
function formatDetails(done: TrainDone): string {
  const { seconds, threads, consistency, staleness, clocks } = done;
  const times = `load ${formatSeconds(seconds.load)}, train ${formatSeconds(seconds.train)}`;
  const plural = threads === 1 ? 'thread' : 'threads';
  // A user's program need not have an objective.
  const objective = Number.isNaN(done.objective)
    ? 'none: the program reports no loss'
    : formatNumber(done.objective);
  const rows: (readonly [string, string])[] = [
    ...(traits[done.model]?.hasNoObjective ? [] : [['objective', objective] as const]),
    ...metricRows(done.metrics),
    ...(done.stoppedEarly === undefined ? [] : [['stopped early', formatEarlyStop(done)] as const]),
    ['converged', formatConvergence(done)],
    ['time', `${formatSeconds(seconds.total)} (${times})`],
    ['clocks', `${clocks} (${formatSteps(done)})`],
  ];
  if (done.stalenessHistogram.length > 0) {
    rows.push(['staleness', formatStaleness(done.stalenessHistogram)]);
  }
  rows.push(['memory', formatBytes(done.memoryBytesMax)]);
  if (done.bytesSent > 0) rows.push(['sent', `${formatBytes(done.bytesSent)} by host 0`]);
  rows.push(['model hash', done.modelHash.slice(0, 12)]);
  const policy = `${consistency}, staleness ${staleness}`;
  const where = `${done.hosts > 1 ? `${done.hosts} hosts × ` : ''}${threads} ${plural}`;
  return `${done.model} on ${where}, ${policy}, seed ${done.randomState}\n${formatPairs(rows)}`;
}

/** Describes the rows that a model was tested on. */
function describeTestRows(
  { source, files, folds = 1 }: HoldoutEvaluation,
  { test }: TrainJob,
  rows: number,
): string {
  if (source === 'files')
    return `Test set: ${formatRowCount(rows)} of ${(files ?? test).join(' and ')}`;
  if (folds > 1) return `${folds}-fold cross-validation on ${formatRowCount(rows)}`;
  return `Test set: ${formatCount(rows)} held-out ${rows === 1 ? 'row' : 'rows'}`;
}

/** Range of the scores over the folds of a cross-validation. */
function formatFoldRange({ folds = 1, metric = '', scores = [] }: HoldoutEvaluation) {
  const finite = scores.filter(Number.isFinite);
  if (folds < 2 || finite.length < 2) return undefined;
  const range = [minBy(finite), maxBy(finite)].map((score) =>
    metric === 'accuracy' ? formatShare(score) : String(Number(score.toPrecision(2))),
  );
  return range[0] === range[1]
    ? undefined
    : `Per-fold ${metric === 'r2' ? 'R²' : metricName(metric)}: ${range.join(' to ')}`;
}

/** The line with the misclassification cost. With --cost, this matters more than accuracy. */
const formatCost = ({ report }: HoldoutEvaluation, { wish }: TrainJob) =>
  wish?.costs && report?.kind === 'classes' ? describeCost(report, wish.costs) : undefined;

/** True for a user's program. It gets no suggested next commands, and its objective is always shown. */
const isCustom = ({ model }: TrainJob) => isProgramPath(model);

/** An update has the times of its model without naming them. */
const hasTrends = ({ settings }: TrainDone, { apart }: TrainJob) =>
  apart?.time !== undefined || (settings?.options['halfLife']?.source ?? 'user') !== 'user';

/** Metrics of the training data, if there was no test. */
function formatTrainMetrics(done: TrainDone, job: TrainJob): string {
  const { metrics, objective, test, topics, clusters, factors } = done;
  const isResult = (name: string) => !stepInfoNames.has(name) && !isConvergenceMetric(name);
  const shown = Object.entries(withoutRanking(metrics)).filter(([name]) => isResult(name));
  const rows = shown.map(
    ([name, value]) => [metricName(name, done.model), formatMetric(name, value)] as const,
  );
  const others = [test, topics, clusters, factors];
  const isOnlyResult = rows.length === 0 && others.every((other) => other === undefined);
  const hasObjective = !Number.isNaN(objective) && !traits[done.model]?.hasNoObjective;
  const showsObjective = hasObjective && (isCustom(job) || isOnlyResult);
  const all = showsObjective ? [['objective', formatNumber(objective)] as const, ...rows] : rows;
  const ranking = formatRanking(metrics, hasTrends(done, job));
  return joinBlocks([all.length === 0 ? '' : formatPairs(all), ranking]);
}

/** Metrics on held-out rows for models without labels. */
function formatHoldoutMetrics(done: TrainDone, job: TrainJob): string {
  const { test } = done;
  if (test === undefined) return '';
  const where = test.source === 'files' ? 'Test set' : 'Held-out test set';
  const rows = Object.entries(withoutRanking(test.metrics)).map(
    ([name, value]) => [metricName(name, done.model), formatMetric(name, value)] as const,
  );
  const errors = rows.length === 0 ? '' : `${where}:\n${formatPairs(rows)}`;
  return joinBlocks([errors, formatRanking(test.metrics, hasTrends(done, job))]);
}

function formatEnding(done: TrainDone, quiet: boolean): string {
  const { out, seconds, stoppedEarly, converged } = done;
  const saved = out === null ? 'Not saved: add --out DIR to save the model.' : `Saved to ${out}.`;
  const end = [
    stoppedEarly !== undefined && `Stopped ${formatEarlyStop(done)}.`,
    stoppedEarly === undefined &&
      converged === false &&
      `Did not converge in ${formatSteps(done)}: ${formatRemedy(done)}.`,
    !quiet && `Trained in ${formatSeconds(seconds.total)}. ${saved}`,
  ];
  const lines = end.filter((line) => line !== false);
  return lines.length === 0 ? '' : `${lines.join('\n')}\n`;
}

const predictStep: NextStep = ['predict', 'FILE', 'predict new rows'];

/** True for black-box models, which `explain` can only probe by predicting rows. */
const needsRows = (model: string, { options }: TrainJob) =>
  traits[model]?.isBlackBox === true || model === 'ensemble' || options['kernel'] === 'rbf';

function createExplainStep(model: string, { training }: TrainDone, job: TrainJob): NextStep {
  const target = training?.targets?.[0];
  const labelFlag =
    target === undefined ? '' : `--label ${quoteForShell(target.name || String(target.index))}`;
  if (!needsRows(model, job)) return ['explain', labelFlag, 'feature importance'];
  return ['explain', labelFlag === '' ? 'FILE' : `${labelFlag} FILE`, 'permutation importance'];
}

function formatNextSteps(done: TrainDone, job: TrainJob, program = 'perpetuum'): string {
  const { out, bestModel } = done;
  if (out === null || isCustom(job)) return '';
  const inputFlags = inputArguments(job.input).map(quoteForShell);
  const isAutoencoder = job.options['task'] === 'autoencoder';
  const model = bestModel?.model ?? done.model;
  const defaults = isAutoencoder
    ? [predictStep]
    : [createExplainStep(model, done, job), predictStep];
  const { nextSteps = defaults } = catalogue.find(({ name }) => name === model) ?? {};
  const lines = nextSteps.map(([command, rest, why]) => {
    const flags = rest.endsWith('FILE') ? inputFlags : [];
    const words = [program, command, quoteForShell(out), rest, ...flags];
    return { typed: words.filter((word) => word !== '').join(' '), why };
  });
  // Cap the padding, so that one long command does not push the other descriptions off the screen.
  const width = Math.min(
    50,
    maxBy(lines, ({ typed }) => typed.length),
  );
  const text = lines.map(({ typed, why }) => `${typed.padEnd(width)}   ${why}`);
  return `Next:  ${text.join('\n       ')}\n`;
}

type Predicted = NonNullable<DataSummary['label']>;

/** Names the targets, the number of features, and the positive class. */
function formatTargetSummary({ training }: TrainDone): string {
  if (training === undefined) return '';
  const { label, targets = label ? [label] : [], columns } = training;
  if (targets.length === 0) return '';
  const features = `${formatCount(columns)} ${columns === 1 ? 'feature' : 'features'}`;
  const heading = targets.length === 1 ? 'Target' : 'Targets';
  return `${heading}: ${targets.map(formatLabel).join(', ')}; ${features}.${formatPositiveClass(label)}\n`;
}

/** Names the positive class, and the option that selects the other class. */
function formatPositiveClass({ positiveClass, classes = [] }: Partial<Predicted> = {}): string {
  if (positiveClass === undefined) return '';
  const others = classes.filter((label) => label !== positiveClass);
  const other = quoteForShell(printable(others[0] ?? ''));
  const remedy = others.length === 1 ? ` (change with --positive ${other})` : '';
  return ` Positive class: ${printable(positiveClass)}${remedy}.`;
}

function formatLabel({ name, index, classes }: Predicted): string {
  const column = name === '' ? `column ${index}` : printable(name);
  if (classes === undefined) return `${column} (regression)`;
  const many = `${formatCount(classes.length)} classes`;
  return `${column} (${classes.length > 5 ? many : classes.map(printable).join(', ')})`;
}

/** The scores on the test set, or else on the training set. */
function formatEvaluation(done: TrainDone, job: TrainJob, { width, details }: OutputStyle): string {
  const { test } = done;
  if (test !== undefined) {
    const describeRows = (rows: number) => describeTestRows(test, job, rows);
    const style = { width, details, describeRows };
    if (test.targets) return formatTargets(test.targets, style);
    const extraLines = [formatCost(test, job), formatFoldRange(test)];
    if (test.report) return formatReport(test.report, { ...style, extraLines });
  }
  return joinBlocks([formatTrainMetrics(done, job), formatHoldoutMetrics(done, job)]);
}

function formatScoreWarnings(done: TrainDone): string {
  return listScoreWarnings(done)
    .map(({ text, remedy = '' }) => `${`Warning: ${text} ${remedy}`.trim()}\n`)
    .join('');
}

function formatBestModel({ bestModel }: TrainDone): string {
  if (bestModel === undefined) return '';
  const { model, members } = bestModel;
  return members ? `Ensemble: ${formatMembers(members)}.\n` : `Best model: ${model}.\n`;
}

const suggestEnsemble = ({ bestModel, stoppedEarly }: TrainDone) =>
  bestModel && bestModel.members === undefined && stoppedEarly === undefined
    ? 'Add --ensemble to combine several models, usually for a lower loss.\n'
    : '';

/** The run comes first and the scores last, where the eye is when the command returns. */
export function formatTraining(done: TrainDone, job: TrainJob, style: OutputStyle): string {
  const { width, details, quiet = false, program } = style;
  const { bestModel, clusters, factors } = done;
  // Without --details, the report has to fit on one screen.
  const topicsShown = done.test?.report === undefined ? 10 : 3;
  const ending = wrapText(formatEnding(done, quiet), width);
  const advice = wrapText(
    formatTimeShares(done) + suggestHoldout(done, job) + suggestEnsemble(done),
    width,
  );
  const model = [
    quiet ? '' : wrapText(formatTargetSummary(done), width),
    wrapText(formatBestModel(done), width),
  ].join('');
  return joinBlocks([
    quiet ? ending + model : ending + advice + formatNextSteps(done, job, program),
    details ? formatDetails(done) : '',
    details ? formatSettings(done) : '',
    bestModel === undefined || details ? formatPath(done.path) : '',
    formatSearch(done.search, details),
    formatTrials(done.optionSearch),
    formatTopics(done.topics, details ? Infinity : topicsShown),
    clusters === undefined
      ? ''
      : formatClusters(clusters, { width, all: false, columnsMax: details ? undefined : 10 }),
    factors === undefined ? '' : formatFactors(factors, { width, heading: 'component' }),
    wrapText(formatScoreWarnings(done), width),
    (quiet ? '' : model) + formatEvaluation(done, job, style),
  ]);
}

/** Suggests --test if the model has only been evaluated on its training rows. */
function suggestHoldout(done: TrainDone, { warmStart }: TrainJob): string {
  // A stopped run skips the held-out evaluation, whether or not the user asked for one.
  if (done.stoppedEarly !== undefined) return '';
  const { test, metrics, training, topics } = done;
  const isEvaluated = Object.keys(metrics).some((name) => /^(validation|outOfBag)/.test(name));
  const hasLabelledDocuments = topics !== undefined && 'trainAccuracy' in metrics;
  const isLabelled = hasLabelledDocuments || (training?.label ?? training?.targets) !== undefined;
  if (test !== undefined || isEvaluated || !isLabelled) return '';
  const hasEnoughRows = training === undefined || training.rows >= limits.holdoutRowsMin;
  const canHold = hasEnoughRows && warmStart === undefined;
  const advice = canHold ? '--test 20% to hold one out' : '--test FILE to evaluate on one';
  return `No test set: add ${advice}.\n`;
}

/** Every value that was tried for an option; a star marks the best. */
function formatTrials(tried: TrainDone['optionSearch']): string {
  if (tried === undefined) return '';
  const { option, metric, values, bestValue } = tried;
  const rows = values.map(({ value, score }) => {
    return [value === bestValue ? '*' : '', String(value), String(Number(score.toPrecision(4)))];
  });
  return formatTable([['', option, metric], ...rows]);
}

const pathRows = 20;

/** A table of the λ values on the regularization path, thinned out if it is long. A star marks the chosen λ. */
function formatPath(path: TrainDone['path']): string {
  if (path === undefined) return '';
  const { values, bestIndex } = path;
  const step = Math.max(1, Math.ceil(values.length / pathRows));
  const last = values.length - 1;
  const shown = [...values.keys()].filter((i) => i % step === 0 || i === bestIndex || i === last);
  const scored = values[0]?.error !== undefined;
  const rows = shown.map((i) => {
    const { lambda, objective, gap, nonzeros, error = 0, standardError = 0 } = values[i]!;
    return [
      i === bestIndex ? '*' : '',
      formatNumber(lambda),
      formatNumber(objective),
      formatNumber(gap),
      String(nonzeros),
      ...(scored ? [formatNumber(error), formatNumber(standardError)] : []),
    ];
  });
  const head = ['', 'lambda', 'objective', 'gap', 'nonzeros'];
  const scores = scored ? ['MSE', 'standard error'] : [];
  const all = step > 1 ? `, ${shown.length} shown` : '';
  return `Regularization path: ${values.length} values${all}; * marks the selected one\n${formatTable([[...head, ...scores], ...rows])}`;
}
