// Checks that with ten times the hosts and data, a host keeps at most 1.2 times the heap, plus the loader's list of files.
import * as assert from 'uvu/assert';
import { stopCompilers } from './garbage.ts';
import { measureGrowthJob, partsPerHost } from './growth-jobs.ts';
import type { Phase } from './host-traffic.ts';

/** A plain entry of a name, a size and a row count takes about 130 bytes; a host also keeps a file's owner and probe. */
const fileBytes = 400;
/** Each host adds a test file too. */
const listBytes = fileBytes * 40 * (partsPerHost + 1);

type HeapCase = {
  readonly rows?: number;
  readonly phase?: Phase;
  /** Exceptions to the bound: another factor, and a further allowance. */
  readonly factor?: number;
  readonly extraBytes?: number;
};

/** Compares and prints the peak heap of a host among 4 and among 40. */
export async function assertBoundedHeap(
  job: string,
  { rows, phase = 'load', factor = 1.2, extraBytes = 0 }: HeapCase = {},
): Promise<void> {
  const onlyLoads = phase === 'load';
  const measure = async (hosts: number, heapPhases: readonly Phase[] = [phase]) => {
    // What a whole job leaves behind would count as idle, and go during the next. A small one leaves little.
    if (!onlyLoads && heapPhases.length > 0) await measureGrowthJob(job, { hosts: 10 });
    const { counts } = await measureGrowthJob(job, { hosts, rows, heapPhases, onlyLoads });
    return Math.round(counts.heapBytes[phase]);
  };
  stopCompilers();
  // Loads the code, also that of clusters with more than eight hosts.
  for (const hosts of [4, 10]) await measure(hosts, []);
  const [first, second, many] = [await measure(4), await measure(4), await measure(40)];
  const figures = `${job}: ${first} and ${second} bytes on 4 hosts, ${many} on 40`;
  process.stdout.write(`${figures}\n`);
  assert.ok(Math.abs(first - second) < 0.05 * first, `the measurement is noisy: ${figures}`);
  const allowance = (onlyLoads ? listBytes : 0) + extraBytes;
  assert.ok(many <= factor * Math.min(first, second) + allowance, figures);
}
