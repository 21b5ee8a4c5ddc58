// Takes snapshots of the model during a simulated run: copies all rows of all tables from their owners, between two
// events of virtual time. Nothing is computed, sent or traced for it, so observing a run does not change it.
//
//   host 0  own rows ─┐
//   host 1  own rows ─┼─▶ Observation        every `stepMs`; when there are too many, every other
//   host 2  own rows ─┘                      one is dropped and the step doubles
import { minBy } from '../../base/lists.ts';
import { assert } from '../../base/assert.ts';
import { limits } from '../../base/limits.ts';
import type { Arena } from '../memory/arena.ts';
import { findOwnedRows, type RunPlan } from '../runtime/plan.ts';
import type { TablePlan } from '../parameter-server/types.ts';

export type Observation = {
  readonly atMs: number;
  /** Clocks that every worker has finished. */
  readonly clock: number;
  /** Mean number of clocks that workers have finished: some are ahead of others. */
  readonly clockMean: number;
  /** All rows of each table, in order. */
  readonly tables: readonly Uint8Array[];
};

/** The parts of a host that are observed. */
export type ObservedHost = {
  readonly arena: Arena;
  readonly plan: RunPlan;
  readonly clock: number;
  readonly clockMean: number;
};

const countTableBytes = ({ rows, rowBytes }: TablePlan) => rows * rowBytes;

/** Number of observations that fit into memory; 0 if the rows of a table are not contiguous. */
function countFitting(tables: readonly TablePlan[]): number {
  if (tables.length === 0 || tables.some(({ layout }) => layout === 'sparse')) return 0;
  const bytes = tables.reduce((sum, table) => sum + countTableBytes(table), 0);
  return Math.min(limits.observationsMax, Math.floor(limits.observationBytes / bytes));
}

export class Observer {
  readonly #hosts: readonly ObservedHost[];
  readonly #tables: readonly TablePlan[];
  readonly #capacity: number;
  #observations: Observation[] = [];
  #stepMs: number;
  #nextMs = 0;

  /** `hosts` by rank, with a plan each. */
  constructor(hosts: readonly ObservedHost[], stepMs: number) {
    assert(stepMs > 0, 'time goes on between two observations');
    this.#hosts = hosts;
    // Tables that are created later are not part of the objective.
    this.#tables = [...(hosts[0]?.plan.tables ?? [])];
    this.#capacity = countFitting(this.#tables);
    this.#stepMs = stepMs;
  }

  /** To be called after every event that may have changed the model. */
  observe(nowMs: number): void {
    if (nowMs < this.#nextMs || this.#capacity < 2) return;
    if (this.#observations.length === this.#capacity) this.#thin();
    this.#observations.push(this.#take(nowMs));
    this.#nextMs = (Math.floor(nowMs / this.#stepMs) + 1) * this.#stepMs;
  }

  /** All observations, including the final model. */
  end(nowMs: number): readonly Observation[] {
    if (this.#capacity < 2) return [];
    const before = this.#observations.filter(({ atMs }) => atMs < nowMs);
    return [...before, this.#take(nowMs)];
  }

  #thin(): void {
    this.#stepMs *= 2;
    this.#observations = this.#observations.filter((_, i) => i % 2 === 0);
  }

  #take(atMs: number): Observation {
    const tables = this.#tables.map((table) => new Uint8Array(countTableBytes(table)));
    for (const { arena, plan } of this.#hosts) {
      this.#tables.forEach(({ id, rows, rowBytes }, i) => {
        const owned = findOwnedRows(plan.cluster, rows);
        const at = plan.tables[id]?.at ?? 0;
        const from = at + owned.first * rowBytes;
        tables[i]?.set(arena.u8.subarray(from, at + owned.last * rowBytes), owned.first * rowBytes);
      });
    }
    const clock = minBy(this.#hosts, (host) => host.clock);
    const sum = this.#hosts.reduce((all, { clockMean }) => all + clockMean, 0);
    return { atMs, clock, clockMean: sum / this.#hosts.length, tables };
  }
}
