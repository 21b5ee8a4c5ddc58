// Warnings about connections between hosts are shown unless a failure says more.
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { limits } from '../../src/base/limits.ts';
import { singleHostWorld } from '../../src/base/world.ts';
import { joinHosts } from '../../src/jobs/host/cluster.ts';
import type { JobEvent, TrainJob } from '../../src/jobs/job.ts';
import type { Host } from '../../src/engine/supervisor/host.ts';

test('connection warnings during join are suppressed if the run stops immediately', async () => {
  const trouble = 'refused a connection from 127.0.0.1';
  const host = {
    threads: 1,
    join(_mesh: unknown, _sending: unknown, { log }: { log(text: string): void }) {
      log(trouble);
      return Promise.resolve(singleHostWorld(1));
    },
  } as unknown as Host;
  const job = { model: 'mlr', data: [], test: [], cluster: { rankZero: {} } };
  const collectWarnings = async (isStopped: boolean) => {
    const stop = new AbortController();
    const events: JobEvent[] = [];
    const hooks = { signal: stop.signal, onEvent: (event: JobEvent) => void events.push(event) };
    await joinHosts(host, job as unknown as Parameters<typeof joinHosts>[1] & TrainJob, hooks);
    if (isStopped) stop.abort();
    await new Promise((resolve) => setTimeout(resolve, limits.causeGraceMs + 100));
    return events;
  };
  const [running, stopped] = await Promise.all([collectWarnings(false), collectWarnings(true)]);
  assert.equal(running, [{ kind: 'warning', text: trouble }]);
  assert.equal(stopped, []);
});

test.run();
