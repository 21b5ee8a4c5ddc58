// Finds the columns of a columnar file that a load does not use, from their names alone. The profile skips them, so that
// they are not decoded.
import { attempt } from '../../base/attempt.ts';
import { upTo } from '../../base/lists.ts';
import { listSurplusItems } from '../../engine/dataset/vector-columns.ts';
import type { SamplesOptions } from '../load/sample-options.ts';
import type { Probe, Probes } from '../probe/shapes.ts';
import { findColumns, listNamedColumns } from './find-columns.ts';
import { matchSchema } from './match.ts';
import { asCsvShape } from './profile.ts';
import { findTargetFields } from './targets.ts';

function listUnusedFields(probe: Probe, options: SamplesOptions): number[] {
  const { like, table = {}, label = 'last', labels, group = [], rowColumns = {} } = options;
  const columns = listNamedColumns(asCsvShape(probe));
  const find = (names: readonly string[] | undefined) => findColumns(columns, names, '');
  const roles = find([label === 'last' ? [] : label, group, Object.values(rowColumns)].flat());
  for (const at of findTargetFields(columns, options)) roles.add(at);
  const others = upTo(columns.length).filter((at) => !roles.has(at));
  if (like?.schema !== undefined) {
    const matched = matchSchema(probe, like.schema);
    const used = new Set([...matched.fields, matched.label]);
    const surplus = new Set(listSurplusItems(like.schema));
    return others.filter((at) => !used.has(at) && !surplus.has(columns[at]!.name));
  }
  const [drop, only] = [find(table.drop), find(table.columns)];
  // The default label depends on the last column, and may be any that is not dropped.
  if (label === 'last' && labels !== 'none')
    return others.filter((at) => drop.has(at) && at < columns.length - 1);
  return others.filter((at) => drop.has(at) || (only.size > 0 && !only.has(at)));
}

/** Sets `CsvShape.unused`. Warm starts, and models and checkpoints of earlier versions, examine all columns. */
export function markUnusedColumns(probes: Probes, options: SamplesOptions): Probes {
  const [first, ...rest] = probes;
  if (options.extend || first.typed?.legacyTypes) return probes;
  // The load reports unknown and missing columns.
  const unused = attempt(() => listUnusedFields(first, options)) ?? [];
  return unused.length === 0
    ? probes
    : [{ ...first, shape: { ...asCsvShape(first), unused } }, ...rest];
}
