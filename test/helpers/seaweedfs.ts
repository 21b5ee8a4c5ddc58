// A real S3-compatible server on loopback: SeaweedFS. SEAWEEDFS names its program `weed`. Otherwise micromamba, if it is
// on PATH, installs the newest version of conda-forge into a temporary folder.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { AwsClient } from 'aws4fetch';
import { freePort } from './command.ts';
import { installFromCondaForge } from './conda-forge.ts';
import { createBucketVariables } from './file-server.ts';
import { isolatedAwsVariables } from './aws-variables.ts';

/** The program, or undefined if there is none. `folder`: where it may be installed. */
export function findSeaweedFs(folder: string): string | undefined {
  const prefix = join(folder, 'seaweedfs-environment');
  return (
    process.env['SEAWEEDFS'] ??
    (installFromCondaForge('seaweedfs', prefix) ? join(prefix, 'bin/weed') : undefined)
  );
}

const startMs = 120_000;

/** Runs `body` with the URL of a server that checks signatures, and has the buckets `bucket`, `lake` and, with Object Lock, `locked`. */
export async function withSeaweedFs(
  program: string,
  folder: string,
  body: (url: string) => Promise<void>,
): Promise<void> {
  const { AWS_ACCESS_KEY_ID: accessKey, AWS_SECRET_ACCESS_KEY: secretKey } =
    createBucketVariables('');
  const identity = { name: 'test', credentials: [{ accessKey, secretKey }], actions: ['Admin'] };
  writeFileSync(join(folder, 's3.json'), JSON.stringify({ identities: [identity] }));
  mkdirSync(join(folder, 'data'));
  const options =
    'server -ip=127.0.0.1 -ip.bind=127.0.0.1 -s3.ip.bind=127.0.0.1 -master.telemetry=false -dir=data'.split(
      ' ',
    );
  options.push(
    '-s3',
    '-s3.config=s3.json',
    '-s3.port.iceberg=0',
    '-master.volumeSizeLimitMB=64',
    '-volume.max=100',
  );
  options.push('-filer.localSocket=filer.sock', '-s3.localSocket=s3.sock');
  const port = await freePort();
  for (const part of ['master', 'volume', 'filer', 's3']) {
    options.push(
      `-${part}.port=${part === 's3' ? port : await freePort()}`,
      `-${part}.port.grpc=${await freePort()}`,
    );
  }
  const child = spawn(program, options, {
    cwd: folder,
    env: { ...isolatedAwsVariables, HOME: folder },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let log = '';
  child.stderr.on('data', (text: Buffer) => (log = `${log}${text.toString()}`.slice(-4000)));
  const closed = once(child, 'close');
  const url = `http://127.0.0.1:${port}`;
  const client = new AwsClient({
    accessKeyId: accessKey,
    secretAccessKey: secretKey,
    service: 's3',
    region: 'us-east-1',
    retries: 0,
  });
  const deadlineMs = performance.now() + startMs;
  const put = async (path: string, headers = {}) => {
    const request = () => client.fetch(`${url}/${path}`, { method: 'PUT', headers });
    while (
      !(await request().then(
        ({ ok }) => ok,
        () => false,
      ))
    ) {
      if (child.exitCode !== null || performance.now() > deadlineMs)
        throw new Error(`SeaweedFS does not start: ${log}`);
      await sleep(500);
    }
  };
  try {
    await put('bucket');
    await put('lake');
    await put('locked', { 'x-amz-bucket-object-lock-enabled': 'true' });
    await body(url);
  } finally {
    child.kill('SIGKILL');
    await closed;
  }
}
