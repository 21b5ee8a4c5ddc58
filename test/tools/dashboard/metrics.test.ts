// Metrics of a run for Prometheus.
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { text as readText } from 'node:stream/consumers';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { formatPrometheusMetrics } from '../../../src/tools/dashboard/metrics.ts';
import { Run } from '../../../src/tools/dashboard/reading/run.ts';
import { startDashboard } from '../../../src/tools/dashboard/serve/dashboard.ts';
import { createEndLine, createLogLines } from '../../helpers/watched.ts';

/** Not `fetch`, which cannot connect under Wine. */
const request = async (url: string) => (await once(get(url), 'response'))[0] as IncomingMessage;

/** Samples of the text format by name and labels. */
function parseSamples(text: string): ReadonlyMap<string, number> {
  const lines = text.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
  return new Map(
    lines.map((line) => {
      const [, name = '', value = ''] = /^([a-z_]+(?:\{[^}]*\})?) (\S+)$/.exec(line) ?? [];
      assert.is.not(name, '', line);
      return [name, Number(value)];
    }),
  );
}

test('metrics: gauges show the latest value per host, and counters are monotonic', () => {
  const lines = createLogLines({ clockMs: [20, 80], staleness: 2, clocks: 100 });
  const run = new Run();
  let before = new Map<string, number>() as ReadonlyMap<string, number>;
  for (const [i, line] of lines.entries()) {
    run.add(line);
    if (i % 20 > 0) continue;
    const now = parseSamples(formatPrometheusMetrics(run));
    for (const [name, value] of before) {
      if (/_total/.test(name)) assert.ok(now.get(name)! >= value, `${name} ${now.get(name)}`);
    }
    before = now;
  }
  const found = parseSamples(formatPrometheusMetrics(run));
  const last = lines.findLast((line) => line.kind === 'status' && line.rank === 0);
  if (last?.kind !== 'status') throw new Error('there is a status');
  assert.is(
    found.get('perpetuum_run_info{model="mlr",version="0.1.0",consistency="essp",seed="1"}'),
    1,
  );
  assert.is(found.get('perpetuum_clock{rank="0",worker="0"}'), last.workers[0]?.clock);
  assert.is(found.get('perpetuum_reads_total{rank="0",lag="1"}'), last.staleness[1]);
  assert.is(found.get('perpetuum_sent_bytes_total{rank="0",to="1"}'), last.links[0]?.bytesSent);
  assert.is(found.get('perpetuum_progress{name="iteration"}'), 10);
  assert.not([...found.keys()].some((name) => name.startsWith('perpetuum_run_ended')));
  run.add(createEndLine(lines));
  assert.is(
    parseSamples(formatPrometheusMetrics(run)).get('perpetuum_run_ended{exit_code="0"}'),
    1,
  );
});

test('metrics: a scrape of the dashboard includes events from before the first scrape', async () => {
  const lines = createLogLines({ clockMs: [20], staleness: 0, clocks: 100 });
  const half = lines.length / 2;
  const dashboard = await startDashboard({ port: 0, name: 'mlr' });
  const scrape = async () => {
    const response = await request(`${dashboard.address}/metrics`);
    assert.match(response.headers['content-type'] ?? '', /^text\/plain; version=0\.0\.4/);
    return parseSamples(await readText(response)).get('perpetuum_progress{name="iteration"}');
  };
  try {
    lines.slice(0, half).forEach(dashboard.line);
    const early = await scrape();
    assert.ok(early !== undefined && early > 1 && early < 9, `pass ${early}`);
    lines.slice(half).forEach(dashboard.line);
    assert.is(await scrape(), 10);
  } finally {
    await dashboard.end?.();
  }
});

test('metrics: numbers that are not finite are reported as such, before and after the first scrape', async () => {
  const dashboard = await startDashboard({ port: 0, name: 'mlr' });
  const values = { best: Infinity, loss: NaN, gap: -0 };
  const scrape = async () => {
    const response = await request(`${dashboard.address}/metrics`);
    assert.is(response.statusCode, 200);
    const text = await readText(response);
    return [...text.matchAll(/^perpetuum_progress\{name="(\w+)"\} (\S+)$/gm)].map((one) => one[0]);
  };
  const told = ['best"} +Inf', 'loss"} NaN', 'gap"} 0'].map(
    (one) => `perpetuum_progress{name="${one}`,
  );
  try {
    for (const clock of [1, 2]) {
      dashboard.line({ at: clock, rank: 0, kind: 'progress', clock, values });
      assert.equal(await scrape(), told);
    }
  } finally {
    await dashboard.end?.();
  }
});

test.run();
