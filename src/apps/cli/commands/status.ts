// perpetuum status and perpetuum why: the runs of this machine, and what one of them waits for.
import { SystemError } from '../../../base/errors.ts';
import { alignColumns } from '../../../base/format.ts';
import { printable, printableLines } from '../../../base/printable.ts';
import { readRecords, type RunRecord } from '../../../tools/dashboard/listing/record.ts';
import { formatTimeSpan, fileName, formatNumber } from '../../../tools/dashboard/reading/format.ts';
import type { Environment } from '../environment.ts';
import { formatJsonLine } from '../json-line.ts';

const headers = ['run', 'state', 'model', 'data', 'pass', 'objective', 'since'];

const formatLongName = ({ pid, run }: RunRecord) => `${pid}-${run.slice(0, 8)}`;

/** A run is named by its process id, and also by its own id if others have the same, as in containers. */
function formatRunName(record: RunRecord, all: readonly RunRecord[]): string {
  const isShared = all.some((other) => other !== record && other.pid === record.pid);
  return isShared ? formatLongName(record) : `${record.pid}`;
}

function toCells(record: RunRecord, all: readonly RunRecord[]): readonly string[] {
  const { state, model, data, iteration, objective, startedAt, restarts = 0 } = record;
  const now = restarts > 0 ? `${state}, restart ${restarts}` : state;
  const value = objective && `${objective.name} ${formatNumber(objective.value ?? NaN)}`;
  const since = new Date(startedAt).toLocaleString('sv-SE').slice(0, 16);
  const files = data.map(fileName).join(' ');
  return [
    formatRunName(record, all),
    now,
    fileName(model),
    files,
    `${iteration ?? ''}`,
    value ?? '',
    since,
  ];
}

function formatRuns(records: readonly RunRecord[]): string {
  if (records.length === 0)
    return 'No runs on this machine; runs shorter than a second are not listed.\n';
  const rows = [headers, ...records.map((record) => toCells(record, records))].map((row) =>
    row.map(printable),
  );
  const lines = alignColumns(rows, new Set(headers.keys())).flatMap((line, row) => {
    const { exitCode, page } = records[row - 1] ?? {};
    return exitCode === null && page ? [line, `  ${printable(page)}`] : [line];
  });
  return `${lines.join('\n')}\n`;
}

export async function runStatus(
  { json }: { readonly json: boolean },
  { streams }: Environment,
): Promise<number> {
  const runs = await readRecords();
  const text = json ? formatJsonLine({ event: 'status', runs }) : formatRuns(runs);
  streams.out.write(text);
  return 0;
}

/** The run with this name or process id, or the latest run. @throws ERR_CONFIG */
function findRun(records: readonly RunRecord[], requested: string | undefined): RunRecord {
  const isNamed = (one: RunRecord) => [`${one.pid}`, formatLongName(one)].includes(requested!);
  const record = requested === undefined ? records[0] : records.find(isNamed);
  if (record !== undefined) return record;
  const rule =
    requested === undefined ? 'no runs on this machine' : `no run ${requested} on this machine`;
  throw new SystemError('ERR_CONFIG', `${rule}\nperpetuum status lists the run numbers`);
}

/** `run`: the run's name, or undefined for the latest run. */
export async function runWhy(
  { run, json }: { readonly json: boolean; readonly run: string | undefined },
  { streams }: Environment,
): Promise<number> {
  const record = findRun(await readRecords(), run);
  const { pid, model, state, seconds, messages, waits } = record;
  const head = `run ${pid}, ${fileName(model)}: ${state}, ${formatTimeSpan(seconds)}`;
  const lines = [head, ...messages, ...waits.map((wait) => `  ${wait}`)];
  const text = json
    ? formatJsonLine({ event: 'why', ...record })
    : `${printableLines(lines.join('\n'))}\n`;
  streams.out.write(text);
  return 0;
}
