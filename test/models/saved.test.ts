// Saved models: they are read as written, bit for bit; damaged ones are refused with advice; and a user's files in
// a folder are never lost.
import { createHash } from 'node:crypto';
import {
  closeSync,
  cpSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { listOpenFiles, posixTest } from '../helpers/platform.ts';
import { SystemError } from '../../src/base/errors.ts';
import { limits } from '../../src/base/limits.ts';
import { singleHostWorld } from '../../src/base/world.ts';
import { openWarmStartModel } from '../../src/jobs/apply/saved-model.ts';
import { createMemory, openArena, type Arena } from '../../src/engine/memory/arena.ts';
import { planLayout } from '../../src/engine/memory/layout.ts';
import type { ModelCard } from '../../src/models/store/card.ts';
import { pendingWeightsName, reserveFolder } from '../../src/models/store/model-folder.ts';
import { loadModel, saveModel } from '../../src/models/store/saved.ts';
import { hashModel } from '../../src/models/store/weights.ts';
import type { TrainedModel } from '../../src/models/core/model.ts';
import { readSafetensors } from '../oracle/safetensors.ts';
import { withFolder } from '../helpers/command.ts';
import { createBucketVariables, serveFiles, withVariables } from '../helpers/file-server.ts';

const layout = planLayout(1, 64 * 2 ** 20);
const newArena = () => openArena(createMemory(layout.bytes), layout, true);

/** Values that a careless copy would spoil. */
const odd = [0, -0, 1e-45, -3.4e38, Infinity, Math.fround(0.1), NaN, 1];

function placeModel(arena: Arena, shift = 0): TrainedModel {
  const place = (values: readonly number[]) => {
    const at = arena.allocate(values.length * 4);
    arena.f32.set(values, at / 4);
    return at;
  };
  const many = Array.from({ length: 300_000 }, (_, i) => Math.fround(Math.sin(i + shift)));
  return {
    model: 'mlr',
    facts: { classes: ['a', 'ö'], features: 4, shift },
    tensors: [
      { name: 'weights', shape: [4, 2], at: place(odd) },
      { name: 'intercept', shape: [2], at: place([shift, 2]) },
      { name: 'counts', shape: [5], at: place(odd.slice(0, 5)), type: 'I32' },
      { name: 'more', shape: [300, 1000], at: place(many) },
      { name: 'nothing', shape: [0, 3], at: place([]) },
    ],
  };
}

const card = { version: '1.2.3', options: { lambda: 1e-4 }, training: { randomState: 7 } };

/** A folder of its own, gone afterwards. */
async function failure(work: Promise<unknown>): Promise<SystemError> {
  try {
    await work;
  } catch (error) {
    return error as SystemError;
  }
  return assert.unreachable('it should have failed') as never;
}

const readTensorBytes = (arena: Arena, { tensors }: TrainedModel) =>
  tensors.map(({ name, shape, at, type = 'F32' }) => {
    const count = shape.reduce((a, b) => a * b, 1);
    return [name, type, shape, Buffer.from(arena.u8.slice(at, at + 4 * count)).toString('base64')];
  });

test('a model survives save and load bit for bit', async () => {
  await withFolder(async (folder) => {
    const arena = newArena();
    const model = placeModel(arena);
    const directory = join(folder, 'model');
    const hash = await saveModel(directory, arena, model, card);
    const other = newArena();
    other.allocate(1000);
    const { trained, card: read } = await loadModel(directory, other);
    assert.equal(readTensorBytes(other, trained), readTensorBytes(arena, model));
    assert.equal([trained.model, trained.facts], [model.model, model.facts]);
    const { model: name, facts } = model;
    const whole: ModelCard = { format: 1, model: name, ...card, facts, modelHash: hash };
    assert.equal(read, whole);
    assert.is(await hashModel(other, trained), hash, 'the same model has the same hash');
    assert.equal(readdirSync(folder), ['model'], 'nothing is left beside it');
    assert.equal(readdirSync(directory).sort(), ['model.json', 'weights.safetensors']);
  });
});

test('strings of any length survive save and load', async () => {
  await withFolder(async (folder) => {
    const arena = newArena();
    const text = Buffer.from('Ärzte\nalice@example.org\n7\n');
    const at = arena.allocate(text.length);
    arena.u8.set(text, at);
    const model = placeModel(arena);
    const names = { name: 'names', shape: [text.length], at, type: 'U8' as const };
    const directory = join(folder, 'm');
    await saveModel(directory, arena, { ...model, tensors: [...model.tensors, names] }, card);
    const other = newArena();
    const { trained } = await loadModel(directory, other);
    const { shape = [], at: place = 0, type } = trained.tensors.at(-1) ?? {};
    assert.equal([shape, type], [[text.length], 'U8']);
    assert.is(Buffer.from(other.u8.slice(place, place + text.length)).toString(), text.toString());
    assert.equal(readTensorBytes(other, { ...trained, tensors: trained.tensors.slice(0, -1) }), [
      ...readTensorBytes(arena, model),
    ]);
  });
});

test('externally written weights load if model.json has their hash', async () => {
  await withFolder(async (folder) => {
    const arena = newArena();
    const directory = join(folder, 'm');
    const model = placeModel(arena);
    const hash = await saveModel(directory, arena, model, card);
    const [weights, text] = ['weights.safetensors', 'model.json'].map((name) =>
      join(directory, name),
    );
    const file = readFileSync(weights!);
    const length = Number(file.readBigUInt64LE(0));
    const header = JSON.stringify(JSON.parse(file.toString('utf8', 8, 8 + length)), null, 1);
    const spaced = Buffer.alloc(8 + Math.ceil(header.length / 8) * 8, ' ');
    spaced.writeBigUInt64LE(BigInt(spaced.length - 8));
    spaced.write(header, 8);
    const written = Buffer.concat([spaced, file.subarray(8 + length)]);
    writeFileSync(weights!, written);
    const refused = await loadModel(directory, newArena()).then(
      () => '',
      (error: Error) => error.message,
    );
    assert.match(refused, /does not match model.json/);
    const own = createHash('sha256').update(written).digest('hex');
    const { checksum: _, ...whole } = JSON.parse(readFileSync(text!, 'utf8')) as ModelCard & {
      readonly checksum?: string;
    };
    assert.is(whole.modelHash, hash);
    writeFileSync(text!, JSON.stringify({ ...whole, modelHash: own }));
    const other = newArena();
    const { trained } = await loadModel(directory, other);
    assert.equal(readTensorBytes(other, trained), readTensorBytes(arena, model));
  });
});

test('weights.safetensors follows the format, and its SHA-256 is the model hash', async () => {
  await withFolder(async (folder) => {
    const arena = newArena();
    const hash = await saveModel(join(folder, 'm'), arena, placeModel(arena), card);
    const file = readFileSync(join(folder, 'm', 'weights.safetensors'));
    assert.is(createHash('sha256').update(file).digest('hex'), hash);
    const tensors = readSafetensors(file);
    assert.equal([...tensors.keys()], ['weights', 'intercept', 'counts', 'more', 'nothing']);
    assert.equal(tensors.get('weights')?.shape, [4, 2]);
    const values = tensors.get('weights')!.values;
    assert.ok(
      values.every((value, i) => Object.is(value, Math.fround(odd[i]!))),
      values.join(' '),
    );
    assert.equal(tensors.get('counts')!.values, [
      ...new Int32Array(Float32Array.from(odd.slice(0, 5)).buffer),
    ]);
    assert.is(tensors.get('more')!.values[299_999], Math.fround(Math.sin(299_999)));
  });
});

test('saving replaces an older model, and keeps unrelated files', async () => {
  await withFolder(async (folder) => {
    const arena = newArena();
    const directory = join(folder, 'm');
    await saveModel(directory, arena, placeModel(arena), card);
    const second = await saveModel(directory, arena, placeModel(arena, 5), card);
    const read = await loadModel(directory, newArena());
    assert.equal([read.card.modelHash, read.trained.facts['shift']], [second, 5]);
    writeFileSync(join(directory, 'notes.txt'), 'mine');
    const third = await saveModel(directory, arena, placeModel(arena, 6), card);
    assert.is((await loadModel(directory, newArena())).card.modelHash, third);
    assert.is(readFileSync(join(directory, 'notes.txt'), 'utf8'), 'mine');
    assert.equal(readdirSync(folder), ['m']);
  });
});

test('an interrupted save leaves either the old or the new model intact', async () => {
  await withFolder(async (folder) => {
    const arena = newArena();
    const [old, fresh, at] = ['old', 'new', 'model'].map((name) => join(folder, name));
    const hashes = [
      await saveModel(old!, arena, placeModel(arena, 1), card),
      await saveModel(fresh!, arena, placeModel(arena, 2), card),
    ];
    const arriving = join(at!, pendingWeightsName(hashes[1]!));
    const loadHash = async () => (await loadModel(at!, newArena())).card.modelHash;
    cpSync(old!, at!, { recursive: true });
    writeFileSync(join(at!, 'weights.new-123-1'), 'half of the weights');
    assert.is(await loadHash(), hashes[0], 'while weights are written');
    cpSync(join(fresh!, 'weights.safetensors'), arriving);
    assert.is(await loadHash(), hashes[0], 'before the card');
    cpSync(join(fresh!, 'model.json'), join(at!, 'model.json'));
    assert.is(await loadHash(), hashes[1], 'before the weights have their name');
    const last = await saveModel(at!, arena, placeModel(arena, 3), card);
    assert.is(await loadHash(), last);
    assert.equal(readdirSync(at!).sort(), ['model.json', 'weights.safetensors']);
  });
});

test('readers during a save find the old model or the new one', async () => {
  await withFolder(async (folder) => {
    const arena = newArena();
    const directory = join(folder, 'm');
    const models = [1, 2].map((shift) => placeModel(arena, shift));
    const hashes = new Set<string>();
    for (const model of models) hashes.add(await saveModel(directory, arena, model, card));
    let saving = true;
    const save = async () => {
      for (let i = 0; i < 12; i++) await saveModel(directory, arena, models[i % 2]!, card);
      saving = false;
    };
    const read = async () => {
      const own = newArena();
      const mark = own.mark();
      for (; saving; own.release(mark)) {
        assert.ok(hashes.has((await loadModel(directory, own)).card.modelHash));
      }
    };
    await Promise.all([save(), read(), read()]);
  });
});

test('a save in a bucket that another one overtakes still leaves a whole model', async () => {
  const server = await serveFiles();
  await withVariables(createBucketVariables(server.url), async () => {
    const [arena, address] = [newArena(), 's3://bucket/model'];
    await saveModel(address, arena, placeModel(arena, 1), card);
    const other = [...server.files];
    // The other save ends between this one's card and its weights.
    server.fault = ({ method, path }) => {
      if (method !== 'PUT' || !path.endsWith('/weights.safetensors')) return false;
      for (const [name, bytes] of other) server.files.set(name, bytes);
      server.fault = undefined;
      return false;
    };
    const hash = await saveModel(address, arena, placeModel(arena, 2), card);
    assert.is((await loadModel(address, newArena())).card.modelHash, hash);
  }).finally(server.close);
});

posixTest('a save into a folder of links leaves the model that they lead to alone', () =>
  withFolder(async (folder) => {
    const [arena, first, live] = [newArena(), join(folder, 'v1'), join(folder, 'live')];
    const hash = await saveModel(first, arena, placeModel(arena, 1), card);
    mkdirSync(live);
    for (const name of readdirSync(first)) symlinkSync(join(first, name), join(live, name));
    await saveModel(live, arena, placeModel(arena, 2), card);
    assert.is((await loadModel(first, newArena())).card.modelHash, hash);
    assert.is((await loadModel(live, newArena())).trained.facts['shift'], 2);
  }),
);

test('an output folder is locked by one run, and removed if no model is saved', async () => {
  await withFolder(async (folder) => {
    const directory = join(folder, 'a', 'm');
    const place = await reserveFolder(directory);
    const { code, message } = await failure(reserveFolder(directory));
    assert.is(code, 'ERR_CONFIG');
    assert.match(message, new RegExp(`another run \\(process ${process.pid} on .*\\) is writing`));
    place.release();
    assert.equal(readdirSync(folder), []);
    const again = await reserveFolder(directory);
    const arena = newArena();
    await saveModel(directory, arena, placeModel(arena), card);
    again.release();
    assert.equal(readdirSync(directory).sort(), ['model.json', 'weights.safetensors']);
  });
});

test("saving replaces a corrupt model.json, but not another program's", async () => {
  await withFolder(async (folder) => {
    const arena = newArena();
    const path = join(folder, 'model.json');
    const theirs = '{"format": "layers-model", "modelTopology": {}}';
    writeFileSync(path, theirs);
    assert.match((await failure(reserveFolder(folder))).message, /another program/);
    assert.match(
      (await failure(saveModel(folder, arena, placeModel(arena), card))).message,
      /another/,
    );
    assert.is(readFileSync(path, 'utf8'), theirs);
    writeFileSync(path, '{"format": 1, "model": "mlr", "fac');
    await saveModel(folder, arena, placeModel(arena), card);
    await loadModel(folder, newArena());
  });
});

/** Every value of a JSON document, by the path that leads to it. */
function* leaves(value: unknown, path: readonly string[] = []): Generator<readonly string[]> {
  if (typeof value !== 'object' || value === null) {
    yield path;
    return;
  }
  for (const [key, child] of Object.entries(value)) yield* leaves(child, [...path, key]);
}

test('any change to model.json is rejected, except for line endings', async () => {
  await withFolder(async (folder) => {
    const arena = newArena();
    await saveModel(folder, arena, placeModel(arena), card);
    const path = join(folder, 'model.json');
    const text = readFileSync(path, 'utf8');
    const paths = [...leaves(JSON.parse(text))].filter(([first]) => first !== 'checksum');
    assert.ok(paths.length >= 9, `${paths.length} values`);
    for (const keys of paths) {
      const changed = JSON.parse(text) as Record<string, unknown>;
      let last = changed;
      for (const key of keys.slice(0, -1)) last = last[key] as typeof changed;
      const key = keys.at(-1)!;
      last[key] = typeof last[key] === 'number' ? last[key] + 1 : `${String(last[key])}x`;
      writeFileSync(path, JSON.stringify(changed));
      assert.is((await failure(loadModel(folder, newArena()))).code, 'ERR_CHECKPOINT', key);
    }
    writeFileSync(path, text.replaceAll('\n', '\r\n'));
    assert.ok((await loadModel(folder, newArena())).sealed);
  });
});

test('--out loses no data given a non-empty folder, a file or a missing parent', async () => {
  await withFolder(async (folder) => {
    const arena = newArena();
    const save = (directory: string) => saveModel(directory, arena, placeModel(arena), card);
    const taken = join(folder, 'taken');
    mkdirSync(taken);
    writeFileSync(join(taken, 'weights.safetensors'), 'precious');
    writeFileSync(join(taken, 'thesis.tex'), 'precious');
    const refused = await failure(save(taken));
    assert.is(refused.code, 'ERR_CONFIG');
    assert.match(
      refused.message,
      /--out .*taken must be a new directory or one with a saved model/,
    );
    assert.equal(readdirSync(taken).sort(), ['thesis.tex', 'weights.safetensors']);
    assert.is(readFileSync(join(taken, 'weights.safetensors'), 'utf8'), 'precious');
    const file = join(folder, 'file');
    writeFileSync(file, 'precious');
    assert.is((await failure(save(file))).code, 'ERR_CONFIG');
    assert.is(readFileSync(file, 'utf8'), 'precious');
    assert.equal(readdirSync(folder).sort(), ['file', 'taken'], 'nothing is left beside them');
    const empty = join(folder, 'empty');
    mkdirSync(empty);
    await save(empty);
    assert.ok(existsSync(join(empty, 'model.json')), 'an empty folder is a new one');
    await save(join(folder, 'a', 'b', 'c'));
    assert.ok(existsSync(join(folder, 'a', 'b', 'c', 'model.json')));
    const slash = join(folder, 'slash') + '/';
    await save(slash);
    assert.ok(existsSync(join(slash, 'model.json')), 'a name with a slash at its end');
  });
});

type Damage = (directory: string) => void;

const cardIs =
  (text: string): Damage =>
  (directory) =>
    writeFileSync(join(directory, 'model.json'), text);

/** The weights with another header, whose length is right. */
const headerIs =
  (text: string): Damage =>
  (directory) => {
    const prefix = Buffer.alloc(8);
    prefix.writeBigUInt64LE(BigInt(Buffer.byteLength(text)));
    const whole = Buffer.concat([prefix, Buffer.from(text), Buffer.alloc(32)]);
    writeFileSync(join(directory, 'weights.safetensors'), whole);
  };

const weights =
  (change: (file: Buffer) => Buffer): Damage =>
  (directory) => {
    const path = join(directory, 'weights.safetensors');
    writeFileSync(path, change(readFileSync(path)));
  };

const tensor = (entry: object) =>
  JSON.stringify({ weights: { dtype: 'F32', shape: [4, 2], data_offsets: [0, 32], ...entry } });

/** Name of a damage, the damage, and the message besides the path. */
const damages: readonly (readonly [string, Damage, RegExp])[] = [
  ['a missing folder', (at) => rmSync(at, { recursive: true }), /perpetuum train .* --out DIR/],
  ['a missing model.json', (at) => rmSync(join(at, 'model.json')), /perpetuum train .* --out DIR/],
  ['an empty model.json', cardIs(''), /not JSON: train and save/],
  ['a truncated model.json', cardIs('{"format": 1, "mod'), /not JSON: train and save/],
  [
    "another program's model.json",
    cardIs('{"name": "package", "version": "1"}'),
    /must have format 1, 2, 3, 4, 5, 6, 7, 8 or 9, found und/,
  ],
  ['a model.json that is null', cardIs('null'), /model\.json/],
  ['a model.json that is a number', cardIs('17'), /model\.json/],
  [
    'a model.json of another version',
    cardIs('{"format": 10}'),
    /must have format 1, 2, 3, 4, 5, 6, 7, 8 or 9, found 10: it was saved by anoth/,
  ],
  [
    'a model.json without a model',
    cardIs('{"format": 1, "facts": {}}'),
    /lacks "model", "facts" or/,
  ],
  [
    'a model.json with null metadata',
    cardIs('{"format": 1, "model": "mlr", "facts": null}'),
    /lacks "model"/,
  ],
  ['missing weights', (at) => rmSync(join(at, 'weights.safetensors')), /cannot be read/],
  ['empty weights', weights(() => Buffer.alloc(0)), /shorter than its length field/],
  ['5 bytes of weights', weights((file) => file.subarray(0, 5)), /shorter than its length field/],
  ['a truncated header', weights((file) => file.subarray(0, 40)), /header longer than file/],
  ['one byte missing', weights((file) => file.subarray(0, -1)), /"more" must be/],
  ['a text file', weights(() => Buffer.from('hello world, hello')), /header longer than file/],
  ['a zip file', weights(() => Buffer.from('PK\x03\x04' + '\0'.repeat(400))), /header/],
  ['a garbage header', headerIs('}{'), /the header is not a JSON object/],
  ['a null header', headerIs('null'), /header/],
  ['a header with a number', headerIs('{"weights": 3}'), /"weights"/],
  ['a null entry', headerIs('{"weights": null}'), /"weights"/],
  ['f16 weights', headerIs(tensor({ dtype: 'F16' })), /must be F32, I32 or U8, .*, found .*"F16"/],
  ['a missing shape', headerIs(tensor({ shape: 8 })), /found .*"shape":8/],
  [
    'negative offsets',
    headerIs(tensor({ data_offsets: [-8, 24] })),
    /found .*"data_offsets":\[-8,24\]/,
  ],
  ['offsets past the end', headerIs(tensor({ data_offsets: [8, 40] })), /found .*\[8,40\]/],
  ['a mismatched shape', headerIs(tensor({ shape: [4, 3] })), /found .*\[4,3\]/],
  ['a negative shape', headerIs(tensor({ shape: [-4, -2] })), /"weights"/],
  ['half a float', headerIs(tensor({ shape: [0.5], data_offsets: [0, 2] })), /"weights"/],
  [
    'one bit flipped in the values',
    weights((file) => {
      file[file.length - 100]! ^= 1;
      return file;
    }),
    /does not match model\.json: train and save/,
  ],
  ['weights of another model', headerIs(tensor({})), /does not match model\.json/],
  ['odd offsets', headerIs(tensor({ data_offsets: ['0', '32'] })), /"weights"/],
];

test('rejecting corrupt weights leaks no file descriptor, even with lazy loading', async () => {
  const { residentBytes } = limits;
  await withFolder(async (folder) => {
    const arena = newArena();
    await saveModel(folder, arena, placeModel(arena), card);
    const [, flip] = damages.find(([name]) => name.startsWith('one bit'))!;
    flip(folder);
    /** The system gives a file the smallest number that is free. */
    const nextFile = () => {
      const file = openSync(join(folder, 'model.json'), 'r');
      closeSync(file);
      return file;
    };
    const before = nextFile();
    Object.assign(limits, { residentBytes: 2 ** 20 });
    await failure(loadModel(folder, newArena(), () => true));
    assert.is(nextFile(), before);
  }).finally(() => Object.assign(limits, { residentBytes }));
});

test('a first save on a full disk fails with advice', () =>
  withFolder(async (folder) => {
    const arena = newArena();
    await saveModel(folder, arena, placeModel(arena), card);
    const full = new SystemError('ERR_LIMIT', "the host's memory is full");
    const place = {
      world: singleHostWorld(1),
      arena: {
        ...arena,
        allocate() {
          throw full;
        },
      },
    };
    const { code, message } = await failure(openWarmStartModel(folder, place, () => undefined));
    assert.is(code, 'ERR_LIMIT');
    assert.match(message, /^--warm-start .*which does not fit in memory\nremove --warm-start$/);
  }));

for (const [name, damage, words] of damages) {
  test(`loading throws ERR_CHECKPOINT for ${name}`, async () => {
    await withFolder(async (folder) => {
      const arena = newArena();
      const directory = join(folder, 'm');
      await saveModel(directory, arena, placeModel(arena), card);
      damage(directory);
      const { code, message } = await failure(loadModel(directory, newArena()));
      assert.equal(listOpenFiles(directory), []);
      assert.is(code, 'ERR_CHECKPOINT', message);
      assert.ok(message.includes(directory), `names the file: ${message}`);
      assert.match(message, words);
    });
  });
}

test.run();
