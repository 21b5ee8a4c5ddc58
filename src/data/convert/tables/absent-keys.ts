// In a table, an absent key is an empty cell like null. This notes which keys JSON records lack, as they become rows.
import { foldName } from '../../../base/column-names.ts';
import { groupBy } from '../../../base/lists.ts';
import { lookUpColumn } from '../../cells/records.ts';
import type { KeySelection } from '../../cells/sparse-keys.ts';
import type { IncompleteRecords } from '../record-lines.ts';
import type { Cell } from './cells.ts';
import type { RecordVisitor } from './columns.ts';

/** A column of a model, and the columns of the file that spell its name. The one with the same spelling is first. */
type Spellings = { readonly name: string; readonly indices: readonly number[] };

function findSpellings(wanted: readonly string[], names: readonly string[]): Spellings[] {
  const byFoldedName = groupBy(names.keys(), (index) => foldName(names[index]!));
  const known = new Set(wanted);
  return wanted.map((name) => {
    const all = byFoldedName.get(foldName(name)) ?? [];
    const same = all.filter((index) => names[index] === name);
    return { name, indices: [...same, ...all.filter((index) => !known.has(names[index]!))] };
  });
}

function hasKey(record: object, visit: RecordVisitor, name: string): boolean {
  let isFound = lookUpColumn(record, name) !== undefined;
  // Flattening also knows keys that are marked, and values that are no objects any more.
  if (!isFound) visit((column) => void (isFound ||= column === name));
  return isFound;
}

/** `names`: the columns of the file. `keys`: what a model reads of them. */
export function createAbsenceTracker(names: readonly string[], keys: KeySelection | undefined) {
  const absent = new Set<string>();
  const incompleteRecords: IncompleteRecords[] = [];
  const needed = new Set(keys?.required);
  const spellings = findSpellings(keys?.features ?? [], names);
  const required = spellings.filter(({ name }) => needed.has(name));
  const respelled = spellings.filter(({ indices }) => indices.length > 1);
  let count = 0;
  return {
    /** Also moves a cell to the model's column, if the record spells its key differently from other records. */
    add(record: object, visit: RecordVisitor, cells: Cell[]): void {
      const has = (index: number) => cells[index] !== null || hasKey(record, visit, names[index]!);
      for (const { indices } of respelled)
        cells[indices[0]!] = cells[indices.find(has) ?? indices[0]!];
      for (let index = cells.indexOf(null); index >= 0; index = cells.indexOf(null, index + 1))
        if (!absent.has(names[index]!) && !has(index)) absent.add(names[index]!);
      const { name } =
        required.find(
          (column) => !column.indices.some(has) && !hasKey(record, visit, column.name),
        ) ?? {};
      const run = incompleteRecords.at(-1);
      if (run?.last === count && run.name === name) run.last += 1;
      else if (name !== undefined) incompleteRecords.push({ first: count, last: count + 1, name });
      count += 1;
    },
    /** The fields of a probe. */
    end: () => ({
      ...(absent.size > 0 && { absentColumns: [...absent] }),
      ...(incompleteRecords.length > 0 && { incompleteRecords }),
    }),
  };
}
