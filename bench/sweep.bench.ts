// Perpetuum against its peers on randomly drawn jobs. bench/sweep/README.md has the method and the options.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { smoke, table } from './bench.ts';
import { journalPath } from './journal.ts';
import { python, pythonHint } from './peers/python.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));
const imports = 'import sklearn, pandas, lightgbm, xgboost';

if (process.platform === 'linux' && spawnSync(python, ['-c', imports]).status === 0) {
  const script = [`${root}bench/sweep/sweep.py`, root, '--node', process.execPath];
  if (journalPath !== undefined) script.push('--out', journalPath);
  const options = process.argv.slice(2).filter((word) => word !== '--smoke');
  const size = smoke ? ['--count', '2', '--max-rows', '200'] : [];
  const { status } = spawnSync(python, ['-B', ...script, ...size, ...options], {
    stdio: 'inherit',
  });
  process.exitCode = status ?? 1;
} else {
  console.log(`LEFT OUT: the sweep needs Linux and its peers (${pythonHint})\n`);
  table('Drawn jobs', ['job'], []);
}
