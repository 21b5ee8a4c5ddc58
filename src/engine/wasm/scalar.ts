// Rewrites a module without SIMD, to measure the gain from vectors. Each lane of a vector becomes a scalar local;
// everything else is unchanged.
//
//   v128.load     local.get $at  f32.load            local.set $a0
//                 local.get $at  f32.load offset=4   local.set $a1 …
//   f32x4.add     local.get $a0  local.get $b0  f32.add  local.set $c0 …
import { pushAll } from '../../base/lists.ts';
import { lastItem } from '../../base/assert.ts';
import { findReachable } from './sites.ts';
import { encodeSigned } from './bytes.ts';
import { NoScalarForm, Writer, laneCount, type Shape, type Vector, type Votes } from './lanes.ts';
import { replaceBodies, type Body, type Instruction, type Module, type NewBody } from './module.ts';
import type { ValueType } from './opcodes.ts';
import { lowerVectorInstruction, type Operand } from './vector-steps.ts';

/** An entry of the tracked stack: the type of a scalar that is on the real stack, or a vector held in locals. */
type Entry = Vector | Exclude<ValueType, 'v'>;
type Lanes = Exclude<Vector, { constant: DataView }>;
/** An open block. If its result is a vector, `resultLanes` has the locals that receive the lanes. */
type Block = {
  readonly height: number;
  readonly gives: readonly ValueType[];
  readonly isLoop: boolean;
  readonly resultLanes?: Lanes;
};

const empty = -64;
const vector = -5;
const blockTypes = new Map<number, readonly ValueType[]>([
  [empty, []],
  [vector, []],
  [-1, ['i']],
  [-2, ['I']],
  [-3, ['f']],
  [-4, ['F']],
]);

/** Splits the vectors of one function. */
class Lowering {
  readonly writer: Writer;
  readonly #module: Module;
  readonly #body: Body;
  readonly #stack: Entry[] = [];
  readonly #blocks: Block[];
  /** Lanes of the function's vector locals. */
  readonly #vectorLocals = new Map<number, Lanes>();
  /** Number of blocks opened in unreachable code; undefined in reachable code. */
  #dead: number | undefined;

  constructor(module: Module, body: Body, previousVotes: Votes) {
    this.#module = module;
    this.#body = body;
    const { type, locals } = body;
    this.writer = new Writer(locals.length, previousVotes);
    this.#blocks = [{ height: 0, gives: type.results, isLoop: false }];
    locals.forEach((letter, local) => {
      if (letter !== 'v') return;
      this.#vectorLocals.set(local, this.#allocateLanes(`local ${local}`));
    });
  }

  #allocateLanes(site: string): Lanes {
    const shape = this.writer.chooseShape(site);
    const lanes = Array.from({ length: laneCount(shape) }, () => this.writer.addLocal(shape));
    return { shape, lanes, site };
  }

  /** Pushes all lanes before it writes the first, since `value` may depend on the target locals. */
  #write(value: Vector, { shape, lanes }: Lanes): void {
    lanes.forEach((_, lane) => this.writer.push(value, shape, lane));
    for (const lane of lanes.toReversed()) this.writer.set(lane);
  }

  /** Copies the value, because the locals may change while it is on the stack. */
  #read({ shape, lanes, site }: Lanes): void {
    const copy = this.writer.make(site, shape, (lane) => this.writer.get(lanes[lane]!));
    this.#stack.push(copy);
  }

  run(): void {
    for (const instruction of this.#body.code) this.#step(instruction);
  }

  #copy({ bytes }: Instruction): void {
    pushAll(this.writer.code, bytes);
  }

  #drop(count: number): void {
    const gone = this.#stack.splice(this.#stack.length - count, count);
    if (gone.some((entry) => typeof entry !== 'string'))
      throw new NoScalarForm('a vector is passed');
  }

  #pushResults(letters: readonly ValueType[]): void {
    for (const letter of letters) {
      if (letter === 'v') throw new NoScalarForm('a vector is passed');
      this.#stack.push(letter);
    }
  }

  #step(instruction: Instruction): void {
    const { opcode, numbers } = instruction;
    if (this.#dead !== undefined && !this.#skipDeadCode(opcode.name)) return;
    if (opcode.takes === undefined) return this.#control(instruction, numbers);
    if (!opcode.takes.includes('v') && !opcode.gives.includes('v')) {
      this.#drop(opcode.takes.length);
      this.#pushResults(opcode.gives);
      return this.#copy(instruction);
    }
    const operands = opcode.takes.toReversed().map((letter): Operand => {
      const entry = this.#stack.pop()!;
      if (typeof entry !== 'string') return entry;
      const spilled = this.writer.addLocal(letter);
      this.writer.set(spilled);
      return spilled;
    });
    const result = lowerVectorInstruction(this.writer, instruction, operands.toReversed());
    if (result) this.#stack.push(result);
    else this.#pushResults(opcode.gives);
  }

  /** Steps through unreachable code. Returns true at the enclosing block's `end` or `else`, where it stops. */
  #skipDeadCode(name: string): boolean {
    if (name === 'end' && this.#dead! > 0) this.#dead! -= 1;
    else if (name === 'end' || (name === 'else' && this.#dead === 0)) {
      this.#dead = undefined;
      this.#stack.length = lastItem(this.#blocks).height;
      return true;
    } else if (name === 'block' || name === 'loop' || name === 'if') this.#dead! += 1;
    return false;
  }

  #control(instruction: Instruction, [number = 0]: readonly number[]): void {
    const { name } = instruction.opcode;
    switch (name) {
      case 'local.get':
      case 'local.set':
      case 'local.tee':
        return this.#local(instruction, number);
      case 'drop':
      case 'select':
        return this.#untyped(instruction);
      case 'block':
      case 'loop':
      case 'if':
        if (name === 'if') this.#drop(1);
        return this.#open(instruction, number);
      case 'else':
      case 'end':
        return this.#close(instruction);
      case 'br_if':
      case 'br':
        if (name === 'br_if') this.#drop(1);
        this.#carry(number);
        if (name === 'br') this.#dead = 0;
        break;
      case 'call':
      case 'call_indirect': {
        const { bodies, types } = this.#module;
        const type = name === 'call' ? bodies[number]!.type : types[number]!;
        this.#drop(type.takes.length + Number(name === 'call_indirect'));
        this.#pushResults(type.results);
        break;
      }
      case 'global.get':
      case 'global.set':
        throw new NoScalarForm('kernels have no state');
      default:
        if (/^(br_table|return|unreachable)$/.test(name)) this.#dead = 0;
    }
    this.#copy(instruction);
  }

  #open(instruction: Instruction, type: number): void {
    const gives = blockTypes.get(type);
    if (gives === undefined) throw new NoScalarForm('a block takes something');
    const { name } = instruction.opcode;
    const block = { height: this.#stack.length, gives, isLoop: name === 'loop' };
    if (type !== vector) {
      this.#blocks.push(block);
      return this.#copy(instruction);
    }
    this.#blocks.push({ ...block, resultLanes: this.#allocateLanes(`block ${instruction.at}`) });
    this.writer.emit(name, ...encodeSigned(empty));
  }

  /** Handles `end` and `else`. After unreachable code there is no value to store. */
  #close(instruction: Instruction): void {
    const { height, gives, resultLanes } = lastItem(this.#blocks);
    const value = this.#stack.at(-1);
    if (resultLanes && this.#stack.length > height) this.#write(value as Vector, resultLanes);
    this.#stack.length = height;
    this.#copy(instruction);
    if (instruction.opcode.name === 'else') return;
    this.#blocks.pop();
    if (resultLanes) this.#read(resultLanes);
    else this.#pushResults(gives);
  }

  /** Before a branch to the end of a block that returns a vector, copies that vector to the block's `resultLanes`. */
  #carry(depth: number): void {
    const { resultLanes, isLoop } = lastItem(this.#blocks, depth);
    if (resultLanes && !isLoop) this.#write(this.#stack.at(-1) as Vector, resultLanes);
  }

  #local(instruction: Instruction, local: number): void {
    const { name } = instruction.opcode;
    const lanes = this.#vectorLocals.get(local);
    if (lanes === undefined) {
      if (name === 'local.set') this.#drop(1);
      if (name === 'local.get') this.#pushResults([this.#body.locals[local]!]);
      return this.#copy(instruction);
    }
    if (name !== 'local.get') {
      this.#write(this.#stack.pop() as Vector, lanes);
    }
    if (name !== 'local.set') this.#read(lanes);
  }

  #untyped(instruction: Instruction): void {
    const { writer } = this;
    const isSelect = instruction.opcode.name === 'select';
    const top = this.#stack.at(isSelect ? -2 : -1);
    if (typeof top === 'string') {
      this.#stack.length -= isSelect ? 2 : 1;
      return this.#copy(instruction);
    }
    if (!isSelect) return void this.#stack.pop();
    const condition = writer.addLocal('i');
    writer.set(condition);
    this.#stack.pop();
    const [second, first] = [this.#stack.pop() as Vector, this.#stack.pop() as Vector];
    const site = String(instruction.at);
    const shape = writer.chooseShape(site);
    const chosen = writer.make(site, shape, (lane) => {
      writer.push(first, shape, lane);
      writer.push(second, shape, lane);
      writer.get(condition);
      writer.emit('select');
    });
    this.#stack.push(chosen);
  }
}

/** Number of lowering rounds. In each, shape votes propagate one step further back, from uses to their inputs. */
const rounds = 3;

function lower(module: Module, body: Body): NewBody {
  let votes: Votes = new Map<string, Map<Shape, number>>();
  for (let round = 1; ; round++) {
    const lowering = new Lowering(module, body, votes);
    lowering.run();
    const { code, locals, votes: next } = lowering.writer;
    const declared = body.locals.slice(body.type.takes.length);
    if (round === rounds) return { code, locals: [...declared, ...locals] };
    votes = next;
  }
}

const usesLanes = ({ code }: Body) =>
  code.some(({ opcode }) => /^([if]32x4|[if]64x2)\./.test(opcode.name));

/** The module with export `name` and its callees made scalar. Undefined if they use no vectors or cannot be split. */
export function scalarizeKernel(module: Module, name: string): Uint8Array | undefined {
  const reachable = findReachable(module, module.bodies[module.exports.get(name)!]!);
  if (![...reachable].some(usesLanes)) return undefined;
  try {
    return replaceBodies(module, (each) => (reachable.has(each) ? lower(module, each) : undefined));
  } catch (thrown) {
    if (thrown instanceof NoScalarForm) return undefined;
    throw thrown;
  }
}
