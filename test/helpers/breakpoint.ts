// Holds a real command in the middle of its training, so that a kill, a signal or an outage cannot come after its end.
// The host still writes its checkpoints and answers its peers.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { built, startScript } from './command.ts';

/**
 * The training waits once it has reached `clock` and taken `checkpoints`, until `release` or a graceful stop. With
 * `delayMs` it only slows down, by so much at each step.
 */
export function createBreakpoint(folder: string, { clock = 0, checkpoints = 0, delayMs = 0 } = {}) {
  const releasePath = join(folder, 'released');
  const query = new URLSearchParams({
    clock: `${clock}`,
    checkpoints: `${checkpoints}`,
    delayMs: `${delayMs}`,
    releasePath,
  });
  const url = new URL(`./breakpoint-preload.js?${query.toString()}`, import.meta.url);
  const nodeOption = `--import=${url.href}`;
  return {
    nodeOption,
    start: (args: readonly string[]) => startScript(nodeOption, [built('cli.js'), ...args], folder),
    release: () => writeFileSync(releasePath, ''),
  };
}
