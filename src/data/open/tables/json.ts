// Converts a file of JSON records to a table.
import { withOutput } from '../output.ts';
import { readRecords } from './records.ts';
import { readPieces } from '../../parse/stream.ts';
import { rewriteText } from '../rewrite.ts';
import type { Opened, OpenTask } from '../../tasks.ts';

/** The text in pieces. @throws TypeError where it is not UTF-8: only its beginning was looked at */
async function* textPieces({ place, control }: OpenTask): AsyncGenerator<string> {
  const decoder = new TextDecoder('utf-8', { fatal: true });
  for await (const piece of readPieces({ path: place, control })) {
    yield decoder.decode(piece, { stream: true });
  }
}

/** Text that is not UTF-8 throughout is written again as it is, and looked at anew. */
export async function openJson(task: OpenTask): Promise<Opened> {
  // Words of a text stand side by side; items of a purchase may have blanks in them.
  const between = task.purpose === 'ratings' ? ' | ' : ' ';
  try {
    const json = { path: task.path, pieces: () => textPieces(task), between };
    const { names, notes, rows } = await readRecords(json);
    await withOutput(task, async (output) => {
      if (names !== undefined) output.row(names);
      for await (const row of rows()) output.row(row);
    });
    return { content: 'table', was: 'JSON', notes, ...(names !== undefined && { names: true }) };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_ENCODING_INVALID_ENCODED_DATA') throw error;
    return rewriteText({ ...task, wrapping: 'text' });
  }
}
