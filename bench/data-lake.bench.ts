// From Parquet parts in a bucket to a model, and back to Parquet parts: the bytes that each host downloads, its peak
// memory, and the speedup of prediction. The bucket is SeaweedFS on loopback (test/helpers/seaweedfs.ts). Needs Linux.
//
// PERPETUUM_BENCH_PART_ROWS: rows in each of the 200 parts, default 100,000. The parts stay in PERPETUUM_BENCH_WORK, by
// default in the temporary folder. PERPETUUM_BENCH_PASSES: boosting rounds, default 10.
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { writeFileAtomic } from '../src/base/files/atomic-file.ts';
import { sumBy, upTo } from '../src/base/lists.ts';
import { sendFile } from '../src/data/remote/folder.ts';
import { createEventPart, hashScores } from '../test/helpers/data-lake.ts';
import { createBucketVariables, withVariables } from '../test/helpers/file-server.ts';
import { findSeaweedFs, withSeaweedFs } from '../test/helpers/seaweedfs.ts';
import { digits, parameter, reportFailure, smoke, table } from './bench.ts';
import { built } from './large/hosts.ts';
import type { HostUsage } from './programs/host-usage.ts';

const { env } = process;
const partRows = Number(env['PERPETUUM_BENCH_PART_ROWS'] ?? parameter('rows', 200, 100_000));
const passes = env['PERPETUUM_BENCH_PASSES'] ?? '10';
const partCounts = smoke ? [8] : [20, 200];
const cache = join(env['PERPETUUM_BENCH_WORK'] ?? tmpdir(), `perpetuum-lake-${partRows}`);
const folder = mkdtempSync(join(tmpdir(), 'perpetuum-bench-'));

const commands = {
  train: `train boosting s3://lake/events/ --label clicked --out s3://lake/model --max-iter ${passes}`,
  predict:
    'predict s3://lake/model s3://lake/events/ --keep event_id --out s3://lake/scores/ --as parquet',
};

/** Returns the size of the part. */
async function uploadPart(part: number): Promise<number> {
  const name = `part-${String(part).padStart(5, '0')}.parquet`;
  const path = join(cache, name);
  if (!existsSync(path)) await writeFileAtomic(path, path, [createEventPart(part, partRows)]);
  await sendFile('s3://lake/events', name, path);
  return statSync(path).size;
}

/** The cores that this process may use. */
function listCores(): readonly number[] {
  const [, list = ''] = /Cpus_allowed_list:\s*(\S+)/.exec(
    readFileSync('/proc/self/status', 'utf8'),
  )!;
  return list.split(',').flatMap((range) => {
    const [first = 0, last = first] = range.split('-').map(Number);
    return upTo(last - first + 1).map((i) => first + i);
  });
}

/** Runs a command on hosts with one thread each. They are pinned if each can have a core. */
async function launch(command: keyof typeof commands, hosts: number) {
  const usage = mkdtempSync(join(folder, 'usage-'));
  const cores = listCores().slice(0, hosts);
  const node = [
    process.execPath,
    '--import',
    pathToFileURL(built('host-usage.js')).href,
    built('cli.js'),
  ];
  const line = `launch --local ${hosts} -- ${commands[command]} --threads 1`.split(' ');
  const variables = {
    PERPETUUM_BENCH_USAGE: usage,
    PERPETUUM_BENCH_CORES: cores.length === hosts ? cores.join() : '',
  };
  const startMs = performance.now();
  await promisify(execFile)('taskset', ['-c', cores.join(), ...node, ...line], {
    env: { ...env, ...variables },
  });
  const seconds = (performance.now() - startMs) / 1000;
  const used = upTo(hosts).map(
    (rank) => JSON.parse(readFileSync(join(usage, `${rank}.json`), 'utf8')) as HostUsage,
  );
  const megabytes = (key: keyof HostUsage) =>
    used.map((host) => digits(host[key] / 1e6)).join(', ');
  const times = [seconds, sumBy(used, (host) => host.seconds)].map(digits);
  const cells = [command, String(hosts), megabytes('readBytes'), megabytes('peakBytes'), ...times];
  process.stderr.write(`${cells.join(' | ')}\n`);
  return { seconds, cells };
}

async function measureRoundTrip(parts: number, bytes: number): Promise<void> {
  const rows = parts * partRows;
  const training = await launch('train', 4);
  const four = await launch('predict', 4);
  const scores = await hashScores('s3://lake/scores/', rows);
  const [two, one] = [await launch('predict', 2), await launch('predict', 1)];
  if (scores !== (await hashScores('s3://lake/scores/', rows)))
    throw new Error('the predictions of four hosts differ from those of one');
  table(
    `${rows.toLocaleString('en-US')} rows in ${parts} parts, ${digits(bytes / 1e6)} MB; ${passes} boosting rounds`,
    ['', 'hosts', 'MB read by each', 'peak MB of each', 's', 'CPU s'],
    [training, four, two, one].map(({ cells }) => cells),
  );
  console.log('Four hosts write every row once, bit-identical to one host.');
  console.log(`Two hosts predict ${digits(one.seconds / two.seconds)} times as fast as one.\n`);
}

async function measureSizes(): Promise<void> {
  mkdirSync(cache, { recursive: true });
  const sizes: number[] = [];
  for (const parts of partCounts) {
    while (sizes.length < parts) sizes.push(await uploadPart(sizes.length));
    await reportFailure(`${parts} parts`, () => measureRoundTrip(parts, sumBy(sizes)));
  }
}

try {
  const program = process.platform === 'linux' ? findSeaweedFs(folder) : undefined;
  if (program === undefined) table('Skipped', ['needs'], [['Linux, and SEAWEEDFS or micromamba']]);
  else
    await withSeaweedFs(program, folder, (url) =>
      withVariables(createBucketVariables(url), measureSizes),
    );
} finally {
  rmSync(folder, { recursive: true });
}
