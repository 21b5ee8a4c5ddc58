// The result of a run, put together from those of its workers.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { WorkerSummary } from '../../../src/engine/runtime/data-parallel.ts';
import type { RunPlan } from '../../../src/engine/runtime/plan.ts';
import { toRunResult } from '../../../src/engine/supervisor/run-result.ts';

test('run result: reports the clock of the checkpoint barrier, even if workers are ahead', () => {
  const worker: WorkerSummary = { clocks: 30, stopped: false, lags: [] };
  const workers = [worker, { ...worker, clocks: 20, rests: true }, { ...worker, clocks: 40 }];
  assert.is(toRunResult({} as RunPlan, workers).clocks, 20);
});

test.run();
