// Finds writes to static variables in kernels from other compilers. Threads share one memory, so all would write to the
// same variable. Modules do not say where their variables lie, but a static address is not computed from a pointer:
//
//   sums[i] = 0     i32.store offset=1024 (i32.shl i 2)     static: a constant address and an index
//   x[256] = 0      i32.store offset=1024 (x)               not static: x is an argument, or loaded from memory
import { pushAll } from '../../base/lists.ts';
import type { Body, Instruction, Module } from './module.ts';

/** Part of the memory. */
export type Range = { readonly from: number; readonly to: number };

/** Known facts about an integer. */
type Value = {
  /** Sum of the constant terms of the integer. */
  readonly known: number;
  /** True if the integer is a constant, equal to `constantPart`. */
  readonly isWhole: boolean;
  readonly points: boolean;
};
const unknown: Value = { known: 0, isWhole: false, points: true };
const index: Value = { known: 0, isWhole: false, points: false };

/** Linkers place static variables from this address on. */
const firstStaticAddress = 1024;

/** Operations whose results cannot be pointers: products, quotients, comparisons, and narrow integers. */
const indices =
  /^i(32|64)\.(shl|shr_|mul|div_|rem_|eq|ne|lt_|gt_|le_|ge_|clz|ctz|popcnt|extend|load(8|16))/;

/** Values of all locals; undefined in code that is never reached. */
type Locals = readonly Value[] | undefined;

/** Merges the facts where two paths join. `known` is taken from the first path, so that loop analysis terminates. */
function mergeLocals(one: Locals, other: Locals): Locals {
  if (one === undefined || other === undefined) return one ?? other;
  return one.map((a, local) => {
    const b = other[local]!;
    const isWhole = a.isWhole && b.isWhole && a.known === b.known;
    return { known: a.known, isWhole, points: a.points || b.points };
  });
}

const isSame = (one: Locals, other: Locals) =>
  one?.length === other?.length &&
  (one ?? []).every(({ isWhole, points }, local) => {
    const value = other![local]!;
    return value.isWhole === isWhole && value.points === points;
  });

function evaluateResult(
  { opcode: { name }, numbers }: Instruction,
  [a, b]: readonly Value[],
): Value {
  if (name === 'i32.const') return { known: numbers[0]!, isWhole: true, points: false };
  if (a === undefined) return unknown;
  if (indices.test(name)) return index;
  if (b === undefined) return unknown;
  const isWhole = a.isWhole && b.isWhole;
  const points = a.points || b.points;
  if (name === 'i32.add' || name === 'i32.or') return { known: a.known + b.known, isWhole, points };
  if (name === 'i32.sub') return { known: a.known - b.known, isWhole, points };
  // An AND with a negative mask only aligns a pointer; a non-negative mask gives an index.
  const isMasked = [a, b].some((mask) => mask.isWhole && mask.known >= 0);
  return name === 'i32.and' && isMasked ? index : { ...unknown, points };
}

type Block = {
  /** File offset of the block if it is a loop, whose branches go to its start. */
  readonly loop: number | undefined;
  /** Locals before an `if`, until its `else`. */
  before: Locals;
  /** Merged locals of all branches that leave the block. */
  after: Locals;
};

/** One pass of the data-flow analysis over a function. */
class DataFlowPass {
  readonly #module: Module;
  /** Locals at the beginning of each loop. */
  readonly #loops: Map<number, Locals>;
  readonly #blocks: Block[] = [];
  #locals: Locals;
  #stack: Value[] = [];
  /** True if a back edge has changed the facts at a loop's start, so that another pass is needed. */
  hasChanged = false;

  constructor(module: Module, { locals, type }: Body, loops: Map<number, Locals>) {
    const zero = { known: 0, isWhole: true, points: false };
    this.#module = module;
    this.#loops = loops;
    this.#locals = locals.map((_, i) => (i < type.takes.length ? unknown : zero));
  }

  #take(count: number): readonly Value[] {
    const taken = this.#stack.splice(Math.max(0, this.#stack.length - count), count);
    // Values that blocks leave on the stack are not followed.
    return taken.length < count ? Array.from({ length: count }, () => unknown) : taken;
  }

  #branch(depth: number): void {
    const target = this.#blocks.at(-1 - depth);
    if (target === undefined) return;
    if (target.loop === undefined) {
      target.after = mergeLocals(target.after, this.#locals);
      return;
    }
    const before = this.#loops.get(target.loop);
    const now = mergeLocals(before, this.#locals);
    if (!isSame(before, now)) this.hasChanged = true;
    this.#loops.set(target.loop, now);
  }

  #enter(name: string, at: number): void {
    const loop = name === 'loop' ? at : undefined;
    if (name === 'if') this.#take(1);
    if (loop !== undefined) {
      this.#locals = mergeLocals(this.#locals, this.#loops.get(loop));
      this.#loops.set(loop, this.#locals);
    }
    this.#blocks.push({ loop, before: name === 'if' ? this.#locals : undefined, after: undefined });
  }

  #leave(name: string): void {
    const block = this.#blocks.at(-1);
    this.#stack = [];
    if (block === undefined) return;
    if (name === 'else') {
      block.after = mergeLocals(block.after, this.#locals);
      this.#locals = block.before;
      block.before = undefined;
      return;
    }
    this.#blocks.pop();
    this.#locals = mergeLocals(mergeLocals(this.#locals, block.after), block.before);
  }

  /** Analyses one instruction. Returns its operands if it computes or writes. */
  step(instruction: Instruction): readonly Value[] {
    const { opcode, numbers, at } = instruction;
    const { name, takes, gives } = opcode;
    const [number = 0] = numbers;
    if (takes !== undefined) {
      const taken = this.#take(takes.length);
      for (const _ of gives) this.#stack.push(evaluateResult(instruction, taken));
      return taken;
    }
    switch (name) {
      case 'local.get':
        this.#stack.push(this.#locals?.[number] ?? unknown);
        break;
      case 'local.set':
      case 'local.tee': {
        const [value = unknown] = this.#take(1);
        this.#locals = this.#locals?.with(number, value);
        if (name === 'local.tee') this.#stack.push(value);
        break;
      }
      case 'block':
      case 'loop':
      case 'if':
        this.#enter(name, at);
        break;
      case 'else':
      case 'end':
        this.#leave(name);
        break;
      case 'drop':
      case 'global.set':
        this.#take(1);
        break;
      case 'global.get':
        this.#stack.push(unknown);
        break;
      case 'select': {
        const [a, b] = this.#take(3);
        this.#stack.push(mergeLocals([a!], [b!])![0]!);
        break;
      }
      case 'call': {
        const { type } = this.#module.bodies[number]!;
        this.#take(type.takes.length);
        pushAll(
          this.#stack,
          type.results.map(() => unknown),
        );
        break;
      }
      default:
        this.#jump(name, numbers);
    }
    return [];
  }

  #jump(name: string, numbers: readonly number[]): void {
    if (name === 'br_if' || name === 'br_table') this.#take(1);
    if (name.startsWith('br')) numbers.forEach((depth) => this.#branch(depth));
    if (/^(br|br_table|return|unreachable)$/.test(name)) this.#locals = undefined;
  }
}

const writePattern = /\.store|\.rmw|^memory\.(copy|fill)$/;

/** True if a function writes to a static variable. `data`: the ranges of the module's data segments. */
export function writesStatic(module: Module, body: Body, data: readonly Range[]): boolean {
  const loops = new Map<number, Locals>();
  // Iterates to a fixed point: each pass propagates values along the back edges of loops.
  for (;;) {
    const pass = new DataFlowPass(module, body, loops);
    let writes = false;
    for (const instruction of body.code) {
      const [address] = pass.step(instruction);
      const { name, follows } = instruction.opcode;
      if (address === undefined || !writePattern.test(name)) continue;
      const { known, isWhole, points } = address;
      const target = known + (follows.startsWith('m') ? instruction.numbers[1]! : 0);
      const isInData = data.some(({ from, to }) => target >= from && target < to);
      writes ||= isWhole || isInData || (!points && target >= firstStaticAddress);
    }
    if (!pass.hasChanged) return writes;
  }
}
