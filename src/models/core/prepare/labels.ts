// Messages about labels that a model cannot use, or that are probably of another kind.
import { SystemError } from '../../../base/errors.ts';
import { joinMessages, msg, type Message } from '../../../base/message.ts';
import type { Labelling, Samples } from '../../../engine/dataset/dataset.ts';
import type { FeatureColumn } from '../../../engine/dataset/schema.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { inferLabelKind } from './label-shape.ts';
import { countLabelValues } from './label-values.ts';
import type { Session } from '../model.ts';
import { describeSimilarLabels } from '../../../data/load/classes.ts';
import { formatColumnArgument } from '../../../base/column-names.ts';

type Labelled = Pick<Samples, 'classes' | 'rows'>;

const fraction = /^[+-]?\d*[.,]\d*[1-9]\d*$/;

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

/** Maximum number of columns named in a message. */
const namedMax = 3;

function hasTwoNumbers({ u8, f32 }: Arena, data: Samples, column: number): boolean {
  const { storage, stride, blocks } = data;
  if (storage === 'csr') return false;
  const [values, bytes] = storage === 'u8' ? [u8, 1] : [f32, 4];
  const seen = new Set<number>();
  for (const { x, rows } of blocks) {
    for (let row = 0; row < rows; row++) {
      seen.add(values[x / bytes + row * stride + column] ?? NaN);
      if (seen.size > 2) return false;
    }
  }
  return seen.size === 2;
}

/** Names of the first few columns with exactly two values, written as arguments for --label. */
function findBinaryColumns(arena: Arena, data: Samples): readonly string[] {
  const isBinary = (feature: FeatureColumn): boolean => {
    if (feature.part !== undefined) return false;
    if (feature.kind === 'truth') return true;
    if ('categories' in feature) return feature.categories.length === 2;
    return feature.kind === 'number' && hasTwoNumbers(arena, data, feature.to);
  };
  const binary = (data.schema?.features ?? []).filter(isBinary).slice(0, namedMax);
  return binary.map(formatColumnArgument);
}

/** @throws ERR_DATA with the likely remedy, if the data does not have exactly two classes */
export function requireTwoClasses(
  model: string,
  { host: { arena } }: Pick<Session, 'host'>,
  data: Samples,
): void {
  const { classes, label } = data;
  if (classes.length === 2) return;
  const refuse = (text: Message) => {
    throw new SystemError('ERR_DATA', msg`${model} needs 2 classes, ${text}`);
  };
  if (classes.length < 2) refuse(`the labels have ${describeTooFewClasses(classes)}`);
  const similar = describeSimilarLabels(classes);
  if (similar !== undefined) refuse(msg`the labels have ${classes.length}: ${similar}`);
  const other = hasNumericClasses(data) ? regressionHint : 'use mlr';
  if (label?.isGuessed !== true) refuse(`the labels have ${classes.length}: ${other}`);
  const others = findBinaryColumns(arena, data).map((name) => msg`--label ${name}`);
  const remedy =
    others.length === 0
      ? msg`choose another target with --label`
      : msg`columns with two values: ${joinMessages(others, ', ')}`;
  const reason = label?.notLast === true ? msg`no --label was given` : 'it is the last column';
  const lines = [
    `${model} is a binary classifier, but ${labelName(data)} has ${classes.length} distinct values`,
    msg`it was chosen because ${reason}; ${remedy}`,
    `to predict ${labelName(data)}: ${other}`,
  ];
  throw new SystemError('ERR_DATA', joinMessages(lines, '\n'));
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
