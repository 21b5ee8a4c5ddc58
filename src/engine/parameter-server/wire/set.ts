// Sets rows of other hosts to the values that their owner sent. Then adds this host's own deltas that the values do not
// contain yet, so that a host reads its own writes.
import { assert } from '../../../base/assert.ts';
import { entries_add } from '../../memory/bindings/wire/rows.ts';
import { hasOptimizer } from '../optimizers.ts';
import { directoryBytes } from '../table.ts';
import type { TablePlan, FoldContext } from '../types.ts';
import {
  addSection,
  stageSection,
  listTouchedRows,
  type StagedSection,
  type Touched,
} from './apply.ts';
import { addAccumulated, addReplay, intersects } from './overlay.ts';
import { createWrittenRows, type WrittenRows } from './written-rows.ts';
import { sectionKind, parseSections, type Section } from './format.ts';
import { toSlotSection, type CachedTable } from './slots.ts';

function clearSparse({ arena }: FoldContext, staged: StagedSection): void {
  const { section, table, keys } = staged;
  for (let i = 0; i < section.count; i++) {
    const row = arena.i32[keys / 4 + i] ?? 0;
    arena.i32[(table.at + row * directoryBytes) / 4 + 1] = 0;
  }
}

function setSection(ctx: FoldContext, staged: StagedSection, clock: number): void {
  const { kernels, arena } = ctx;
  const { section, table, keys, counts, columns, values } = staged;
  const { kind, first, count } = section;
  const { rowBytes, at } = table;
  if (table.layout === 'sparse') {
    clearSparse(ctx, staged);
    addSection(ctx, staged, clock);
    return;
  }
  const width = table.columns;
  switch (kind) {
    case sectionKind.range: {
      const oneRow = width * 4 === rowBytes;
      const [rows, n] = oneRow ? [1, count * width] : [count, width];
      kernels.rows_set(rows, n, rowBytes, 0, values, at + first * rowBytes);
      break;
    }
    case sectionKind.rows:
      kernels.rows_set(count, width, rowBytes, keys, values, at);
      break;
    case sectionKind.part: {
      const column = arena.i32[keys / 4] ?? 0;
      kernels.rows_set(1, count, 0, 0, values, at + first * rowBytes + 4 * column);
      break;
    }
    default:
      // The kernel's integer mode also serves f32 tables: it stores the bits unchanged.
      entries_add(kernels, {
        isFloat: 0,
        set: 1,
        count,
        rowBytes,
        rows: keys,
        counts,
        columns,
        values,
        base: at,
      });
  }
}

type LocalDeltas = {
  /** This host's sent deltas that the owner's values do not include yet, as checked payloads, oldest first. */
  readonly replay: readonly Uint8Array[];
  /** The accumulators by table; undefined for a table without one. */
  readonly accumulators: readonly (TablePlan | undefined)[];
  /** By table: its cache, if rows of other hosts are in slots. */
  readonly cached?: readonly (CachedTable | undefined)[];
  readonly clock: number;
};

/**
 * Sets the rows of a checked payload of values, then adds own deltas to exactly these rows. Returns the rows or slots,
 * section by section. @throws ERR_NOT_FINITE naming table, row and clock.
 */
export function setPayload(
  ctx: FoldContext,
  payload: Uint8Array,
  tables: readonly TablePlan[],
  local: LocalDeltas,
): readonly Touched[] {
  const sets = new Map<number, WrittenRows>();
  const hasNoDeltas =
    local.replay.length === 0 && local.accumulators.every((table) => table === undefined);

  const stage = (source: Uint8Array, section: Section) => {
    const staged = stageSection(ctx, source, section, tables);
    const cache = local.cached?.[section.table]?.cache;
    return cache ? toSlotSection(ctx, staged, cache) : staged;
  };
  const touched = parseSections(payload).map((section) => {
    const staged = stage(payload, section);
    setSection(ctx, staged, local.clock);
    const rows = listTouchedRows(ctx, staged);
    if (hasNoDeltas || hasOptimizer(tables[section.table]!)) return rows;
    const set = sets.get(section.table) ?? createWrittenRows();
    sets.set(section.table, set);
    if (section.kind === sectionKind.part) {
      const column = ctx.arena.i32[staged.keys / 4] ?? 0;
      set.addPart({ row: section.first, column, count: section.count });
    } else if ('rows' in rows) set.addRows(rows.rows);
    else set.addRange(rows);
    return rows;
  });
  for (const delta of sets.size === 0 ? [] : local.replay) {
    for (const section of parseSections(delta)) {
      const set = sets.get(section.table);
      if (set === undefined) continue;
      const isCached = local.cached?.[section.table] !== undefined;
      if (isCached || intersects(delta, section, set))
        addReplay(ctx, stage(delta, section), set, local.clock);
    }
  }
  for (const [id, set] of sets) {
    const [table, accumulator] = [
      local.cached?.[id]?.cache.slotTable ?? tables[id],
      local.accumulators[id],
    ];
    assert(table !== undefined, 'the payload was checked');
    if (accumulator !== undefined) addAccumulated(ctx, table, accumulator, set, local.clock);
  }
  return touched;
}
