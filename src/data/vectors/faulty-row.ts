// Finds the rows of faulty vectors. A profile has only counts, so this reads some of their columns again.
import { getMessage } from '../../base/errors.ts';
import { createRowRefuser, type RefusedRows } from '../../base/invalid-rows.ts';
import type { FixedList } from '../../engine/dataset/vector-columns.ts';
import { findSourceLine } from '../convert/record-lines.ts';
import type { Session } from '../load/session.ts';
import { positionedError, quoteExcerpt } from '../parse/codes.ts';
import type { Probes } from '../probe/shapes.ts';
import { readDenseTable } from '../read/dense.ts';
import type { ListFault } from '../table/vectors.ts';

type Search = ListFault & { readonly rule: string; readonly codes: readonly string[] };

const isFilled = (value: unknown) => value !== null && !Number.isNaN(value);

/** Calls `visit` with the values of each row in the columns `names`, and with a function that creates its error. */
async function visitRows(
  session: Session,
  probes: Probes,
  { names, rule, codes }: Pick<Search, 'rule' | 'codes'> & { readonly names: readonly string[] },
  visit: (values: readonly unknown[], toError: (found: string) => Error) => void,
): Promise<void> {
  for (const probe of probes) {
    const table = await readDenseTable(session, [probe], { columns: names, missingValues: codes });
    let record = 0;
    const toError = (found: string) =>
      positionedError(probe.path, findSourceLine(probe, probe.dataLine + record), 1, rule, found);
    for (const batch of table.batches) {
      const readers = names.map((name) => batch.openValues(table.names.indexOf(name)));
      for (let row = 0; row < batch.rows; row++, record++)
        visit(
          readers.map((read) => read(row)),
          toError,
        );
    }
  }
}

/** @throws ERR_DATA at the first row that has the fault */
export function throwAtFaultyRow(session: Session, probes: Probes, search: Search): Promise<void> {
  const names = search.columns.map(({ name }) => name);
  return visitRows(session, probes, { ...search, names }, (values, toError) => {
    if (search.isInRow(values.map(isFilled))) throw toError(search.found);
  });
}

/** What is wrong with a row's vector. `whole`: the cell of a row that has a single value in its place. */
function describeFault(
  { length, gaps = 'any' }: FixedList,
  items: readonly unknown[],
  whole: unknown,
) {
  if (items.slice(length).some(isFilled)) return 'a longer one';
  if (gaps === 'any') return undefined;
  if (isFilled(whole)) return 'another value';
  if (!items.some(isFilled)) return gaps === 'none' ? 'null' : undefined;
  const position = items.findIndex((item) => !Number.isFinite(Number(item ?? NaN)));
  if (position < 0 || position >= length) return undefined;
  const item = items[position];
  return isFilled(item) ? quoteExcerpt(String(item)) : `no number at position ${position}`;
}

type Listing = Pick<Search, 'rule' | 'codes'> & {
  readonly list: FixedList;
  /** The columns of its items, and whether the table has one of the list's own name. */
  readonly items: readonly string[];
  readonly hasWhole: boolean;
};

/** All rows whose vector has any fault. */
export async function listFaultyRows(
  session: Session,
  probes: Probes,
  listing: Listing,
): Promise<RefusedRows> {
  const { list, items, hasWhole } = listing;
  const names = hasWhole ? [...items, list.name] : items;
  const refuser = createRowRefuser();
  let row = 0;
  await visitRows(session, probes, { ...listing, names }, (values, toError) => {
    const found = describeFault(list, values.slice(0, items.length), values[items.length] ?? null);
    if (found !== undefined) refuser.refuse(row, () => getMessage(toError(found)));
    row += 1;
  });
  return refuser;
}
