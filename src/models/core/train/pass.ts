// One pass over the rows, as for a prediction. On the caller's thread, planning a run and its actors would take longer than
// the kernels, so the program is called directly, with one partition. A row's results are bit-identical either way.
import type { ArrayType } from '../../../engine/memory/arrays.ts';
import type { AnyProgram, Setup } from '../../../engine/program/program.ts';
import type { Session } from '../model.ts';
import { allocateArray, type Arrays, type Layout, type TypedArray } from '../solver/buffers.ts';
import { createLocalAllReduce } from '../solver/direct.ts';
import type { WithBuffers } from '../solver/typed-program.ts';
import { runLocal, type run } from './run.ts';

/** A program of a `Solver`. It may use its buffers, `array`, `poll` and the `sums` of tasks, but nothing else of the engine. */
type Pass<L extends Layout> = AnyProgram & {
  bufferLayout(setup: Setup<unknown>): L;
  /** Present if it has a driver. */
  driveDirectly?(ctx: never): void;
};

type Request = Parameters<typeof runLocal>[2];

const hosts = [{ first: 0, last: 1 }];
const ignore = () => undefined;

function callPass<L extends Layout>({ host }: Session, program: Pass<L>, request: Request) {
  const [{ arena, kernels }, { data, options }] = [host, request];
  const setup = { options, data, workers: 1, hosts, partitions: 1, seed: 1 };
  const layout = program.bufferLayout(setup);
  const buffers: Record<string, TypedArray> = {};
  for (const name in layout) buffers[name] = allocateArray(host, layout[name]!);
  const ctx = {
    options,
    data,
    workers: 1,
    hosts,
    partitions: 1,
    arena,
    kernels,
    buffers,
    worker: 0,
    state: {},
    poll: ignore,
    share: ignore,
    shareArray: ignore,
    allReduce: createLocalAllReduce(arena),
    array: (type: ArrayType, length: number) => allocateArray(host, { type, length }).fill(0),
  };
  program.driveDirectly?.(ctx as never);
  for (let clock = 0, clocks = program.clocks?.(setup) ?? 0; clock < clocks; clock++)
    program.push(ctx as never, { clock, partition: 0 });
  return { buffers: buffers as Arrays<L> };
}

/** Returns the buffers of this host. `runner` does the pass on threads. */
export async function runPass<L extends Layout>(
  session: Session,
  program: Pass<L>,
  request: Request,
  runner: typeof run = runLocal,
): Promise<WithBuffers<L>> {
  if (session.isInline && request.userKernels === undefined)
    return callPass(session, program, request);
  return runner(session, program, request as Parameters<typeof run>[2]);
}
