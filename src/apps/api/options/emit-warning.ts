// Prints what the command line would print as a warning.
import { findCode, omitCells, type Message } from '../../../base/message.ts';
import { formatForLibrary } from './option-names.ts';
import { warn } from '../calls/warnings.ts';
import type { WarningCode } from '../calls/warning-types.ts';

/** Warns. It quotes no cell that the model lacks, since services send it to their logs. */
export const emitWarning = (text: Message, code: WarningCode = findCode(text) ?? 'DATA'): void =>
  warn(formatForLibrary(omitCells(text)), code);
