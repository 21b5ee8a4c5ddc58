// Adds to the errors of a user's program what its author needs: the line, and the options that may have caused them.
import { editMessage, getMessage, SystemError, toFault } from '../../base/errors.ts';
import { formatMessage, joinMessages, msg } from '../../base/message.ts';
import { formatErrorLocation } from '../../engine/program/error-location.ts';
import type { ModelOptions } from '../../models/core/options/options.ts';
import type { ProgramOrigin } from './custom-runs.ts';

/** Workers locate their errors themselves. This is for what the supervisor calls, such as `tables` and `stop`. */
export async function withErrorLocation<T>(
  { source }: ProgramOrigin,
  run: () => Promise<T>,
): Promise<T> {
  try {
    return await run();
  } catch (error) {
    const { cause } = Object(error) as { readonly cause?: unknown };
    const stack = [cause, error].map((thrown) => toFault(thrown).stack ?? '').join('\n');
    // Without a frame of the module, the program's folder may hold only the caller's own script.
    const isInProgram = source.url !== '' && stack.includes(source.url);
    const location = isInProgram ? formatErrorLocation(stack, source.url) : '';
    if (location === '' || formatMessage(getMessage(error)).includes(location)) throw error;
    if (error instanceof SystemError) throw editMessage(error, (text) => msg`${text}${location}`);
    throw new SystemError('ERR_PROGRAM', msg`${getMessage(error)}${location}`, { cause: error });
  }
}

/** Runs a program. If it diverges, the error names the numeric options as possible causes. */
export async function withDivergenceHint<T>(
  options: ModelOptions,
  run: () => Promise<T>,
): Promise<T> {
  try {
    return await run();
  } catch (error) {
    const numbers = Object.entries(options).flatMap(([name, value]) =>
      typeof value === 'number' ? [[name, value] as const] : [],
    );
    const settings = joinMessages(
      numbers.map(([name, value]) => msg`--set ${name}=${String(value)}`),
      ' ',
    );
    const diverged = error instanceof SystemError && error.code === 'ERR_NOT_FINITE';
    if (!diverged || settings === '') throw error;
    const message = msg`${getMessage(error)}\nthe cause may be ${settings}`;
    throw new SystemError(error.code, message, { cause: error });
  }
}
