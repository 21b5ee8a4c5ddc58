// Messages about labels that a model cannot use, or that are probably of another kind.
import { SystemError } from '../../../base/errors.ts';
import { msg, type Message } from '../../../base/message.ts';
import type { Labelling, Samples } from '../../../engine/dataset/dataset.ts';
import { inferLabelKind } from './label-shape.ts';
import { countLabelValues } from './label-values.ts';
import type { Session } from '../model.ts';
import { describeSimilarLabels } from '../../../data/load/classes.ts';

type Labelled = Pick<Samples, 'classes' | 'rows'>;

const fraction = /^[+-]?\d*[.,]0*[1-9]\d*$/;

/** True for over 20 distinct numeric labels, if any has a fraction or there are fewer than 10 rows per label. */
export function hasNumericClasses({ classes, rows }: Labelled): boolean {
  if (classes.length <= 20) return false;
  const areMany = classes.length > rows / 10 || classes.some((name) => fraction.test(name));
  return areMany && classes.every((name) => name !== '' && Number.isFinite(Number(name)));
}

/** The end of the error message for fewer than two classes. */
function describeTooFewClasses([only]: readonly string[]): string {
  if (only === undefined) return 'none';
  return `only "${only}"\nif empty cells are the other class, fill them in: unlabeled rows are dropped`;
}

/** @throws ERR_DATA for fewer than two classes */
export function requireClasses(model: string, { classes }: Labelled): void {
  if (classes.length >= 2) return;
  throw new SystemError(
    'ERR_DATA',
    `${model} needs at least 2 classes, the labels have ${describeTooFewClasses(classes)}`,
  );
}

/** The hint that classifiers give when the labels look numeric. */
const regressionHint = 'for regression, use lasso or elastic-net';

/** Name of the predicted column in messages. */
function labelName({ label }: Pick<Samples, 'label'>): string {
  if (label === undefined || label.at < 0) return 'the label';
  return label.name === '' ? `column ${label.at}` : `"${label.name}"`;
}

/** Warns if a classifier learns labels that are probably numbers. */
export async function warnIfNumericLabels(
  { host: { arena }, world, warn }: Pick<Session, 'host' | 'world' | 'warn'>,
  model: string,
  data: Samples,
): Promise<void> {
  // On several hosts the row counts per label are partial, so only `hasNumericClasses` is used.
  const values = world.size > 1 ? undefined : await countLabelValues(data, { arena });
  const isNumber =
    values !== undefined && inferLabelKind(values, data.label?.name).kind === 'number';
  if (!isNumber && !hasNumericClasses(data)) return;
  const what = `${labelName(data)}: the labels are ${data.classes.length} numbers`;
  warn(`${what}, and ${model} treats each as a separate class; ${regressionHint}`);
}

/** For a binary model, which gets more classes only if a saved model has fixed its kind. @throws ERR_DATA */
export function requireTwoClasses(model: string, data: Samples): void {
  const { classes } = data;
  requireClasses(model, data);
  if (classes.length === 2) return;
  const rule = `the saved model is for two classes, but the labels have ${classes.length}`;
  const remedy = describeSimilarLabels(classes) ?? msg`train from scratch, without --settings`;
  throw new SystemError('ERR_DATA', msg`${rule}\n${remedy}`);
}

export function labellingForTask(task: string): Labelling | 'either' {
  if (task === 'auto') return 'either';
  return task === 'classification' ? 'class' : 'number';
}

/** `remedy`: the option or model that predicts numbers. @throws ERR_CONFIG if numbers were read as classes */
export function rejectNumericLabels(data: Labelled, remedy: Message): void {
  if (!hasNumericClasses(data)) return;
  const what = `the labels are ${data.classes.length} distinct numbers, each treated as a class`;
  throw new SystemError('ERR_CONFIG', msg`${what}: for regression, use ${remedy}`);
}

/** The requested task, or the task that fits the labels. @throws ERR_CONFIG if numbers were read as classes */
export function resolveTask<T extends string>(data: Samples, requested: T | 'auto') {
  const task =
    requested !== 'auto' ? requested : data.labels === 'number' ? 'regression' : 'classification';
  // If `why` is set, the data reader has already chosen between classes and numbers. Its choice stands, because
  // numeric labels can be classes, such as 1 to 26 in a small table.
  const isKnown = requested !== 'auto' || data.label?.why !== undefined;
  if (task === 'classification' && !isKnown) rejectNumericLabels(data, msg`--task regression`);
  return task;
}
