// Reads the ONNX that src/models/interop/onnx/nets.ts writes, and computes its graph, in float64: by the format's own rules, and with
// nothing of the writer's.
type Fields = Map<number, (number | Uint8Array)[]>;

function parseFields(bytes: Uint8Array): Fields {
  const fields: Fields = new Map();
  let at = 0;
  const varint = () => {
    let [value, size] = [0, 1];
    for (; ; size *= 128) {
      const byte = bytes[at++]!;
      value += (byte & 127) * size;
      if (byte < 128) return value;
    }
  };
  while (at < bytes.length) {
    const tag = varint();
    const kind = tag % 8;
    if (kind !== 0 && kind !== 2) throw new Error(`field ${tag >> 3} is of kind ${kind}`);
    let value: number | Uint8Array = varint();
    if (kind === 2) {
      at += value;
      value = bytes.subarray(at - value, at);
    }
    const all = fields.get(tag >> 3) ?? [];
    fields.set(tag >> 3, [...all, value]);
  }
  return fields;
}

const text = (value: number | Uint8Array | undefined) =>
  Buffer.from(value as Uint8Array).toString();
const messages = (fields: Fields, number: number) =>
  (fields.get(number) ?? []).map((value) => parseFields(value as Uint8Array));

type Matrix = number[][];

/** A constant of one value is for all columns. */
const each = (a: Matrix, b: Matrix, act: (x: number, y: number) => number): Matrix => {
  const [rows, columns] = [Math.max(a.length, b.length), Math.max(a[0]!.length, b[0]!.length)];
  const of = (m: Matrix, i: number, j: number) =>
    m[m.length === 1 ? 0 : i]![m[0]!.length === 1 ? 0 : j]!;
  return Array.from({ length: rows }, (_, i) =>
    Array.from({ length: columns }, (__, j) => act(of(a, i, j), of(b, i, j))),
  );
};

const operators: Readonly<Record<string, (...inputs: Matrix[]) => Matrix>> = {
  Sub: (a, b) => each(a, b, (x, y) => x - y),
  Add: (a, b) => each(a, b, (x, y) => x + y),
  Mul: (a, b) => each(a, b, (x, y) => x * y),
  Relu: (a) => a.map((row) => row.map((x) => Math.max(0, x))),
  Tanh: (a) => a.map((row) => row.map(Math.tanh)),
  Sigmoid: (a) => a.map((row) => row.map((x) => 1 / (1 + Math.exp(-x)))),
  Concat: (a, b) => a.map((row, i) => [...row, ...b[i]!]),
  Gemm: (a, w, b) =>
    a.map((row) => b[0]!.map((own, k) => row.reduce((sum, x, j) => sum + x * w[j]![k]!, own))),
  Softmax: (a) =>
    a.map((row) => {
      const powers = row.map((x) => Math.exp(x - Math.max(...row)));
      const sum = powers.reduce((all, x) => all + x, 0);
      return powers.map((x) => x / sum);
    }),
};

export function readOnnxGraph(bytes: Uint8Array) {
  const model = parseFields(bytes);
  const [graph] = messages(model, 7);
  const readName = (fields: Fields) => text(fields.get(1)![0]);
  const constants = messages(graph!, 5).map((tensor) => {
    const dims = tensor.get(1) as number[];
    const raw = Uint8Array.from(tensor.get(9)![0] as Uint8Array);
    const values = Array.from(new Float32Array(raw.buffer));
    const columns = dims.at(-1);
    const rows = Array.from({ length: values.length / columns }, (_, i) =>
      values.slice(i * columns, (i + 1) * columns),
    );
    return [text(tensor.get(8)![0]), rows] as const;
  });
  const output = readName(messages(graph!, 12)[0]!);
  return {
    input: readName(messages(graph!, 11)[0]!),
    output,
    about: Object.fromEntries(
      messages(model, 14).map((entry) => [
        readName(entry),
        JSON.parse(text(entry.get(2)![0])) as unknown,
      ]),
    ),
    run(columns: Matrix): Matrix {
      const values = new Map<string, Matrix>([...constants, ['columns', columns]]);
      for (const node of messages(graph!, 1)) {
        const inputs = node.get(1)!.map((name) => values.get(text(name))!);
        values.set(text(node.get(2)![0]), operators[text(node.get(4)![0])]!(...inputs));
      }
      return values.get(output)!;
    },
  };
}
