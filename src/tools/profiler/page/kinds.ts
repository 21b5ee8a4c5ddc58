// Colours for kinds of frames. Pure.
import { causeNames, type Frame } from '../../../engine/runtime/meter/thread-profile.ts';

export const kinds = {
  user: 'your code',
  kernel: 'kernels',
  script: 'Perpetuum, or not sampled',
  engine: 'Node.js',
  garbage: 'garbage collection',
  wait: 'waiting',
  idle: 'idle',
} as const;
export type Kind = keyof typeof kinds;

/** The box that stands for the library's folded frames. */
export const libraryName = 'Perpetuum';

/** Names of that box, and of activities that are not sampled. */
const scriptLabels: ReadonlySet<string> = new Set([libraryName, ...Object.values(causeNames)]);

export function classifyFrame([name, file, line, , isUserCode]: Frame): Kind {
  if (isUserCode) return 'user';
  if (name.startsWith('waiting for ')) return 'wait';
  if (name === 'idle') return 'idle';
  if (name === 'garbage collection') return 'garbage';
  if (file === '' && scriptLabels.has(name)) return 'script';
  if (file === '' || file.startsWith('node:')) return 'engine';
  // Frames of kernels have no lines.
  return line === 0 ? 'kernel' : 'script';
}
