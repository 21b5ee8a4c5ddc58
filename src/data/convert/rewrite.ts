// Decodes a text file of any encoding and normalizes it for the parsers (normalize-lines.ts). The result is written to a new
// file, or passed to a callback line by line.
import { attempt } from '../../base/attempt.ts';
import { limits } from '../../base/limits.ts';
import { msg } from '../../base/message.ts';
import { readFileChunks } from '../parse/stream.ts';
import { resolveEncoding } from './encoding/encoding.ts';
import { createLineNormalizer } from './normalize-lines.ts';
import { withOutput } from './output.ts';
import { withSavedText, type SaveLines } from './saved-text.ts';
import { positionedError } from '../parse/codes.ts';
import type { ConversionResult, OpenTask, LoadNote } from '../tasks.ts';

/** Passes the text to `onText` in chunks of whole lines. `delimiter`: see `createLineNormalizer`. Returns its encoding. */
async function streamText(
  task: OpenTask,
  delimiter: string | undefined,
  onText: (text: string) => void,
  save: SaveLines | undefined,
) {
  const { path, place, control } = task;
  const { name, decoder, notes, guess } = await resolveEncoding(task);
  const normalizer = createLineNormalizer(path, delimiter, save);
  let lines = 0;
  /** Decodes strictly: invalid bytes are an error, since replacement characters would make different texts equal. */
  const decode = (chunk?: Uint8Array) => {
    const decoded = attempt(() => (chunk === undefined ? decoder.end() : decoder.decode(chunk)));
    if (decoded === undefined) {
      const rule = msg`the text is not valid in the given or detected encoding: override it with --encoding`;
      throw positionedError(path, lines + 1, 1, rule, 'invalid bytes');
    }
    const text = normalizer.push(decoded);
    for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) lines += 1;
    onText(text);
  };
  for await (const chunk of readFileChunks({ path: place, control })) decode(chunk);
  decode();
  onText(normalizer.end());
  return { was: name, notes, guess };
}

export async function rewriteText(task: OpenTask): Promise<ConversionResult> {
  const delimiter = task.delimiter === undefined ? undefined : String.fromCharCode(task.delimiter);
  const [result, savedText] = await withSavedText(task, { kind: 'text' }, (save) =>
    withOutput(task, (output) => streamText(task, delimiter, output.text, save)),
  );
  return { content: 'text', ...result, original: { savedText } };
}

/**
 * Passes the lines to `onLine`, with their numbers from 1; a record with line breaks in quotes counts as one line.
 * `save` gets them earlier, and unchanged. Returns notes about the encoding. @throws ERR_DATA for a line that is too long
 */
export async function forEachLine(
  task: OpenTask,
  delimiter: string | undefined,
  onLine: (line: string, number: number) => void,
  save?: SaveLines,
): Promise<readonly LoadNote[]> {
  let number = 0;
  const { notes } = await streamText(
    { ...task, wrapping: 'text', defersGuess: false },
    delimiter,
    (text) => {
      const lines = text.split('\n');
      const rule = `a line can have at most ${limits.lineBytesMax} bytes`;
      if (lines.pop() !== '') throw positionedError(task.path, number + 1, 1, rule, 'a longer one');
      for (const line of lines) onLine(line, ++number);
    },
    save,
  );
  return notes;
}
