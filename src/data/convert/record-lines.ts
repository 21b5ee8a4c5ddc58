// JSON is parsed as CSV, with a line for each record. Messages must name the record's line in the JSON file.

/** From `record` on, counted from 0, the records start at `line`, and then every `step` lines. */
type Run = { readonly record: number; readonly line: number; step?: number };

/** Where the records of a file start. Without `runs`, a record's number from 1 stands for its line. */
export type RecordLines = {
  /** The line of the first record in the CSV text. */
  readonly first: number;
  readonly runs: readonly Run[];
};

/** The records from `first` to before `last`, counted from 0, lack the key `name`. */
export type IncompleteRecords = { readonly first: number; last: number; readonly name: string };

/** Hosts exchange the runs, so their number must not grow with the rows. */
const RUNS_MAX = 1000;

/** Collects the lines of all records, in order. It gives no runs if records share a line, or need too many. */
export function createRunCollector() {
  let runs: Run[] | undefined = [];
  let [record, previous] = [0, 0];
  return {
    add(line: number): void {
      if (runs === undefined) return;
      const [last, step] = [runs.at(-1), line - previous];
      if (last === undefined || (last.step ??= step) !== step) runs.push({ record, line });
      if (step === 0 || runs.length > RUNS_MAX) runs = undefined;
      record += 1;
      previous = line;
    },
    listRuns: (): readonly Run[] => runs ?? [],
  };
}

/** The line of the user's file for a line of the parsed text. */
export function findSourceLine(
  { recordLines }: { readonly recordLines?: RecordLines | undefined },
  line: number,
): number {
  if (recordLines === undefined) return line;
  const record = Math.max(line - recordLines.first, 0);
  const run = recordLines.runs.findLast((one) => one.record <= record);
  return run ? run.line + (record - run.record) * (run.step ?? 1) : record + 1;
}
