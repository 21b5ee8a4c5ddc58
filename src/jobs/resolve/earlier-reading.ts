// How the fit in a checkpoint folder read its rows. The library must know that before it takes a caller's rows, which it does
// before the call returns. So a local folder is read synchronously.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../../base/attempt.ts';
import { isS3 } from '../../base/files/address.ts';
import { readFirstBytes } from '../../base/files/bytes.ts';
import { limits } from '../../base/limits.ts';
import type { ReadingRules } from '../job.ts';
import { resolveCheckpoint } from '../options/shared-fields.ts';
import { listMissedChanges, upgradeCheckpoint } from '../checkpoint/upgrade.ts';

function readMissedChanges(path: string) {
  const head = readFirstBytes(path, limits.lineBytesMax);
  const header = head.toString('utf8', 0, head.indexOf(10));
  return listMissedChanges(JSON.parse(header) as { identity: object });
}

/** A folder or a state that cannot be read is reported when the training opens it. */
function readFolder(folder: string): ReadingRules | undefined {
  for (const name of attempt(() => readdirSync(folder)) ?? []) {
    const missed = name.endsWith('.state') && attempt(() => readMissedChanges(join(folder, name)));
    if (!missed) continue;
    if (missed.length === 0) return undefined;
    return upgradeCheckpoint({ options: {} }, { missed, states: [] }).reading;
  }
  return undefined;
}

/**
 * Undefined unless an earlier release began the fit. Only a bucket gives a promise.
 * Without `canWait`, it is not read.
 */
export function findEarlierReading(
  option: Parameters<typeof resolveCheckpoint>[0],
  canWait = true,
) {
  const { checkpoint } = resolveCheckpoint(option);
  if (checkpoint === undefined || checkpoint.fresh) return undefined;
  const { directory } = checkpoint;
  if (!isS3(directory) || !canWait) return readFolder(directory);
  return import('../checkpoint/storage.ts')
    .then(({ withStates }) =>
      withStates(directory, { needsContent: true }, (folder) =>
        Promise.resolve(readFolder(folder)),
      ),
    )
    .catch(() => undefined);
}
