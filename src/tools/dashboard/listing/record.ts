// A small file that makes a run visible to the user's other processes. The run rewrites it every second, and once more
// at its end. `perpetuum status` and `perpetuum why` read it. A killed run leaves a file without an exit code.
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { limits } from '../../../base/limits.ts';
import { ensurePrivateFolder } from '../../../base/private-folder.ts';
import { isLockHeld, type LockHolder } from '../../../base/files/lock.ts';

const formatVersion = 2;

export type RunRecord = LockHolder & {
  readonly format: number;
  /** ISO 8601, UTC. */
  readonly startedAt: string;
  readonly model: string;
  readonly data: readonly string[];
  readonly out: string | null;
  readonly hosts: number;
  /** URL of the run's dashboard. */
  readonly page: string | null;
  readonly state: string;
  readonly seconds: number;
  readonly iteration: number | null;
  /** Number of restarts after a host was lost. */
  readonly restarts?: number;
  /** The main metric that the model reports: its name and latest value. */
  readonly objective: { readonly name: string; readonly value: number | null } | null;
  /** Sentences on the progress of the run, and on the cause of delays. */
  readonly messages: readonly string[];
  /** One line for each waiting worker, saying what it waits for. */
  readonly waits: readonly string[];
  readonly exitCode: number | null;
};

const recordName = /^run-\d+-[0-9a-f]{8}\.json$/;
const recordFileName = ({ pid, run }: LockHolder) => `run-${pid}-${run.slice(0, 8)}.json`;

function ensureRunsFolder(): string {
  const path = join(ensurePrivateFolder(), 'runs');
  mkdirSync(path, { recursive: true, mode: 0o700 });
  return path;
}

/** Replaces the run's file atomically. @throws errors of the file system */
export function writeRecord(record: Omit<RunRecord, 'format'>): void {
  const path = join(ensureRunsFolder(), recordFileName(record));
  const tempPath = `${path}.new`;
  writeFileSync(tempPath, JSON.stringify({ format: formatVersion, ...record }), { mode: 0o600 });
  renameSync(tempPath, path);
}

function readRecord(path: string): RunRecord | undefined {
  try {
    if (statSync(path).size > limits.runRecordBytes) return undefined;
    const parsed = JSON.parse(readFileSync(path, 'utf8')) as Partial<RunRecord> | null;
    const isValid = parsed?.format === formatVersion && typeof parsed.startedAt === 'string';
    return isValid ? (parsed as RunRecord) : undefined;
  } catch {
    return undefined;
  }
}

/** This user's runs on this machine: live runs first, each group latest first. Deletes the files of old ended runs. */
export async function readRecords(): Promise<readonly RunRecord[]> {
  const folder = ensureRunsFolder();
  const entries = readdirSync(folder).flatMap((name) => {
    const path = join(folder, name);
    const record = recordName.test(name) ? readRecord(path) : undefined;
    return record === undefined ? [] : [{ path, record }];
  });
  entries.sort((a, b) => b.record.startedAt.localeCompare(a.record.startedAt));
  const listed = await Promise.all(
    entries.map(async ({ path, record }) => {
      const isOver = record.exitCode !== null;
      const isKilled = !isOver && !(await isLockHeld(path));
      return { path, isOver: isOver || isKilled, record: isKilled ? markKilled(record) : record };
    }),
  );
  const [over, live] = [true, false].map((end) => listed.filter(({ isOver }) => isOver === end));
  for (const { path } of over!.slice(limits.endedRunsListed)) rmSync(path, { force: true });
  return [...live!, ...over!.slice(0, limits.endedRunsListed)].map(({ record }) => record);
}

const markKilled = (record: RunRecord): RunRecord => ({
  ...record,
  state: 'killed',
  messages: ['It was killed before it could record a reason.', ...record.messages],
});
