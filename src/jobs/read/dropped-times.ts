// The times of a column that is no feature, as with `--time day --drop day`. The table is read again for that column
// alone, so it is parsed like any feature, and the training data is that of a job without --time.
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { sourceColumnName, type ColumnRef } from '../../engine/dataset/schema.ts';
import { countLocalRows } from '../../models/core/parallel/rows.ts';
import { addTimes, findDroppedColumn } from '../evaluate/row-times.ts';
import { readSamples, type ReadContext } from './input.ts';

const nameColumn = ({ name, at }: ColumnRef) => name || String(at);

/** Reads `column`, and the columns that decide which rows are skipped. Every host gets all rows. */
function readTimeColumn(
  { host, pool, world, hooks, input, rowColumns, weightRules, several }: ReadContext,
  { data, paths, column }: TimeSource,
  isNumeric: boolean,
): Promise<Samples> {
  const { features, label } = data.schema!;
  const { drop: _, numeric = [], ...table } = input.table ?? {};
  const checked = table.missing === 'drop' ? features : [];
  const columns = [
    nameColumn(column),
    ...Object.values(rowColumns ?? {}),
    ...checked.map((feature) => nameColumn({ ...feature, name: sourceColumnName(feature) })),
  ];
  const chosen = { ...table, columns, numeric: isNumeric ? [...numeric, columns[0]!] : numeric };
  const context = {
    host,
    pool,
    ...(world && { world }),
    hooks: { ...hooks, onEvent: () => undefined },
    input: { ...input, ...(label && { label: nameColumn(label) }), table: chosen },
    labels: data.targets ? undefined : data.labels,
    rowColumns,
    weightRules,
    several,
    whole: true,
  };
  return readSamples(context, paths);
}

type TimeSource = {
  readonly data: Samples;
  readonly paths: readonly string[];
  readonly column: ColumnRef;
};

/** The times of this host's rows. All hosts must call this. @throws ERR_CONFIG, ERR_DATA */
export async function readDroppedTimes(
  context: ReadContext,
  source: TimeSource,
): Promise<Float32Array> {
  const { host } = context;
  const { data, column } = source;
  const mark = host.arena.mark();
  const inferred = await readTimeColumn(context, source, false).catch((error: unknown) => {
    if (!(error instanceof SystemError && error.code === 'ERR_DATA')) throw error;
  });
  // The loader drops a column that counts the rows, and refuses a table that has no other.
  const isRead = inferred && findDroppedColumn(inferred, nameColumn(column)) === undefined;
  const all = isRead ? inferred : await readTimeColumn(context, source, true);
  const { times } = addTimes(host, all, nameColumn(column));
  host.arena.release(mark);
  if (all.rows === data.rows) return times!.slice(data.first, data.first + countLocalRows(data));
  const rule = `each of the ${data.rows} rows needs a time, got ${all.rows}`;
  throw new SystemError('ERR_DATA', msg`--time ${nameColumn(column)}: ${rule}`);
}
