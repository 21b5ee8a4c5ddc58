// Splits each vector instruction into operations on its lanes. Lanes of 8 and 16 bits stay together.
import { pushAll } from '../../base/lists.ts';
import { encodeSigned, encodeUnsigned } from './bytes.ts';
import { laneBytes, laneCount, laneType, type Shape, type Vector } from './lanes.ts';
import type { Writer } from './lanes.ts';
import type { Instruction } from './module.ts';

/** Operands: vectors, and locals that hold numbers. */
export type Operand = Vector | number;

type Step = {
  readonly writer: Writer;
  readonly site: string;
  /** The part of the instruction's name after the dot. `shape` is from the part before it. */
  readonly operation: string;
  readonly numbers: readonly number[];
  readonly bytes: Uint8Array;
  readonly shape: Shape;
  readonly operands: readonly Operand[];
};

const shapes: Readonly<Record<string, Shape>> = { f32x4: 'f', i32x4: 'i', f64x2: 'F', i64x2: 'I' };
/** Integer type of the same width: results of comparisons have all bits set or none. */
const maskShapes = { f: 'i', i: 'i', F: 'I', I: 'I', v: 'v' } as const;

const asVector = (operand: Operand | undefined): Vector => operand as Vector;
const asLocal = (operand: Operand | undefined): number => operand as number;

/** Applies the corresponding scalar instruction to each lane. */
function lanewise({ writer, site, shape, operation, operands }: Step): Vector {
  return writer.make(site, shape, (lane) => {
    for (const operand of operands) writer.push(asVector(operand), shape, lane);
    writer.emit(`${laneType(shape)}.${operation}`);
  });
}

function compare({ writer, site, shape, operation, operands }: Step): Vector {
  const mask = maskShapes[shape];
  return writer.make(site, mask, (lane) => {
    writer.emit(`${laneType(mask)}.const`, 0);
    for (const operand of operands) writer.push(asVector(operand), shape, lane);
    writer.emit(`${laneType(shape)}.${operation}`);
    if (mask === 'I') writer.emit('i64.extend_i32_u');
    writer.emit(`${laneType(mask)}.sub`);
  });
}

/** For min_s, pmin and the like: the first operand if `comparison` holds, else the second. */
function choose(step: Step, comparison: string): Vector {
  const { writer, site, shape, operands } = step;
  return writer.make(site, shape, (lane) => {
    for (const operand of [...operands, ...operands]) writer.push(asVector(operand), shape, lane);
    writer.emit(`${laneType(shape)}.${comparison}`);
    writer.emit('select');
  });
}

function shift({ writer, site, shape, operation, operands }: Step): Vector {
  return writer.make(site, shape, (lane) => {
    writer.push(asVector(operands[0]), shape, lane);
    writer.get(asLocal(operands[1]));
    if (shape === 'I') writer.emit('i64.extend_i32_u');
    writer.emit(`${laneType(shape)}.${operation}`);
  });
}

/** Applies the instruction to whole vectors. */
function keepVector({ writer, site, bytes, operands }: Step): Vector {
  return writer.make(site, 'v', () => keepVectorToScalar({ writer, bytes, operands }));
}

/** Applies the instruction to whole vectors; its result is a number. */
function keepVectorToScalar({
  writer,
  bytes,
  operands,
}: Pick<Step, 'writer' | 'bytes' | 'operands'>) {
  for (const operand of operands) {
    if (typeof operand === 'number') writer.get(operand);
    else writer.push(operand, 'v', 0);
  }
  pushAll(writer.code, bytes);
}

/** Bitwise operations: and, or, xor, andnot, not, bitselect. */
function bitwise(step: Step): Vector {
  const { writer, site, operation, operands } = step;
  const shape = writer.chooseShape(site, ['i', 'I', 'v']);
  if (shape === 'v') return keepVector(step);
  const type = laneType(shape);
  const [a, b, c] = operands.map(asVector);
  const inverse = () => {
    writer.emit(`${type}.const`, ...encodeSigned(-1));
    writer.emit(`${type}.xor`);
  };
  return writer.make(site, shape, (lane) => {
    writer.push(a!, shape, lane);
    if (operation === 'not') return inverse();
    if (operation === 'bitselect') {
      writer.push(c!, shape, lane);
      writer.emit(`${type}.and`);
      writer.push(b!, shape, lane);
      writer.push(c!, shape, lane);
      inverse();
      writer.emit(`${type}.and`);
      return writer.emit(`${type}.or`);
    }
    writer.push(b!, shape, lane);
    if (operation === 'andnot') inverse();
    writer.emit(`${type}.${operation === 'andnot' ? 'and' : operation}`);
  });
}

/** Splits a shuffle that moves whole lanes. Other shuffles stay vector instructions. */
function shuffle(step: Step): Vector {
  const { writer, site, numbers, operands } = step;
  const moves = (bytes: number) => {
    const first = numbers.filter((_, i) => i % bytes === 0);
    const intact = numbers.every((from, i) => from === first[Math.floor(i / bytes)]! + (i % bytes));
    return intact && first.every((from) => from % bytes === 0)
      ? first.map((from) => from / bytes)
      : undefined;
  };
  const preferred = writer.chooseShape(site);
  const shape = moves(laneBytes(preferred)) === undefined ? 'i' : preferred;
  const from = moves(laneBytes(shape));
  if (from === undefined || shape === 'v') return keepVector(step);
  return writer.make(site, shape, (lane) => {
    const [source, sourceLane] = [from[lane]! / laneCount(shape), from[lane]! % laneCount(shape)];
    writer.push(asVector(operands[Math.floor(source)]), shape, sourceLane);
  });
}

const encodeMemarg = (offset: number) => [0, ...encodeUnsigned(offset)];

function loadOrStore(step: Step): Vector | undefined {
  const { writer, site, operation, numbers, operands } = step;
  const [, offset = 0, lane = 0] = numbers;
  const address = asLocal(operands[0]);
  const [, verb, bits, how] = /^(load|store)(\d*)(?:_(\w+))?$/.exec(operation) ?? [];
  const isSmall = bits === '8' || bits === '16' || verb === undefined;
  if (isSmall && operation.startsWith('store')) return void keepVectorToScalar(step);
  if (isSmall) return keepVector(step);
  const wide: readonly Shape[] = bits === '64' ? ['F', 'I'] : ['f', 'i'];
  const load = (shape: Shape, at: number) => {
    writer.get(address);
    writer.emit(`${laneType(shape)}.load`, ...encodeMemarg(at));
  };
  if (verb === 'store') {
    const vector = asVector(operands[1]);
    const shape = bits ? wide[0]! : 'constant' in vector ? 'I' : vector.shape;
    const lanes = bits ? [lane] : Array.from({ length: laneCount(shape) }, (_, i) => i);
    lanes.forEach((from, i) => {
      writer.get(address);
      writer.push(vector, shape, from);
      writer.emit(`${laneType(shape)}.store`, ...encodeMemarg(offset + i * laneBytes(shape)));
    });
    return undefined;
  }
  const shape = writer.chooseShape(site, bits ? wide : undefined);
  return writer.make(site, shape, (i) => {
    if (!bits) return load(shape, offset + i * laneBytes(shape));
    if (how === 'splat' || (how === 'zero' && i === 0)) return load(shape, offset);
    if (how === 'zero') return writer.push(zero, shape, i);
    if (i === lane) return load(shape, offset);
    writer.push(asVector(operands[1]), shape, i);
  });
}

const zero: Vector = { constant: new DataView(new ArrayBuffer(16)) };

/** Operations over all lanes: any_true, all_true, bitmask. */
function reduceLanes({ writer, shape, operation, operands }: Step): undefined {
  const vector = asVector(operands[0]);
  const type = laneType(shape);
  writer.emit('i32.const', operation === 'all_true' ? 1 : 0);
  for (let lane = 0; lane < laneCount(shape); lane++) {
    writer.push(vector, shape, lane);
    writer.emit(`${type}.const`, 0);
    writer.emit(operation === 'bitmask' ? `${type}.lt_s` : `${type}.ne`);
    if (operation === 'bitmask') {
      writer.emit('i32.const', lane);
      writer.emit('i32.shl');
    }
    writer.emit(operation === 'all_true' ? 'i32.and' : 'i32.or');
  }
}

/** Conversions: the source shape, and the scalar instruction. Result lanes without a source lane are 0. */
const conversions: Readonly<Record<string, readonly [Shape, string]>> = {
  'f.convert_i32x4_s': ['i', 'f32.convert_i32_s'],
  'f.convert_i32x4_u': ['i', 'f32.convert_i32_u'],
  'f.demote_f64x2_zero': ['F', 'f32.demote_f64'],
  'F.promote_low_f32x4': ['f', 'f64.promote_f32'],
  'F.convert_low_i32x4_s': ['i', 'f64.convert_i32_s'],
  'F.convert_low_i32x4_u': ['i', 'f64.convert_i32_u'],
  'i.trunc_sat_f32x4_s': ['f', 'i32.trunc_sat_f32_s'],
  'i.trunc_sat_f32x4_u': ['f', 'i32.trunc_sat_f32_u'],
  'i.trunc_sat_f64x2_s_zero': ['F', 'i32.trunc_sat_f64_s'],
  'i.trunc_sat_f64x2_u_zero': ['F', 'i32.trunc_sat_f64_u'],
  'I.extend_low_i32x4_s': ['i', 'i64.extend_i32_s'],
  'I.extend_low_i32x4_u': ['i', 'i64.extend_i32_u'],
};

function convert({ writer, site, shape, operands }: Step, [from, name]: readonly [Shape, string]) {
  return writer.make(site, shape, (lane) => {
    if (lane >= laneCount(from)) return writer.push(zero, shape, lane);
    writer.push(asVector(operands[0]), from, lane);
    writer.emit(name);
  });
}

function splatOrLane(step: Step): Vector | undefined {
  const { writer, site, shape, operation, numbers, operands } = step;
  if (operation === 'extract_lane') {
    writer.push(asVector(operands[0]), shape, numbers[0]!);
    return undefined;
  }
  return writer.make(site, shape, (lane) => {
    if (operation === 'splat') writer.get(asLocal(operands[0]));
    else if (lane === numbers[0]) writer.get(asLocal(operands[1]));
    else writer.push(asVector(operands[0]), shape, lane);
  });
}

function multiplyAdd(step: Step): Vector {
  const { writer, site, shape, operation, operands } = step;
  const type = laneType(shape);
  const [a, b, c] = operands.map(asVector);
  return writer.make(site, shape, (lane) => {
    if (operation === 'relaxed_nmadd') writer.push(c!, shape, lane);
    for (const factor of [a!, b!]) writer.push(factor, shape, lane);
    writer.emit(`${type}.mul`);
    if (operation === 'relaxed_nmadd') return writer.emit(`${type}.sub`);
    writer.push(c!, shape, lane);
    writer.emit(`${type}.add`);
  });
}

function absolute(step: Step): Vector {
  const { writer, site, shape, operation, operands } = step;
  const type = laneType(shape);
  const vector = asVector(operands[0]);
  const negative = (lane: number) => {
    writer.emit(`${type}.const`, 0);
    writer.push(vector, shape, lane);
    writer.emit(`${type}.sub`);
  };
  return writer.make(site, shape, (lane) => {
    if (operation === 'abs') writer.push(vector, shape, lane);
    negative(lane);
    if (operation === 'neg') return;
    writer.push(vector, shape, lane);
    writer.emit(`${type}.const`, 0);
    writer.emit(`${type}.ge_s`);
    writer.emit('select');
  });
}

const order = { min_s: 'lt_s', min_u: 'lt_u', max_s: 'gt_s', max_u: 'gt_u' } as const;

/** Emits a vector instruction lane by lane. Returns a vector result; a scalar result is left on the stack. */
export function lowerVectorInstruction(
  writer: Writer,
  { at, opcode: { name, gives }, numbers, bytes }: Instruction,
  operands: readonly Operand[],
): Vector | undefined {
  const [type = '', operation = ''] = name.split('.');
  const shape = shapes[type];
  const step: Step = {
    writer,
    site: String(at),
    numbers,
    bytes,
    operands,
    operation: operation.replace(/^relaxed_(min|max)$/, '$1'),
    shape: shape ?? 'i',
  };
  if (name === 'v128.const') {
    return { constant: new DataView(Uint8Array.from(numbers).buffer) };
  }
  if (operation === 'shuffle') return shuffle(step);
  if (/^(load|store)/.test(operation)) return loadOrStore(step);
  if (type === 'v128') return operation === 'any_true' ? reduceLanes(step) : bitwise(step);
  const unchanged = () => (gives.includes('v') ? keepVector(step) : void keepVectorToScalar(step));
  if (shape === undefined) return unchanged();
  const conversion = conversions[`${shape}.${operation}`];
  if (conversion) return convert(step, conversion);
  if (operation in order) return choose(step, order[operation as keyof typeof order]);
  if (/^(eq|ne|[lg][te](_[su])?)$/.test(operation)) return compare(step);
  if (/^(bitmask|all_true)$/.test(operation)) return reduceLanes(step);
  if (/^(splat|extract_lane|replace_lane)$/.test(operation)) return splatOrLane(step);
  if (/^sh[lr]/.test(operation)) return shift(step);
  if (/^relaxed_n?madd$/.test(operation)) return multiplyAdd(step);
  const isInteger = shape === 'i' || shape === 'I';
  if (isInteger && /^(abs|neg)$/.test(operation)) return absolute(step);
  const plain = isInteger
    ? /^(add|sub|mul)$/
    : /^(add|sub|mul|div|min|max|sqrt|abs|neg|ceil|floor|trunc|nearest)$/;
  return plain.test(operation) ? lanewise(step) : unchanged();
}
