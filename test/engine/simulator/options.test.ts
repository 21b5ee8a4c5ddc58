// The options of a simulated cluster: quantities with units, and stragglers.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  parseNetworkFaults,
  parsePushMs,
  parseTransientStraggler,
} from '../../../src/engine/simulator/options.ts';

test('simulator options: quantities become milliseconds, bytes and shares', () => {
  const options = {
    latency: '2s',
    jitter: '500us',
    bandwidth: '8mbit',
    loss: '1%',
    straggler: '3x',
  };
  const { link, slowdowns } = parseNetworkFaults(options, 4);
  assert.equal(link, { latencyMs: 2000, jitterMs: 0.5, bytesPerMs: 1000, loss: 0.01 });
  assert.equal(slowdowns, [{ rank: 3, fromMs: 0, untilMs: Infinity, factor: 3 }]);
  for (const text of ['5', '0ms', '3601s'])
    assert.throws(() => parsePushMs(text), /--push must be/);
});

test('simulator options: a stall has exactly a length and a share', () => {
  assert.equal(parseTransientStraggler('transient:4clocks:50%'), {
    clocks: 4,
    share: 0.5,
    frozen: false,
  });
  assert.equal(parseTransientStraggler('frozen:1clock:0.25'), {
    clocks: 1,
    share: 0.25,
    frozen: true,
  });
  for (const text of ['frozen:4clocks', 'frozen:4clocks:50%:1']) {
    assert.throws(() => parseTransientStraggler(text), /needs a length and a share/);
  }
});

test.run();
