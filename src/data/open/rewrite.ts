// Decodes a text file of any encoding and normalizes it for the parsers (lines.ts). The result is written to a new
// file, or passed to a callback line by line.
import { attempt } from '../../base/attempt.ts';
import { limits } from '../../base/limits.ts';
import { readPieces } from '../parse/stream.ts';
import { encodingOf } from './encoding/encoding.ts';
import { createPlainer } from './lines.ts';
import { withOutput } from './output.ts';
import { errorAt } from '../parse/codes.ts';
import type { Opened, OpenTask, Note } from '../tasks.ts';

/** Passes the text to `take` in pieces of whole lines. `delimiter`: see `createPlainer`. Returns its encoding. */
async function takeText(
  task: OpenTask,
  delimiter: string | undefined,
  take: (text: string) => void,
) {
  const { path, place, control } = task;
  const { name, decoder, notes } = await encodingOf(task);
  const plainer = createPlainer(path, delimiter);
  let lines = 0;
  /** Decodes strictly: invalid bytes are an error, since replacement characters would make different texts equal. */
  const decode = (piece?: Uint8Array) => {
    const decoded = attempt(() => (piece === undefined ? decoder.end() : decoder.decode(piece)));
    if (decoded === undefined) {
      const rule =
        'the text must be in the encoding that was named or guessed: --encoding names another';
      throw errorAt(path, lines + 1, 1, rule, 'bytes that are none of its characters');
    }
    const text = plainer.push(decoded);
    for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) lines += 1;
    take(text);
  };
  for await (const piece of readPieces({ path: place, control })) decode(piece);
  decode();
  take(plainer.end());
  return { was: name, notes };
}

export async function rewriteText(task: OpenTask): Promise<Opened> {
  const delimiter = task.delimiter === undefined ? undefined : String.fromCharCode(task.delimiter);
  const found = await withOutput(task, (output) => takeText(task, delimiter, output.text));
  return { content: 'text', ...found };
}

/**
 * Passes the lines to `take`, with their numbers from 1; a record with line breaks in quotes counts as one line.
 * Returns notes about the encoding. @throws ERR_DATA for a line that is too long
 */
export async function takeLines(
  task: OpenTask,
  delimiter: string | undefined,
  take: (line: string, number: number) => void,
): Promise<readonly Note[]> {
  let number = 0;
  const { notes } = await takeText({ ...task, wrapping: 'text' }, delimiter, (text) => {
    const lines = text.split('\n');
    const rule = `a line has at most ${limits.lineBytesMax} bytes`;
    if (lines.pop() !== '') throw errorAt(task.path, number + 1, 1, rule, 'a longer one');
    for (const line of lines) take(line, ++number);
  });
  return notes;
}
