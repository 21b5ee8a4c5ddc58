// perpetuum diff: the differences between the settings of two runs, and their results side by side.
import { join } from 'node:path';
import { alignedLines } from '../../../base/format.ts';
import { printable } from '../../../base/printable.ts';
import { isHeld } from '../../../base/files/lock.ts';
import { differences, results, type Logged } from '../../../tools/dashboard/compare.ts';
import { readLog } from '../../../tools/dashboard/read-log.ts';
import type { Row } from '../../../tools/dashboard/reading/compare.ts';
import { Run } from '../../../tools/dashboard/reading/run.ts';
import { lockName, readCard } from '../../../tools/dashboard/run-card.ts';
import type { Environment } from '../environment.ts';

/** @throws ERR_DATA if there is no log of a run */
async function load(directory: string): Promise<Logged> {
  const run = Run.of(await readLog(directory));
  const goesOn = run.end === undefined && (await isHeld(join(directory, lockName)));
  return { card: await readCard(directory), run, goesOn };
}

const missing = '—';

const cells = ({ name, values }: Row) => [`  ${name}`, ...values.map((value) => value ?? missing)];

function diffText(directories: readonly string[], runs: readonly [Logged, Logged]): string {
  // Hide `typed`, the names of the given options. Only --json shows it, for compatibility with released versions.
  const asked = differences(runs).filter(({ name }) => name !== 'typed');
  const same = 'They were asked for the same, on the same data, by the same version and machine.\n';
  const rows = [
    ['', ...directories],
    ...(asked.length > 0 ? [['asked for', '', ''], ...asked.map(cells)] : []),
    ['came to', '', ''],
    ...results(runs).map(cells),
  ];
  const shown = rows.map((row) => row.map(printable));
  const lines = alignedLines(shown, new Set([0, 1, 2]));
  return `${lines.join('\n')}\n${asked.length === 0 ? same : ''}`;
}

/** @throws ERR_DATA */
export async function runDiff(
  { directories, json }: { readonly directories: readonly string[]; readonly json: boolean },
  { streams }: Environment,
): Promise<number> {
  const runs = (await Promise.all(directories.map(load))) as [Logged, Logged];
  const text = json
    ? `${printable(JSON.stringify({ event: 'diff', asked: differences(runs), found: results(runs) }))}\n`
    : diffText(directories, runs);
  streams.out.write(text);
  return 0;
}
