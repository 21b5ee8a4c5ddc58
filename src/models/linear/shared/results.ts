// Results of a run, as rows of named numbers in a buffer. The schedule writes them; the model reads them after the run.
import { f64, viewRecord } from '../../core/solver/buffers.ts';
import type { ArraySharing } from '../../core/solver/typed-program.ts';

export function defineResultTable<Buffer extends string, Name extends string>(
  buffer: Buffer,
  names: readonly Name[],
) {
  type Holder = { readonly buffers: Readonly<Record<Buffer, Float64Array>> };
  const viewRow = ({ buffers }: Holder, row: number) =>
    viewRecord<Float64Array>(buffers[buffer], row, names.length);
  return {
    layout: (rows = 1) => f64(rows * names.length),
    /** Writes a row, for all hosts. */
    write(ctx: Holder & ArraySharing, values: Readonly<Record<Name, number>>, row = 0): void {
      const cells = viewRow(ctx, row);
      cells.set(names.map((name) => values[name]));
      ctx.shareArray(cells);
    },
    read(run: Holder, row = 0): Readonly<Record<Name, number>> {
      const cells = viewRow(run, row);
      return Object.fromEntries(names.map((name, i) => [name, cells[i]])) as Record<Name, number>;
    },
  };
}
