// perpetuum diff: the differences between the settings of two runs, and their results side by side.
import { join } from 'node:path';
import { requireTwoRuns } from '../arguments/runs.ts';
import { expandArguments } from '../../../data/data-files.ts';
import { alignColumns } from '../../../base/format.ts';
import { printable } from '../../../base/printable.ts';
import { isLockHeld } from '../../../base/files/lock.ts';
import { diffSettings, compareResults, type LoggedRun } from '../../../tools/dashboard/compare.ts';
import { readLog } from '../../../tools/dashboard/read-log.ts';
import type { ComparisonRow } from '../../../tools/dashboard/reading/compare.ts';
import { Run } from '../../../tools/dashboard/reading/run.ts';
import { lockName, readCard } from '../../../tools/dashboard/run-card.ts';
import type { Environment } from '../environment.ts';
import { formatJsonLine } from '../json-line.ts';

const listRows = (runs: readonly LoggedRun[]) => ({
  settings: diffSettings(runs),
  results: compareResults(runs),
});

/** @throws ERR_DATA if there is no log of a run */
async function load(directory: string): Promise<LoggedRun> {
  const run = Run.of(await readLog(directory));
  const isRunning = run.end === undefined && (await isLockHeld(join(directory, lockName)));
  return { card: await readCard(directory), run, isRunning };
}

const missing = '—';

const toCells = ({ name, values }: ComparisonRow) => [
  `  ${name}`,
  ...values.map((value) => value ?? missing),
];

function formatDiff(directories: readonly string[], runs: readonly [LoggedRun, LoggedRun]): string {
  const { settings, results } = listRows(runs);
  const same = 'Both runs have the same options, data, version and machine.\n';
  const rows = [
    ['', ...directories],
    ...(settings.length > 0 ? [['settings', '', ''], ...settings.map(toCells)] : []),
    ['results', '', ''],
    ...results.map(toCells),
  ];
  const shown = rows.map((row) => row.map(printable));
  const lines = alignColumns(shown, new Set([0, 1, 2]));
  return `${lines.join('\n')}\n${settings.length === 0 ? same : ''}`;
}

/** @throws ERR_DATA */
export async function runDiff(
  { directories: words, json }: { readonly json: boolean; readonly directories: readonly string[] },
  { streams }: Environment,
): Promise<number> {
  const directories = await expandArguments(words);
  requireTwoRuns(directories);
  const runs = (await Promise.all(directories.map(load))) as [LoggedRun, LoggedRun];
  const text = json
    ? formatJsonLine({ event: 'diff', ...listRows(runs) })
    : formatDiff(directories, runs);
  streams.out.write(text);
  return 0;
}
