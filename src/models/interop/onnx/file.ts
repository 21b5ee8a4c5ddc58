// Writes an ONNX file: a graph with its inputs and outputs. Field numbers follow onnx.proto.
import { tableDomain, types, type Graph } from './graph.ts';
import { message } from './protobuf.ts';

/** The IR version, the default opset (in runtimes since 2020), and the ai.onnx.ml opset. */
const [formatVersion, operators, tableOperators] = [7, 13, 2];

/** Describes an input or output with any number of rows; without `columns` it is one-dimensional. */
export function tensor(name: string, columns?: number, type: keyof typeof types = 'single') {
  const sizes = [message({ 2: 'rows' })];
  if (columns !== undefined) sizes.push(message({ 1: columns }));
  const own = message({ 1: types[type], 2: message({ 1: sizes }) });
  return message({ 1: name, 2: message({ 1: own }) });
}

export function writeFile(
  { nodes, constants, usesTables }: Graph,
  {
    name,
    version,
    inputs,
    outputs,
    about,
  }: {
    readonly name: string;
    readonly version: string;
    readonly inputs: readonly Uint8Array[];
    readonly outputs: readonly Uint8Array[];
    /** Metadata, as JSON by name. */
    readonly about: Readonly<Record<string, unknown>>;
  },
): Uint8Array {
  const graph = message({ 1: nodes, 2: name, 5: constants, 11: inputs, 12: outputs });
  const sets = [message({ 2: operators })];
  if (usesTables) sets.push(message({ 1: tableDomain, 2: tableOperators }));
  const entries = Object.entries(about).map(([key, value]) =>
    message({ 1: key, 2: JSON.stringify(value) }),
  );
  return message({ 1: formatVersion, 2: 'perpetuum', 3: version, 7: graph, 8: sets, 14: entries });
}
