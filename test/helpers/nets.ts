// Networks in the lab of kernels.
import type { UserKernels } from '../../src/models/nets/kinds.ts';
import { tableRows, type Net } from '../../src/models/nets/network.ts';
import { allocateWorkspace } from '../../src/models/nets/pass.ts';
import { packedRows, packRows, panelSizes } from '../../src/models/nets/weights.ts';
import { floats, createTestPrng, type Lab } from './lab.ts';

/** Writes numbers into an output. */
export function writeFloats(lab: Lab, at: number, values: Float32Array): void {
  const bits = new Int32Array(Float32Array.from(values).buffer);
  bits.forEach((word, i) => lab.write(at + 4 * i, word));
}

/** Places a network with random weights, rows, and memory for them. */
export function placeNetwork(lab: Lab, net: Net, count: number, userKernels: UserKernels = {}) {
  const tables = net.layers.map((layer, l) => {
    const { inputs, rowBytes, units, normed, own } = layer;
    const values = new Float32Array((tableRows(layer) * rowBytes) / 4);
    const drawn = floats(values.length, createTestPrng(40 + l));
    const rows = own?.rows ?? (inputs > 0 ? inputs + (normed ? 2 : 1) : 0);
    for (let row = 0; row < rows; row++) {
      for (let k = 0; k < units; k++) {
        values[(row * rowBytes) / 4 + k] = drawn[(row * rowBytes) / 4 + k]!;
      }
    }
    return values;
  });
  const at = tables.map((values) => lab.input(values));
  const places = net.layers.map((layer) => panelSizes(layer).map((bytes) => lab.output(bytes)));
  net.layers.forEach((layer, l) => {
    const [panels = 0, back = 0] = places[l]!;
    // In two shares, as two threads would.
    for (const rows of [
      { first: 0, last: Math.min(layer.inputs, packedRows) },
      { first: packedRows, last: layer.inputs },
    ]) {
      const own = { at: at[l]!, panels, transposedPanels: l === 0 ? 0 : back };
      if (rows.last > rows.first) packRows(lab.kernels, layer, own, rows);
    }
  });
  const weights = { at, panels: places.map(([a]) => a!), back: places.map(([, b]) => b!) };
  const allocate = (bytes: number) => lab.output(new Float32Array(bytes / 4));
  const taken = allocateWorkspace(net, count, { allocate, numbers: (values) => lab.input(values) });
  const tools = { kernels: lab.kernels, userKernels, row: 0, ...taken };
  return { tables, weights, tools };
}
