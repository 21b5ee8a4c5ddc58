// Checks that with ten times the hosts and data, a host's loader keeps at most 1.2 times the heap, plus the list of files.
import * as assert from 'uvu/assert';
import { stopCompilers } from './garbage.ts';
import { measureGrowthJob, partsPerHost } from './growth-jobs.ts';

/** A plain entry of a name, a size and a row count takes about 130 bytes; a host also keeps a file's owner and probe. */
const fileBytes = 400;
/** Each host adds a test file too. */
const listBytes = fileBytes * 40 * (partsPerHost + 1);

/** Compares and prints the peak heap of a host among 4 and among 40. `extraBytes`: a further allowance. */
export async function assertBoundedHeap(
  job: string,
  { rows, extraBytes = 0 }: { readonly rows?: number; readonly extraBytes?: number } = {},
): Promise<void> {
  const measure = async (hosts: number, heapPhases: readonly 'load'[] = ['load']) => {
    const { counts } = await measureGrowthJob(job, { hosts, rows, heapPhases, onlyLoads: true });
    return Math.round(counts.heapBytes.load);
  };
  stopCompilers();
  // Loads the code, also that of clusters with more than eight hosts.
  for (const hosts of [4, 10]) await measure(hosts, []);
  const [first, second, many] = [await measure(4), await measure(4), await measure(40)];
  const figures = `${job}: ${first} and ${second} bytes on 4 hosts, ${many} on 40`;
  process.stdout.write(`${figures}\n`);
  assert.ok(Math.abs(first - second) < 0.05 * first, `the measurement is noisy: ${figures}`);
  assert.ok(many <= 1.2 * Math.min(first, second) + listBytes + extraBytes, figures);
}
