// Random samples of two classes, trained on by logistic, and properties of every result.
import type { Storage } from '../../src/engine/dataset/dataset.ts';
import { logistic } from '../../src/models/linear/logistic/model.ts';
import type { Host } from '../../src/engine/supervisor/host.ts';
import { objective, type LogisticProblem } from '../oracle/logistic.ts';
import { createTestPrng } from './lab.ts';
import {
  checkGap,
  hashTensors,
  toPairs,
  placeSamples,
  createTrainRequest,
  createTestSession,
  readTensor,
  type PlainSamples,
} from './models.ts';

type Shape = { storage: Storage; columns: number; rows: number; seed: number };

/** Rows about two centres that overlap; one label in ten is wrong. */
export function randomSamples({ storage, columns, rows, seed }: Shape): PlainSamples {
  const prng = createTestPrng(seed);
  const centre = Array.from({ length: columns }, () => prng.uniform() - 0.5);
  const targets = Array.from({ length: rows }, (_, i) => i % 2);
  const values = targets.map((k) =>
    centre.map((c) => {
      const x = (k === 1 ? c : -c) * 0.3 + prng.uniform();
      if (storage === 'u8') return Math.max(0, Math.floor(180 * x));
      if (storage === 'csr' && prng.uniform() < 0.6) return 0;
      return Math.fround(2 * x - 1);
    }),
  );
  const noisy = targets.map((k) => (prng.uniform() < 0.1 ? 1 - k : k));
  const scale = storage === 'u8' ? Math.fround(1 / 255) : 1;
  return { storage, values, targets: noisy, columns, classes: 2, scale };
}

type SolveOptions = {
  lambda: number;
  ratio?: number;
  intercept?: boolean;
  tol?: number;
  maxIter?: number;
  balanced?: boolean;
  positive?: number;
  path?: number;
  schedule?: string;
};

export async function solve(host: Host, samples: PlainSamples, ask: SolveOptions) {
  const { lambda, ratio = 0, intercept = true, tol = 1e-6, balanced, positive = 1 } = ask;
  const { path = 0, schedule = 'dynamic' } = ask;
  const mark = host.arena.mark();
  const data = placeSamples(host.arena, samples);
  const options = {
    ...(path === 0 ? { lambda } : { path, 'path-ratio': lambda }),
    'l1-ratio': ratio,
    'fit-intercept': intercept,
    'positive-weight': positive,
    schedule,
    'class-weight': balanced === true ? 'balanced' : 'none',
  };
  const request = createTrainRequest('logistic', data, options, { tol, maxIter: ask.maxIter });
  const outcome = await logistic.train(createTestSession(host), request);
  const weights = [
    ...readTensor(host, outcome, 'weights'),
    ...readTensor(host, outcome, 'intercept'),
  ];
  const hash = hashTensors(host, outcome);
  host.arena.release(mark);
  return { outcome, weights, hash };
}

export function createLogisticProblem(samples: PlainSamples, ask: SolveOptions): LogisticProblem {
  const { targets, columns } = samples;
  const { lambda, ratio = 0, intercept = true, positive = 1 } = ask;
  const rows = toPairs(samples);
  const ones = targets.filter((target) => target === 1).length;
  const n = targets.length;
  const weights: [number, number] =
    ask.balanced === true ? [n / (2 * (n - ones)), n / (2 * ones)] : [1, positive];
  return { rows, targets, columns, intercept, lambda, ratio, weights };
}

/** Conditions for any result. */
export function checkCertificate(
  problem: LogisticProblem,
  { outcome, weights }: Awaited<ReturnType<typeof solve>>,
  least: number,
  label: string,
) {
  checkGap(outcome, { at: objective(problem, weights), least, near: [1e-10, 1e-10] }, label);
}
