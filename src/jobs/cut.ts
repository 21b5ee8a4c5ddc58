// Decides whether several hosts read their rows again, in the number of partitions that suits the model. The size of the
// data is known only after a first reading. One partition means that rank 0 trains alone.
import { together } from '../base/together.ts';
import type { Dataset, Samples } from '../data/dataset.ts';
import type { Begun } from './checkpoint/checkpoint.ts';
import { needOf, type Training } from './memory/need.ts';
import { roomOf } from './memory/room.ts';
import { canReadAgain } from './read-again.ts';

/** Fraction of rank 0's memory that a training there may need. The rest allows for errors of the estimate. */
const aloneShare = 0.5;

/** True if rank 0 has room for the whole training. Simulated and recorded runs are about all hosts, and keep them. */
async function fitsFirstHost({ job, model, world, host }: Training, data: Samples) {
  if (host.workAlone === undefined || job.record !== undefined) return false;
  const { inMemory } = needOf(model, job.options, data, { threads: host.threads });
  const fits = inMemory <= aloneShare * roomOf(host, job).room;
  return (await together(world, 'room', (talk) => talk.exchange(fits)))[0] === true;
}

/** A resumed training keeps the partitions of its checkpoint, or its single host. */
function agreesWith({ states: [state] }: Begun, cut: number): boolean {
  return state === undefined || (cut === 1 ? state.kept.hosts : state.kept.partitions) === cut;
}

/** The number of partitions for a second reading; undefined if the first one stays. All hosts call it. */
export async function otherCut(
  training: Training,
  { data, begun }: { readonly data: Dataset; readonly begun: Begun | undefined },
): Promise<number | undefined> {
  const { job, model, world, hooks } = training;
  if (world.size === 1 || job.partitions !== undefined) return undefined;
  const cut = model.cutBy?.(data as never, job.options, world.size);
  if (cut === undefined || (begun !== undefined && !agreesWith(begun, cut))) return undefined;
  const isOther =
    cut === 1 ? await fitsFirstHost(training, data as Samples) : cut !== world.partitions;
  const files = { given: job.input.opening?.given, remote: hooks.remote, folders: true };
  return isOther && (await canReadAgain([...job.data, ...job.test], files, world))
    ? cut
    : undefined;
}
