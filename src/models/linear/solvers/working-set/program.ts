// The lasso and the elastic net, with certified solutions: schedule and push.
//
//   min_β,b  1/(2n) ‖y − Xβ − b‖² + λ (α ‖β‖₁ + (1−α)/2 ‖β‖²)                 (b is not penalized)
//
//   one λ     solved from β = 0                                     solver.ts
//   a path    each λ from the solution of the one before            path.ts
//   folds     each fold's path on a worker of its own; on several hosts no worker has all rows,
//             so all workers solve one fold after the other          lasso/folds.ts
//
// The number of partitions does not depend on the number of workers, and sums over them have a fixed order. So the
// result is bit-identical for any number of workers.
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../../engine/memory/arena.ts';
import { walkPasses } from '../../../../engine/program/passes.ts';
import {
  defineProgram,
  type PushContext,
  type ScheduleContext,
} from '../../../../engine/program/program.ts';
import { stepwise, type StepState } from '../../../../engine/program/steps.ts';
import type { ScheduleSteps } from '../../../core/parallel/phases.ts';
import { gramScratchBytes } from '../../shared/gram.ts';
import { createDiskColumnState, type DiskColumnState } from './disk-columns.ts';
import { solveFolds, type LocalVectors } from '../../lasso/folds.ts';
import { bufferName, lassoBuffers, getShape, type Workspace, type LassoOptions } from './layout.ts';
import { solveAll, type Job } from './path.ts';
import type { Phases } from './solver-state.ts';
import { runPhase, assignWork, assignAll, type LassoWork } from './work.ts';

/** State of a worker: its memory for columns in a file, and for the folds that it solves alone. */
type WorkerState = { readonly disk: DiskColumnState | undefined; readonly vectors: LocalVectors };
type Push = PushContext<LassoOptions, WorkerState>;
type Schedule = ScheduleContext<LassoOptions, StepState<LassoWork, void>>;
type WorkSteps<T> = ScheduleSteps<LassoWork, void, T>;

/** Work space that is allocated on demand, since most solves need none. It at least doubles when it grows. */
function createGrowingBuffer(arena: Arena): Workspace['reserve'] {
  let [at, capacity] = [0, 0];
  return (bytes) => {
    if (bytes <= capacity) return at;
    capacity = Math.max(bytes, 2 * capacity);
    return (at = arena.allocate(capacity));
  };
}

/** The workspace of the whole data: the program's buffers. */
function createWorkspace(ctx: Push | Schedule, masked: boolean, disk?: DiskColumnState): Workspace {
  const { arena, kernels, scratch, options, seed } = ctx;
  const data = ctx.data as Samples;
  return {
    arena,
    kernels,
    scratch,
    options,
    seed,
    masked: masked || data.weights !== undefined,
    shape: getShape(ctx),
    data,
    filed: disk,
    at: (name) => ctx.buffer(bufferName(name)),
    poll: () => ctx.poll(),
    ending: () => 'ending' in ctx && ctx.ending,
    share: (name, from, bytes) => ctx.share(bufferName(name), from, bytes),
    allReduce: 'allReduce' in ctx && ctx.hosts.length > 1 ? (sum) => ctx.allReduce(sum) : undefined,
    reserve: createGrowingBuffer(arena),
  };
}

function* runOnWorkers<T>(ctx: Schedule, masked: boolean, phases: Phases<T>): WorkSteps<T> {
  const assignments = assignWork(ctx);
  for (;;) {
    const step = phases.next();
    if (step.done === true) return step.value;
    const phase = step.value;
    yield assignments.map((assignment) => ({ ...phase, ...assignment, masked }));
  }
}

/** Runs phases on this thread. With a single partition, waiting for a worker would take longer than the work. */
function* runInline<T>(workspace: Workspace, phases: Phases<T>): WorkSteps<T> {
  const assignment = assignAll(1);
  for (;;) {
    const step = phases.next();
    if (step.done === true) {
      // A clock without work updates the counts, and lets the process handle other events.
      yield [];
      return step.value;
    }
    workspace.poll();
    runPhase(workspace, step.value, assignment);
  }
}

function* steps(ctx: Schedule): WorkSteps<void> {
  const isOnDisk = (ctx.data as Samples).spill !== undefined;
  const workspace = createWorkspace(ctx, false);
  const masked = { ...workspace, masked: true };
  const isSingle = ctx.hosts.length === 1 && ctx.partitions === 1 && !isOnDisk;
  const job: Job = {
    workspace,
    masked,
    run: (phases, isMasked) =>
      isSingle ? runInline(workspace, phases) : runOnWorkers(ctx, isMasked, phases),
    walk: (passes) => walkPasses(ctx, passes),
    foldErrors: ctx.buffer('foldErrors'),
    results: ctx.buffer('results'),
    out: ctx.buffer('out'),
    share: (name, from, bytes) => ctx.share(name, from, bytes),
    report: (values) => ctx.report(values),
    // With one host, every worker has all rows in memory.
    distributeFolds:
      ctx.hosts.length > 1 || isOnDisk
        ? undefined
        : (folds, from) => {
            const workers = Math.min(ctx.workers, folds);
            return Array.from({ length: workers }, (_, worker) => {
              const allFolds = Array.from({ length: folds }, (_, fold) => fold);
              return {
                kind: 'folds',
                folds: allFolds.filter((fold) => fold % workers === worker),
                from,
              };
            });
          },
  };
  yield* solveAll(job);
}

export const workingSetProgram = defineProgram<
  LassoOptions,
  LassoWork,
  WorkerState,
  StepState<LassoWork, void>,
  void
>({
  name: 'lasso-solve',
  endsEarly: true,
  tables: () => [],
  buffers: lassoBuffers,
  deltaBytes: () => 0,
  scratchBytes: () => gramScratchBytes,
  start: (ctx) => {
    return {
      disk: createDiskColumnState(ctx, ctx.data as Samples, ctx.worker),
      vectors: new Map(),
    };
  },
  push(ctx, work) {
    if (work.kind === 'folds') {
      const workspace = createWorkspace(ctx, true);
      const { from } = work;
      const addresses = { errors: ctx.buffer('foldErrors'), results: ctx.buffer('results'), from };
      solveFolds(workspace, work.folds, { ...addresses, vectors: ctx.state.vectors });
      return;
    }
    runPhase(createWorkspace(ctx, work.masked, ctx.state.disk), work, work);
  },
  ...stepwise<LassoOptions, LassoWork, void>(steps),
});
