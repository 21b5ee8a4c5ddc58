// A training on some hosts of this machine, a thread each, and what it has used.
import { mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { TrainDone } from '../../src/jobs/job.ts';
import { run } from '../command.ts';
import type { Usage } from '../programs/usage.ts';

/** A file of the build. */
export const built = (file: string) => fileURLToPath(new URL(`./${file}`, import.meta.url));

export type ResourceUsage = {
  /** Undefined: the hosts had no memory for it. */
  readonly done: TrainDone | undefined;
  /** Peak memory of each host, the largest first. */
  readonly bytes: readonly number[];
  /** User and system time of all processes. */
  readonly seconds: number;
};

/** Trains, and saves the model in `folder`/model. @throws if it fails for another reason than memory */
export function trainOn(hosts: number, args: readonly string[], folder: string): ResourceUsage {
  process.stderr.write(`${args.join(' ')} on ${hosts} …\n`);
  const usage = mkdtempSync(join(folder, 'usage-'));
  const job = ['train', ...args, '--threads', '1', '--out', join(folder, 'model'), '--json'];
  // `train` alone would start more processes where one has no room.
  const line = ['launch', '--local', String(hosts), '--', ...job, '--quiet'];
  const node = ['--import', pathToFileURL(built('usage.js')).href, built('cli.js')];
  const { failed, output } = run(process.execPath, [...node, ...line], {
    PERPETUUM_BENCH_USAGE: usage,
  });
  if (failed && !/"code":"ERR_LIMIT".*memory/.test(output)) {
    throw new Error(`perpetuum ${line.join(' ')}: ${output.slice(-2000)}`);
  }
  const all = readdirSync(usage).map(
    (file) => JSON.parse(readFileSync(join(usage, file), 'utf8')) as Usage,
  );
  const last = output.split('\n').find((text) => text.includes('"event":"done"'));
  // The launcher takes less than any host.
  const bytes = all.map((own) => own.bytes).sort((a, b) => b - a);
  return {
    done: last === undefined ? undefined : (JSON.parse(last) as TrainDone),
    bytes: bytes.slice(0, hosts),
    seconds: all.reduce((sum, own) => sum + own.seconds, 0),
  };
}
