// Saving a large model leaves its hash to a worker, and converts its card to text once.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { mock } from 'node:test';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../src/base/limits.ts';
import { upTo } from '../../src/base/lists.ts';
import { ActorHandle } from '../../src/engine/supervisor/actor-handle.ts';
import * as P from '../../src/index.ts';
import { isForeignCard, parseCard, serializeCard } from '../../src/models/store/card.ts';
import { saveModel } from '../../src/models/store/saved.ts';
import { hashModel } from '../../src/models/store/weights.ts';
import { withFolder } from '../helpers/command.ts';
import { withHost } from '../helpers/hosts.ts';

test.after.each(() => mock.restoreAll());
test.after(P.close);

const card = { version: '1.2.3', options: {}, training: { randomState: 7 } };
const sha256 = (path) => createHash('sha256').update(readFileSync(path)).digest('hex');

/** Its second tensor is laid out window by window in one buffer, which is copied since its rows are scattered. */
function placeModel({ arena }) {
  const [count, window] = [limits.workerHashBytes / 4, arena.allocate(limits.saveBatchBytes)];
  const at = arena.allocate(4 * count);
  for (let i = 0; i < count; i += 997) arena.f32[at / 4 + i] = i;
  const lay = ({ first, last }) => (
    arena.f32.fill(first, window / 4, window / 4 + last - first),
    { at: window }
  );
  const tensors = [
    { name: 'whole', shape: [count], at },
    { name: 'laid', shape: [3_000_000], at: 0, lay },
    { name: 'scattered', shape: [1_500_000], at: 0, lay, isScattered: true },
  ];
  return { model: 'mlr', facts: {}, tensors };
}

function watchHashing() {
  const { mock: spy } = mock.method(ActorHandle.prototype, 'runTask');
  return () => spy.calls.filter((call) => 'hashing' in call.arguments[0]).map((call) => call.this);
}

test('one worker hashes the weights, also after an aborted save', () =>
  withHost(2, (host) =>
    withFolder(async (folder) => {
      const [trained, listWorkers] = [placeModel(host), watchHashing()];
      const save = (signal) =>
        saveModel(folder, host.arena, trained, { ...card, idleHost: host, signal });
      assert.is(await save(AbortSignal.abort()).catch((error) => error.code), 'ERR_ABORTED');
      assert.is(host.getTaskPool().pending(), 0);
      const before = listWorkers().length;
      const hashes = [await save(), await hashModel(host.arena, trained)];
      assert.equal(new Set(hashes), new Set([sha256(join(folder, 'weights.safetensors'))]));
      const workers = listWorkers().slice(before);
      assert.equal([workers.length > 12, new Set(workers).size], [true, 1]);
    }),
  ));

test('the main thread hashes them if the worker has ended', () =>
  withHost(1, async (host) => {
    const trained = placeModel(host);
    const fault = { code: 'ERR_INTERNAL', message: 'ended' };
    mock.method(ActorHandle.prototype, 'runTask', () => Promise.resolve({ ok: false, fault }));
    assert.is(
      await hashModel(host.arena, trained, undefined, host),
      await hashModel(host.arena, trained),
    );
  }));

test('a task that a worker cannot receive fails, instead of staying unanswered', () =>
  withHost(1, async (host) => {
    const outcome = await host
      .getTaskPool()
      .run({ hashing: { chunk: host.arena.u8.subarray(0, 8) } });
    assert.match(outcome.fault.message, /deserialize/);
  }));

test("the library's large models are hashed by a worker, and load again", () =>
  withFolder(async (folder) => {
    const rows = 1 + limits.workerHashBytes / 4 / 128;
    const X = { data: new Float32Array(128 * rows).map((_, i) => Math.sin(i)), shape: [rows, 128] };
    const model = await new P.KNeighborsRegressor({ algorithm: 'brute' }).fit(X, upTo(rows));
    const listWorkers = watchHashing();
    await model.save(folder);
    assert.ok(listWorkers().length > 0);
    const last = [X.data.subarray(-128)];
    assert.equal(await (await P.load(folder)).predict(last), await model.predict(last));
  }));

test('a card is indented, except for a field of megabytes', () => {
  for (const count of [3, 200_000]) {
    const facts = { classes: upTo(count).map((i) => `"class"\n${i}`) };
    const text = serializeCard({
      model: 'mlr',
      ...card,
      facts,
      modelHash: 'a'.repeat(64),
      parts: undefined,
    });
    const parsed = parseCard('model.json', text);
    assert.equal([parsed.sealed, parsed.card.facts.classes], [true, facts.classes]);
    assert.is(text === `${JSON.stringify(JSON.parse(text), null, 2)}\n`, count === 3);
    assert.ok(text.includes('\n  "training": {\n') && text.split('\n').length < 30);
    const { mock: parsing } = mock.method(JSON, 'parse');
    assert.equal([isForeignCard(text), parsing.callCount()], [false, 0]);
    mock.restoreAll();
  }
  assert.ok(isForeignCard('{ "format": 1, "model": "theirs" }'));
});

test.run();
