// Saves the model of a training. If a run is asked to end, its model is saved before it is scored, because scoring may
// take longer than a batch scheduler waits. If the write fails, the model stays in memory and the write is retried.
// A model that was stopped early does not replace a finished one: see unfinished-model.ts.
//
//   onTrained    the model is trained but not scored yet; it is saved at once if the run is asked to end
//   tryInShares  on all hosts: if each has a copy of a large model, each hashes and writes a share
//   finish       otherwise saves the model with its scores: on all hosts if it is sharded, else on rank 0
import { broadcast } from '../../base/collective.ts';
import { getMessage, SystemError } from '../../base/errors.ts';
import { formatMessage, msg, splitLines, type Message } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import type { EarlyEnd } from '../../base/signals.ts';
import { singleHostWorld, type World } from '../../base/world.ts';
import type { TrainedModel, TrainOutcome } from '../../models/core/model.ts';
import { saveModel } from '#node/models/store/saved';
import { hashModel, isSavedInParts, type CardFields } from '../../models/store/weights.ts';
import { isShardedModel } from '../../models/store/windows.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import type { JobHooks, TrainDone, TrainJob } from '../job.ts';
import type { HoldoutEvaluation } from '../evaluate/holdout-types.ts';

declare const PERPETUUM_VERSION: string;

type ScoredOutcome = TrainOutcome &
  Pick<TrainDone, 'stoppedEarly'> & { readonly test: HoldoutEvaluation | undefined };

/** `out`: the folder where the model was saved; null if none was given. */
type SaveResult = { readonly modelHash: string; readonly out: string | null };

export type ModelSaver = {
  /** @returns the reason if the run cannot end with a model; otherwise undefined */
  endEarly(by: EarlyEnd): string | undefined;
  onTrained(trained: TrainedModel): Promise<void>;
  /** Undefined if rank 0 must save the model: it is one file, other hosts lack a tensor, or one has failed. */
  tryInShares(scored: ScoredOutcome): Promise<SaveResult | undefined>;
  finish(scored: ScoredOutcome): Promise<SaveResult>;
};

/** Metadata about the training, for the model card. */
export function createTrainingMetadata(job: TrainJob, scored: ScoredOutcome) {
  const { objective, metrics, converged, gap, tol, clocks, nIter, policy } = scored;
  const { stoppedEarly, test, settings } = scored;
  const { id, attempt, dataHash } = job.launch ?? {};
  return {
    data: job.data,
    objective,
    metrics,
    converged,
    gap,
    tol,
    clocks,
    nIter,
    randomState: job.randomState,
    threads: scored.workers,
    ...policy,
    settings,
    ...(stoppedEarly !== undefined && { stoppedEarly }),
    // By this, a later attempt recognizes the model: see ../restart/finished-job.ts.
    ...(stoppedEarly === undefined && job.launch && { launch: { id, attempt, dataHash } }),
    ...(test !== undefined && { test: { source: test.source, metrics: test.metrics } }),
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

/** A sharded model cannot be saved without one of its hosts: neither later nor elsewhere. */
const isPeerLost = (thrown: unknown) =>
  thrown instanceof SystemError && thrown.code === 'ERR_PEER_LOST';

type SaveContext = { readonly host: JobHost; readonly world: World };
type Warn = (text: Message) => void;

type WriteRequest = {
  readonly training: CardFields['training'] & Pick<TrainDone, 'stoppedEarly'>;
  /** The hosts that save the model together; undefined if rank 0 does so alone. */
  readonly writers?: World | undefined;
  /** Absent while the workers may still score the model. */
  readonly idleHost?: JobHost;
};

/** Returns a function that saves a model in `out`, or in a folder of its own if it must not replace the model there. */
function createGuardedWriter(job: TrainJob, { host, world }: SaveContext, warn: Warn) {
  let isAnnounced = false;
  /** The last folder that has got a model in place of `out`. */
  let other: string | undefined;
  const loadRules = () => import('#node-lazy/jobs/save/unfinished-model');
  return async (
    out: string,
    trained: TrainedModel,
    { training, writers, idleHost }: WriteRequest,
  ) => {
    const card = { version: PERPETUUM_VERSION, options: job.options, training, world: writers };
    let release: (() => void) | undefined;
    // Only rank 0 knows whether the training was stopped early.
    const folder = await broadcast(writers ?? singleHostWorld(host.threads), async () => {
      if (training.stoppedEarly === undefined) return out;
      const reserved = await (await loadRules()).reserveUnfinishedFolder(job, out);
      release = reserved?.release;
      return reserved?.path ?? out;
    });
    const saving = saveModel(folder, host.arena, trained, {
      ...card,
      permissionsFrom: out,
      idleHost,
    });
    const modelHash = await saving.finally(() => release?.());
    if (folder !== out) {
      other = folder;
      // A training that was complete when the request came may still replace the model, once it is scored.
      if (!isAnnounced && host.endedBy !== undefined) {
        isAnnounced = true;
        warn((await loadRules()).formatUnfinishedNote(job, out, folder));
      }
    } else if (world.rank === 0 && (job.checkpoint ?? other) !== undefined) {
      await (await loadRules()).removeUnfinishedModel(job, out, other);
    }
    return { modelHash, out: folder };
  };
}

/** Functions that save the job's model with its training metadata, and return its hash. */
function createWriter(job: TrainJob, { host, world }: SaveContext, warn: Warn) {
  const { fallbackOut } = job;
  const findHolders = (trained: TrainedModel) => (isShardedModel(trained) ? world : undefined);
  const write = createGuardedWriter(job, { host, world }, warn);
  /** Only hashes the model if there is no `path`. */
  const writeScored = async (
    path: string | undefined,
    scored: ScoredOutcome,
    writers = findHolders(scored.trained),
  ): Promise<SaveResult> => {
    const { trained } = scored;
    if (path === undefined)
      return { modelHash: await hashModel(host.arena, trained, writers, host), out: null };
    return write(path, trained, {
      training: createTrainingMetadata(job, scored),
      writers,
      idleHost: host,
    });
  };
  /** Writes to `path`, or to the fallback `fallbackOut` if that fails. */
  const writeWithFallback = async (path: string, scored: ScoredOutcome): Promise<SaveResult> => {
    try {
      return await writeScored(path, scored);
    } catch (thrown) {
      if (fallbackOut === undefined || isPeerLost(thrown)) throw thrown;
      const saved = await writeScored(fallbackOut, scored).catch(() => {
        throw thrown;
      });
      warn(msg`${splitLines(getMessage(thrown))[0]}; the model is in ${saved.out!}`);
      return saved;
    }
  };
  const tryInShares: ModelSaver['tryInShares'] = async (scored) => {
    const { trained } = scored;
    if (world.size === 1 || !isSavedInParts(trained)) return undefined;
    return writeScored(job.out, scored, world).catch((thrown: unknown) => {
      warn(msg`${splitLines(getMessage(thrown))[0]}; rank 0 saves the model alone`);
      return undefined;
    });
  };
  return { write, writeScored, writeWithFallback, tryInShares };
}

export function createModelSaver(job: TrainJob, context: SaveContext, hooks: JobHooks): ModelSaver {
  const { host, world } = context;
  const { out } = job;
  const { onEvent, signal } = hooks;
  const isMain = world.rank === 0;
  const warn = (text: Message) => void (isMain && onEvent({ kind: 'warning', text }));
  let unscored: TrainedModel | undefined;
  let by: EarlyEnd | undefined;
  let earlySave: Promise<void> | undefined;
  /** The reason why the finished model is not saved yet. */
  let saveProblem: string | undefined;

  const { write, writeScored, writeWithFallback, tryInShares } = createWriter(job, context, warn);
  const saveUnscored = async () => {
    if (unscored === undefined || out === undefined || !isMain) return;
    const { data, randomState, threads } = job;
    try {
      const training = { data, randomState, threads, stoppedEarly: by! };
      const saved = await write(out, unscored, { training });
      onEvent({ kind: 'saved', out: saved.out });
      onEvent({ kind: 'facts', text: `model saved to ${saved.out}; evaluating it now` });
    } catch (thrown) {
      warn(msg`${getMessage(thrown)}\nthe model stays in memory until it has been evaluated`);
    }
  };
  const endEarlySaves = async () => {
    unscored = undefined;
    await earlySave;
  };
  return {
    endEarly(cause) {
      if (saveProblem !== undefined) return saveProblem;
      const reason = host.endEarly?.(cause);
      if (reason !== undefined) return reason;
      by ??= cause;
      earlySave ??= unscored && saveUnscored();
      return undefined;
    },
    async onTrained(trained) {
      by ??= host.endedBy;
      host.arrived?.();
      // No early save for a model that is sharded across several hosts: all hosts must save it together.
      if (isShardedModel(trained) && world.size > 1) return;
      unscored = trained;
      if (by !== undefined) await (earlySave ??= saveUnscored());
    },
    tryInShares: (scored) => endEarlySaves().then(() => tryInShares(scored)),
    async finish(scored) {
      await endEarlySaves();
      if (out === undefined) return writeScored(out, scored);
      for (;;) {
        try {
          const saved = await writeWithFallback(out, scored);
          saveProblem = undefined;
          return saved;
        } catch (thrown) {
          // Library callers get the error instead of retries.
          if (hooks.onCanEndEarly === undefined || !(thrown instanceof SystemError)) throw thrown;
          if (isPeerLost(thrown)) throw thrown;
          const [reason] = splitLines(getMessage(thrown));
          const isNew = saveProblem !== formatMessage(reason);
          saveProblem = formatMessage(reason);
          if (isNew) warn(formatRetryNote(reason));
        }
        await pause(limits.saveRetryMs, signal);
        if (signal.aborted) throw new SystemError('ERR_ABORTED', `${saveProblem}: it was stopped`);
      }
    },
  };
}

function formatRetryNote(reason: Message): Message {
  const every = msg`retrying every ${limits.saveRetryMs / 1000} s, until you or --deadline stop the run`;
  return msg`${reason}\nthe model is kept in memory, and will be saved once space is free; ${every}`;
}

/** Adds the scores on test files to the training's metrics, and the operating point to the model's metadata. */
export function addHoldoutResults(
  outcome: TrainOutcome,
  evaluation: HoldoutEvaluation | undefined,
): TrainOutcome {
  if (evaluation === undefined) return outcome;
  const { operatingPoint, metrics, source } = evaluation;
  const { trained } = outcome;
  const facts = operatingPoint === undefined ? {} : { operatingPoint };
  return {
    ...outcome,
    trained: { ...trained, facts: { ...trained.facts, ...facts } },
    ...(source === 'files' && { metrics: { ...outcome.metrics, ...metrics } }),
  };
}
