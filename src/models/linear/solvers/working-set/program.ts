// The lasso and the elastic net, with certified solutions: schedule and push.
//
//   min_β,b  1/(2n) ‖y − Xβ − b‖² + λ (α ‖β‖₁ + (1−α)/2 ‖β‖²)                 (b is not penalized)
//
//   one λ     solved from β = 0                                     solver.ts
//   a path    each λ from the solution of the one before            path.ts
//   folds     each fold's path on a worker of its own; on several hosts no worker has all rows,
//             so all workers solve one fold after the other          lasso/folds.ts
//
// The number of partitions does not depend on the number of workers, and sums are taken in partition order. So the
// result has the same bits for any number of workers.
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { walkPasses } from '../../../../engine/program/passes.ts';
import {
  defineProgram,
  type PushContext,
  type ScheduleContext,
} from '../../../../engine/program/program.ts';
import { stepwise, type StepState } from '../../../../engine/program/steps.ts';
import type { Stepping } from '../../../core/parallel/phases.ts';
import { gramScratchBytes } from '../../shared/gram.ts';
import { openFiled, type Filed } from './filed.ts';
import { solveFolds, type OwnVectors } from '../../lasso/folds.ts';
import { bufferName, lassoBuffers, shapeOf, type Lane, type LassoOptions } from './layout.ts';
import { solveAll, type Job } from './path.ts';
import type { Phases } from './solver-state.ts';
import { perform, shareOut, wholeOwn, type LassoWork } from './work.ts';

/** State of a worker: its memory for columns in a file, and for the folds that it solves alone. */
type Held = { readonly filed: Filed | undefined; readonly vectors: OwnVectors };
type Push = PushContext<LassoOptions, Held>;
type Schedule = ScheduleContext<LassoOptions, StepState<LassoWork, void>>;
type Works<T> = Stepping<LassoWork, void, T>;

/** The lane of the whole data: the program's buffers. */
function openLane(ctx: Push | Schedule, masked: boolean, filed?: Filed): Lane {
  const { arena, kernels, scratch, options, seed } = ctx;
  const data = ctx.data as Samples;
  return {
    arena,
    kernels,
    scratch,
    options,
    seed,
    masked: masked || data.weights !== undefined,
    shape: shapeOf(ctx),
    data,
    filed,
    at: (name) => ctx.buffer(bufferName(name)),
    poll: () => ctx.poll(),
    ending: () => 'ending' in ctx && ctx.ending,
    share: (name, from, bytes) => ctx.share(bufferName(name), from, bytes),
  };
}

function* onWorkers<T>(ctx: Schedule, masked: boolean, phases: Phases<T>): Works<T> {
  const shares = shareOut(ctx);
  for (;;) {
    const step = phases.next();
    if (step.done === true) return step.value;
    const phase = step.value;
    yield shares.map((own) => ({ ...phase, ...own, masked }));
  }
}

/** Runs phases on this thread. With a single partition, waiting for a worker would take longer than the work. */
function* here<T>(lane: Lane, phases: Phases<T>): Works<T> {
  const whole = wholeOwn(1);
  for (;;) {
    const step = phases.next();
    if (step.done === true) {
      // A clock without work updates the counts, and lets the process handle other events.
      yield [];
      return step.value;
    }
    lane.poll();
    perform(lane, step.value, whole);
  }
}

function* steps(ctx: Schedule): Works<void> {
  const isFiled = (ctx.data as Samples).spill !== undefined;
  let packed: number | undefined;
  const open = (isMasked: boolean): Lane => {
    const own = openLane(ctx, isMasked);
    if (isFiled) return own;
    const packedAt = () => (packed ??= ctx.arena.allocate(own.shape.packed));
    return { ...own, at: (name) => (name === 'packed' ? packedAt() : own.at(name)) };
  };
  const [lane, masked] = [open(false), open(true)];
  const isSingle = ctx.hosts.length === 1 && ctx.partitions === 1 && !isFiled;
  const job: Job = {
    lane,
    masked,
    run: (phases, isMasked) => (isSingle ? here(lane, phases) : onWorkers(ctx, isMasked, phases)),
    walk: (passes) => walkPasses(ctx, passes),
    foldErrors: ctx.buffer('foldErrors'),
    results: ctx.buffer('results'),
    out: ctx.buffer('out'),
    share: (name, from, bytes) => ctx.share(name, from, bytes),
    report: (values) => ctx.report(values),
    // With one host, every worker has all rows in memory.
    spreadFolds:
      ctx.hosts.length > 1 || isFiled
        ? undefined
        : (folds, from) => {
            const workers = Math.min(ctx.workers, folds);
            return Array.from({ length: workers }, (_, worker) => {
              const own = Array.from({ length: folds }, (_, fold) => fold);
              return {
                kind: 'folds',
                folds: own.filter((fold) => fold % workers === worker),
                from,
              };
            });
          },
  };
  yield* solveAll(job);
}

export const lassoSolve = defineProgram<
  LassoOptions,
  LassoWork,
  Held,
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
    return { filed: openFiled(ctx, ctx.data as Samples, ctx.worker), vectors: new Map() };
  },
  push(ctx, work) {
    if (work.kind === 'folds') {
      const lane = openLane(ctx, true);
      const { from } = work;
      const places = { errors: ctx.buffer('foldErrors'), results: ctx.buffer('results'), from };
      solveFolds(lane, work.folds, { ...places, vectors: ctx.state.vectors });
      return;
    }
    perform(openLane(ctx, work.masked, ctx.state.filed), work, work);
  },
  ...stepwise<LassoOptions, LassoWork, void>(steps),
});
