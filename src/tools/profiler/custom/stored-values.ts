// Sorts the values that a replayed call has changed into typed arrays, so that two versions can be compared within
// rounding error. Captured memory has no types, so a value gets the type of the instruction that stored it. Pure.
import { blockBytes, type CapturedCall } from '../../../engine/wasm/capture.ts';
import type { Step } from '../../../engine/wasm/sites.ts';
import type { Region } from '../../../engine/wasm/trace-analysis.ts';
import type { Event } from '../../../engine/wasm/trace.ts';
import type { Element } from './annotations.ts';
import type { Bench } from './bench.ts';
import type { Outcome } from './compare.ts';

/** The records of a trace, in the order of time. */
export type Recording = { readonly events: readonly Event[]; readonly cells: Uint32Array };

type TracedCall = {
  readonly bench: Pick<Bench, 'placed'>;
  readonly call: CapturedCall;
  readonly regions: readonly Region[];
  readonly recording: Recording;
};

const wordBytes = 4;

/** The float type of the latest instruction that has one; without any, the values are integers. */
function findFloatType(steps: readonly Step[]): Element {
  const isFloat = ({ instruction }: Step) => /^f(32|64)/.test(instruction.opcode.name);
  return (steps.findLast(isFloat)?.instruction.opcode.name.slice(0, 3) as Element) ?? 'i32';
}

/** The type that `store` writes. A vector or a bulk copy has the type of the arithmetic before it. */
function findStoredType({ placed }: TracedCall['bench'], store: Step | undefined): Element {
  const name = store?.instruction.opcode.name ?? '';
  if (/^i(32|64)\./.test(name)) return 'i32';
  const bodies = [...placed.steps.values()];
  const body = bodies.find((steps) => store && steps.includes(store)) ?? [];
  return findFloatType([...bodies.flat(), ...body.slice(0, body.indexOf(store!) + 1)]);
}

/** The last store to each word of the captured blocks, where the trace has one. */
function findLastStores({ call, recording: { events, cells } }: TracedCall): Map<number, Step> {
  const indices = new Map([...call.blocks].map((at, i) => [at / blockBytes, i]));
  const stores = new Map<number, Step>();
  for (let i = 0; i < cells.length; i += 2) {
    const event = events[cells[i]!]!;
    if (event.kind !== 'access' || !event.writes) continue;
    const first = cells[i + 1]! + event.offset;
    for (let at = first; at < first + event.bytes; at += wordBytes) {
      const index = indices.get(Math.floor(at / blockBytes));
      if (index === undefined) continue;
      stores.set(Math.floor((index * blockBytes + (at % blockBytes)) / wordBytes), event.step);
    }
  }
  return stores;
}

/** `w[12]`, or for data that no argument points to, the line that stored it. */
function describeValue(
  { bench, call, regions }: TracedCall,
  value: { readonly offset: number; readonly width: number; readonly store: Step | undefined },
): string {
  const { offset, width, store } = value;
  const at = call.blocks[Math.floor(offset / blockBytes)]! + (offset % blockBytes);
  const array = regions.slice(0, -1).find((each) => each.at <= at && at < each.at + each.bytes);
  const line = store && bench.placed.sites[store.site]!.line;
  if (line) return `the value that line ${line} stores at address ${at}`;
  return array
    ? `${array.name}[${Math.floor((at - array.at) / width)}]`
    : `the value at address ${at}`;
}

/**
 * Finds the values that differ from the capture in any of `results`, which are contents of its blocks. Returns a
 * function that selects them from such a content, with an array for each store instruction.
 */
export function groupChanges(
  traced: TracedCall,
  results: readonly Uint8Array[],
): (bytes: Uint8Array) => Outcome['arrays'] {
  const toWords = (bytes: Uint8Array) => new Int32Array(new Uint8Array(bytes).buffer);
  const [before, after] = [toWords(traced.call.bytes), results.map(toWords)];
  const stores = findLastStores(traced);
  const changedWords = new Map<Step | undefined, number[]>();
  before.forEach((value, word) => {
    if (after.every((words) => words[word] === value)) return;
    const store = stores.get(word);
    if (!changedWords.has(store)) changedWords.set(store, []);
    changedWords.get(store)!.push(word);
  });
  const groups = [...changedWords].map(([store, words]) => {
    const element = findStoredType(traced.bench, store);
    const width = element === 'f64' ? 8 : wordBytes;
    const offsets = words.map((word) => word * wordBytes - ((word * wordBytes) % width));
    return { element, store, width, offsets };
  });
  return (content) =>
    groups.map(({ element, store, width, offsets }) => {
      const bytes = new Uint8Array(width * offsets.length);
      for (let i = 0; i < bytes.length; i++)
        bytes[i] = content[offsets[Math.floor(i / width)]! + (i % width)]!;
      const locate = (i: number) => describeValue(traced, { offset: offsets[i]!, width, store });
      return { element, bytes, locate };
    });
}
