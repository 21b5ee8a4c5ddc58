// Copies all cells of a delimited file, as a load has split them.
import { upTo } from '../../base/lists.ts';
import type { KernelModule } from '../../engine/memory/kernels.ts';
import type { LoadObserver } from '../load/session.ts';
import { createLoaderThread } from '../parse/thread.ts';
import { readDelimitedRows } from './delimited.ts';

/** Pass `observer` to one load of a file in memory. Then `readRows` gives its rows, also those that have no label. */
export function createCellCopier(module: KernelModule) {
  let parsed: Parameters<LoadObserver['onParsed']> | undefined;
  const observer: LoadObserver = {
    onParsed: (...load) => (parsed = load),
    // Such a file leaves nothing to remove.
    deferCleanup() {},
  };
  function readRows(): readonly (readonly string[])[] {
    const [session, [file] = []] = parsed ?? [];
    const { shape } = file?.probe ?? {};
    if (shape?.kind !== 'csv') return [];
    const thread = createLoaderThread({ ...session!.arena, module }, 0);
    return file!.tasks.flatMap(({ task }) => {
      const chunk = { task, shape: { ...shape, skipRules: undefined } };
      const { rows, columns } = readDelimitedRows(thread, chunk, upTo(shape.fields));
      return upTo(rows).map((row) => columns.map((cells) => (cells[row] as string | null) ?? ''));
    });
  }
  return { observer, readRows };
}
