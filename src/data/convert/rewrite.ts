// Decodes a text file of any encoding and normalizes it for the parsers (normalize-lines.ts). The result is written to a new
// file, or passed to a callback line by line.
import { isAscii } from 'node:buffer';
import { readFirstBytes } from '../../base/files/bytes.ts';
import { limits } from '../../base/limits.ts';
import { createTextDecoder } from '../../base/text-decoder.ts';
import { isCancelled, readFileChunks } from '../parse/stream.ts';
import { loadEncoding, warnOfUtf8 } from './encoding/encoding.ts';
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
  const { path, place, control, encoding } = task;
  const head = readFirstBytes(place, 4);
  const source = await loadEncoding({ path, encoding }, head);
  const decode = createTextDecoder(source, head);
  const normalizer = createLineNormalizer(path, delimiter, save);
  let notes: readonly LoadNote[] | undefined;
  for await (const chunk of readFileChunks({ path: place, control })) {
    if (notes === undefined && !isAscii(chunk))
      notes = warnOfUtf8(source, chunk.subarray(0, chunk.lastIndexOf(10) + 1 || undefined));
    onText(normalizer.push(decode(chunk, false)));
  }
  // A cancelled read may end inside a character.
  if (!isCancelled(control)) onText(normalizer.push(decode(new Uint8Array(), true)));
  onText(normalizer.end());
  return { was: source.encoding, notes: notes ?? [] };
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
    task,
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
