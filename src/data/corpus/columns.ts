// Finds the text, name, date and label columns of a table: from options, the training data, or their usual names.
import { SystemError } from '../../base/errors.ts';
import type { CsvShape, Probe } from '../probe/shapes.ts';
import { textNames } from '../probe/documents.ts';
import { findColumn, namedColumns } from '../table/find-columns.ts';
import type { CorpusOptions } from './options.ts';

/** Column indices, −1 if absent. Without a text column, each remaining column holds the counts of one word. */
type DocumentColumns = Readonly<Record<`${'text' | 'name' | 'date' | 'label'}Field`, number>>;

/** Finds in this file the column that was the label in training; −1 if it is absent, or if `label` names a column. */
function learntLabel({ names, fields }: CsvShape, { label, like }: CorpusOptions): number {
  const learnt = label === undefined ? like?.labelColumn : undefined;
  if (learnt === undefined) return -1;
  const isSame = learnt.name === '' && names.length === 0 && fields === learnt.columns;
  return isSame ? learnt.at : names.indexOf(learnt.name);
}

/** True if the columns of a table are words, and no text column was named. */
export const hasCounts = ({ shape }: Probe, { textColumn }: CorpusOptions): boolean =>
  textColumn === undefined && shape?.kind === 'csv' && shape.counts !== undefined;

/** @throws ERR_CONFIG for a column that the table does not have, and for a table without texts */
export function documentColumns(probe: Probe, options: CorpusOptions): DocumentColumns {
  const shape = probe.shape as CsvShape;
  const names = shape.names.map((name) => name.toLowerCase());
  const find = (asked: string | undefined, option: string, usual: readonly string[] = []) =>
    asked === undefined
      ? names.findIndex((name) => usual.includes(name))
      : findColumn(namedColumns(shape), asked, option);
  const learnt = learntLabel(shape, options);
  const labelBy = (usual: readonly string[]) =>
    learnt < 0 ? find(options.label, 'label', usual) : learnt;
  if (hasCounts(probe, options)) {
    const [name, label] = [find(options.nameColumn, 'name-column'), labelBy([])];
    const found = shape.counts!;
    // If an option picks the detected name column as the label, or the reverse, the two columns swap roles.
    const other = (own: number, beside: number, taken: number) =>
      own >= 0 && own === taken ? beside : own;
    return {
      textField: -1,
      nameField: name < 0 ? other(found.name, found.label, label) : name,
      dateField: -1,
      labelField: label < 0 ? other(found.label, found.name, name) : label,
    };
  }
  const named = find(options.textColumn, 'text-column', ['text']);
  const usual = named < 0 ? find(undefined, '', textNames) : named;
  const text = usual < 0 ? (shape.longest ?? -1) : usual;
  if (text < 0 || shape.delimiter === 32) {
    const rule = 'a csv of texts has a column `text`, or --text-column names it';
    throw new SystemError('ERR_CONFIG', `${probe.path}: ${rule}; found ${shape.names.join(', ')}`);
  }
  const name = find(options.nameColumn, 'name-column', ['name', 'title']);
  const date = find(options.dateColumn, 'date-column', ['date', 'year']);
  return {
    textField: text,
    nameField: name === text ? -1 : name,
    dateField: date,
    labelField: labelBy(['label']),
  };
}
