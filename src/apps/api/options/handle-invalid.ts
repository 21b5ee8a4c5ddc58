// The option `handleInvalid` of predictions: a row that the model cannot read fails the call, or gets null.
import { configError, editMessage, SystemError } from '../../../base/errors.ts';
import {
  formatInvalidRows,
  reportInvalidRows,
  type InvalidRows,
} from '../../../base/invalid-rows.ts';
import { editText, msg } from '../../../base/message.ts';
import { oneOf } from '../../../base/option-types.ts';
import { emitWarning } from './emit-warning.ts';

export type HandleInvalid = 'error' | 'null';

/** For the calls that pass the option on. It is undefined if the user's call lacks it. */
export type InvalidRowOptions = { readonly handleInvalid?: HandleInvalid | undefined };

export const handleInvalidKeys = { handleInvalid: oneOf('error', 'null') };

const remedy = "with { handleInvalid: 'null' }, such a row gets null and the others are predicted";

/** True for an error that a row's cells can cause. */
const isRowError = (error: unknown): boolean =>
  error instanceof SystemError && (error.code === 'ERR_CONFIG' || error.code === 'ERR_DATA');

/** For the error of one row. `handleInvalid` is undefined if the call lacks the option. @throws the error, unless the row gets null */
export function checkSkippable(error: unknown, handleInvalid: HandleInvalid | undefined): void {
  if (!isRowError(error) || handleInvalid === undefined) throw error;
  if (handleInvalid === 'error') throw editMessage(error, (message) => msg`${message}\n${remedy}`);
}

/** Warns of the invalid rows among `total`. @throws ERR_DATA for the first, unless they get null */
export function reportInvalid(invalid: InvalidRows, total: number, handleInvalid: HandleInvalid) {
  checkSkippable(new SystemError('ERR_DATA', invalid.errors[0]!.message), handleInvalid);
  emitWarning(formatInvalidRows(reportInvalidRows(invalid, total), total));
}

/** For a call that lacks the option, but predicts through one that has it. @throws the error, without the advice to use it */
export function throwWithoutRemedy(error: unknown): never {
  throw editMessage(error, (message) =>
    editText(message, (text) => text.replace(`\n${remedy}`, '')),
  );
}

/** Runs a method whose result has no item for each row. @throws ERR_CONFIG if the options ask for nulls */
export async function withoutNulls<T>(
  method: string,
  options: { readonly handleInvalid?: unknown } | undefined,
  predict: () => Promise<T>,
): Promise<T> {
  if (options?.handleInvalid === 'null')
    throw configError(`handleInvalid of ${method} must be 'error'`, "'null'");
  return predict().catch(throwWithoutRemedy);
}
