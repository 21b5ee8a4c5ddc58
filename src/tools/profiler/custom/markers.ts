// Instruments a kernel for sampling: a copy of it writes its current site to a cell, which another thread samples
// (sampler.ts).
//
//   kernel   … [cell ← 4] f32.load f32.load f32.mul [cell ← 5] f32.div …
//   sampler        ▲              ▲              ▲              ▲
//
// Processors finish instructions in order, so the cell shows the instruction that the processor waits for. But
// compilers reorder arithmetic. To prevent that, each mark has a fake dependency on the previous line's last result:
// it writes site | (result & zero), where the zero is opaque to the compiler. V8's own profiler distinguishes
// functions of WebAssembly, but not lines.
import { pushAll } from '../../../base/lists.ts';
import { encodeUnsigned, encodeSigned } from '../../../engine/wasm/bytes.ts';
import {
  replaceBodies,
  type Body,
  type Module,
  type NewBody,
} from '../../../engine/wasm/module.ts';
import type { ValueType } from '../../../engine/wasm/opcodes.ts';
import type { SiteMap, Step } from '../../../engine/wasm/sites.ts';

/** True if an instruction takes time, instead of only moving numbers. */
const isWork = (name: string, takes: readonly string[] | undefined) =>
  (takes !== undefined && !name.endsWith('.const')) || name === 'call';

/** Instructions that turn the bits of an f32, f64 or v128 value into an i32. */
const asInteger: Readonly<Partial<Record<ValueType, readonly number[]>>> = {
  f: [0xbc], // i32.reinterpret_f32
  F: [0xbd, 0xa7], // i64.reinterpret_f64, i32.wrap_i64
  v: [0xfd, 27, 0], // i32x4.extract_lane 0
};

type Result = { readonly local: number; readonly convert: readonly number[] };

/** Code that writes `site` to the cell, but only after `result` is computed: site | (result & zero). */
function mark(site: number, cell: number, zero: number, result: Result | undefined): number[] {
  const waits = result && [
    0x20,
    ...encodeUnsigned(result.local),
    ...result.convert,
    0x20,
    ...encodeUnsigned(zero),
    0x71,
    0x72,
  ];
  return [0x41, 0, 0x41, ...encodeSigned(site), ...(waits ?? []), 0x36, 2, ...encodeUnsigned(cell)];
}

/**
 * A branch that is never taken. It ends a basic block, which keeps V8 from hoisting the next line's arithmetic.
 *
 *   if (zero) store …
 */
const barrier = (cell: number, zero: number): readonly number[] => [
  0x20,
  ...encodeUnsigned(zero),
  0x04,
  0x40,
  0x41,
  0,
  0x41,
  0,
  0x36,
  2,
  ...encodeUnsigned(cell + 8),
  0x0b,
];

/** A mark can depend on results of these types: f32, f64 and v128. */
const awaited: readonly ValueType[] = ['f', 'F', 'v'];

function markBody({ locals, type }: Body, steps: readonly Step[], cell: number): NewBody {
  const zero = locals.length;
  const tempResult = (letter: ValueType): Result => {
    return { local: zero + 1 + awaited.indexOf(letter), convert: asInteger[letter]! };
  };
  const letters = new Set(steps.flatMap(({ instruction: { opcode } }) => opcode.gives));
  const main = awaited.findLast((letter) => letters.has(letter));
  // After a branch, a mark depends on the latest result of type `main`, or V8 would move arithmetic across iterations.
  const latest = main && tempResult(main);
  let last = -1;
  let result = latest;
  // Load the opaque zero from `cell + 4`, which is always 0.
  const code = [0x41, 0, 0x28, 2, ...encodeUnsigned(cell + 4), 0x21, ...encodeUnsigned(zero)];
  for (const { instruction, site, startsBlock } of steps) {
    const { opcode, bytes } = instruction;
    const works = isWork(opcode.name, opcode.takes);
    if (startsBlock) [last, result] = [-1, latest];
    if (site !== last && works) {
      pushAll(code, [...mark(site, cell, zero, result), ...barrier(cell, zero)]);
      last = site;
    }
    pushAll(code, bytes);
    const [letter] = opcode.gives;
    if (!works || letter === undefined || !awaited.includes(letter)) continue;
    // A copy of the result costs nothing: it stays in its register.
    result = tempResult(letter);
    pushAll(code, [0x22, ...encodeUnsigned(result.local)]); // local.tee
  }
  return { locals: [...locals.slice(type.takes.length), 'i', ...awaited], code };
}

/** The module with instructions that write its current site to `cell`. */
export function addLineMarkers(module: Module, { steps }: SiteMap, cell: number): Uint8Array {
  return replaceBodies(module, (body) => {
    const bodySteps = steps.get(body);
    return bodySteps && markBody(body, bodySteps, cell);
  });
}

/** Loop number of code outside all loops. Loops are numbered from 1, in order. */
const outside = 0;
const loopNumbers = ({ parentLoops }: SiteMap): ReadonlyMap<number | undefined, number> =>
  new Map([
    [undefined, outside],
    ...[...parentLoops.keys()].map((loop, i) => [loop, i + 1] as const),
  ]);

/** Adds marks where loops begin and end. Innermost loops get no marks inside, so they run at full speed. */
function markLoops(
  { locals, type }: Body,
  steps: readonly Step[],
  { siteMap, cell }: { readonly siteMap: SiteMap; readonly cell: number },
): NewBody {
  const numbers = loopNumbers(siteMap);
  const outer = new Set(siteMap.parentLoops.values());
  const enter = (loop: number | undefined) => mark(numbers.get(loop)!, cell, 0, undefined);
  const blocks: { readonly before: number | undefined; holdsLoop: boolean }[] = [];
  let loop: number | undefined;
  const code = enter(loop);
  for (const { instruction } of steps) {
    const { opcode, at, bytes } = instruction;
    const begins = opcode.name === 'loop';
    if (begins && !outer.has(at)) pushAll(code, enter(at));
    pushAll(code, bytes);
    if (begins || opcode.name === 'block' || opcode.name === 'if') {
      blocks.push({ before: loop, holdsLoop: begins });
      if (begins) loop = at;
      if (begins && outer.has(at)) pushAll(code, enter(at));
    } else if (opcode.name === 'call') pushAll(code, enter(loop));
    else if (opcode.name === 'end') {
      const block = blocks.pop();
      if (!block?.holdsLoop) continue;
      loop = block.before;
      pushAll(code, enter(loop));
      const parent = blocks.at(-1);
      if (parent) parent.holdsLoop = true;
    }
  }
  return { locals: locals.slice(type.takes.length), code };
}

/** The module with instructions that write the number of its current loop to `cell`; see `loopNumbers`. */
export function addLoopMarkers(module: Module, siteMap: SiteMap, cell: number): Uint8Array {
  return replaceBodies(module, (body) => {
    const steps = siteMap.steps.get(body);
    return steps && markLoops(body, steps, { siteMap, cell });
  });
}

/** The loop number of each site. */
export function listSiteLoops(siteMap: SiteMap): readonly number[] {
  const numbers = loopNumbers(siteMap);
  return siteMap.sites.map(({ loop }) => numbers.get(loop)!);
}
