// Messages of the calls that a cross-validation makes on a part of the caller's rows. They name the caller's rows, and do
// not tell of what splitting causes.
import { AsyncLocalStorage } from 'node:async_hooks';
import { applyWording, editMessage, SystemError } from '../../../base/errors.ts';
import { editText } from '../../../base/message.ts';
import { libraryWording } from '../options/option-names.ts';
import type { Warning, WarningCode } from './warning-types.ts';

/** The training rows or the test rows of a fold. */
export type FoldSide = {
  /** The place of one of them among the rows that were split. */
  locate(row: number): number | undefined;
  /** At most one fold of a call warns about the data. The others would repeat it with other counts. */
  readonly warnsOfData: boolean;
};

/** The innermost comes first: a fold's estimator may have folds of its own. */
const currentSides = new AsyncLocalStorage<readonly FoldSide[]>();

const dataCodes: readonly WarningCode[] = [
  'DATA',
  'SKIPPED_ROWS',
  'SUSPECTED_LEAK',
  'WORSE_THAN_CONSTANT',
];

const leadingRow = /^(rows|X|y)\[(\d+)\]/;

const renumberRow = (text: string, side: FoldSide): string =>
  text.replace(
    leadingRow,
    (_, list: string, row: string) => `${list}[${side.locate(Number(row)) ?? row}]`,
  );

/** Runs `body`, whose calls get the rows of `side`. */
export async function runOnFoldSide<T>(side: FoldSide, body: () => Promise<T>): Promise<T> {
  try {
    return await currentSides.run([side, ...(currentSides.getStore() ?? [])], body);
  } catch (thrown) {
    if (!(thrown instanceof SystemError && leadingRow.test(thrown.message))) throw thrown;
    editMessage(thrown, (message) => editText(message, (text) => renumberRow(text, side)));
    throw applyWording(thrown, libraryWording);
  }
}

/** A warning as the outermost caller gets it. Undefined if it is not worth telling. */
export function adaptToFolds(warning: Warning): Warning | undefined {
  const sides = currentSides.getStore();
  if (sides === undefined) return warning;
  // A rare category is expected to be absent from the training rows of some fold.
  if (warning.code === 'UNKNOWN_CATEGORY') return undefined;
  if (!dataCodes.includes(warning.code)) return warning;
  if (!sides.every(({ warnsOfData }) => warnsOfData)) return undefined;
  return { ...warning, message: `in the last fold: ${sides.reduce(renumberRow, warning.message)}` };
}
