// Converts a file of JSON records to a table.
import { withOutput } from '../output.ts';
import { readRecords } from './records.ts';
import { chooseFlatteningRules } from './rows.ts';
import { readFileChunks } from '../../parse/stream.ts';
import { rewriteText } from '../rewrite.ts';
import type { ConversionResult, OpenTask } from '../../tasks.ts';

/** Yields the text in chunks. @throws TypeError for invalid UTF-8: the probe has only checked the start */
async function* readTextChunks({ place, control }: OpenTask): AsyncGenerator<string> {
  const decoder = new TextDecoder('utf-8', { fatal: true });
  for await (const chunk of readFileChunks({ path: place, control })) {
    yield decoder.decode(chunk, { stream: true });
  }
}

/** Converts JSON to a table. A file that is not valid UTF-8 is only transcoded, and then probed again. */
export async function convertJson(task: OpenTask): Promise<ConversionResult> {
  try {
    const json = {
      path: task.path,
      readChunks: () => readTextChunks(task),
      ...chooseFlatteningRules(task),
    };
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
