// Copies the columns that Parquet, Arrow and JSON files declare into memory, without a kernel reading their cells.
import { fromFault } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { sumBy, upTo } from '../../base/lists.ts';
import { packBatch, unpackBatch } from '../columns/pack.ts';
import { repeatText, type SimpleColumn } from '../columns/transform.ts';
import { listSavedBatches } from '../copy/saved.ts';
import { createYielder } from '../load/labels.ts';
import { listFileShares } from '../load/parse-tasks.ts';
import type { Session } from '../load/session.ts';
import { fieldNeed } from '../parse/needs.ts';
import type { Probe, Probes } from '../probe/shapes.ts';
import { asCsvShape, createTablePlans } from '../table/profile.ts';
import { checkTableSize, type ReadOptions } from './contents.ts';

/** A column is undefined if the file does not declare it: it comes from the path, from another file, or from a layout. */
export type DeclaredBatch = {
  readonly rows: number;
  readonly columns: readonly (SimpleColumn | undefined)[];
};

const isColumnar = ({ typed }: Probe) => typed !== undefined && typed.format !== 'npy';

export const declaresTypes = (probe: Probe): boolean =>
  isColumnar(probe) || probe.values !== undefined;

/** For each field of the table: its index among the file's columns, or its text in all rows. */
function listOrigins(probe: Probe): readonly (number | string)[] {
  const { fields, stored, headings } = asCsvShape(probe);
  const origins = probe.typed?.sources?.map(({ from }) => from) ?? stored?.origins ?? upTo(fields);
  const [names, own] = [probe.values?.names, stored?.headings ?? headings];
  if (names === undefined || names.length === own.length) return origins;
  // A layout has added columns.
  return origins.map((from) => (typeof from === 'string' ? from : names.indexOf(own[from]!)));
}

/** `addBytes` counts memory, and returns true beyond the limit. */
type Reading = {
  readonly fields: readonly number[];
  readonly addBytes: (bytes: number) => boolean;
};

async function readColumnar(session: Session, probes: Probes, { fields, addBytes }: Reading) {
  const needs = new Uint8Array(asCsvShape(probes[0]).fields);
  for (const field of fields) needs[field] = fieldNeed.used;
  const plans = createTablePlans(probes, (form) => ({
    kind: 'copy',
    isDeclared: true,
    needs,
    codes: [],
    ...form,
  }));
  const lists = (await listFileShares(session, plans)).map(({ plan, tasks }) =>
    isColumnar(plan.probe) ? tasks : [],
  );
  const results = await session.askAll(lists.flat(), ({ batches = [] }) =>
    addBytes(sumBy(batches, ({ byteLength }) => byteLength)),
  );
  let end = 0;
  return lists.map(({ length }) =>
    results.slice(end, (end += length)).flatMap((result) => {
      if (result.kind === 'failure') throw fromFault(result);
      return result.batches ?? [];
    }),
  );
}

/** The batches of each file, with the ascending `fields`; none for a text file. @throws ERR_DATA, ERR_LIMIT */
export async function readDeclaredColumns(
  session: Session,
  probes: Probes,
  { fields, options }: { readonly fields: readonly number[]; readonly options: ReadOptions },
): Promise<DeclaredBatch[][]> {
  let total = 0;
  const addBytes = (bytes: number) => (total += bytes) > (options.memory ?? limits.tableBytesMax);
  const packed = await readColumnar(session, probes, { fields, addBytes });
  checkTableSize(probes[0].path, total, options);
  const maybeYield = createYielder();
  const files = probes.map((): DeclaredBatch[] => []);
  for (const [i, probe] of probes.entries()) {
    const origins = listOrigins(probe);
    const sources = fields.map((field) => origins[field]!);
    const add = (bytes: ArrayBufferLike) => {
      const { rows, columns } = unpackBatch(bytes) as DeclaredBatch;
      const isDeclared = (from: number | string) =>
        typeof from === 'string' ? from === '' : from >= 0;
      files[i]!.push({
        rows,
        columns: sources.map((from, k) => (isDeclared(from) ? columns[k] : undefined)),
      });
      return maybeYield(rows + 100 * fields.length);
    };
    for (const bytes of packed[i]!) await add(bytes);
    for (const { rows, read } of probe.values ? listSavedBatches(session, probe) : []) {
      const all = await read();
      const columns = sources.map(
        (from) => (typeof from === 'number' && all[from]) || repeatText('', rows),
      );
      // The copy frees the other columns.
      const bytes = packBatch({ rows, names: [], columns }, (size) => new ArrayBuffer(size));
      checkTableSize(probe.path, (total += bytes.byteLength), options);
      await add(bytes);
    }
  }
  return files;
}
