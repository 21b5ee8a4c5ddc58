// The text that a typed file is converted to loses types, padding and line breaks. For `readTable`, and for `--keep`
// of a Parquet or Arrow file, the conversion therefore also saves the file's values, as packed batches in a
// second temporary file.
import type { SavedValues } from '../columns/source.ts';
import { packBatch } from '../columns/pack.ts';
import type { SimpleColumn } from '../columns/transform.ts';
import type { OpenTask } from '../tasks.ts';
import { withOutput, type OutputWriter } from './output.ts';

export type SaveBatch = (rows: number, columns: readonly SimpleColumn[]) => void;

/** `withOutput` for a table with the columns `names`. `body` gets `save` if the task asks for the values. */
export async function withTableOutput(
  task: OpenTask,
  names: readonly string[] | undefined,
  body: (output: OutputWriter, save?: SaveBatch) => Promise<void>,
): Promise<SavedValues | undefined> {
  const writeText = (save?: SaveBatch) =>
    withOutput(task, (output) => {
      if (names !== undefined) output.row(names);
      return body(output, save);
    });
  const { valuesFile: file } = task;
  if (file === undefined) return writeText().then(() => undefined);
  const batches: SavedValues['batches'][number][] = [];
  await withOutput({ ...task, to: file.path }, ({ write }) =>
    writeText((rows, columns) => {
      const packed = packBatch({ rows, names: [], columns }, (bytes) => new ArrayBuffer(bytes));
      const first = batches.at(-1)?.last ?? 0;
      batches.push({ rows, first, last: first + packed.byteLength });
      write(new Uint8Array(packed));
    }),
  );
  return { file, names, batches };
}
