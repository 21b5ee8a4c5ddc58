// A fit takes its rows at the call, before it can know of a checkpoint. If an earlier release wrote that checkpoint and read
// the rows differently, the fit is refused. It then runs again as that release did. The checkpoint's hash of the data
// still guards against rows that have changed meanwhile.
import { SystemError } from '../../../base/errors.ts';
import type { ReadingRules } from '../../../jobs/job.ts';
import { resolveCheckpoint } from '../../../jobs/options/shared-fields.ts';
import type { InputData } from '../inputs/input-types.ts';
import type { ResolvedParams } from '../options/replay.ts';
import { isStream } from '../tables/sources.ts';

type Params = Pick<ResolvedParams, 'checkpoint'>;

async function findReading(params: Params): Promise<ReadingRules | undefined> {
  const { checkpoint } = resolveCheckpoint(params.checkpoint);
  if (checkpoint === undefined) return undefined;
  const { findEarlierReading } = await import('#node-lazy/jobs/checkpoint/in-memory');
  return findEarlierReading(checkpoint);
}

export async function retryAsEarlierRelease<Result>(
  params: Params,
  { X }: InputData,
  fit: (earlier?: ReadingRules) => Promise<Result>,
): Promise<Result> {
  try {
    return await fit();
  } catch (thrown) {
    const isRefused =
      thrown instanceof SystemError && ['ERR_CONFIG', 'ERR_DATA'].includes(thrown.code);
    if (!isRefused || params.checkpoint === undefined || isStream(X)) throw thrown;
    // If the folder cannot be read, the first error says more.
    const earlier = await findReading(params).catch(() => undefined);
    if (earlier === undefined) throw thrown;
    return fit(earlier);
  }
}
