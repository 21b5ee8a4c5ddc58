// Memory for tests of kernels: a small one for each build of the module, full of guard words.
//
//   guard guard │ input │ guard guard │ output │ guard …
//
// A guard word is a NaN as f32, a huge number as i32 and f64, and no byte of it is 0: reading one spoils a kernel's
// result. `check` compares the whole memory with a shadow copy, so a write to a guard or to an input fails,
// wherever it lands. Two traps in that: arithmetic keeps the bits of a quiet NaN, so y[n] += a·x[n] would not show;
// a signaling one becomes quiet. And every guard word is different, or copying one over another would not show.
import { createHash } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng, type Prng } from '../../src/base/prng.ts';
import { align } from '../../src/engine/memory/address.ts';
import { createMemory } from '../../src/engine/memory/arena.ts';
import {
  chooseVariant,
  compileKernels,
  instantiateKernels,
  type KernelVariant,
} from '../../src/engine/memory/kernels.ts';
import type { Kernels } from '../../src/engine/memory/signatures.ts';
import {
  setByteProducts,
  setWideTiles,
  usesWideTiles,
} from '../../src/engine/memory/wide-tiles.ts';
import { all } from './long.ts';

type Values = Float32Array | Int32Array | Float64Array | Uint8Array | Uint16Array;

const PAGES = 32;
const BYTES = PAGES * 65536;
/** Above 2 GiB, where an address is a negative i32: a kernel must not care. */
const FIRST = 2 ** 31;
const GUARD_BYTES = 128;
const guards = Buffer.from(
  Int32Array.from({ length: BYTES / 4 }, (_, i) => 0x7fa10101 | (Math.imul(i, 0x9e37) & 0x001efefe))
    .buffer,
);

export class Lab {
  readonly variant: KernelVariant;
  readonly kernels: Kernels;
  readonly #memory = createMemory(FIRST + BYTES);
  readonly buffer = this.#memory.buffer;
  readonly #bytes = Buffer.from(this.#memory.buffer, FIRST, BYTES);
  readonly #shadow = Buffer.from(guards);
  #outputs: { at: number; bytes: number }[] = [];
  #next = FIRST;
  #results = createHash('sha1');

  constructor(variant: KernelVariant) {
    this.variant = variant;
    this.kernels = instantiateKernels(compileKernels(variant, true), this.#memory);
    guards.copy(this.#bytes);
  }

  /** Forgets all inputs and outputs; everything is guard again. */
  reset(): void {
    const used = this.#next - FIRST + GUARD_BYTES;
    guards.copy(this.#shadow, 0, 0, used);
    guards.copy(this.#bytes, 0, 0, used);
    this.#outputs = [];
    this.#next = FIRST;
  }

  /** Copies values that the kernel must not change; `shift` bytes off a 16-byte boundary. */
  input(values: Values, shift = 0): number {
    const at = this.#place(values.byteLength, shift);
    const source = Buffer.from(values.buffer, values.byteOffset, values.byteLength);
    source.copy(this.#bytes, at - FIRST);
    source.copy(this.#shadow, at - FIRST);
    return at;
  }

  /** Copies values that the kernel may change, or leaves that many bytes of guard to be written. */
  output(values: Values | number, shift = 0): number {
    const bytes = typeof values === 'number' ? values : values.byteLength;
    const at = this.#place(bytes, shift);
    if (typeof values !== 'number') {
      Buffer.from(values.buffer, values.byteOffset, bytes).copy(this.#bytes, at - FIRST);
    }
    this.#outputs.push({ at, bytes });
    return at;
  }

  /** Changes one word of an output, like a broken program. */
  write(at: number, value: number): void {
    this.#bytes.writeInt32LE(value, at - FIRST);
  }

  #place(bytes: number, shift: number): number {
    const at = this.#next + GUARD_BYTES + shift;
    this.#next = align(at + bytes, 16);
    assert.ok(this.#next + GUARD_BYTES <= FIRST + BYTES, 'the lab has room');
    return at;
  }

  /** Fails when anything but the outputs has changed. */
  check(label: string): void {
    for (const { at, bytes } of this.#outputs) {
      this.#bytes.copy(this.#shadow, at - FIRST, at - FIRST, at - FIRST + bytes);
    }
    if (this.#bytes.equals(this.#shadow)) return;
    const wrong = this.#bytes.findIndex((byte, i) => byte !== this.#shadow[i]);
    const near = this.#outputs.map((out) => `[${out.at}, ${out.at + out.bytes})`).join(' ');
    assert.unreachable(`${label}: wrote byte ${FIRST + wrong} outside its outputs ${near}`);
  }

  f32 = (at: number, n: number) => new Float32Array(this.#copy(at, n * 4));
  i32 = (at: number, n: number) => new Int32Array(this.#copy(at, n * 4));
  /** Addresses that a kernel wrote. */
  u32 = (at: number, n: number) => new Uint32Array(this.#copy(at, n * 4));
  f64 = (at: number, n: number) => new Float64Array(this.#copy(at, n * 8));
  u8 = (at: number, n: number) => new Uint8Array(this.#copy(at, n));
  u16 = (at: number, n: number) => new Uint16Array(this.#copy(at, n * 2));

  #copy(at: number, bytes: number): ArrayBuffer {
    const copy = new Uint8Array(this.#bytes.subarray(at - FIRST, at - FIRST + bytes));
    this.#results.update(copy);
    return copy.buffer;
  }

  useByteProducts = (areFast: boolean) => setByteProducts(this.#memory, areFast);

  /** Runs a test on fresh memory, and returns the hash of all results that it has read. */
  async run(body: Body, isWide = usesWideTiles()): Promise<string> {
    this.reset();
    this.#results = createHash('sha1');
    setWideTiles(this.#memory, isWide);
    this.useByteProducts(false);
    await body(this);
    return this.#results.copy().digest('hex');
  }
}

type Body = (lab: Lab) => void | Promise<void>;

/** The builds that this machine can run; reports missing ones. */
export const variants: readonly KernelVariant[] = (() => {
  process.env['PERPETUUM_KERNELS'] = 'relaxed';
  if (chooseVariant({ reproducible: false }) === 'relaxed') return ['release', 'relaxed', 'debug'];
  process.stdout.write('SKIPPED relaxed kernels: this Node or machine has no relaxed SIMD\n');
  return ['release', 'debug'];
})();

// The other builds compute the same in other ways.
const printsHashes = process.env['TEST_HASHES'] !== undefined;
const labs = (all || printsHashes ? variants : variants.slice(1, 2)).map(
  (variant) => new Lab(variant),
);

/** Registers one test per build. With TEST_HASHES it prints the hash of its results, for revectorized.test.ts. */
export function onEveryBuild(name: string, body: Body): void {
  for (const lab of labs) {
    test(`${name} (${lab.variant})`, async () => {
      const hash = await lab.run(body);
      if (printsHashes) process.stdout.write(`\nHASH ${hash} ${name} (${lab.variant})\n`);
    });
  }
}

/** The same for a matrix product, whose results must be bit-identical with narrow and with wide tiles. */
export function onEveryTile(name: string, body: Body): void {
  onEveryBuild(name, async (lab) => {
    const narrow = await lab.run(body, false);
    assert.is(await lab.run(body, true), narrow, 'wide tiles change the results');
  });
}

/** Every tail of a kernel that steps by up to 16, twice, and behind more steps; the long suites: 0…67. */
export const lengths = Array.from({ length: 68 }, (_, n) => n).filter(
  (n) => all || n < 34 || n > 62,
);

export const createTestPrng = (seed: number): Prng => createPrng(seed, 77);

/** n values of both signs, of magnitudes from 2^−8 to 1. */
export function floats(n: number, prng: Prng): Float32Array {
  const value = () => (prng.uniform() < 0.5 ? -1 : 1) * (1 + prng.uniform()) * 2 ** -prng.below(9);
  return Float32Array.from({ length: n }, () => value() / 2);
}

/** n f64 values in [−size, size). */
export function noise(n: number, seed: number, size = 1): Float64Array {
  const prng = createTestPrng(seed);
  return Float64Array.from({ length: n }, () => size * (2 * prng.uniform() - 1));
}

/** n integers in [0, bound). */
export function integers(n: number, bound: number, prng: Prng): Int32Array {
  return Int32Array.from({ length: n }, () => prng.below(bound));
}

/** A random order of 0 … n − 1. */
export function permutation(n: number, prng: Prng): Int32Array {
  const order = Int32Array.from({ length: n }, (_, i) => i);
  for (let i = n - 1; i > 0; i--) {
    const j = prng.below(i + 1);
    [order[i], order[j]] = [order[j]!, order[i]!];
  }
  return order;
}

/** |got − want| ≤ bound, and got is a number. */
export function close(got: number, want: number, bound: number, label: string): void {
  if (Math.abs(got - want) <= bound) return;
  assert.unreachable(`${label}: got ${got}, want ${want} ± ${bound}`);
}

/** All of `got` within their bounds; a bound for all, or one each. */
export function allClose(
  got: ArrayLike<number>,
  want: ArrayLike<number>,
  bound: ArrayLike<number> | number,
  label: string,
): void {
  assert.is(got.length, want.length, `${label}: length`);
  for (let i = 0; i < want.length; i++) {
    close(got[i]!, want[i]!, typeof bound === 'number' ? bound : bound[i]!, `${label} [${i}]`);
  }
}

/** Bit for bit; −0 equals 0 here, since no kernel promises the sign of a zero. */
export function same(got: ArrayLike<number>, want: ArrayLike<number>, label: string): void {
  allClose(got, want, 0, label);
}
