// Colours for kinds of frames. Pure.
import { causeNames, type Frame } from '../../../engine/runtime/meter/thread-profile.ts';

export const kinds = {
  kernel: 'kernels',
  script: 'TypeScript and JavaScript',
  engine: 'Node.js',
  garbage: 'garbage collection',
  wait: 'waiting',
  idle: 'idle',
} as const;
export type Kind = keyof typeof kinds;

/** Names of activities that are not sampled. */
const causes: ReadonlySet<string> = new Set(Object.values(causeNames));

export function classifyFrame([name, file, line]: Frame): Kind {
  if (name.startsWith('waiting for ')) return 'wait';
  if (name === 'idle') return 'idle';
  if (name === 'kernels') return 'kernel';
  if (name === 'garbage collection') return 'garbage';
  if (file === '' && causes.has(name)) return 'script';
  if (file === '' || file.startsWith('node:')) return 'engine';
  // Frames of kernels have no lines.
  return line === 0 ? 'kernel' : 'script';
}
