// Represents a vector as one scalar local per lane, and emits the instructions that read and convert lanes.
//
// The same 128 bits may be four f32, four i32, two f64 or two i64; or they stay whole, for operations on bytes. Each
// use of a vector votes for a shape, and the next round of scalar.ts gives the vector the winning shape.
import { pushAll } from '../../base/lists.ts';
import { encodeSigned, encodeUnsigned } from './bytes.ts';
import { opcodes, prefixFactor, type ValueType } from './opcodes.ts';

/** The lane type, as a letter; v is one lane of 128 bits. */
export type Shape = ValueType;

/** A constant, or a local for each lane; `site` is the place in the code that chooses the shape. */
export type Vector =
  | { readonly constant: DataView }
  | { readonly shape: Shape; readonly lanes: readonly number[]; readonly site: string };

/** Number of votes for each shape, by site. */
export type Votes = ReadonlyMap<string, ReadonlyMap<Shape, number>>;

/** The code uses a vector instruction that cannot be split. */
export class NoScalarForm extends Error {}

const types = { f: 'f32', i: 'i32', F: 'f64', I: 'i64', v: 'v128' } as const;
const sizes = { f: 4, i: 4, F: 8, I: 8, v: 16 } as const;
export const laneBytes = (shape: Shape) => sizes[shape];
export const laneCount = (shape: Shape) => 16 / sizes[shape];
export const laneType = (shape: Shape) => types[shape];

/** Opcode bytes by instruction name. `select` has two opcodes, and gets the untyped one. */
const codes = new Map(
  [...opcodes].toReversed().map(([code, { name }]) => {
    const number = [Math.floor(code / prefixFactor), ...encodeUnsigned(code % prefixFactor)];
    return [name, code < prefixFactor ? [code] : number];
  }),
);

const constantBytes = (view: DataView, at: number, bytes: number) => [
  ...new Uint8Array(view.buffer, view.byteOffset + at, bytes),
];

/** Writes the code of a function. */
export class Writer {
  readonly code: number[] = [];
  readonly locals: ValueType[] = [];
  readonly votes = new Map<string, Map<Shape, number>>();
  readonly #firstLocal: number;
  readonly #previousVotes: Votes;

  constructor(firstLocal: number, previousVotes: Votes) {
    this.#firstLocal = firstLocal;
    this.#previousVotes = previousVotes;
  }

  emit(name: string, ...following: readonly number[]): void {
    pushAll(this.code, [...codes.get(name)!, ...following]);
  }

  addLocal(letter: ValueType): number {
    return this.#firstLocal + this.locals.push(letter) - 1;
  }

  get(local: number): void {
    this.emit('local.get', ...encodeUnsigned(local));
  }

  set(local: number): void {
    this.emit('local.set', ...encodeUnsigned(local));
  }

  /** The shape with most votes for `site` in the previous round. */
  chooseShape(site: string, among: readonly Shape[] = ['f', 'i', 'F', 'I', 'v']): Shape {
    const siteVotes = this.#previousVotes.get(site);
    const count = (shape: Shape) => siteVotes?.get(shape) ?? 0;
    return among.reduce((best, shape) => (count(shape) > count(best) ? shape : best));
  }

  /** Makes a vector; `each` must leave the given lane on the stack. */
  make(site: string, shape: Shape, each: (lane: number) => void): Vector {
    const lanes = Array.from({ length: laneCount(shape) }, (_, lane) => {
      each(lane);
      const local = this.addLocal(shape);
      this.set(local);
      return local;
    });
    return { shape, lanes, site };
  }

  /** Leaves a lane on the stack, converted to `shape`. */
  push(vector: Vector, shape: Shape, lane: number): void {
    if ('constant' in vector) return this.#pushConstant(vector.constant, shape, lane);
    const { site, lanes } = vector;
    const siteVotes = this.votes.get(site) ?? new Map<Shape, number>();
    this.votes.set(site, siteVotes.set(shape, (siteVotes.get(shape) ?? 0) + 1));
    this.#convert(vector.shape, lanes, shape, lane);
  }

  #pushConstant(view: DataView, shape: Shape, lane: number): void {
    const at = lane * laneBytes(shape);
    if (shape === 'i') this.emit('i32.const', ...encodeSigned(view.getInt32(at, true)));
    else if (shape === 'I') this.emit('i64.const', ...encodeSigned(view.getBigInt64(at, true)));
    else this.emit(`${types[shape]}.const`, ...constantBytes(view, at, laneBytes(shape)));
  }

  #convert(from: Shape, lanes: readonly number[], to: Shape, lane: number): void {
    if (from === to) return this.get(lanes[lane]!);
    if (from === 'v') {
      this.get(lanes[0]!);
      return this.emit(`${types[to]}x${laneCount(to)}.extract_lane`, lane);
    }
    if (to === 'v') return this.#join(from, lanes);
    if (to === 'f' || to === 'F') {
      const same = to === 'f' ? 'i' : 'I';
      this.#convert(from, lanes, same, lane);
      return this.emit(`${types[to]}.reinterpret_${types[same]}`);
    }
    if (sizes[from] === sizes[to]) {
      this.get(lanes[lane]!);
      return this.emit(`${types[to]}.reinterpret_${types[from]}`);
    }
    return to === 'i' ? this.#extractHalf(from, lanes, lane) : this.#combinePair(from, lanes, lane);
  }

  /** Extracts one half of a 64-bit lane. */
  #extractHalf(from: Shape, lanes: readonly number[], lane: number): void {
    this.#convert(from, lanes, 'I', lane >> 1);
    if (lane % 2 === 1) {
      this.emit('i64.const', ...encodeSigned(32));
      this.emit('i64.shr_u');
    }
    this.emit('i32.wrap_i64');
  }

  /** Combines two narrow lanes into a wide one. */
  #combinePair(from: Shape, lanes: readonly number[], lane: number): void {
    this.#convert(from, lanes, 'i', 2 * lane);
    this.emit('i64.extend_i32_u');
    this.#convert(from, lanes, 'i', 2 * lane + 1);
    this.emit('i64.extend_i32_u');
    this.emit('i64.const', ...encodeSigned(32));
    this.emit('i64.shl');
    this.emit('i64.or');
  }

  /** Combines all lanes into one vector. */
  #join(from: Shape, lanes: readonly number[]): void {
    const name = `${types[from]}x${lanes.length}`;
    lanes.forEach((local, lane) => {
      this.get(local);
      if (lane === 0) this.emit(`${name}.splat`);
      else this.emit(`${name}.replace_lane`, lane);
    });
  }
}
