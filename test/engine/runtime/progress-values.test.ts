// All reports of a program reach the host, and can be written as JSON there.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createValueDecoder, createValueEncoder } from '../../../src/base/message-pack.ts';
import { toProgress } from '../../../src/engine/runtime/progress-values.ts';

const roundTrip = (values: object): unknown =>
  createValueDecoder().decode(createValueEncoder().encode(toProgress(values)));

test('progress values keep numbers exact and convert the rest to plain data', () => {
  const numbers = { loss: 0.5, best: -Infinity, rate: NaN, zero: -0 };
  assert.equal(roundTrip(numbers), numbers);
  assert.equal(roundTrip({ note: 'text', done: true, none: null }), {
    note: 'text',
    done: true,
    none: null,
  });
  assert.equal(roundTrip({ rows: 5n, deep: { rows: [1, 5n] } }), {
    rows: 5,
    deep: { rows: [1, 5] },
  });
  const named = JSON.parse(
    '{"__proto__": 1, "constructor": 2, "deep": {"__proto__": 3}}',
  ) as object;
  assert.equal(JSON.stringify(roundTrip(named)), '{"constructor":2,"deep":{}}');
});

test('progress values that cannot be serialized become strings', () => {
  const round: Record<string, unknown> = {};
  round['self'] = round;
  const call = () => 1;
  const odd = roundTrip({ round, call, sign: Symbol('x') });
  assert.equal(odd, { round: '[object Object]', call: String(call), sign: 'Symbol(x)' });
});

test.run();
