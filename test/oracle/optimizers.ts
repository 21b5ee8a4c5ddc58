// Table optimizers with their default settings, in float64.
import type { Optimizer } from '../../src/engine/parameter-server/types.ts';

const shrink = (x: number, by: number) => Math.sign(x) * Math.max(0, Math.abs(x) - by);

/** One weight after its gradients, from 0. */
export function optimize(
  {
    kind,
    learningRate: rate,
    l1 = 0,
    l2 = 0,
    initialAccumulator = 0.1,
  }: Optimizer & { kind: 'sgd' | 'adagrad' | 'ftrl' | 'adam' },
  gradients: readonly number[],
) {
  let [w, n, z, m, v] = [0, initialAccumulator, 0, 0, 0];
  for (const [i, raw] of gradients.entries()) {
    const g = kind === 'ftrl' ? raw : raw + l2 * w;
    z += g - ((Math.sqrt(n + g * g) - Math.sqrt(n)) / rate) * w;
    [n, m, v] = [n + g * g, 0.9 * m + 0.1 * g, 0.999 * v + 0.001 * g * g];
    const descend = (direction: number, eta: number) => shrink(w - eta * direction, eta * l1);
    w = {
      sgd: descend(g, rate),
      adagrad: descend(g, rate / Math.sqrt(n)),
      ftrl: -shrink(z, l1) / (Math.sqrt(n) / rate + l2),
      adam: descend(
        m / (1 - 0.9 ** (i + 1)),
        rate / (Math.sqrt(v / (1 - 0.999 ** (i + 1))) + 1e-8),
      ),
    }[kind];
  }
  return w;
}
