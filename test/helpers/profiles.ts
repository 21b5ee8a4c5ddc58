// Threads of a profiled run, made up: each has the stacks that it is given, one after the other.
import type { KernelTimes } from '../../src/engine/memory/kernel-meter.ts';
import type { RankProfile } from '../../src/tools/profiler/tracks.ts';
import type { Cause, Frame, ThreadName } from '../../src/engine/runtime/meter/thread-profile.ts';

type Stack = readonly [frames: readonly Frame[], us: number];

type Thread = ThreadName & {
  readonly rank: number;
  readonly beganMs: number;
  readonly kernels?: readonly KernelTimes[];
  readonly causes?: Partial<Record<Cause, number>>;
  readonly waits?: RankProfile['waits'];
};

const bytes = (numbers: readonly number[]) => new Uint8Array(Int32Array.from(numbers).buffer);

/** A thread that lives as long as its causes and kernels together, or as its stacks. */
export function createThreadProfile(thread: Thread, stacks: readonly Stack[] = []): RankProfile {
  const frames: Frame[] = [['all', '', 0, 0]];
  const nodes = [-1, 0];
  const runs: number[] = [];
  for (const [stack, us] of stacks) {
    let node = 0;
    for (const frame of stack) {
      frames.push(frame);
      nodes.push(node, frames.length - 1);
      node = nodes.length / 2 - 1;
    }
    runs.push(node, us);
  }
  const { kernels = [], causes = {}, waits = [], beganMs } = thread;
  const spent = [...Object.values(causes), ...kernels.map(({ ms }) => ms)];
  const ms =
    spent.reduce((sum, each) => sum + each, 0) ||
    stacks.reduce((sum, [, us]) => sum + us, 0) / 1000;
  const none = {
    starting: 0,
    loading: 0,
    waiting: 0,
    folding: 0,
    scheduling: 0,
    mailbox: 0,
    collecting: 0,
    capturing: 0,
    other: 0,
    idle: 0,
  };
  return {
    kind: 'profile',
    ...thread,
    endedMs: beganMs + ms,
    kernels,
    waits,
    causes: { ...none, ...causes },
    samples: { frames, nodes: bytes(nodes), runs: bytes(runs) },
  };
}
