// Results of a run, as rows of named numbers in a buffer. The schedule writes them; the model reads them after the run.
import type { Arena } from '../../../engine/memory/arena.ts';
import type { ScheduleContext } from '../../../engine/program/program.ts';

type Host = { readonly arena: Pick<Arena, 'f64'> };
type Run = { readonly plan: { readonly buffers: Readonly<Record<string, number>> } };
type Schedule = Pick<ScheduleContext<unknown, unknown>, 'arena' | 'buffer' | 'share'>;

export function defineResultTable<Name extends string>(buffer: string, names: readonly Name[]) {
  const rowBytes = names.length * 8;
  return {
    rowBytes,
    /** Writes a row, for all hosts. */
    write(ctx: Schedule, values: Readonly<Record<Name, number>>, row = 0): void {
      const cells = names.map((name) => values[name]);
      ctx.arena.f64.set(cells, (ctx.buffer(buffer) + row * rowBytes) / 8);
      ctx.share(buffer, row * rowBytes, rowBytes);
    },
    read(
      { host }: { readonly host: Host },
      { plan }: Run,
      row = 0,
    ): Readonly<Record<Name, number>> {
      const first = (plan.buffers[buffer]! + row * rowBytes) / 8;
      const cells = names.map((name, i) => [name, host.arena.f64[first + i]!]);
      return Object.fromEntries(cells) as Record<Name, number>;
    },
  };
}
