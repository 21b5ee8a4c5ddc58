// Counts of a watched host's tables, by name, over all runs of a job.
import type { HostStatus } from '../program/events.ts';
import { ledgerTable } from '../runtime/plan.ts';
import type { TablePlan } from '../parameter-server/types.ts';

/** Maximum number of rows whose updates are counted; beyond that, rows with a single update are dropped. */
const countedRows = 4096;
const hotRows = 8;

type Counts = {
  rows: number;
  /** Bytes sent in finished runs; `bytes` counts the current run. */
  earlierBytes: number;
  bytes: number;
  readonly updates: Map<number, number>;
};

export class TableCounts {
  readonly #byName = new Map<string, Counts>();
  /** Tables of the current run, by number. */
  #tables: readonly TablePlan[] = [];

  /** Starts a run. `tables` grows if the program creates tables. */
  begin(tables: readonly TablePlan[]): void {
    this.#tables = tables;
    for (const counts of this.#byName.values()) {
      counts.earlierBytes += counts.bytes;
      counts.bytes = 0;
    }
  }

  /** Sets the bytes that the run has sent so far, by the table's number. */
  setBytesSent(bytes: readonly number[]): void {
    bytes.forEach((sum, id) => {
      const counts = this.#getCounts(id);
      if (counts !== undefined) counts.bytes = sum;
    });
  }

  /** Adds sampled updates: pairs of table and row. */
  addUpdates(pairs: Int32Array): void {
    for (let i = 0; i < pairs.length; i += 2) {
      const updates = this.#getCounts(pairs[i]!)?.updates;
      const row = pairs[i + 1]!;
      updates?.set(row, (updates.get(row) ?? 0) + 1);
    }
    for (const { updates } of this.#byName.values()) {
      if (updates.size <= countedRows) continue;
      for (const [row, times] of updates) if (times === 1) updates.delete(row);
    }
  }

  get current(): HostStatus['tables'] {
    this.#tables.forEach((_, id) => this.#getCounts(id));
    return [...this.#byName].map(([name, { rows, earlierBytes, bytes, updates }]) => {
      const hot = [...updates].sort(([, a], [, b]) => b - a).slice(0, hotRows);
      return {
        name,
        rows,
        bytesSent: earlierBytes + bytes,
        hot: hot.map(([row, times]) => ({ row, updates: times })),
      };
    });
  }

  #getCounts(id: number): Counts | undefined {
    const table = this.#tables[id];
    // Skip the ledger table of an audited run: it holds no model parameters.
    if (table === undefined || table.name === ledgerTable) return undefined;
    const existing = this.#byName.get(table.name);
    const counts = existing ?? { rows: 0, earlierBytes: 0, bytes: 0, updates: new Map() };
    counts.rows = table.rows;
    this.#byName.set(table.name, counts);
    return counts;
  }
}
