// The messages of collectives keep all their fields in the compact encoding. `Required` flags a field that is added later.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { RouterMessage } from '../../../src/engine/mailbox/messages.ts';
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

for (const message of [segment, exchange]) {
  test(`packed messages: a message round-trips, and a truncated one is rejected (${message.kind})`, () => {
    const bytes = encodeHeader(message);
    assert.ok(bytes.length <= 20, `${bytes.length} bytes`);
    assert.equal(decodeHeader(bytes), { value: message });
    for (let end = 0; end < bytes.length; end++)
      assert.ok('problem' in decodeHeader(bytes.subarray(0, end)));
  });
}

test('packed messages: a user value that resembles an internal message is unchanged', () => {
  const value = { kind: 'work', work: { kind: 'segment', from: -0.5 } };
  assert.equal(decodeHeader(encodeHeader(value)), { value });
});

test.run();
