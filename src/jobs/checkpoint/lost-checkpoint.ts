// Tells whether a restart has lost work that an earlier attempt had saved, or could have. Pure.
import { msg, type Message } from '../../base/message.ts';
import type { LaunchInfo } from '../job.ts';

/** `written`: the time of the newest state in the folder. Undefined if the attempt resumes as it should. */
export function describeLostCheckpoint(
  launch: LaunchInfo | undefined,
  { directory, written }: { readonly directory: string; readonly written: string | undefined },
): Message | undefined {
  const { by, attempt = 0, hasTrained, lastCheckpoint } = launch ?? {};
  const folder = msg`--checkpoint ${directory}`;
  const share = 'use a folder that all hosts share, or s3://';
  if (lastCheckpoint === undefined) {
    const hasLostWork = written === undefined && attempt > 0 && (by !== 'launch' || hasTrained);
    if (!hasLostWork) return undefined;
    const remedy = msg`lower --checkpoint-interval; on several machines, ${share}`;
    return msg`${folder} has no checkpoint, so the restarted training starts over\n${remedy}`;
  }
  if (written === undefined)
    return msg`${folder} is empty on the new rank 0, so the training starts over\n${share}`;
  if (written >= lastCheckpoint) return undefined;
  const what = `lacks the checkpoint of ${lastCheckpoint} on the new rank 0`;
  return msg`${folder} ${what}, so the training resumes from an older one\n${share}`;
}
