// Writes a run for TensorBoard: a file of records, each a protobuf `Event`. `tensorboard --logdir runs` finds the files
// below a folder by their names.
//
//   record  = length (u64), mask(crc32c(length)), event, mask(crc32c(event))        little-endian
//   Event   = 1: wall time (double)  2: step (int64)  3: file version  5: Summary
//   Summary = 1: Value, repeated     Value = 1: tag  2: number (float)
//
// https://github.com/tensorflow/tensorboard/blob/master/tensorboard/compat/proto/event.proto
import { minBy } from '../../base/lists.ts';
import { encodeMessage, type Fields } from '../../models/interop/onnx/protobuf.ts';
import type { HostStatus } from '../../engine/program/events.ts';
import type { LogLine } from './log-line.ts';
import { pickNumbers } from './reading/progress.ts';
import { isCount } from '../../models/metrics/progress.ts';

/** Beginning of the file names that TensorBoard looks for. */
export const tensorBoardName = 'events.out.tfevents';

/** The Castagnoli polynomial, with its bits reversed. */
const polynomial = 0x82f6_3b78;
const table = Uint32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ ((crc & 1) * polynomial);
  return crc;
});

export function crc32c(bytes: Uint8Array): number {
  let crc = 0xffff_ffff;
  for (const byte of bytes) crc = (crc >>> 8) ^ table[(crc ^ byte) & 0xff]!;
  return ~crc >>> 0;
}

const mask = (crc: number) => (((crc >>> 15) | (crc << 17)) + 0xa282_ead8) >>> 0;

function appendChecksum(bytes: Uint8Array): Buffer {
  const sum = Buffer.alloc(4);
  sum.writeUInt32LE(mask(crc32c(bytes)));
  return Buffer.concat([bytes, sum]);
}

function encodeRecord(fields: Fields): Buffer {
  const event = encodeMessage(fields);
  const length = Buffer.alloc(8);
  length.writeBigUInt64LE(BigInt(event.length));
  return Buffer.concat([appendChecksum(length), appendChecksum(event)]);
}

type Scalars = Readonly<Record<string, number>>;

/** Removes the numbers that only count progress, such as passes. */
function progressScalars(values: Scalars): Scalars {
  return Object.fromEntries(Object.entries(values).filter(([name]) => !isCount(name, values)));
}

/** TensorBoard's step for a report: the pass, else the index of the λ value, else the clock. */
function chooseStep(values: Scalars, clock: number): number {
  const counted = ['iteration', 'pass', 'pathStep'].find(
    (name) => name in values && isCount(name, values),
  );
  return counted === undefined ? clock : values[counted]!;
}

function statusScalars({ rank, atMs, workers, staleness, memoryBytes }: HostStatus): Scalars {
  const reads = staleness.reduce((sum, count) => sum + count, 0);
  const lags = staleness.reduce((sum, count, lag) => sum + count * lag, 0);
  const waited = workers.reduce((sum, { waitedMs }) => sum + waitedMs, 0);
  return {
    [`host ${rank}/memory MB`]: memoryBytes / 1e6,
    ...(atMs > 0 && { [`host ${rank}/share of time waited`]: waited / (atMs * workers.length) }),
    ...(reads > 0 && { [`host ${rank}/mean staleness`]: lags / reads }),
  };
}

/** Converts the lines of a run to records. Lines without numbers produce none. */
export class EventRecords {
  #startedSeconds = 0;
  #firstRank = 0;
  /** Step of the latest progress report: see `chooseStep`. */
  #step = 0;

  encode(line: LogLine): readonly Buffer[] {
    switch (line.kind) {
      case 'begin':
        this.#startedSeconds = Date.parse(line.startedAt) / 1000;
        this.#firstRank = line.hosts[0]?.rank ?? 0;
        return [encodeRecord({ ...this.#wallTime(0), 3: 'brain.Event:2' })];
      case 'progress': {
        if (line.rank !== this.#firstRank) return [];
        const values = pickNumbers(line.values);
        this.#step = chooseStep(values, line.clock);
        return this.#record(line.at, this.#step, progressScalars(values));
      }
      case 'status': {
        if (line.workers.length === 0) return [];
        const clock = minBy(line.workers, (worker) => worker.clock);
        return this.#record(line.at, clock, statusScalars(line));
      }
      case 'end': {
        if (line.done === undefined) return [];
        const { objective, metrics } = line.done;
        const results = Object.entries({ objective, ...metrics });
        const named = results.map(([name, value]) => [`result/${name}`, value] as const);
        return this.#record(line.at, this.#step, Object.fromEntries(named));
      }
      case 'facts':
      case 'rebalance':
      case 'resize':
      case 'fault':
      case 'load':
      case 'log':
      case 'restart':
      case 'schedule':
      case 'warning':
        return [];
    }
  }

  #wallTime(at: number): Fields {
    return { 1: Float64Array.of(this.#startedSeconds + at) };
  }

  #record(at: number, step: number, scalars: Scalars): readonly Buffer[] {
    const values = Object.entries(scalars).map(([name, value]) =>
      encodeMessage({ 1: name, 2: Float32Array.of(value) }),
    );
    if (values.length === 0) return [];
    return [encodeRecord({ ...this.#wallTime(at), 2: step, 5: encodeMessage({ 1: values }) })];
  }
}
