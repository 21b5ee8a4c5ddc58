// Formats the lines of `--json`.
import { printable } from '../../base/printable.ts';

/** `printable` is needed because JSON.stringify does not escape DEL, C1 and direction marks. */
export const formatJsonLine = (line: object): string => `${printable(JSON.stringify(line))}\n`;
