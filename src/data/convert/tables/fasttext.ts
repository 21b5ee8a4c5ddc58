// Converts fastText's format, texts with labels, to a table:
//
//     __label__baking __label__quick how much sugar      ──>      text,label
//                                                                 how much sugar,"baking,quick"
import { withOutput } from '../output.ts';
import { textColumn } from '../splits.ts';
import { forEachLine } from '../rewrite.ts';
import type { ConversionResult, OpenTask } from '../../tasks.ts';

const LABEL = /(?<=^|[\s,])__label__([^\s,]+)[\s,]*/g;

export async function convertFastText(task: OpenTask): Promise<ConversionResult> {
  const notes = await withOutput(task, (output) => {
    output.row([textColumn, 'label']);
    return forEachLine(task, undefined, (line) => {
      if (line.trim() === '') return;
      const labels = Array.from(line.matchAll(LABEL), ([, label]) => label);
      output.row([line.replace(LABEL, '').trim(), labels.join()]);
    });
  });
  return { content: 'table', names: true, was: 'fastText', notes };
}
