// A one-line note on the label column: whether it holds classes or numbers, and which options change that.
import type { LabelChoice } from '../../engine/dataset/dataset.ts';
import { joinMessages, msg, type Message } from '../../base/message.ts';

const SHOWN = 4;
const SHOWN_CHARACTERS = 20;

const truncate = (text: string) =>
  [...text].length > SHOWN_CHARACTERS
    ? `${[...text].slice(0, SHOWN_CHARACTERS - 1).join('')}…`
    : text;

function formatClasses(classes: readonly string[]): string {
  const examples =
    classes.slice(0, SHOWN).map(truncate).join(', ') + (classes.length > SHOWN ? ', …' : '');
  return `as ${classes.length} ${classes.length === 1 ? 'class' : 'classes'} (${examples})`;
}

const formatColumn = ({ name, at }: LabelChoice) =>
  at < 0 ? 'the labels' : name === '' ? `column ${at}` : `"${name}"`;

/** Warns if every row has a different class, as with names or customer numbers. */
export function uniqueLabelsWarning(
  path: string,
  label: LabelChoice,
  { classes, rows }: { readonly classes: readonly string[]; readonly rows: number },
): readonly Message[] {
  if (label.labels !== 'class' || rows < 3 || classes.length < rows) return [];
  const column = formatColumn(label);
  return [
    msg`${path}: ${column} is unique in every row, so each class has one row; choose the target with --label`,
  ];
}

/** `customers.csv: predicts "churned", the last column, as 2 classes (no, yes); override with --label` */
export function formatLabelNote(
  path: string,
  choice: LabelChoice,
  classes: readonly string[],
): Message {
  const { isGuessed, notLast, labels, unit, why } = choice;
  const position = isGuessed && notLast !== true ? ', the last column,' : '';
  const numbers = unit === undefined ? 'for regression' : `for regression, in ${unit}`;
  const kind = labels === 'class' ? formatClasses(classes) : numbers;
  // The reason quotes times in seconds, so it is left out if the label has another unit.
  const reason = why === undefined || unit !== undefined ? '' : `, because ${why}`;
  const task = labels === 'class' ? 'regression' : 'classification';
  const remedies = [
    ...(isGuessed ? [msg`override with --label`] : []),
    ...(why === undefined ? [] : [msg`switch with --task ${task}`]),
  ];
  const remedy = remedies.length === 0 ? '' : msg`; ${joinMessages(remedies, ', ')}`;
  return msg`${path}: predicts ${formatColumn(choice)}${position} ${kind}${reason}${remedy}`;
}
