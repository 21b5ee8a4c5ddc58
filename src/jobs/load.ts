// Prepares a training on all hosts: connects them, finds the model and any checkpoint to resume from, and reads the
// data in the form that the model needs.
import { SystemError } from '../base/errors.ts';
import { isProgramPath } from '../base/program-path.ts';
import { together } from '../base/together.ts';
import { soloWorld, type World } from '../base/world.ts';
import type { Dataset, Samples } from '../engine/dataset/dataset.ts';
import type { Wish } from '../models/metrics/operating-point.ts';
import { catalogue } from '../models/catalogue.ts';
import { checkBeginning } from '../models/core/begin.ts';
import type { Model, TrainRequest, LooseModel } from '../models/core/model.ts';
import { reserveFolder, type ModelFolder } from '../models/store/model-folder.ts';
import { unusedLines } from '../models/core/unused.ts';
import type { Chooser } from '../models/auto/model.ts';
import { findModel, loadModels } from '../models/registry.ts';
import type { JobHost } from '../engine/supervisor/host.ts';
import { policyOfHosts } from '../engine/parameter-server/freshness.ts';
import type { Begun } from './checkpoint/checkpoint.ts';
import { otherCut } from './cut.ts';
import { tellingTexts } from './telling-columns.ts';
import { openSession, worldOf } from './housing.ts';
import type { JobHooks, TrainDone, TrainJob } from './job.ts';
import { withParts } from './parts.ts';
import { readFor, type Read, type Trainable } from './reading.ts';
import type { FirstModel } from './saved-model.ts';
import { removeSpill } from './spill.ts';
import type { Loaded } from './train-result.ts';
import { checkHeldBack, checkHolding, idleTimeText } from './unseen.ts';

async function resolveModel(name: string): Promise<Trainable | Chooser> {
  if (name === 'auto') return (await import('../models/auto/model.ts')).auto;
  const found = await findModel(name);
  if (found !== undefined) return found as unknown as Trainable;
  if (isProgramPath(name)) return (await import('./user-program.ts')).userModel(name);
  const known = catalogue.map((model) => model.name).join(', ');
  const rule = `the model must be one of ${known}, or the path of a program (.js, .mjs, .ts)`;
  throw new SystemError('ERR_CONFIG', `${rule}, got "${name}"`);
}

async function checkSpill({ spill, options }: TrainJob, model: LooseModel): Promise<void> {
  if (spill === undefined) return;
  if (model.mustNotSpill === undefined) {
    const models = await loadModels();
    const can = models.filter(({ mustNotSpill }) => mustNotSpill).map(({ name }) => name);
    const rule = `--spill is for ${can.join(', ')}`;
    throw new SystemError('ERR_CONFIG', `${rule}; ${model.name} keeps its data in memory`);
  }
  const why = model.mustNotSpill(options);
  if (why !== undefined) throw new SystemError('ERR_CONFIG', `--spill: ${why} in memory`);
}

/** Rank 0 reports for all hosts. Other ranks report only program output and progress. */
function hooksOf(world: World, hooks: JobHooks): JobHooks {
  if (world.rank === 0) return hooks;
  const told = new Set(['log', 'load', 'progress']);
  return { ...hooks, onEvent: (event) => told.has(event.kind) && hooks.onEvent(event) };
}

/** The checkpoints to resume from, if the job has a folder for them. @throws ERR_CONFIG, ERR_LIMIT, ERR_CHECKPOINT */
async function statesOf(job: TrainJob, world: World, hooks: JobHooks): Promise<Begun | undefined> {
  const { checkpoint } = job;
  if (checkpoint === undefined) return undefined;
  const { findStates } = await import('./checkpoint/checkpoint.ts');
  return findStates({ ...job, checkpoint }, { world, hooks });
}

/** The job for a resumed training. Options that were not given keep the defaults of the original run. */
function asBegun(typedJob: TrainJob, begun: Begun | undefined): TrainJob {
  const { typed } = typedJob;
  const job = {
    ...typedJob,
    ...(begun?.from !== undefined && { warmStart: begun.from }),
    ...(begun?.legacyWeights && { legacyWeights: true as const }),
    ...(begun?.hasOffsets === false && { needsOrigin: 'the checkpoint was begun without offsets' }),
  };
  // Library calls have no `typed` list, so every option with a value counts as given.
  const isGiven = (name: string) => typed?.includes(name) ?? job.options[name] !== undefined;
  const kept = Object.entries(begun?.defaults ?? {}).filter(([name]) => !isGiven(name));
  if (kept.length === 0) return job;
  const options = { ...job.options, ...Object.fromEntries(kept) } as TrainJob['options'];
  return { ...job, options };
}

/** Creates all output folders first, so that a bad path fails before hours of work. */
async function reserveFolders(
  { out, outElse, record }: TrainJob,
  { rank }: World,
): Promise<readonly ModelFolder[]> {
  if (record !== undefined) {
    await (await import('./recording-files.ts')).checkRecord(record);
  }
  if (out === undefined || rank > 0) return [];
  const folder = await reserveFolder(out);
  if (outElse === undefined) return [folder];
  try {
    return [folder, await reserveFolder(outElse)];
  } catch (thrown) {
    folder.leave();
    throw thrown;
  }
}

export function requestOf(
  { job, world }: Pick<Loaded, 'job' | 'world'>,
  { from, ...read }: Pick<Loaded, 'data' | 'test' | 'validation' | 'from'>,
): TrainRequest<never> {
  const { consistency, staleness, partitions, passes, tolerance, seed, audit, options } = job;
  const given = { consistency, staleness };
  const isLoose = job.byHosts === true && world.size > 1;
  const policy = isLoose ? policyOfHosts(given, world.size) : given;
  const run = { options, policy, partitions, passes, tolerance, seed, audit };
  return { ...read, ...run, ...(from && { from }) } as unknown as TrainRequest<never>;
}

export type Asked = {
  readonly job: TrainJob;
  readonly hooks: JobHooks;
  /** The hosts of the job. Default: the hosts that this host has joined. */
  readonly given: World | undefined;
  readonly startMs: number;
  /** Folders to release when the job ends, with or without an error. */
  readonly folders: Pick<ModelFolder, 'leave'>[];
};

/** Opens the warm-start model, if any, on every host. */
async function firstModel(
  { warmStart, options }: TrainJob,
  model: LooseModel,
  place: { readonly world: World; readonly arena: JobHost['arena'] },
): Promise<FirstModel | undefined> {
  if (warmStart === undefined) return undefined;
  const { openFirstModel } = await import('./saved-model.ts');
  return openFirstModel(warmStart, place, (trained) => checkBeginning(model, options, trained));
}

/** The requested threshold or costs for two classes; undefined without a request. */
export function wishFor({ wish }: TrainJob, data: Dataset): Wish | undefined {
  if (wish?.threshold === undefined && wish?.costs === undefined) return undefined;
  const label = 'wanted' in data ? data.wanted : undefined;
  return { ...wish, ...(label !== undefined && { label }) };
}

/** The steps before the data is read: joins the hosts, finds checkpoints and model, and adapts the job to them. */
async function begin(host: JobHost, { job: typed, hooks, given, folders }: Asked) {
  host.wake();
  const joined = await worldOf(host, typed, hooks);
  const begun = await statesOf(typed, given ?? joined, hooks);
  if (begun) folders.push(begun);
  const continued = asBegun(typed, begun);
  const world = begun?.world ?? given ?? joined;
  const { model, job } = await together(world, 'model', async (talk) => {
    const found = await resolveModel(continued.model);
    folders.push(...(await reserveFolders(continued, world)));
    return { model: found, job: await withParts(continued, { model: found, world, talk, hooks }) };
  });
  await checkSpill(job, model);
  const from = await firstModel(job, model, { world, arena: host.arena });
  checkHolding(job.heldBack, world, from);
  return { job, begun, world, model, from };
}

type Opened = Awaited<ReturnType<typeof begin>>;

/** Warns of problems in the data, and sets the job's word weighting and column scaling. */
async function settle(
  host: JobHost,
  { job, begun, world, model, from }: Opened,
  { hooks, read }: { readonly hooks: JobHooks; readonly read: Read },
): Promise<{ readonly job: TrainJob; readonly read: Read }> {
  const warn = (text: string) => hooks.onEvent({ kind: 'warning', text });
  // TypeScript cannot know that the data has the kind that the model reads.
  const asked = { ...job, typed: job.typed ?? [], data: read.data as Samples };
  unusedLines(model, asked).forEach(warn);
  if (world.size === 1) tellingTexts(host.arena, read.data).forEach(warn);
  const trialOf = (by: TrainJob, data: Samples) => ({
    model: model as unknown as Model<Samples>,
    request: requestOf({ job: by, world }, { data, test: undefined, from }),
  });
  const weighing = model.weighsWords === true ? await import('./word-weights.ts') : undefined;
  const weighed = (await weighing?.withWeighedWords(
    host,
    { job, hooks, world, model, from, trialOf },
    read,
  )) ?? { job, read };
  // A resumed training keeps its original scaling.
  const isOpen = begun?.defaults['standardize'] === undefined;
  if (weighed.job.options['standardize'] !== false || !isOpen) return weighed;
  // So does a warm start.
  const standardize = from?.options['standardize'];
  if (job.alike === true && typeof standardize === 'boolean') {
    return {
      ...weighed,
      job: { ...weighed.job, options: { ...weighed.job.options, standardize } },
    };
  }
  const { withAlikeColumns } = await import('./alike.ts');
  const session = openSession(host, hooks, world);
  const { data } = weighed.read;
  return { ...weighed, job: await withAlikeColumns(session, weighed.job, { model, data }) };
}

/** The steps after the data is read. */
async function complete(host: JobHost, asked: Asked, opened: Opened, raw: Read): Promise<Loaded> {
  const { hooks: allHooks, startMs } = asked;
  const { begun, world, model, from } = opened;
  const hooks = hooksOf(world, allHooks);
  const idle = idleTimeText(opened.job, world, from);
  if (idle) hooks.onEvent({ kind: 'warning', text: idle });
  const { job, read } = await settle(host, opened, { hooks, read: raw });
  const loadedMs = performance.now();
  const loaded = { job, begun, allHooks, hooks, host, world, ...read, from, startMs, loadedMs };
  const request = requestOf({ job, world }, { ...read, from });
  const trial = { model, request, heldBack: job.heldBack };
  checkHeldBack(openSession(host, hooks, world), trial, wishFor(job, read.data));
  if (!('choose' in model)) return { ...loaded, model };
  const { withChoice } = await import('./choose.ts');
  return withChoice(model, loaded, request);
}

/** Makes rank 0 the only host of a training, and reopens the checkpoints for that single host. */
async function takeOver(host: JobHost, { hooks, folders }: Asked, opened: Opened): Promise<Opened> {
  const why = `${opened.model.name} is faster on one host with data of this size`;
  const text = `${why}: rank 0 trains alone; --partitions N would use all hosts`;
  hooks.onEvent({ kind: 'facts', text });
  const world = soloWorld(host.threads);
  opened.begun?.leave();
  const begun = await statesOf(opened.job, world, { ...hooks, onEvent: () => undefined });
  if (begun) folders.push(begun);
  return { ...opened, begun, world: begun?.world ?? world };
}

/** Finds the model and reads the data on all hosts. Runs `train` on all or on rank 0 alone; all get the result. */
export async function withLoaded(
  host: JobHost,
  asked: Asked,
  train: (loaded: Loaded) => Promise<TrainDone>,
): Promise<TrainDone> {
  const opened = await begin(host, asked);
  const { job, begun, world, model, from } = opened;
  const hooks = hooksOf(world, asked.hooks);
  const mark = host.arena.mark();
  const read = await readFor(host, model, { job, hooks, world, from });
  const partitions = await otherCut({ job, model, world, host, hooks }, { read, begun });
  if (partitions === undefined) return train(await complete(host, asked, opened, read));
  const warn = (text: string) => hooks.onEvent({ kind: 'warning', text });
  for (const data of [read.data, read.test]) await removeSpill(data, warn);
  host.arena.release(mark);
  const trainAgain = async (again: Opened) => {
    const quiet = { ...hooks, onEvent: () => undefined };
    const rows = await readFor(host, model, { job, hooks: quiet, world: again.world, from });
    return train(await complete(host, asked, again, rows));
  };
  if (partitions > 1) {
    const cut = { ...world, partitions };
    return trainAgain({ ...opened, world: cut, begun: begun && { ...begun, world: cut } });
  }
  const { onFirstHost } = await import('./first-host.ts');
  const alone = async () => trainAgain(await takeOver(host, asked, opened));
  return onFirstHost(host, { world, hooks: asked.hooks }, alone);
}
