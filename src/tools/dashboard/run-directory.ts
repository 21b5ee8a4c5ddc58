// The folder of a run that `--log DIR` names:
//
//   run.json          the job's settings and data (run-card.ts)
//   events.jsonl      the log (log-line.ts). If another launcher started the run, each host writes
//                     its own log: events-R.jsonl for rank R
//   events.out.tfevents…   the same numbers for TensorBoard (tfevents.ts)
//   run.lock          exists while the run lasts
//
// A run does not depend on its log: if writing fails, the run goes on without it. A run that fails before it has
// trained leaves no log, so that the next attempt can use the same name.
import { createWriteStream } from 'node:fs';
import { readdir, rm, rmdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { finished } from 'node:stream/promises';
import { SystemError } from '../../base/errors.ts';
import { isProgramPath } from '../../base/program-path.ts';
import { refuseAddress } from '../../base/files/address.ts';
import { writeFailure } from '../../base/files/failure.ts';
import { makeFolder, writeWhole } from '../../base/files/file.ts';
import { takeLock, type Lock } from '../../base/files/lock.ts';
import { measureFiles } from '../../data/data-files.ts';
import { pathsOf } from '../../jobs/job-files.ts';
import type { LogLine } from './log-line.ts';
import { cardName, cardOf, lockName, type RunCard, type RunFacts } from './run-card.ts';
import type { LineListener } from './run-lines.ts';
import { EventRecords, tensorBoardName } from './tfevents.ts';
import { Thinner } from './thinner.ts';

const eventsName = (rank: number) => (rank === 0 ? 'events.jsonl' : `events-${rank}.jsonl`);

/** True for files that other hosts of the same run may have written already. */
const ofOthers = (name: string) =>
  /^run\.(json|lock)|^events(-\d+)?\.jsonl$|^events\.out\.tfevents/.test(name);

type RunLogOptions = {
  /** Path of the run's folder, as the user gave it. */
  readonly directory: string;
  readonly facts: RunFacts;
  /** Rank of this host, if each writes its own log. */
  readonly rank: number;
  /** Reports problems during the run. */
  warn(text: string): void;
};

function refuse(directory: string, names: readonly string[]): SystemError {
  const [first = ''] = names;
  const what = names.some(ofOthers) ? 'the log of another run' : `other files (${first})`;
  const next = `name a new folder, for example --log ${directory.replace(/[\\/]+$/, '')}-2`;
  return new SystemError('ERR_CONFIG', `--log ${directory} must be empty, it has ${what}\n${next}`);
}

async function claim(
  { directory, rank }: RunLogOptions,
  folder: string,
): Promise<Lock | undefined> {
  const what = `--log ${directory}`;
  try {
    await makeFolder(folder);
    const names = await readdir(folder);
    const own = [cardName, eventsName(rank)];
    const foreign = names.filter((name) => own.includes(name) || !ofOthers(name));
    if (foreign.length > 0) throw refuse(directory, foreign);
    if (rank > 0) return undefined;
    const lock = await takeLock(join(folder, lockName));
    if ('release' in lock) return lock;
    throw refuse(directory, [lockName]);
  } catch (cause) {
    throw writeFailure(what, cause);
  }
}

/** Paths of all files that determine the result. */
function inputsOf({ job }: RunCard): readonly string[] {
  const { model, warmStart } = job;
  const others = warmStart === undefined ? [] : [warmStart];
  return [...(isProgramPath(model) ? [model] : []), ...pathsOf(job), ...others];
}

/** Opens the files that are written during the run. After the first failure, none of them is written any more. */
function openFiles(paths: readonly string[], fail: (cause: unknown) => void) {
  const streams = paths.map((path) => createWriteStream(path, { flags: 'wx' }));
  let failed = false;
  const lose = (cause: unknown) => {
    if (!failed) fail(cause);
    failed = true;
  };
  for (const stream of streams) stream.on('error', lose);
  return {
    write: (file: number, piece: string | Uint8Array) => failed || streams[file]?.write(piece),
    async end(): Promise<void> {
      for (const stream of streams) stream.end();
      await Promise.all(streams.map((stream) => finished(stream).catch(lose)));
    },
  };
}

/** Writes the card at once, and again when the hashes of the data are known. */
async function writeCard(folder: string, what: string, { facts, rank }: RunLogOptions) {
  const abort = new AbortController();
  if (rank > 0) return { abort, written: Promise.resolve() };
  const card = cardOf(facts);
  const write = (files: RunCard['files']) =>
    writeWhole(join(folder, cardName), what, [`${JSON.stringify({ ...card, files }, null, 2)}\n`]);
  await write([]);
  const measured = measureFiles(inputsOf(card), abort.signal);
  return {
    abort,
    written: measured.then((files) => (abort.signal.aborted ? undefined : write(files))),
  };
}

const trained = new Set<LogLine['kind']>(['progress', 'schedule', 'status']);

/** Begins the log of a run. @throws ERR_CONFIG, ERR_LIMIT if it cannot be written */
export async function openRunLog(options: RunLogOptions): Promise<LineListener> {
  const { directory, facts, rank, warn } = options;
  const remedy = 'name a folder, and copy it when the run has ended';
  refuseAddress(directory, `--log ${directory}`, remedy);
  const folder = resolve(directory);
  const what = `--log ${directory}`;
  const lock = await claim(options, folder);
  const lose = (cause: unknown) =>
    warn(`${writeFailure(what, cause).message.split('\n')[0]}; the run goes on`);
  const card = await writeCard(folder, what, options);
  const names = [eventsName(rank), `${tensorBoardName}.${Date.parse(facts.startedAt)}.${rank}`];
  const paths = names.map((name) => join(folder, name));
  const files = openFiles(paths, lose);
  const [thinner, records] = [new Thinner(), new EventRecords()];
  let hasTrained = false;
  let failed = false;
  return {
    line(line) {
      hasTrained ||= trained.has(line.kind);
      failed = line.kind === 'end' && line.exitCode !== 0;
      for (const one of thinner.step(line)) {
        files.write(0, `${JSON.stringify(one)}\n`);
        for (const record of records.of(one)) files.write(1, record);
      }
    },
    async end() {
      if (failed) card.abort.abort();
      await files.end();
      await card.written.catch(lose);
      lock?.release();
      if (!failed || hasTrained) return;
      const own = rank === 0 ? [...paths, join(folder, cardName)] : paths;
      await Promise.all(own.map((path) => rm(path, { force: true })));
      await rmdir(folder).catch(() => undefined);
    },
  };
}
