// Distributed LightGBM and XGBoost on pinned workers.
// Each worker reads a file of its own rows; splitting the data is not timed.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { isInstalled } from '../peers/programs.ts';
import { python, pythonHint } from '../peers/python.ts';
import { findFreePort, parseDone, runPinned, warmFiles, type HostsOptions } from './hosts.ts';

const script = fileURLToPath(new URL('../../bench/scale-out/boosting.py', import.meta.url));

type PeerOptions = Pick<HostsOptions, 'firstCore' | 'threads' | 'onSpawn'> & {
  readonly trees: number;
  readonly workers: 1 | 2;
};

export const listBoostingPeers = (): readonly string[] =>
  ['LightGBM', 'XGBoost'].filter((peer) =>
    isInstalled(peer, [python, '-c', `import polars, ${peer.toLowerCase()}`], pythonHint),
  );

function splitInHalves(path: string): readonly string[] {
  const halves = [0, 1].map((half) => path.replace(/\.csv$/, `.${half}.csv`));
  if (halves.every((half) => existsSync(half))) return halves;
  const bytes = readFileSync(path);
  const [header, middle] = [bytes.indexOf('\n') + 1, bytes.indexOf('\n', bytes.length >> 1) + 1];
  writeFileSync(halves[0]!, bytes.subarray(0, middle));
  writeFileSync(halves[1]!, Buffer.concat([bytes.subarray(0, header), bytes.subarray(middle)]));
  return halves;
}

export async function trainPeer(
  peer: string,
  path: string,
  { trees, workers, firstCore = 0, threads = 1, onSpawn }: PeerOptions,
) {
  // The threads of a worker share its core, so they must not spin.
  const env = {
    OMP_NUM_THREADS: `${threads}`,
    POLARS_MAX_THREADS: `${threads}`,
    OMP_WAIT_POLICY: 'passive',
    OPENBLAS_NUM_THREADS: '1',
  };
  process.stderr.write(`${peer} on ${workers} × ${threads} …\n`);
  const files = workers === 1 ? [path] : splitInHalves(path);
  const ports = (await Promise.all(files.map(findFreePort))).join();
  await warmFiles(files);
  const startMs = performance.now();
  const [output] = await Promise.all(
    files.map((file, rank) =>
      runPinned(
        firstCore + rank,
        [python, script, peer.toLowerCase(), file, `${trees}`, `${rank}`, ports],
        env,
        { onSpawn },
      ),
    ),
  );
  const wall = (performance.now() - startMs) / 1000;
  return { wall, ...parseDone<{ version: string; loss: number }>(output!) };
}
