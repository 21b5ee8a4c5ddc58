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
import type { JsonFlags } from '../arguments/request.ts';
import { upgradeJob, upgradeRunName } from '../../../base/compat/options.ts';
import { upgradeSummaryName } from '../../../base/compat/results.ts';

/** Programs read `--json`, so it keeps the names and the format that released versions have. */
const toJsonRow = ({ name, values }: ComparisonRow): ComparisonRow => ({
  name: name
    .replace('data loading', 'of it loading')
    .replace('time to training ', 'time to train ')
    .replace('time to validation ', 'time to held out '),
  values: values.map((value) => value?.replace(/%$/, ' %')),
});

const listReleasedRows = (runs: readonly LoggedRun[]) => ({
  settings: diffSettings(runs),
  results: compareResults(runs).map(toJsonRow),
});

/** Logs have the released names of options and results. */
function listStandardRows(runs: readonly LoggedRun[]) {
  const upgraded = runs.map((run) => ({
    ...run,
    card: { ...run.card, job: upgradeJob(run.card.job) },
  }));
  const [first, second] = runs.map(({ card }) => card.job.model);
  const model = first === second ? first : undefined;
  return {
    settings: diffSettings(upgraded)
      .filter(({ name }) => name !== 'typed')
      .map((row) => ({ ...row, name: upgradeRunName(row.name) })),
    results: compareResults(runs).map((row) => ({
      ...row,
      name: upgradeSummaryName(row.name, model),
    })),
  };
}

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
  const { settings, results } = listStandardRows(runs);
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
  {
    directories: words,
    json,
    jsonVersion,
  }: JsonFlags & { readonly directories: readonly string[] },
  { streams }: Environment,
): Promise<number> {
  const directories = await expandArguments(words);
  requireTwoRuns(directories);
  const runs = (await Promise.all(directories.map(load))) as [LoggedRun, LoggedRun];
  const text = json
    ? formatJsonLine(
        { event: 'diff', ...(jsonVersion === '2' ? listStandardRows : listReleasedRows)(runs) },
        { jsonVersion },
      )
    : formatDiff(directories, runs);
  streams.out.write(text);
  return 0;
}
