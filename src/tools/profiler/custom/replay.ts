// The workload of a kernel with a capture: calls of a real run. Their memory is at its original addresses, so lists of
// addresses stay valid. Whatever a call changes is restored before the next, so that every call does the same work.
import { minBy } from '../../../base/lists.ts';
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { once } from '../../../base/once.ts';
import { userConstants } from '../../../engine/memory/layout.ts';
import { blockBytes, type CapturedCall } from '../../../engine/wasm/capture.ts';
import { analyzeTrace, type Region } from '../../../engine/wasm/trace-analysis.ts';
import { traceBytes } from '../../../engine/wasm/trace.ts';
import { KernelLab } from '../kernel-lab.ts';
import { dataSizes, roundDataSize } from '../sizes.ts';
import type { Replay } from './annotations.ts';
import { countTerms, getVersion, instantiateInLab, recordCall } from './bench.ts';
import type { Bench, Input, Version, Workload } from './bench.ts';
import { pickMainCall, toAddress } from './captured-kernel.ts';
import { compareOutcomes, type Comparison } from './compare.ts';
import { groupChanges, type Recording } from './stored-values.ts';

/** Capacity of a trace, in records. The work of a longer call is extrapolated from its end. */
const records = 2 ** 20;
/** The lab's own memory: a trace, or the data of the roofline's probes, with a margin on both sides. */
const [labBytes, marginBytes] = [4 * limits.captureBytesMax, 8 * 2 ** 20];

/** A lab that allocates in a gap between the captured blocks. @throws ERR_LIMIT if there is none */
export function createReplayLab({ calls }: Replay): KernelLab {
  const blocks = Float64Array.from(calls.flatMap((call) => [...call.blocks])).sort();
  const ends = [userConstants.to, ...blocks];
  const free = ends.find((at, i) => (ends[i + 1] ?? limits.memoryBytes) - at > labBytes);
  if (free !== undefined) return new KernelLab(limits.memoryBytes, free + marginBytes);
  const next = 'profile a training with smaller tables';
  throw new SystemError('ERR_LIMIT', `the captured calls leave no room to measure them\n${next}`);
}

/** Consecutive blocks: their address, and their captured content. */
type Span = { readonly at: number; readonly bytes: Uint8Array };

/** The blocks of a call for which `isIncluded` holds, joined where they are adjacent. */
function listSpans({ blocks, bytes }: CapturedCall, isIncluded = (_: number) => true): Span[] {
  const spans: Span[] = [];
  for (let first = 0, end = 1; first < blocks.length; first = end++) {
    if (!isIncluded(first)) continue;
    while (blocks[end] === blocks[end - 1]! + blockBytes && isIncluded(end)) end++;
    spans.push({ at: blocks[first]!, bytes: bytes.subarray(first * blockBytes, end * blockBytes) });
  }
  return spans;
}

/** An array for each address among the arguments, up to the next address or gap. A last region has all other data. */
function listRegions({ parameters }: Replay, call: CapturedCall): Region[] {
  const spans = listSpans(call);
  const starts = parameters.map((parameter, i) => toAddress(parameter, call.values[i]!, call));
  const arrays = starts.flatMap((at, i) => {
    if (at === undefined) return [];
    const span = spans.findLast((each) => each.at <= at);
    const later = starts.filter((other) => other !== undefined).filter((other) => other > at);
    const bytes = Math.min(span ? span.at + span.bytes.length : at, minBy(later)) - at;
    return bytes > 0
      ? [{ name: parameters[i]!.name, at, bytes, isNear: bytes <= dataSizes[0] }]
      : [];
  });
  const [at, end] = [userConstants.to, (call.blocks.at(-1) ?? 0) + blockBytes];
  return [...arrays, { name: 'memory', at, bytes: end - at }];
}

/** The site of the first access to data that was not captured. */
function findUncapturedSite({ events, cells }: Recording, call: CapturedCall): number | undefined {
  const captured = new Set(call.blocks.map((at) => at / blockBytes));
  const isKnown = (at: number) =>
    at < userConstants.to || captured.has(Math.floor(at / blockBytes));
  for (let i = 0; i < cells.length; i += 2) {
    const event = events[cells[i]!]!;
    if (event.kind !== 'access') continue;
    const at = cells[i + 1]! + event.offset;
    if (!isKnown(at) || !isKnown(at + event.bytes - 1)) return event.step.site;
  }
  return undefined;
}

type ReplayedCall = Input & Pick<Workload, 'compare'>;

function createReplayedCall(bench: Bench, replay: Replay, call: CapturedCall): ReplayedCall {
  const { lab } = bench;
  const { values, blocks } = call;
  const memory = new Uint8Array(lab.memory.buffer);
  const write = (spans: readonly Span[]) => spans.forEach(({ at, bytes }) => memory.set(bytes, at));
  const [spans, regions] = [listSpans(call), listRegions(replay, call)];
  const loadAll = (scratchBytes = 0) => {
    lab.reset();
    write(spans);
    return { values, room: lab.allocate(scratchBytes), written: [] };
  };
  /** A version's result, and the blocks as it leaves them. */
  const run = (version: Version) => {
    loadAll();
    const result = Number(instantiateInLab(version, lab)(...values));
    return {
      result,
      bytes: Buffer.concat(spans.map(({ at, bytes }) => memory.subarray(at, at + bytes.length))),
    };
  };
  const getChangedSpans = once(() => {
    const versions = [getVersion(bench), ...(bench.reference ? [bench.reference] : [])];
    const results = versions.map((version) => run(version).bytes);
    return listSpans(call, (block) => {
      const [from, to] = [block * blockBytes, (block + 1) * blockBytes];
      return results.some((bytes) => bytes.compare(call.bytes, from, to, from, to) !== 0);
    });
  });
  const getTrace = once(() => {
    const { events, cells, total } = recordCall(bench, loadAll(traceBytes(records)), records);
    // The oldest record of a full ring buffer follows the latest.
    const oldest = total > records ? 2 * (total % records) : 0;
    const recording = { events, cells: new Uint32Array(cells.length) };
    recording.cells.set(cells.subarray(oldest));
    recording.cells.set(cells.subarray(0, oldest), cells.length - oldest);
    const facts = analyzeTrace(events, recording.cells, { regions, from: userConstants.to });
    const uncapturedSite = findUncapturedSite(recording, call);
    const growth = Math.max(1, total / records);
    return { facts: { ...facts, outside: undefined }, growth, uncapturedSite, recording };
  });
  return {
    label: { bytes: roundDataSize(blocks.length * blockBytes), size: undefined, call: call.number },
    load(scratchBytes) {
      const changed = getChangedSpans();
      return {
        ...loadAll(scratchBytes),
        again: changed.length > 0 ? () => write(changed) : undefined,
      };
    },
    trace: getTrace,
    diagnose: () => void getTrace(),
    compare(reference): Comparison {
      const { facts, growth, recording } = getTrace();
      const [expected, actual] = [run(reference), run(getVersion(bench))];
      const select = groupChanges({ bench, call, regions, recording }, [
        expected.bytes,
        actual.bytes,
      ]);
      // Updates in place build on each other. The n roundings of a whole call add up to about √n, which is (∛n)^1.5.
      const terms = Math.max(countTerms(facts), Math.cbrt(growth * facts.work.operations));
      const [want, got] = [expected, actual].map(({ result, bytes }) => ({
        result,
        arrays: select(bytes),
      }));
      return compareOutcomes(want!, got!, terms);
    },
  };
}

export function createReplayWorkload(bench: Bench, replay: Replay): Workload {
  const inputs = replay.calls.map((call) => createReplayedCall(bench, replay, call));
  const main = inputs[replay.calls.indexOf(pickMainCall(replay))]!;
  return { inputs, main, compare: main.compare };
}
