// Finds the text, name, date and label columns of a table: from options, the training data, or their usual names.
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import type { CsvShape, Probe } from '../probe/shapes.ts';
import { textColumnNames } from '../probe/documents.ts';
import { findColumn, listNamedColumns } from '../table/find-columns.ts';
import type { CorpusOptions } from './options.ts';

/** Column indices, −1 if absent. Without a text column, each remaining column holds the counts of one word. */
type DocumentColumns = Readonly<Record<`${'text' | 'name' | 'date' | 'label'}Field`, number>>;

/** Finds in this file the column that was the label in training; −1 if it is absent, or if `label` names a column. */
function findTrainedLabel({ names, fields }: CsvShape, { label, like }: CorpusOptions): number {
  const trainedLabel = label === undefined ? like?.labelColumn : undefined;
  if (trainedLabel === undefined) return -1;
  const isSame = trainedLabel.name === '' && names.length === 0 && fields === trainedLabel.columns;
  return isSame ? trainedLabel.at : names.indexOf(trainedLabel.name);
}

/** True if the columns of a table are words, and no text column was named. */
export const hasCounts = ({ shape }: Probe, { textColumn }: CorpusOptions): boolean =>
  textColumn === undefined && shape?.kind === 'csv' && shape.counts !== undefined;

/** @throws ERR_CONFIG for a column that the table does not have, and for a table without texts */
export function findDocumentColumns(probe: Probe, options: CorpusOptions): DocumentColumns {
  const shape = probe.shape as CsvShape;
  const names = shape.names.map((name) => name.toLowerCase());
  const find = (
    requested: string | undefined,
    option: string,
    defaultNames: readonly string[] = [],
  ) =>
    requested === undefined
      ? names.findIndex((name) => defaultNames.includes(name))
      : findColumn(listNamedColumns(shape), requested, option);
  const trainedLabel = findTrainedLabel(shape, options);
  const findLabel = (defaultNames: readonly string[]) =>
    trainedLabel < 0 ? find(options.label, 'label', defaultNames) : trainedLabel;
  if (hasCounts(probe, options)) {
    const [name, label] = [find(options.nameColumn, 'name-column'), findLabel([])];
    const detected = shape.counts!;
    // If an option picks the detected name column as the label, or the reverse, the two columns swap roles.
    const swapIfTaken = (field: number, alternative: number, taken: number) =>
      field >= 0 && field === taken ? alternative : field;
    return {
      textField: -1,
      nameField: name < 0 ? swapIfTaken(detected.name, detected.label, label) : name,
      dateField: -1,
      labelField: label < 0 ? swapIfTaken(detected.label, detected.name, name) : label,
    };
  }
  const named = find(options.textColumn, 'text-column', ['text']);
  const byName = named < 0 ? find(undefined, '', textColumnNames) : named;
  const text = byName < 0 ? (shape.longest ?? -1) : byName;
  if (text < 0 || shape.delimiter === 32) {
    const rule = msg`a CSV corpus needs a column named \`text\`, or --text-column`;
    throw new SystemError(
      'ERR_CONFIG',
      msg`${probe.path}: ${rule}; found ${shape.names.join(', ')}`,
    );
  }
  const name = find(options.nameColumn, 'name-column', ['name', 'title']);
  const date = find(options.dateColumn, 'date-column', ['date', 'year']);
  return {
    textField: text,
    nameField: name === text ? -1 : name,
    dateField: date,
    labelField: findLabel(['label']),
  };
}
