// ONNX Runtime, by the oldest version that docs/guide/import-and-export.md promises and by the newest.
import { setFlagsFromString } from 'node:v8';
import * as assert from 'uvu/assert';
import { requirePackage } from './packages.ts';

type Runtime = typeof import('onnxruntime-web');

// Optimizing the runtimes' WebAssembly takes longer than running small models without it.
setFlagsFromString('--wasm-tiering-budget=200000000');

const names = ['onnxruntime-web-oldest', 'onnxruntime-web'];

/** An input with its rows and columns. */
export type Cells = readonly [
  cells: Float32Array | Float64Array | readonly string[],
  ...shape: readonly number[],
];

type Outputs = Readonly<Record<string, readonly unknown[]>>;

async function openSession(name: string, file: Uint8Array) {
  const ort = requirePackage(name) as Runtime;
  ort.env.wasm.numThreads = 1;
  return { ort, session: await ort.InferenceSession.create(file) };
}

/** The names and element types of a file's inputs. */
export async function listOnnxInputs(file: Uint8Array) {
  const { session } = await openSession(names[1]!, file);
  const inputs = session.inputMetadata.map((input) => ({
    name: input.name,
    type: input.isTensor ? input.type : '',
  }));
  await session.release();
  return inputs;
}

async function runWith(name: string, file: Uint8Array, inputs: Readonly<Record<string, Cells>>) {
  const { ort, session } = await openSession(name, file);
  const feeds = Object.entries(inputs).map(([input, [cells, ...shape]]) => {
    const tensor =
      cells instanceof Float32Array
        ? new ort.Tensor('float32', cells, shape)
        : cells instanceof Float64Array
          ? new ort.Tensor('float64', cells, shape)
          : new ort.Tensor('string', [...cells], shape);
    return [input, tensor] as const;
  });
  const found = await session.run(Object.fromEntries(feeds));
  return Object.fromEntries(
    Object.entries(found).map(([output, { data }]) => {
      const cells: readonly unknown[] = Array.from(data as Float32Array);
      return [output, cells.map((cell) => (typeof cell === 'bigint' ? Number(cell) : cell))];
    }),
  );
}

function isSame(one: unknown, other: unknown): boolean {
  const [a, b] = [Number(one), Number(other)];
  return Object.is(one, other) || Math.abs(a - b) <= 1e-5 * (1 + Math.abs(a));
}

/** The outputs of a file, which are the same in all versions but for the rounding of 32-bit floats. */
export async function runOnnx(
  file: Uint8Array,
  inputs: Readonly<Record<string, Cells>>,
): Promise<Outputs> {
  const [first, ...others] = await Promise.all(names.map((name) => runWith(name, file, inputs)));
  for (const other of others) {
    for (const [output, cells] of Object.entries(first!)) {
      const wrong = cells.filter((cell, i) => !isSame(cell, other[output]![i]));
      assert.is(wrong.length, 0, `${output}: versions differ in ${wrong.length} cells`);
    }
  }
  return first!;
}
