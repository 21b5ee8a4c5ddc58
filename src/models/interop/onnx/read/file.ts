// Reads an ONNX file: its inputs, constants and operators. Field numbers follow onnx.proto.
import { decodeFloats, readMessage, type Message } from '../protobuf.ts';

export type Constant = {
  readonly kind: 'constant';
  readonly shape: readonly number[];
  readonly numbers: readonly number[];
  readonly texts: readonly string[];
};

export type Attributes = {
  readonly number: (name: string) => number | undefined;
  readonly text: (name: string) => string | undefined;
  readonly numbers: (name: string) => readonly number[];
  readonly texts: (name: string) => readonly string[];
  readonly constant: (name: string) => Constant | undefined;
};

export type Operation = {
  readonly operator: string;
  readonly inputs: readonly string[];
  readonly outputs: readonly string[];
  readonly attributes: Attributes;
};

export type Input = {
  readonly name: string;
  readonly isText: boolean;
  readonly isInteger: boolean;
  readonly isDouble: boolean;
  /** Undefined if the file does not state the number. */
  readonly columns: number | undefined;
};

export type OnnxFile = {
  readonly inputs: readonly Input[];
  readonly outputs: readonly string[];
  readonly constants: ReadonlyMap<string, Constant>;
  readonly operations: readonly Operation[];
};

/** Codes of the tensors' types. */
const typeCodes = { single: 1, text: 8, double: 11 } as const;
const integerBytes: Readonly<Record<number, 1 | 4 | 8>> = { 2: 1, 6: 4, 7: 8, 9: 1 };

function rawNumbers(bytes: Uint8Array, type: number): readonly number[] {
  if (type === typeCodes.single) return decodeFloats(bytes);
  if (type === typeCodes.double) return decodeFloats(bytes, 8);
  const size = integerBytes[type];
  if (size === undefined) throw new RangeError(`it has a tensor of type ${type}`);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return Array.from({ length: Math.floor(bytes.length / size) }, (_, i) => {
    if (size === 8) return Number(view.getBigInt64(8 * i, true));
    return size === 4 ? view.getInt32(4 * i, true) : view.getInt8(i);
  });
}

function readConstant(tensor: Message): Constant {
  const [type = 0] = tensor.integers(2);
  const [raw] = tensor.bytes(9);
  const doubles = tensor.bytes(10).flatMap((bytes) => decodeFloats(bytes, 8));
  const plain = [...tensor.floats(4), ...tensor.integers(5), ...tensor.integers(7), ...doubles];
  return {
    kind: 'constant',
    shape: tensor.integers(1),
    numbers: raw === undefined ? plain : rawNumbers(raw, type),
    texts: tensor.texts(6),
  };
}

function readAttributes(node: Message): Attributes {
  const all = new Map(
    node.messages(5).map((attribute) => [attribute.texts(1)[0] ?? '', attribute]),
  );
  const get = (name: string) => all.get(name);
  return {
    number: (name) => get(name)?.integers(3)[0] ?? get(name)?.floats(2)[0],
    text: (name) => get(name)?.texts(4)[0],
    numbers: (name) => {
      const attribute = get(name);
      if (attribute === undefined) return [];
      const [tensor] = attribute.messages(5);
      if (tensor !== undefined) return readConstant(tensor).numbers;
      const floats = attribute.floats(7);
      return floats.length > 0 ? floats : attribute.integers(8);
    },
    texts: (name) => get(name)?.texts(9) ?? [],
    constant: (name) => get(name)?.messages(5).map(readConstant)[0],
  };
}

function readInput(input: Message): Input {
  const [tensor] = input.messages(2).flatMap((type) => type.messages(1));
  const sizes = (tensor?.messages(2) ?? []).flatMap((shape) => shape.messages(1));
  const [type = 0] = tensor?.integers(1) ?? [];
  const columns = sizes.length < 2 ? 1 : sizes[1]!.integers(1)[0];
  return {
    name: input.texts(1)[0] ?? '',
    isText: type === typeCodes.text,
    isInteger: type in integerBytes,
    isDouble: type === typeCodes.double,
    columns: columns !== undefined && columns > 0 ? columns : undefined,
  };
}

/** @throws RangeError if the bytes are not an ONNX file */
export function parseOnnxFile(bytes: Uint8Array): OnnxFile {
  const [graph] = readMessage(bytes).messages(7);
  if (graph === undefined) throw new RangeError('it has no graph');
  const constants = new Map(
    graph.messages(5).map((tensor) => [tensor.texts(8)[0] ?? '', readConstant(tensor)]),
  );
  return {
    inputs: graph
      .messages(11)
      .map(readInput)
      .filter(({ name }) => !constants.has(name)),
    outputs: graph.messages(12).map((output) => output.texts(1)[0] ?? ''),
    constants,
    operations: graph.messages(1).map((node) => ({
      operator: node.texts(4)[0] ?? '',
      inputs: node.texts(1),
      outputs: node.texts(2),
      attributes: readAttributes(node),
    })),
  };
}
