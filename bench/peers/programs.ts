// Whether a benchmark can use another program.
import { spawnSync } from 'node:child_process';
import { smoke } from '../bench.ts';
import { journalPath } from '../journal.ts';

/** The tests' smoke runs are the same on every machine. A rehearsal of all steps does use the peers. */
export const skipsPeers = smoke && journalPath === undefined;

/** True if `command` succeeds; otherwise reports the peer as missing. */
export function isInstalled(peer: string, command: readonly string[], hint: string): boolean {
  if (skipsPeers) return false;
  if (spawnSync(command[0]!, command.slice(1)).status === 0) return true;
  console.log(`LEFT OUT: ${peer} is not installed (${hint})\n`);
  return false;
}
