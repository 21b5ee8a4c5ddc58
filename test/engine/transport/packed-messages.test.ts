// The messages of clocks and collectives keep all their fields in the compact encoding. `Required` flags a field that is added later.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { ReplicaMessage, RouterMessage } from '../../../src/engine/mailbox/messages.ts';
import type { ExchangeRequest } from '../../../src/engine/runtime/messages.ts';
import { decodeHeader, encodeHeader } from '../../../src/engine/transport/frame.ts';

const segment: Required<RouterMessage> = {
  kind: 'segment',
  run: 0,
  sequence: 2 ** 40 + 1,
  clock: 127,
  signature: 2 ** 32 - 1,
  bytes: 128,
};
const exchange: Required<ExchangeRequest> = {
  kind: 'exchange',
  clock: 16_384,
  signature: 1,
  replyAt: 2 ** 31,
  sends: [1, 2 ** 32 - 16, 0],
  receives: [],
};
const shared = { kind: 'shared', to: 0, ranges: [2 ** 31, 3, 0, 512] };
const sums: Required<ReplicaMessage> = {
  kind: 'sums',
  run: 1,
  round: 2047,
  chunk: 0,
  clock: 2048,
  period: 16,
  straggler: 63,
  lastClock: 0,
  hash: 2 ** 32 - 1,
};

for (const message of [segment, exchange, shared, sums]) {
  test(`packed messages: a message round-trips, and a truncated one is rejected (${message.kind})`, () => {
    const bytes = encodeHeader(message);
    assert.ok(bytes.length <= 20, `${bytes.length} bytes`);
    assert.equal(decodeHeader(bytes), { value: message });
    for (let end = 0; end < bytes.length; end++)
      assert.ok('problem' in decodeHeader(bytes.subarray(0, end)));
  });
}

const work = { kind: 'work', clock: 300, active: 0, work: Uint8Array.of(1, 2) };
const report = { kind: 'report', clock: 0, pushMs: 0.1, partial: new Uint8Array(0) };
const replicated = { digest: 8, requests: 0 };
const batch = { run: 1, clock: 3, first: 5, sizes: [1], values: Uint8Array.of(7), ...replicated };
const order: Required<RouterMessage> = { ...batch, kind: 'order', active: 6, prefix: 0 };
const reports: Required<RouterMessage> = { ...batch, kind: 'reports', pushUs: [9], fences: [2, 4] };
const { active: _, ...workForAll } = work;

test('packed messages: work and reports keep their bytes, their time and absent fields', () => {
  for (const message of [work, workForAll, report, order, reports]) {
    const bytes = encodeHeader(message);
    assert.ok(bytes.length <= 15, `${bytes.length} bytes`);
    const decoded = decodeHeader(bytes);
    bytes.fill(0);
    assert.equal(decoded, { value: message });
  }
  assert.ok('problem' in decodeHeader(encodeHeader(report).subarray(0, -1)));
});

test('packed messages: a user value that resembles an internal message is unchanged', () => {
  const value = { kind: 'work', work: { kind: 'segment', from: -0.5 } };
  assert.equal(decodeHeader(encodeHeader(value)), { value });
});

test('packed messages: a negative or fractional range is unchanged', () => {
  for (const offset of [-8, 0.5]) {
    const value = { ...shared, ranges: [64, 3, offset, 512] };
    assert.equal(decodeHeader(encodeHeader(value)), { value });
  }
});

test.run();
