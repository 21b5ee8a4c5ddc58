// Trains a model on very many rows and on a hundredth of them, on hosts of this machine. Both fits are scored on one
// test set, which has a tenth of the rows.
//
//   --rows N, --hosts N   another size
//   --memory SIZE         a limit for each host, which makes a small run spill like the large one
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { checkDisk, findDiskFolder } from '../../src/jobs/memory/disk.ts';
import { digits, parameter, table } from '../bench.ts';
import { run } from '../command.ts';
import { built, trainOn } from './hosts.ts';
import { parquetRowBytes, writeParts } from './parquet-parts.ts';

/** `command`: the model and its options. */
type Job = { readonly command: string; readonly rows: number; readonly hosts: number };

const spilledRowBytes = 16;

function evaluateLogLoss(model: string, test: string): number {
  const { failed, output } = run(process.execPath, [
    built('cli.js'),
    'evaluate',
    model,
    test,
    '--json',
  ]);
  const loss = /"logLoss":([^,}]+)/.exec(output)?.[1];
  if (failed || loss === undefined) throw new Error(`evaluate: ${output.slice(-2000)}`);
  return Number(loss);
}

/** Returns a row of the table. */
function measureFit({ command, rows, hosts }: Job, folder: string, test: string): string[] {
  const data = writeParts(join(folder, 'train'), rows, 1);
  const { done, bytes, seconds } = trainOn(hosts, [...command.split(' '), data], folder);
  rmSync(data, { recursive: true });
  if (done === undefined) throw new Error(`${rows} rows do not fit on ${hosts} hosts`);
  if (done.rowCounts?.used !== rows)
    throw new Error(`${done.rowCounts?.used} of ${rows} rows were used`);
  const cells = [
    rows.toLocaleString('en-US'),
    String(hosts),
    String(done.nIter),
    digits(seconds),
    bytes.map((own) => (own / 1e6).toFixed(0)).join(', '),
  ];
  process.stderr.write(`${cells.join(' | ')}; scoring …\n`);
  return [...cells, evaluateLogLoss(join(folder, 'model'), test).toFixed(9)];
}

export async function measureManyRows(job: Job): Promise<void> {
  const text = { type: 'string' } as const;
  const { values } = parseArgs({
    options: { rows: text, hosts: text, memory: text, smoke: { type: 'boolean' } },
  });
  const rows = Number(values.rows ?? parameter('rows', 100_000, job.rows));
  const hosts = Number(values.hosts ?? parameter('hosts', 2, job.hosts));
  const command = job.command + (values.memory === undefined ? '' : ` --memory ${values.memory}`);
  const [testRows, parent] = [Math.ceil(rows / 10), await findDiskFolder()];
  await checkDisk(parent, (rows + testRows) * (parquetRowBytes + spilledRowBytes));
  const folder = mkdtempSync(join(parent, 'perpetuum-rows-'));
  try {
    const test = writeParts(join(folder, 'test'), testRows, 2);
    table(
      `\`${command}\`, tested on ${testRows.toLocaleString('en-US')} rows`,
      ['rows', 'hosts', 'passes', 'CPU s', 'MB of each', 'test log loss'],
      [Math.ceil(rows / 100), rows].map((own) =>
        measureFit({ command, rows: own, hosts }, folder, test),
      ),
    );
  } finally {
    rmSync(folder, { recursive: true });
  }
}
