// The folder of a run that `--log DIR` names:
//
//   run.json          the job's settings and data (run-card.ts)
//   events.jsonl      the log (log-line.ts). If another launcher started the run, each host writes
//                     its own log: events-R.jsonl for rank R
//   events.attempt-N.jsonl   the logs of earlier attempts of the same run (log-folder.ts)
//   events.out.tfevents…   the same numbers for TensorBoard (tfevents.ts)
//   run.lock          exists while the run lasts
//
// A run does not depend on its log: if writing fails, the run goes on without it. A run that fails before it has
// trained leaves no log, so that the next attempt can use the same name.
import { once } from 'node:events';
import { createWriteStream } from 'node:fs';
import { rm, rmdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { finished } from 'node:stream/promises';
import { isProgramPath } from '../../base/program-path.ts';
import { requireLocalPath } from '../../base/files/address.ts';
import { toWriteError } from '../../base/files/failure.ts';
import { addChecksum } from '../../base/checksum.ts';
import { writeFileAtomic } from '../../base/files/atomic-file.ts';
import {
  applyPermissionsAt,
  restrictGroup,
  type Permissions,
} from '../../base/files/permissions.ts';
import { fingerprintFiles } from '../../data/data-files.ts';
import { listJobPaths } from '../../jobs/read/job-files.ts';
import { claimLogFolder, eventsName, type LogClaim } from './log-folder.ts';
import type { LogLine } from './log-line.ts';
import { cardName, createRunCard, type RunCard } from './run-card.ts';
import type { LineListener } from './run-lines.ts';
import { EventRecords, tensorBoardName } from './tfevents.ts';
import { LogDownsampler } from './log-downsampler.ts';
import { toStoredLine } from './stored-line.ts';

type RunLogOptions = LogClaim & {
  /** Reports problems during the run. */
  warn(text: string): void;
};

/** Paths of all files that determine the result. */
function listInputFiles({ job }: RunCard): readonly string[] {
  const { model, warmStart, settings } = job;
  const others = [warmStart, settings].filter((path) => path !== undefined);
  return [...(isProgramPath(model) ? [model] : []), ...listJobPaths(job), ...others];
}

/** Opens the files that are written during the run. After the first failure, none of them is written any more. */
function openFiles(
  paths: readonly string[],
  permissions: Permissions | undefined,
  fail: (cause: unknown) => void,
) {
  const mode = permissions && restrictGroup(permissions.mode) & 0o777;
  const streams = paths.map((path) => createWriteStream(path, { flags: 'wx', mode }));
  const permitted = streams.map((stream, i) =>
    once(stream, 'ready')
      .then(() => applyPermissionsAt(paths[i]!, permissions))
      .catch(() => undefined),
  );
  let failed = false;
  const onFailure = (cause: unknown) => {
    if (!failed) fail(cause);
    failed = true;
  };
  for (const stream of streams) stream.on('error', onFailure);
  return {
    write: (file: number, chunk: string | Uint8Array) => failed || streams[file]?.write(chunk),
    async end(): Promise<void> {
      await Promise.all(permitted);
      for (const stream of streams) stream.end();
      await Promise.all(streams.map((stream) => finished(stream).catch(onFailure)));
    },
  };
}

/** Writes the card at once, and again when the hashes of the data are known. */
async function writeCard(folder: string, what: string, { facts, rank }: RunLogOptions) {
  const abort = new AbortController();
  if (rank > 0) return { abort, written: Promise.resolve() };
  const card = createRunCard(facts);
  const write = (files: RunCard['files']) =>
    writeFileAtomic(join(folder, cardName), what, [
      `${JSON.stringify(addChecksum({ ...card, files }), null, 2)}\n`,
    ]);
  await write([]);
  const measured = fingerprintFiles(listInputFiles(card), abort.signal);
  return {
    abort,
    written: measured.then((files) => (abort.signal.aborted ? undefined : write(files))),
  };
}

const trainingKinds = new Set<LogLine['kind']>(['progress', 'schedule', 'status']);

/** Begins the log of a run. @throws ERR_CONFIG, ERR_LIMIT if it cannot be written */
export async function openRunLog(options: RunLogOptions): Promise<LineListener> {
  const { directory, facts, rank, warn } = options;
  const remedy = 'use a local folder, and copy it after the run';
  requireLocalPath(directory, `--log ${directory}`, remedy);
  const folder = resolve(directory);
  const what = `--log ${directory}`;
  const { lock, isRepeated, permissions } = await claimLogFolder(options).catch(
    (cause: unknown) => {
      throw toWriteError(what, cause);
    },
  );
  const onFailure = (cause: unknown) =>
    warn(`${toWriteError(what, cause).message.split('\n')[0]}; continuing`);
  const card = await writeCard(folder, what, options);
  const names = [eventsName(rank), `${tensorBoardName}.${Date.parse(facts.startedAt)}.${rank}`];
  const paths = names.map((name) => join(folder, name));
  const files = openFiles(paths, permissions, onFailure);
  const [downsampler, records] = [new LogDownsampler(), new EventRecords()];
  let hasTrained = false;
  let failed = false;
  return {
    line(line) {
      hasTrained ||= trainingKinds.has(line.kind);
      failed = line.kind === 'end' && line.exitCode !== 0;
      for (const one of downsampler.step(line)) {
        files.write(0, `${JSON.stringify(toStoredLine(one, facts.job.model))}\n`);
        for (const record of records.encode(one)) files.write(1, record);
      }
    },
    async end() {
      if (failed) card.abort.abort();
      await files.end();
      await card.written.catch(onFailure);
      lock.release();
      if (!failed || hasTrained) return;
      const localFiles = rank === 0 && !isRepeated ? [...paths, join(folder, cardName)] : paths;
      await Promise.all(localFiles.map((path) => rm(path, { force: true })));
      await rmdir(folder).catch(() => undefined);
    },
  };
}
