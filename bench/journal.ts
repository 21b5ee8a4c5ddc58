// The finished jobs of a benchmark, one line of JSON each. A run resumes from them, and the manual's figures come from them.
import { appendFileSync, readFileSync } from 'node:fs';
import { reportFailure } from './bench.ts';

/** Set by build/benchmarks/run.mjs. A benchmark that runs alone stores nothing. */
export const journalPath = process.env['PERPETUUM_BENCH_JOURNAL'];

export function openJournal<Result extends object>() {
  const lines = journalPath ? readFileSync(journalPath, 'utf8').split('\n').filter(Boolean) : [];
  const records = lines.map((line) => JSON.parse(line) as Result & { readonly id: string });
  return {
    records,
    /** Runs a job unless it has a record. One that throws gets none, so the next run tries it again. */
    measure: (id: string, run: () => Promise<Result>) =>
      reportFailure(id, async () => {
        if (records.some((record) => record.id === id)) return;
        records.push({ id, ...(await run()) });
        if (journalPath) appendFileSync(journalPath, `${JSON.stringify(records.at(-1))}\n`);
      }),
  };
}
