// Writes an ONNX file: a graph with its inputs and outputs. Field numbers follow onnx.proto.
import { tableDomain, types, type Graph } from './graph.ts';
import { encodeMessage } from './protobuf.ts';

/** The IR version, and the default opset (in runtimes since 2020). */
const [formatVersion, operators] = [7, 13];

/** Describes an input or output with any number of rows; without `columns` it is one-dimensional. */
export function describeTensor(
  name: string,
  columns?: number,
  type: keyof typeof types = 'single',
) {
  const sizes = [encodeMessage({ 2: 'rows' })];
  if (columns !== undefined) sizes.push(encodeMessage({ 1: columns }));
  const tensorType = encodeMessage({ 1: types[type], 2: encodeMessage({ 1: sizes }) });
  return encodeMessage({ 1: name, 2: encodeMessage({ 1: tensorType }) });
}

export function encodeOnnxFile(
  { nodes, constants, mlVersion }: Graph,
  {
    name,
    version,
    inputs,
    outputs,
    metadata,
  }: {
    readonly name: string;
    readonly version: string;
    readonly inputs: readonly Uint8Array[];
    readonly outputs: readonly Uint8Array[];
    /** Metadata, as JSON by name. */
    readonly metadata: Readonly<Record<string, unknown>>;
  },
): Uint8Array {
  const graph = encodeMessage({ 1: nodes, 2: name, 5: constants, 11: inputs, 12: outputs });
  const sets = [encodeMessage({ 2: operators })];
  if (mlVersion > 0) sets.push(encodeMessage({ 1: tableDomain, 2: mlVersion }));
  const entries = Object.entries(metadata).map(([key, value]) =>
    encodeMessage({ 1: key, 2: JSON.stringify(value) }),
  );
  return encodeMessage({
    1: formatVersion,
    2: 'perpetuum',
    3: version,
    7: graph,
    8: sets,
    14: entries,
  });
}
