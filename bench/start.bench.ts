// Cost of starting: commands on four rows, as whole processes, beside a Node process that does nothing. Processor
// time, which other programs of the machine disturb less than time on the clock. Then the cost of each further part of a table.
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { digits, parameter, table } from './bench.ts';
import { parseChildSeconds, run } from './command.ts';
import { createEventPart } from '../test/helpers/data-lake.ts';

const perpetuum = fileURLToPath(new URL('../perpetuum.mjs', import.meta.url));
const rounds = parameter('rounds', 1, 6);
/** Processes that are measured as one: the shell counts in hundredths of a second. */
const batchSize = parameter('together', 1, 3);

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-start-'));
const file = (name: string, text: string) => {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
};
const rows = file('rows.csv', 'a,b,y\n1,2,3\n2,1,4\n3,5,9\n4,4,8\n');
const model = join(folder, 'model');
const lasso = [perpetuum, 'train', 'lasso', rows];

const lines: readonly (readonly [what: string, args: readonly string[]])[] = [
  ['nothing', [file('empty.mjs', '')]],
  ['train lasso', lasso],
  ['train lasso --threads 2', [...lasso, '--threads', '2']],
  ['predict', [perpetuum, 'predict', model, rows]],
  ['inspect', [perpetuum, 'inspect', rows]],
  ['--help', [perpetuum, '--help']],
];

/** Seconds that processes with these arguments keep processors busy, each. */
function processorTime(args: readonly string[]): number {
  const each = `"$@" > ${JSON.stringify(join(folder, 'output'))} 2>&1 || exit 1`;
  const script = `i=0; while [ $i -lt ${batchSize} ]; do ${each}; i=$((i + 1)); done; times`;
  // Node reads these certificates whenever it starts, for as long as the rest of its start takes.
  const { NODE_EXTRA_CA_CERTS: _, ...env } = process.env;
  const options = { encoding: 'utf8' as const, env };
  const done = spawnSync('sh', ['-c', script, 'sh', process.execPath, ...args], options);
  if (done.status !== 0) throw new Error(`${args.join(' ')}: exit ${done.status}`);
  return parseChildSeconds(done.stdout) / batchSize;
}

const partCount = parameter('parts', 3, 5000);
const partRows = 200;

/** Writes a folder of Parquet parts, and returns its path. */
function writeParts(count: number): string {
  const parts = join(folder, `${count}-parts`);
  mkdirSync(parts);
  for (let i = 0; i < count; i++)
    writeFileSync(join(parts, `part-${i}.parquet`), createEventPart(i, partRows));
  return parts;
}

/** Compares each command on many parts with the same command on one. */
function measureParts(): void {
  const inputs = [1, partCount].map(writeParts);
  const commands = [
    'train logistic PARTS --label clicked --drop event_id --out clicks',
    'predict clicks PARTS --out scores.parquet',
    'predict clicks PARTS --keep event_id --out scores.parquet',
    'predict clicks PARTS --keep event_id --out scores/ --as parquet',
  ];
  const measured = commands.map((line) => {
    const [one, many] = inputs.map((parts) => {
      const args = line.split(' ').map((word) => (word === 'PARTS' ? parts : word));
      const { wall, output, failed } = run('sh', [
        '-c',
        'cd "$0" && "$@" --quiet 2>&1 && times',
        folder,
        process.execPath,
        perpetuum,
        ...args,
      ]);
      if (failed) throw new Error(`${line}: ${output}`);
      return [wall, parseChildSeconds(output)];
    });
    return [
      line,
      ...many!.map((seconds, i) => digits((1000 * (seconds - one![i]!)) / (partCount - 1))),
    ];
  });
  table(
    `An extra part, among ${partCount} Parquet parts of ${partRows} rows`,
    ['command', 'ms', 'processor time, ms'],
    measured,
  );
}

try {
  // Twice: the first run caches the compiled code.
  for (let i = 0; i < 2; i++) processorTime([...lasso, '--out', model]);
  const least = lines.map(() => Infinity);
  for (let round = 0; round <= rounds; round++) {
    lines.forEach(([, args], i) => {
      const seconds = processorTime(args);
      if (round > 0) least[i] = Math.min(least[i]!, seconds);
    });
  }
  const [nothing = NaN] = least;
  table(
    'A start, on four rows',
    ['command', 'processor time, ms', 'to an empty Node process'],
    lines.map(([what], i) => [what, digits(least[i]! * 1000), digits(least[i]! / nothing)]),
  );
  measureParts();
} finally {
  rmSync(folder, { recursive: true });
}
