// Prints what the command line would print as a warning.
import { omitCells, type Message } from '../../../base/message.ts';
import { formatForLibrary } from './option-names.ts';
import { warnOnce } from './resolve-options.ts';

/** Emits a process warning. It quotes no cell that the model lacks, since services send it to their logs. */
export const emitWarning = (text: Message, code = 'DATA'): void =>
  warnOnce(formatForLibrary(omitCells(text)), code);
