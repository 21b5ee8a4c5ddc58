// Decides whether a multi-host job reads its data again, with the number of partitions that the model prefers. That
// number depends on the data size, which is known only after the first read. With one partition, rank 0 trains alone.
import { together } from '../base/together.ts';
import type { Samples } from '../engine/dataset/dataset.ts';
import type { Begun } from './checkpoint/checkpoint.ts';
import { needOf, type Training } from './memory/need.ts';
import { roomOf, rowBytes } from './memory/room.ts';
import { canReadAgain } from './read-again.ts';
import type { Read } from './reading.ts';

/** Rank 0 trains alone only if that needs at most this fraction of its memory. The rest covers estimation errors. */
const aloneShare = 0.5;

/** True if the whole training fits into rank 0's memory. False for simulated and recorded runs: they use all hosts. */
async function fitsFirstHost({ job, model, world, host }: Training, read: Read): Promise<boolean> {
  if (host.workAlone === undefined) return false;
  const { data, test } = read as { readonly data: Samples; readonly test?: Samples };
  const { numbers = 0, others = 0 } = test === undefined ? {} : rowBytes(test);
  const { inMemory } = needOf(model, job.options, data, { threads: host.threads });
  const fits = inMemory + numbers + others <= aloneShare * roomOf(host, job).room;
  const agrees = job.record === undefined && (fits || world.rank > 0);
  return (await together(world, 'room', (talk) => talk.exchange(agrees))).every(Boolean);
}

/** True if there is no checkpoint, or it matches `cut`. A resumed training keeps its partitions, or its single host. */
function agreesWith({ states: [state] }: Begun, cut: number): boolean {
  return state === undefined || (cut === 1 ? state.kept.hosts : state.kept.partitions) === cut;
}

/** The number of partitions to read the data again with; undefined to keep it as read. All hosts must call this. */
export async function otherCut(
  training: Training,
  { read, begun }: { readonly read: Read; readonly begun: Begun | undefined },
): Promise<number | undefined> {
  const { job, model, world, hooks } = training;
  if (world.size === 1 || job.partitions !== undefined) return undefined;
  const cut = model.cutBy?.(read.data as never, job.options, world.size);
  if (cut === undefined || (begun !== undefined && !agreesWith(begun, cut))) return undefined;
  const isOther = cut === 1 ? await fitsFirstHost(training, read) : cut !== world.partitions;
  const files = { given: job.input.opening?.given, remote: hooks.remote, folders: true };
  return isOther && (await canReadAgain([...job.data, ...job.test], files, world))
    ? cut
    : undefined;
}
