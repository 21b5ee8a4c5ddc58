// Rewrites text with oddities, without any.
import { readPieces } from '../parse/stream.ts';
import { encodingOf } from './encoding/encoding.ts';
import { createPlainer } from './lines.ts';
import { withOutput } from './output.ts';
import type { Opened, OpenTask } from './task.ts';
import { errorAt } from '../parse/codes.ts';

/** Decodes strictly: text is never merged into replacement characters. */
function decodeAll({ path }: OpenTask, decode: () => string, lines: number): string {
  try {
    return decode();
  } catch (cause) {
    if (!(cause instanceof TypeError)) throw cause;
    const rule =
      'the text must be in the encoding that was named or guessed: --encoding names another';
    const found = 'bytes that are none of its characters';
    throw errorAt(path, lines + 1, 1, rule, found);
  }
}

export async function rewriteText(task: OpenTask): Promise<Opened> {
  const { path, place, control, delimiter } = task;
  const source = { path: place, control };
  const { name, decoder, notes } = await encodingOf(task, source);
  const separator = delimiter === undefined ? undefined : String.fromCharCode(delimiter);
  const plainer = createPlainer(path, separator);
  let lines = 0;
  await withOutput(task, async (output) => {
    const write = (decode: () => string) => {
      const text = plainer.push(decodeAll(task, decode, lines));
      for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) lines += 1;
      output.text(text);
    };
    for await (const piece of readPieces(source)) write(() => decoder.decode(piece));
    write(() => decoder.end());
    output.text(plainer.end());
  });
  return { content: 'text', was: name, notes };
}
