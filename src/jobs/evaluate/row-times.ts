// Reads the time of each row from one of its features, for splits into past and future.
import { matchColumns } from '../../base/column-names.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import { readColumn } from '../../engine/dataset/rows/columns.ts';
import { iterateParts } from '../../engine/dataset/rows/parts.ts';
import type { ColumnRef } from '../../engine/dataset/schema.ts';
import type { Session } from '../../models/core/model.ts';
import { localSamples } from '../../models/core/parallel/rows.ts';

/** The column of the table that `name` means, if it is not a feature. */
export function findDroppedColumn(data: Dataset, name: string): ColumnRef | undefined {
  const { features = [], leftOut = [] } = (data as Samples).schema ?? {};
  const [column] = matchColumns([...features.filter(({ part }) => !part), ...leftOut], name);
  return leftOut.find((other) => other === column);
}

/** The index of a feature with dates or numbers. @throws ERR_CONFIG if `name` is none */
function findTimeColumn(data: Dataset, name: string): number {
  const features = ((data as Samples).schema?.features ?? []).filter(({ part }) => !part);
  const dated = features.filter(({ kind }) => kind === 'date' || kind === 'number');
  const [named] = matchColumns(features, name);
  const column = dated.find((feature) => feature === named);
  if (column !== undefined) return column.to;
  const names = dated.slice(0, 12).map((feature) => feature.name);
  const rule = msg`--time must name a column of dates or numbers`;
  const hint = names.length === 0 ? '' : `\ncandidates: ${names.join(', ')}`;
  throw new SystemError('ERR_CONFIG', msg`${rule}, got "${name}"${hint}`);
}

/** Adds the times of this host's rows. @throws ERR_CONFIG */
export function addTimes<Data extends Dataset>(
  host: Session['host'],
  data: Data,
  name: string | undefined,
): Data {
  if (name === undefined) return data;
  const column = findTimeColumn(data, name);
  const local = localSamples(data as Samples);
  const times = new Float32Array(local.rows);
  for (const [first, part] of iterateParts(host, local))
    times.set(readColumn(host.arena, part, column), first);
  return { ...data, times };
}
