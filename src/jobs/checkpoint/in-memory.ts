// Checkpoints of a fit on a program's data. With no files to identify it by, the data is hashed as it was loaded.
import { createHash, type Hash } from 'node:crypto';
import { countRecords, type Dataset, type Samples } from '../../engine/dataset/dataset.ts';
import { iterateParts } from '../../engine/dataset/rows/parts.ts';
import { countLocalRows } from '../../models/core/parallel/rows.ts';
import type { Session, TrainRequest } from '../../models/core/model.ts';
import { hashModel } from '../../models/store/weights.ts';
import type { TrainJob } from '../job.ts';
import { loadResumeInfo, openCheckpoint } from './checkpoint.ts';
import type { DataHash } from './data-hash.ts';
import { describeSettings, type Identity } from './identity.ts';
import { addSources, isFixed, type OptionSources } from '../../models/core/settings/sources.ts';

/** Adds bytes of the host's memory to the hash of one of a data set's arrays, so that its blocks do not matter. */
type Add = (array: string, at: number, bytes: number) => void;

function visitSamples({ host }: Session, data: Samples, add: Add): void {
  const { i32 } = host.arena;
  for (const [, { blocks, storage, stride }] of iterateParts(host, data)) {
    for (const { rows, target, x, rowStart, index, value } of blocks) {
      add('labels', target, 4 * rows);
      if (storage !== 'csr') add('values', x, rows * stride * (storage === 'u8' ? 1 : 4));
      else {
        const [first, last] = [i32[rowStart / 4]!, i32[rowStart / 4 + rows]!];
        add('columns', index + 4 * first, 4 * (last - first));
        add('values', value + 4 * first, 4 * (last - first));
      }
    }
  }
  const rows = countLocalRows(data);
  for (const { name, place } of data.targets ?? []) add(`target ${name}`, place, 4 * rows);
  if (data.weights) add('weights', data.weights.at, 8 * rows);
  if (data.offsets !== undefined) add('offsets', data.offsets, 8 * rows * (data.offsetWidth ?? 1));
}

function hashDataset(session: Session, data: Dataset): DataHash {
  const hashes = new Map<string, Hash>();
  const open = (array: string) =>
    hashes.get(array) ?? hashes.set(array, createHash('sha256')).get(array)!;
  const add: Add = (array, at, bytes) =>
    void open(array).update(session.host.arena.u8.subarray(at, at + bytes));
  if (data.kind === 'samples') {
    visitSamples(session, data, add);
    for (const array of ['groups', 'times'] as const)
      if (data[array]) open(array).update(data[array]);
  } else if (data.kind === 'ratings') {
    for (const block of data.blocks) {
      for (const array of ['user', 'item', 'value'] as const)
        add(array, block[array], 4 * block.count);
      if (data.hasTimes) add('times', block.time!, 8 * block.count);
    }
  } else {
    for (const block of data.blocks)
      for (const array of ['index', 'count'] as const) add(array, block[array], 4 * block.nonzeros);
  }
  const all = createHash('sha256').update(`${countRecords(data)}`);
  for (const [array, hash] of hashes) all.update(array).update(hash.digest());
  return { bytes: 0, blockHash: all.digest('hex') };
}

type Fit = {
  readonly model: string;
  readonly checkpoint: NonNullable<TrainJob['checkpoint']>;
  readonly request: TrainRequest<Dataset>;
  readonly sources: OptionSources;
};

async function identify(session: Session, { model, request, sources }: Fit): Promise<Identity> {
  const { data, validation, from, options, maxIter, tol, randomState, policy } = request;
  const { host } = session;
  const names = Object.keys(options).filter((name) => isFixed(sources, name));
  const own = addSources({}, names, 'user');
  const job = { model, options, maxIter, tol, randomState, ...policy, sources: own };
  const warmStart = from && { bytes: 0, blockHash: await hashModel(host.arena, from) };
  return {
    ...describeSettings(job, host.variant ?? 'release'),
    data: [data, validation ?? []]
      .flat()
      .map((each) => hashDataset(session, each))
      .concat(warmStart ?? []),
    program: [],
  };
}

/**
 * Locks the folder, and reads its states. Returns the session and the request that continue from them, and a function
 * that releases the lock. @throws ERR_CONFIG, ERR_LIMIT, ERR_CHECKPOINT
 */
export async function resumeInMemory(session: Session, fit: Fit) {
  const { model, checkpoint, request, sources } = fit;
  const job = { model, checkpoint, options: request.options };
  const onEvent: Parameters<typeof loadResumeInfo>[1]['hooks']['onEvent'] = (event) => {
    if (event.kind === 'warning') session.warn(event.text);
    if (event.kind === 'facts') session.say?.(event.text);
  };
  const hooks = { signal: session.signal, onEvent };
  const resumed = await loadResumeInfo(job, { world: session.world, hooks });
  const inherited = Object.entries(resumed.defaults).filter(([name]) => !isFixed(sources, name));
  const options = {
    ...request.options,
    ...Object.fromEntries(inherited),
  } as Fit['request']['options'];
  const continued = { ...request, options };
  return {
    session: { ...session, world: resumed.world },
    request: continued,
    release: () => resumed.release(),
    async open() {
      // Hashed at once: a model may rearrange its data while it trains.
      const identity = await identify(session, { ...fit, request: continued });
      const context = { host: session.host, kernels: identity.kernels, hooks };
      return openCheckpoint(job, resumed, {
        ...context,
        identify: () => Promise.resolve(identity),
      });
    },
  };
}
