// Saves the model of a training. If a run is asked to end, its model is saved before it is scored, because scoring may
// take longer than a batch scheduler waits. If the write fails, the model stays in memory and the write is retried.
//
//   arrived   the model is trained but not scored yet; it is saved at once if the run is asked to end
//   finish    saves the model with its scores, at the end
import type { Dataset } from '../engine/dataset/dataset.ts';
import { SystemError } from '../base/errors.ts';
import { limits } from '../base/limits.ts';
import type { EarlyEnd } from '../base/signals.ts';
import type { World } from '../base/world.ts';
import type { TrainedModel, TrainOutcome } from '../models/core/model.ts';
import { saveModel } from '../models/store/saved.ts';
import { hashModel } from '../models/store/weights.ts';
import { isSpread } from '../models/store/windows.ts';
import type { JobHost } from '../engine/supervisor/host.ts';
import type { JobHooks, TrainDone, TrainJob } from './job.ts';
import type { Unseen } from './unseen-types.ts';

declare const PERPETUUM_VERSION: string;

type Scored = TrainOutcome &
  Pick<TrainDone, 'stoppedEarly'> & { readonly unseen: Unseen | undefined };

/** `out`: the folder where the model was saved; null if none was given. */
type Saved = { readonly modelHash: string; readonly out: string | null };

export type Saving = {
  /** @returns the reason if the run cannot end with a model; otherwise undefined */
  endEarly(by: EarlyEnd): string | undefined;
  arrived(trained: TrainedModel): Promise<void>;
  finish(scored: Scored): Promise<Saved>;
};

/** Facts about the training, for the model card. */
export function trainingFacts(job: TrainJob, scored: Scored) {
  const { objective, metrics, converged, gap, tolerance, clocks, passes, policy } = scored;
  const { stoppedEarly, unseen } = scored;
  return {
    data: job.data,
    objective,
    metrics,
    converged,
    gap,
    tolerance,
    clocks,
    passes,
    seed: job.seed,
    threads: scored.workers,
    ...policy,
    ...(stoppedEarly !== undefined && { stoppedEarly }),
    ...(unseen !== undefined && { unseen: { from: unseen.from, metrics: unseen.metrics } }),
  };
}

/** Resolves after `ms`, or when the job is stopped. */
function pause(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      clearTimeout(timer);
      signal.removeEventListener('abort', done);
      resolve();
    };
    const timer = setTimeout(done, ms);
    signal.addEventListener('abort', done);
  });
}

type Place = { readonly host: JobHost; readonly world: World };

/** Functions that save the job's model with facts about its training, and return its hash. */
function openWriting(
  job: TrainJob,
  { host: { arena }, world }: Place,
  warn: (text: string) => void,
) {
  const { options, outElse } = job;
  const write = (place: string, trained: TrainedModel, training: object) =>
    saveModel(place, arena, trained, {
      version: PERPETUUM_VERSION,
      options,
      training: { ...training },
      world,
    });
  /** Writes to `path`, or to the fallback `outElse` if that fails. */
  const writeSomewhere = async (path: string, scored: Scored): Promise<Saved> => {
    const training = trainingFacts(job, scored);
    try {
      return { modelHash: await write(path, scored.trained, training), out: path };
    } catch (thrown) {
      if (outElse === undefined) throw thrown;
      const modelHash = await write(outElse, scored.trained, training).catch(() => {
        throw thrown;
      });
      warn(`${(thrown as Error).message.split('\n')[0]}; the model is in ${outElse}`);
      return { modelHash, out: outElse };
    }
  };
  return { write, writeSomewhere };
}

export function openSaving(job: TrainJob, place: Place, hooks: JobHooks): Saving {
  const { host, world } = place;
  const { out } = job;
  const { onEvent, signal } = hooks;
  const isMain = world.rank === 0;
  const warn = (text: string) => void (isMain && onEvent({ kind: 'warning', text }));
  let unscored: TrainedModel | undefined;
  let by: EarlyEnd | undefined;
  let first: Promise<void> | undefined;
  /** The reason why the finished model is not saved yet. */
  let trouble: string | undefined;

  const { write, writeSomewhere } = openWriting(job, place, warn);
  const saveUnscored = async () => {
    if (unscored === undefined || out === undefined || !isMain) return;
    const { data, seed, threads } = job;
    try {
      await write(out, unscored, { data, seed, threads, stoppedEarly: by });
      onEvent({ kind: 'saved', out });
      onEvent({ kind: 'facts', text: `the model is saved in ${out}; its scores follow` });
    } catch (thrown) {
      warn(`${(thrown as Error).message}\nthe model stays in memory until its scores are there`);
    }
  };
  return {
    endEarly(asker) {
      if (trouble !== undefined) return trouble;
      const why = host.endEarly?.(asker);
      if (why !== undefined) return why;
      by ??= asker;
      first ??= unscored && saveUnscored();
      return undefined;
    },
    async arrived(trained) {
      by ??= host.endedBy;
      host.arrived?.();
      // No early save for a model that is spread over several hosts: all hosts must save it together.
      if (isSpread(trained) && world.size > 1) return;
      unscored = trained;
      if (by !== undefined) await (first ??= saveUnscored());
    },
    async finish(scored) {
      await first;
      unscored = undefined;
      if (out === undefined) {
        return { modelHash: await hashModel(host.arena, scored.trained, world), out: null };
      }
      for (;;) {
        try {
          const saved = await writeSomewhere(out, scored);
          trouble = undefined;
          return saved;
        } catch (thrown) {
          // Library callers get the error instead of retries.
          if (hooks.onEndable === undefined || !(thrown instanceof SystemError)) throw thrown;
          const [why = ''] = thrown.message.split('\n');
          const isNews = trouble !== why;
          trouble = why;
          if (isNews) warn(keptText(why));
        }
        await pause(limits.saveAgainMs, signal);
        if (signal.aborted) throw new SystemError('ERR_ABORTED', `${trouble}: it was stopped`);
      }
    },
  };
}

function keptText(why: string): string {
  const every = `it is tried again every ${limits.saveAgainMs / 1000} s, until you or --deadline end the run`;
  return `${why}\nthe model is kept in memory: make room, and it is saved; ${every}`;
}

/** The model with the schema of its table. */
export function withColumns(trained: TrainedModel, data: Dataset): TrainedModel {
  if (data.kind !== 'samples' || data.schema === undefined) return trained;
  // The model's own schema takes precedence: it may say more about the columns than the file's schema.
  const { schema = data.schema } = trained.facts;
  return { ...trained, facts: { ...trained.facts, schema } };
}

/** Adds the scores on test files to the training's metrics, and the operating point to the model's facts. */
export function withUnseen(outcome: TrainOutcome, unseen: Unseen | undefined): TrainOutcome {
  if (unseen === undefined) return outcome;
  const { operatingPoint, metrics, from } = unseen;
  const { trained } = outcome;
  const facts = operatingPoint === undefined ? {} : { operatingPoint };
  return {
    ...outcome,
    trained: { ...trained, facts: { ...trained.facts, ...facts } },
    ...(from === 'files' && { metrics: { ...outcome.metrics, ...metrics } }),
  };
}
