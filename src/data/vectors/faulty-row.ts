// Finds the row of a faulty vector. A profile has only counts, so this reads one or two of its columns again.
import { findSourceLine } from '../convert/record-lines.ts';
import type { Session } from '../load/session.ts';
import { positionedError } from '../parse/codes.ts';
import type { Probes } from '../probe/shapes.ts';
import { readDenseTable } from '../read/dense.ts';
import type { ListFault } from '../table/vectors.ts';

type Search = ListFault & { readonly rule: string; readonly codes: readonly string[] };

/** @throws ERR_DATA at the first row that has the fault */
export async function throwAtFaultyRow(session: Session, probes: Probes, search: Search) {
  const { columns, isInRow, rule, found, codes } = search;
  const names = columns.map(({ name }) => name);
  for (const probe of probes) {
    const table = await readDenseTable(session, [probe], { columns: names, missingValues: codes });
    let record = 0;
    for (const batch of table.batches) {
      const readers = names.map((name) => batch.openValues(table.names.indexOf(name)));
      for (let row = 0; row < batch.rows; row++, record++) {
        const values = readers.map((read) => read(row));
        if (!isInRow(values.map((value) => value !== null && !Number.isNaN(value)))) continue;
        throw positionedError(
          probe.path,
          findSourceLine(probe, probe.dataLine + record),
          1,
          rule,
          found,
        );
      }
    }
  }
}
