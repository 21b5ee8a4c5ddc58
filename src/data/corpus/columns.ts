// Finds the text, name, date and label columns of a table: from options, the training data, or their usual names.
import { SystemError } from '../../base/errors.ts';
import { foldName } from '../../base/column-names.ts';
import type { TrainedColumn } from '../../engine/dataset/dataset.ts';
import { msg } from '../../base/message.ts';
import type { CsvShape, Probe } from '../probe/shapes.ts';
import { textColumnNames } from '../probe/documents.ts';
import { findColumn, listNamedColumns } from '../table/find-columns.ts';
import type { CorpusOptions } from './options.ts';

/** Column indices, −1 if absent. Without a text column, each remaining column holds the counts of one word. */
type DocumentColumns = Readonly<Record<`${'text' | 'name' | 'date' | 'label'}Field`, number>>;

/** Finds in this file a column of the training data; −1 if it is absent. */
function findTrainedColumn({ names, fields }: CsvShape, column: TrainedColumn | undefined): number {
  if (column === undefined) return -1;
  if (column.name !== '')
    return names.findIndex((name) => foldName(name) === foldName(column.name));
  return names.length === 0 && fields === column.columns ? column.at : -1;
}

/** The column of the training data, else one with a usual name, else the one with the most words; −1 if there is none. */
function detectTextColumn(shape: CsvShape, { like }: CorpusOptions): number {
  const names = shape.names.map((name) => name.toLowerCase());
  const { fields = [], hasSentences = false } = shape.prose ?? {};
  const candidates = [
    findTrainedColumn(shape, like?.textRules?.column),
    names.indexOf('text'),
    // A column named review may have the stars.
    names.findIndex(
      (name, at) => textColumnNames.includes(name) && (!hasSentences || fields.includes(at)),
    ),
    ...fields,
  ];
  return candidates.find((at) => at >= 0) ?? -1;
}

/** True if the columns of a table are words, and no text column was named. */
export const hasCounts = ({ shape }: Probe, { textColumn, like }: CorpusOptions): boolean =>
  textColumn === undefined &&
  shape?.kind === 'csv' &&
  shape.counts !== undefined &&
  findTrainedColumn(shape, like?.textRules?.column) < 0;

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
  const trainedLabel =
    options.label === undefined ? findTrainedColumn(shape, options.like?.labelColumn) : -1;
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
  const named = find(options.textColumn, 'text-column');
  const text = named < 0 ? detectTextColumn(shape, options) : named;
  if (text < 0 || shape.delimiter === 32) {
    const rule = msg`no column has texts; name one with --text-column`;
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
