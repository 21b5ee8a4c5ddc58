// A row of the table of thresholds (table.ts), and the job that measures one side of it.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { withFolder } from '../../helpers/command.ts';
import { parseTrainJob, trainOnSite } from '../../helpers/resumed.ts';
import { makeHost } from '../../helpers/threadless.ts';

export type Threshold = {
  /** The model, what is counted, and the methods below and above the limit. */
  readonly name: string;
  /** The constant itself, imported from its source. */
  readonly limit: number;
  /** The sizes tested are `limit` ± `step`. Default: 1. */
  readonly step?: number;
  /** Returns a positive loss. The problem must be the same on both sides, apart from its size. */
  measure(size: number, seed: number): Promise<number>;
  /** Number of seeds whose losses are averaged. Default: 1. */
  readonly seeds?: number;
  /** Largest relative difference of the two losses. Default: 3%. */
  readonly tolerance?: number;
  /** Runs only in `npm run test:all`. */
  readonly isLong?: boolean;
  /** Why the losses are known to differ. The test then fails when they no longer do. */
  readonly knownJump?: string;
};

/** The contents of a training file and a test file, in any text format. */
export type Problem = { readonly train: string; readonly test: string };

/** Runs `perpetuum train COMMAND` without threads, and returns a test metric such as `rmse`. */
export const measureLoss = (
  command: string,
  metric: string,
  problem: Problem,
  hosts = 1,
): Promise<number> =>
  withFolder(async (folder) => {
    const [train, test] = [join(folder, 'train'), join(folder, 'test')];
    writeFileSync(train, problem.train);
    writeFileSync(test, problem.test);
    const job = parseTrainJob(`${command} ${train} --test ${test}`);
    const site = { threads: Array<number>(hosts).fill(1), makeHost };
    const done = await trainOnSite(job, site, () => ({}));
    const loss = done.metrics[metric];
    assert.type(loss, 'number', `no ${metric} in ${JSON.stringify(done.metrics)}`);
    return loss as number;
  });

/** Reads an integer constant of a kernel source, which TypeScript cannot import. */
export function readKernelConstant(path: string, name: string): number {
  const source = readFileSync(new URL(`../../assembly/${path}.ts`, import.meta.url), 'utf8');
  const [, value] = new RegExp(`const ${name}: \\w+ = (\\d+);`).exec(source) ?? [];
  assert.ok(value, `assembly/${path}.ts has no constant ${name}`);
  return Number(value);
}
