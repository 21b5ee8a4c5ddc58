// A network for images in float64, straight from its formulas: the output of each layer, pixel by pixel.
import type { Layer } from '../../src/models/nets/network.ts';
import { activations } from './nets.ts';

/** Pixels by rows, each with its channels. */
type Pixels = readonly (readonly number[])[];

/** Rows of a layer's table: W, b or β, and of a normalized one γ. */
type Parameters = readonly (readonly number[])[];

/** The pixels in the window of each pixel that comes out, by rows; undefined: outside the image. */
function listWindows({ window }: Layer, x: Pixels): (readonly number[] | undefined)[][] {
  const { image, across, down, stride, left, top, width, height } = window!;
  return Array.from({ length: width * height }, (_, q) =>
    Array.from({ length: across * down }, (__, t) => {
      const column = (q % width) * stride + (t % across) - left;
      const row = Math.floor(q / width) * stride + Math.floor(t / across) - top;
      const isIn = column >= 0 && column < image.width && row >= 0 && row < image.height;
      return isIn ? x[row * image.width + column] : undefined;
    }),
  );
}

function computeSums(layer: Layer, table: Parameters, x: Pixels): number[][] {
  const { kind, units, normed, inputs } = layer;
  const weigh = (values: readonly number[]) =>
    Array.from({ length: units }, (_, k) =>
      values.reduce((sum, v, j) => sum + v * table[j]![k]!, normed ? 0 : table[inputs]![k]!),
    );
  if (kind === 'dense') return [weigh(x.flat())];
  // The user's layer of the test: below 0 a share of its own for each channel.
  if (kind === 'own') return x.map((own) => own.map((v, k) => (v > 0 ? v : v * table[0]![k]!)));
  return listWindows(layer, x).map((pixels) => {
    if (kind === 'conv') {
      const { channels } = layer.window!.image;
      return weigh(pixels.flatMap((pixel) => pixel ?? Array<number>(channels).fill(0)));
    }
    const own = (k: number) => pixels.map((pixel) => pixel![k]!);
    return Array.from({ length: units }, (_, k) =>
      kind === 'max' ? Math.max(...own(k)) : own(k).reduce((a, b) => a + b) / pixels.length,
    );
  });
}

/** γ (z − μ) / σ + β by channel, over all pixels of the samples. */
function normalize(samples: number[][][], [shift, gain]: Parameters): void {
  const all = samples.flat();
  shift!.forEach((beta, k) => {
    const mean = all.reduce((sum, z) => sum + z[k]!, 0) / all.length;
    const variance = all.reduce((sum, z) => sum + (z[k]! - mean) ** 2, 0) / all.length;
    for (const z of all) z[k] = (gain![k]! * (z[k]! - mean)) / Math.sqrt(variance + 1e-5) + beta;
  });
}

/** Outputs of the last layer for each sample; those of a group are normalized together. */
export function computeOutputs(
  samples: readonly Pixels[],
  layers: readonly Layer[],
  tables: readonly Parameters[],
): readonly (readonly number[])[] {
  const made: Pixels[][] = [];
  layers.forEach((layer, l) => {
    const before = layer.from < 0 ? samples : made[layer.from]!;
    const z = before.map((x) => computeSums(layer, tables[l]!, x));
    if (layer.normed) normalize(z, tables[l]!.slice(layer.inputs));
    const beside = layer.plus === undefined ? undefined : made[layer.plus]!;
    made.push(
      z.map((pixels, i) =>
        pixels.map((own, q) =>
          own.map((value, k) => activations[layer.activation](value + (beside?.[i]![q]![k] ?? 0))),
        ),
      ),
    );
  });
  return made[layers.length - 1]!.map(([z]) => z!);
}
