// Records and replays the decisions that a worker makes from shared memory outside the table lock: which tables it
// requests from other hosts, and its adaptive staleness bound.
//
//   log = for each push: tables asked for (bits) · staleness + 1     for each clock: check sum
import { ByteReader, ByteWriter, divergedError } from './bytes.ts';

export type RequestDecision = {
  /** Bit i: table i was asked for. */
  readonly tables: number;
  /** The adapted bound; −1 without one. */
  readonly staleness: number;
};

export type WorkerReplayLog = {
  /** True in a replay: the worker then waits for nothing, and yields before it takes the table lock. */
  readonly isReplaying: boolean;
  decide(decide: () => RequestDecision): RequestDecision;
  /** Records or verifies a checksum over a sample of a clock's deltas. */
  check(clock: number, sum: number): void;
  /** The recorded bytes. */
  bytes(): Uint8Array;
};

export function recordWorker(): WorkerReplayLog {
  const writer = new ByteWriter();
  return {
    isReplaying: false,
    decide(decide) {
      const decision = decide();
      writer.write(decision.tables >>> 0);
      writer.write(decision.staleness + 1);
      return decision;
    },
    check: (_, sum) => writer.write(sum),
    bytes: () => writer.bytes(),
  };
}

/** `name` identifies the log's worker in messages, such as "rank 1, worker 0". */
export function playWorker(bytes: Uint8Array, name: string): WorkerReplayLog {
  const reader = new ByteReader(bytes);
  const next = (): number => {
    const value = reader.read();
    if (value === undefined) throw divergedError(name, 'it does more than was recorded');
    return value;
  };
  return {
    isReplaying: true,
    decide() {
      const tables = next() | 0;
      return { tables, staleness: next() - 1 };
    },
    check(clock, sum) {
      const recorded = next();
      if (recorded === sum) return;
      throw divergedError(
        `${name}, clock ${clock + 1}`,
        'its deltas differ from the recorded ones',
      );
    },
    bytes: () => bytes,
  };
}
