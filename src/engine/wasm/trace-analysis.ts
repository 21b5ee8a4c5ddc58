// Analyses the trace of a kernel call: how often each line ran, its memory access patterns, and its minimum work.
import { maxBy } from '../../base/lists.ts';
import type { Instruction } from './module.ts';
import type { SiteMap } from './sites.ts';
import { lineBytes, type Event } from './trace.ts';

/** The minimum work needed to compute the result of a call or a step. */
export type Work = {
  /** Bytes read plus bytes written; repeated accesses count once. */
  readonly bytes: number;
  /** Floating-point operations. */
  readonly operations: number;
  /** Loads from unpredictable addresses. */
  readonly loads: number;
};

/** An array in memory, and the name of its argument. */
export type Region = {
  readonly name: string;
  readonly at: number;
  readonly bytes: number;
  /** True if the array stays in the L1 cache for any amount of data, so that random loads from it cost nothing. */
  readonly isNear?: boolean;
};

/** An irregular step of more than this many bytes between two addresses counts as a far jump. */
const nearBytes = 256;

/** The memory accesses of an instruction. */
export type Access = {
  readonly site: number;
  readonly name: string;
  /** The array, named by its argument; undefined if the access is outside all arrays. */
  readonly region: string | undefined;
  readonly bytes: number;
  readonly writes: boolean;
  readonly count: number;
  /** Number of accesses that cross a cache line. */
  readonly split: number;
  /** Bytes accessed divided by the array's size: the number of passes over the array. */
  readonly passes: number;
  /** Stride in bytes, if it is mostly constant. */
  readonly distance: number | undefined;
  /**
   * Set if each pass of the loop revisits the previous pass's random addresses at a small offset: that offset in bytes.
   */
  readonly periodicShift?: number | undefined;
};

/** The first out-of-bounds write (without one, the first such read), and its distance from the nearest array. */
export type OutOfBounds = Pick<Access, 'site' | 'bytes' | 'writes'> & {
  readonly region: Region;
  readonly by: number;
  readonly isBefore: boolean;
};

export type TraceAnalysis = {
  readonly work: Work;
  readonly accesses: readonly Access[];
  readonly outside: OutOfBounds | undefined;
  /** Execution count of the basic block that begins at each site. */
  readonly executionCounts: ReadonlyMap<number, number>;
};

const lanes = /^[if]\d+x(\d+)\./;

/** Floating-point operations, counted like the costs in src/engine/memory/costs.ts. */
function countFlops({ opcode: { name } }: Instruction): number {
  if (!/^f\d+(x\d+)?\./.test(name)) return 0;
  const width = Number(lanes.exec(name)?.[1] ?? 1);
  if (/relaxed_n?madd$/.test(name)) return 2 * width;
  return /\.(add|sub|mul|div|sqrt|min|max|abs|neg|pmin|pmax)$/.test(name) ? width : 0;
}

/** The accesses of one instruction so far. */
type Stream = {
  count: number;
  split: number;
  /** `regularSteps`: steps with the same stride as the step before. `farSteps`: other steps longer than `nearBytes`. */
  regularSteps: number;
  farSteps: number;
  last: number | undefined;
  distance: number;
  lowest: number;
  highest: number;
  region: Region | undefined;
  /** The first addresses. */
  readonly addresses: number[];
};

const createStream = (): Stream => {
  const none = { count: 0, split: 0, regularSteps: 0, farSteps: 0, distance: 0 };
  const range = { last: undefined, lowest: Infinity, highest: 0 };
  return { ...none, ...range, region: undefined, addresses: [] };
};

/** Number of addresses kept per instruction, and the longest period that is searched for in them. */
const [maxAddresses, maxPeriod] = [1024, 256];
const maxShiftBytes = 16;

/** Computes `Access.periodicShift`: finds a period after which the addresses repeat, shifted by a few bytes. */
function findPeriodicShift({ addresses }: Stream): number | undefined {
  for (let period = 1; period <= Math.min(maxPeriod, addresses.length / 3); period++) {
    const shift = addresses[period]! - addresses[0]!;
    if (shift === 0 || Math.abs(shift) > maxShiftBytes) continue;
    const same = addresses.filter((address, i) => address - addresses[i - period]! === shift);
    // A period of 1 is a short contiguous loop, not a gather.
    if (2 * same.length > addresses.length) return period > 1 ? shift : undefined;
  }
  return undefined;
}

function recordAccess(stream: Stream, address: number, bytes: number): void {
  stream.count += 1;
  if (stream.addresses.length < maxAddresses) stream.addresses.push(address);
  if ((address % lineBytes) + bytes > lineBytes) stream.split += 1;
  if (stream.last !== undefined) {
    const distance = address - stream.last;
    if (distance === stream.distance) stream.regularSteps += 1;
    else if (Math.abs(distance) > nearBytes) stream.farSteps += 1;
    stream.distance = distance;
  }
  stream.last = address;
  stream.lowest = Math.min(stream.lowest, address);
  stream.highest = Math.max(stream.highest, address);
}

/** True if most steps have the same distance as the previous one. */
const isSteady = ({ regularSteps, count }: Stream) => regularSteps > 0.7 * count;

const containsAccess = ({ at, bytes }: Region, address: number, size: number) =>
  address >= at && address + size <= at + bytes;

/** The array that is nearest to an address outside all arrays, and the distance in bytes. */
function findNearestRegion(regions: readonly Region[], address: number, size: number) {
  return regions
    .map((region) => {
      const { at, bytes } = region;
      const isBefore = address < at;
      return { region, isBefore, by: isBefore ? at - address : address + size - at - bytes };
    })
    .toSorted((a, b) => a.by - b.by)[0];
}

/** Tracks the cache lines that were read and written. A line counts once for reading and once for writing. */
function createLineTracker(end: number) {
  const [read, written] = [0, 1].map(() => new Uint8Array(Math.ceil(end / lineBytes) + 1));
  let touched = 0;
  return {
    touch(address: number, writes: boolean): void {
      const lines = writes ? written! : read!;
      const line = Math.floor(address / lineBytes);
      if (line < lines.length && lines[line] === 0) touched += lines[line] = 1;
    },
    bytes: () => touched * lineBytes,
  };
}

type Memory = {
  readonly regions: readonly Region[];
  /** Lowest address of data; below it are constants of the module. */
  readonly from: number;
  /** Random loads that span fewer bytes than this stay in the cache, and cost nothing. */
  readonly cacheBytes?: number;
};

/** Combines the records of one call. */
export function analyzeTrace(
  events: readonly Event[],
  cells: Uint32Array,
  memory: Memory,
): TraceAnalysis {
  const { regions, from, cacheBytes = 0 } = memory;
  const runs = events.map(() => 0);
  const streams = events.map(createStream);
  const lines = createLineTracker(maxBy(regions, ({ at, bytes }) => at + bytes, from));
  let outside: OutOfBounds | undefined;
  for (let i = 0; i < cells.length; i += 2) {
    const number = cells[i]!;
    const event = events[number]!;
    runs[number]! += 1;
    if (event.kind === 'stretch') continue;
    const { bytes, writes, offset, step } = event;
    const [address, stream] = [cells[i + 1]! + offset, streams[number]!];
    recordAccess(stream, address, bytes);
    // Reads below `from` are of constants.
    if (address < from && !writes) continue;
    lines.touch(address, writes);
    if (stream.region !== undefined && containsAccess(stream.region, address, bytes)) continue;
    stream.region = regions.find((region) => containsAccess(region, address, bytes));
    const near = stream.region ? undefined : findNearestRegion(regions, address, bytes);
    if (near && (outside === undefined || (writes && !outside.writes))) {
      outside = { site: step.site, bytes, writes, ...near };
    }
  }
  const accesses = events.flatMap((event, i): Access[] => {
    const stream = streams[i]!;
    if (event.kind === 'stretch' || stream.count === 0) return [];
    const { step, bytes, writes } = event;
    const { count, split, region } = stream;
    const distance = isSteady(stream) ? stream.distance : undefined;
    const { name } = step.instruction.opcode;
    const periodicShift = distance === undefined ? findPeriodicShift(stream) : undefined;
    const passes = region === undefined ? 1 : (count * bytes) / Math.max(1, region.bytes);
    const stats = { bytes, writes, count, split, passes, distance, periodicShift };
    return [{ site: step.site, name, region: region?.name, ...stats }];
  });
  const operations = events.reduce((sum, event, i) => {
    if (event.kind === 'access') return sum;
    return event.steps.reduce((all, step) => all + runs[i]! * countFlops(step.instruction), sum);
  }, 0);
  const isRandom = (stream: Stream) =>
    !isSteady(stream) &&
    stream.region?.isNear !== true &&
    stream.highest - stream.lowest >= cacheBytes;
  const loads = streams.reduce((sum, stream) => sum + (isRandom(stream) ? stream.farSteps : 0), 0);
  return {
    work: { bytes: lines.bytes(), operations, loads },
    accesses,
    outside,
    executionCounts: runsBySite(events, runs),
  };
}

function runsBySite(events: readonly Event[], runs: readonly number[]): Map<number, number> {
  const bySite = new Map<number, number>();
  for (const [i, event] of events.entries()) {
    if (event.kind === 'access') continue;
    const { site } = event.steps[0]!;
    bySite.set(site, Math.max(bySite.get(site) ?? 0, runs[i]!));
  }
  return bySite;
}

/** Iteration count of each loop that ran, by the loop's position. */
export function countLoopIterations(
  { executionCounts }: TraceAnalysis,
  { sites }: Pick<SiteMap, 'sites'>,
): Map<number, number> {
  const iterations = new Map<number, number>();
  for (const [site, count] of executionCounts) {
    const { loop } = sites[site]!;
    if (loop !== undefined && count > 0)
      iterations.set(loop, Math.max(iterations.get(loop) ?? 0, count));
  }
  return iterations;
}
