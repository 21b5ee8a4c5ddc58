// Recognizes the error of a resource that was refused, for code that can wait for it or do without.
import { SystemError } from './errors.ts';

export const isLimitError = (thrown: unknown): boolean =>
  thrown instanceof SystemError && thrown.code === 'ERR_LIMIT';
