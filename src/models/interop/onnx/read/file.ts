// Reads an ONNX file: its inputs, constants and operators. Field numbers follow onnx.proto.
import { floatsIn, readMessage, type Message } from '../protobuf.ts';

export type Constant = {
  readonly kind: 'constant';
  readonly shape: readonly number[];
  readonly numbers: readonly number[];
  readonly texts: readonly string[];
};

/** Attributes of an operator, by name. */
export type Settings = {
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
  readonly how: Settings;
};

export type Input = {
  readonly name: string;
  readonly isText: boolean;
  readonly isWhole: boolean;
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
const integerBytes: Readonly<Record<number, 1 | 4 | 8>> = { 6: 4, 7: 8, 9: 1 };

function rawNumbers(bytes: Uint8Array, type: number): readonly number[] {
  if (type === typeCodes.single) return floatsIn(bytes);
  if (type === typeCodes.double) return floatsIn(bytes, 8);
  const size = integerBytes[type];
  if (size === undefined) throw new RangeError(`it has a tensor of type ${type}`);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return Array.from({ length: Math.floor(bytes.length / size) }, (_, i) => {
    if (size === 8) return Number(view.getBigInt64(8 * i, true));
    return size === 4 ? view.getInt32(4 * i, true) : view.getInt8(i);
  });
}

function constantOf(tensor: Message): Constant {
  const [type = 0] = tensor.integers(2);
  const [raw] = tensor.bytes(9);
  const doubles = tensor.bytes(10).flatMap((bytes) => floatsIn(bytes, 8));
  const plain = [...tensor.floats(4), ...tensor.integers(5), ...tensor.integers(7), ...doubles];
  return {
    kind: 'constant',
    shape: tensor.integers(1),
    numbers: raw === undefined ? plain : rawNumbers(raw, type),
    texts: tensor.texts(6),
  };
}

function settingsOf(node: Message): Settings {
  const all = new Map(node.messages(5).map((one) => [one.texts(1)[0] ?? '', one]));
  const own = (name: string) => all.get(name);
  return {
    number: (name) => own(name)?.integers(3)[0] ?? own(name)?.floats(2)[0],
    text: (name) => own(name)?.texts(4)[0],
    numbers: (name) => {
      const found = own(name);
      if (found === undefined) return [];
      const [tensor] = found.messages(5);
      if (tensor !== undefined) return constantOf(tensor).numbers;
      const floats = found.floats(7);
      return floats.length > 0 ? floats : found.integers(8);
    },
    texts: (name) => own(name)?.texts(9) ?? [],
    constant: (name) => own(name)?.messages(5).map(constantOf)[0],
  };
}

function inputOf(input: Message): Input {
  const [tensor] = input.messages(2).flatMap((type) => type.messages(1));
  const sizes = (tensor?.messages(2) ?? []).flatMap((shape) => shape.messages(1));
  const [type = 0] = tensor?.integers(1) ?? [];
  const columns = sizes.length < 2 ? 1 : sizes[1]!.integers(1)[0];
  return {
    name: input.texts(1)[0] ?? '',
    isText: type === typeCodes.text,
    isWhole: type in integerBytes,
    columns: columns !== undefined && columns > 0 ? columns : undefined,
  };
}

/** @throws RangeError if the bytes are not an ONNX file */
export function readFile(bytes: Uint8Array): OnnxFile {
  const [graph] = readMessage(bytes).messages(7);
  if (graph === undefined) throw new RangeError('it has no graph');
  const constants = new Map(
    graph.messages(5).map((one) => [one.texts(8)[0] ?? '', constantOf(one)]),
  );
  return {
    inputs: graph
      .messages(11)
      .map(inputOf)
      .filter(({ name }) => !constants.has(name)),
    outputs: graph.messages(12).map((output) => output.texts(1)[0] ?? ''),
    constants,
    operations: graph.messages(1).map((node) => ({
      operator: node.texts(4)[0] ?? '',
      inputs: node.texts(1),
      outputs: node.texts(2),
      how: settingsOf(node),
    })),
  };
}
