// Reads the time of each row from one of its features, for splits into past and future.
import { getMessage, SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import { readColumn } from '../../engine/dataset/rows/columns.ts';
import { iterateParts } from '../../engine/dataset/rows/parts.ts';
import type { Session } from '../../models/core/model.ts';
import { localSamples } from '../../models/core/parallel/rows.ts';

/** The index of a feature with dates or numbers, or the error that says why `name` is none. */
function findTimeColumn(data: Dataset, name: string): number | SystemError {
  const { schema } = data as Samples;
  const dated = (schema?.features ?? []).filter(
    ({ kind, part }) => part === undefined && (kind === 'date' || kind === 'number'),
  );
  const column = dated.find((feature) => feature.name === name);
  if (column !== undefined) return column.to;
  const names = dated.slice(0, 12).map((feature) => feature.name);
  const rule = msg`--time must name a date or numeric feature`;
  const hint = names.length === 0 ? 'the data has none' : `candidates: ${names.join(', ')}`;
  return new SystemError('ERR_CONFIG', msg`${rule}, got "${name}"\n${hint}`);
}

/** Adds the times of this host's rows. @throws ERR_CONFIG if they are required; else warns */
export function addTimes<Data extends Dataset>(
  { host, warn }: Pick<Session, 'host' | 'warn'>,
  data: Data,
  { name, isRequired }: { readonly name: string | undefined; readonly isRequired: boolean },
): Data {
  if (name === undefined) return data;
  const column = findTimeColumn(data, name);
  if (typeof column !== 'number') {
    if (isRequired) throw column;
    warn(getMessage(column));
    return data;
  }
  const local = localSamples(data as Samples);
  const times = new Float32Array(local.rows);
  for (const [first, part] of iterateParts(host, local))
    times.set(readColumn(host.arena, part, column), first);
  return { ...data, times };
}
