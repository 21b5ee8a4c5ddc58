// Models trained on several hosts of this process, each with its own memory, threads and files.
import * as assert from 'uvu/assert';
import { createWorkerLoaderPool } from '../../src/data/worker-loader-pool.ts';
import type { LoaderPool } from '../../src/data/loader-pool.ts';
import { loadSamples } from '../../src/data/load-samples.ts';
import type { Samples } from '../../src/engine/dataset/dataset.ts';
import type { ModelOptions } from '../../src/models/core/options/options.ts';
import type { Model, FeatureStats } from '../../src/models/core/model.ts';
import type { Host, JobHost } from '../../src/engine/supervisor/host.ts';
import { withCluster } from './joined-hosts.ts';
import { hashTensors, createTrainRequest, createTestSession } from './models.ts';

/** Loads on the host's own workers, in chunks of that size. */
export function createLoaderPool(host: Host, chunkBytes: number): LoaderPool {
  return { ...createWorkerLoaderPool(host.getTaskPool(), host.arena), chunkBytes };
}

export type Fitted = {
  readonly hash: string;
  readonly objective: number;
  readonly metrics: unknown;
  readonly clocks: number;
  /** Statistics of the columns, for models that have them. */
  readonly seen?: FeatureStats | undefined;
};

type Fit = {
  readonly data: string;
  readonly test?: string;
  readonly options: ModelOptions;
  readonly partitions?: number;
};

/** Runs `body` on a host of a cluster; returns its result, and the bytes that the host sent meanwhile. */
export async function measureTraffic<T>(host: JobHost, body: () => Promise<T>) {
  const countSent = async () =>
    (await host.linkStatistics()).reduce((sum, link) => sum + link.bytesSent, 0);
  const before = await countSent();
  const result = await body();
  return { result, sent: (await countSent()) - before };
}

/** Trains on all hosts; returns the result of rank 0, with which the others agree. */
export async function fitSamples(
  model: Model<Samples>,
  threads: readonly number[],
  { partitions, options, ...paths }: Fit,
): Promise<Fitted> {
  return withCluster(threads, async (hosts) => {
    const fitted = await Promise.all(
      hosts.map(async (host): Promise<Fitted> => {
        const { world, arena } = host;
        const place = { arena, pool: createLoaderPool(host, 20_000), world };
        const cut = {
          ...(partitions !== undefined && { partitions }),
          ...(model.labels !== undefined && { labels: model.labels }),
        };
        const data = await loadSamples([paths.data], cut, place);
        const held =
          paths.test === undefined
            ? undefined
            : await loadSamples([paths.test], { like: data, ...cut }, place);
        const session = { ...createTestSession(host), world };
        const asked = { audit: false, test: held, partitions };
        const outcome = await model.train(
          session,
          createTrainRequest(model.name, data, options, asked),
        );
        const { objective, metrics, clocks } = outcome;
        const { seen } = outcome.trained.facts;
        return { hash: hashTensors(host, outcome), objective, metrics, clocks, seen };
      }),
    );
    const [first] = fitted;
    for (const other of fitted) assert.equal(other, first, 'all hosts have the result');
    return first!;
  });
}
