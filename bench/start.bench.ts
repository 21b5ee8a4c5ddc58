// Cost of starting: commands on four rows, as whole processes, beside a Node process that does nothing. Processor
// time, which other programs of the machine disturb less than time on the clock.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { digits, parameter, table } from './bench.ts';
import { parseChildSeconds } from './command.ts';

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
} finally {
  rmSync(folder, { recursive: true });
}
