// Says whether V8 has merged the vectors of a user's kernel into 256-bit instructions.
import {
  canRevectorize,
  readWideTilesSetting,
  wideTilesVariable,
} from '../../../base/revectorizer.ts';
import type { KernelReport } from './kernel-report.ts';

/** The lines with an instruction on a 256-bit register, as `source:line`. */
export const listWidenedLines = ({ machineCode }: KernelReport): readonly string[] =>
  [...(machineCode ?? [])]
    .filter(([, { instructions }]) => instructions.some((text) => /\bymm\d/.test(text)))
    .map(([place]) => place);

/** Empty where no kernel can be widened. */
export function formatWidening(report: KernelReport): string {
  if (!canRevectorize() || report.machineCode === undefined) return '';
  if (readWideTilesSetting() !== 'on')
    return `Not widened to 256 bits: custom kernels opt in with ${wideTilesVariable}=on.\n`;
  const lines = listWidenedLines(report).map((place) => Number(place.split(':').at(-1)));
  if (lines.length === 0)
    return 'Not widened to 256 bits: V8 merges only pairs of vectors that are stored side by side.\n';
  return `Widened to 256 bits in line${lines.length > 1 ? 's' : ''} ${lines.sort((a, b) => a - b).join(', ')}.\n`;
}
