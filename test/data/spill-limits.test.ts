// Corpora that spill to disk: memory use, and cleanup after failures.
import { existsSync, fstatSync, mkdtempSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { posixTest } from '../helpers/platform.ts';
import { loadCorpus } from '../../src/data/load-corpus.ts';
import type { LoaderPool } from '../../src/data/loader-pool.ts';
import { closeSpill } from '../../src/engine/dataset/spill/file.ts';
import type { LoaderTask } from '../../src/data/tasks.ts';
import { readTrainAndTest, type ReadContext } from '../../src/jobs/read/input.ts';
import type { JobHost } from '../../src/engine/supervisor/host.ts';
import { loadPlainCorpus, loadSpilledCorpus } from '../helpers/corpus.ts';
import { captureLoadError, put, startHost, withChunks, type TestHost } from '../helpers/loading.ts';
import { fakeWorlds, onAll } from '../helpers/worlds.ts';
import { longTest } from '../helpers/long.ts';
import { formatMessage } from '../../src/base/message.ts';

const MiB = 2 ** 20;
const host = startHost(2);
test.after(() => host.close());

/** The host with tasks looked at before they run. */
function tapped(at: TestHost, tap: (task: LoaderTask) => LoaderTask): TestHost {
  const { pool } = at;
  const run: LoaderPool['run'] = (task) => pool.run(tap(task) as typeof task);
  return { ...at, pool: { ...pool, run } };
}

const spillOptions = (directory: string) => ({ spill: { directory } });
const freshFolder = () => mkdtempSync(join(host.folder, 'spill-'));

/** Documents of 50 different words out of 500, as lines and as entries. */
function forms(documents: number) {
  const pairs = Array.from({ length: 50 }, (_, i) => `${i * 10}:${1 + (i % 3)}`).join(' ');
  const text = Array.from({ length: 50 }, (_, i) => `w${i}`).join(' ');
  const entries = Array.from({ length: documents }, (_, d) =>
    Array.from({ length: 50 }, (_, i) => `${d + 1} ${1 + i * 10} 2\n`).join(''),
  ).join('');
  return {
    libsvm: `${pairs}\n`.repeat(documents),
    text: `${text}\n`.repeat(documents),
    bow: `${documents}\n500\n${documents * 50}\n${entries}`,
  } as const;
}

longTest('spill: loads corpora several times larger than the arena', async () => {
  const fixed = 1 * MiB + 3 * 256 * 1024 + 40 * MiB;
  const small = startHost(1, Math.ceil((fixed + 8 * MiB) / 65536) * 65536);
  try {
    const { arena } = small;
    const documents = 80_000; // 32 MB of entries
    for (const [format, text] of Object.entries(forms(documents))) {
      const path = put(small, text);
      const options = { format: format as keyof ReturnType<typeof forms>, minDf: 1 };
      const known = format === 'text' ? { vocabulary: put(small, 'w1\nw2\nw3\n') } : {};
      const mark = arena.mark();
      if (format !== 'text') {
        const { code } = await captureLoadError(small, () =>
          loadPlainCorpus(small, [path], options),
        );
        assert.is(code, 'ERR_LIMIT', 'it is too large for memory');
        arena.release(mark);
      }
      const directory = mkdtempSync(join(small.folder, 'spill-'));
      const all = { ...options, ...known, ...spillOptions(directory) };
      const corpus = await loadCorpus([path], all, small);
      assert.is(corpus.documents, documents);
      assert.is(corpus.nonzeros, documents * (format === 'text' ? 3 : 50));
      // Where each document begins, its label and the number of its entries; and the table of words.
      const free = 12 * documents + (format === 'text' ? 2 * MiB : 4096);
      assert.ok(arena.mark() - mark <= free, `${format}: ${arena.mark() - mark} bytes`);
      arena.release(mark);
    }
  } finally {
    await small.close();
  }
});

test('spill: the token count may exceed the int32 range', async () => {
  const text = '0:16777216 1:16777216\n'.repeat(70);
  const path = put(host, text);
  const { code, message } = await captureLoadError(host, () => loadPlainCorpus(host, [path]));
  assert.is(code, 'ERR_LIMIT', message);
  const got = await loadSpilledCorpus(host, [path]);
  assert.is(got.tokens, 140 * 16777216);
});

posixTest('spill: the file is unlinked and has mode 0600', async () => {
  const directory = join(freshFolder(), 'not', 'there', 'yet');
  const path = put(host, '0:1\n');
  const loads = [1, 2].map(() => loadCorpus([path], spillOptions(directory), host));
  const [one, other] = (await Promise.all(loads)).map(({ spill }) => spill!);
  assert.is.not(one!.path, other!.path);
  assert.equal(readdirSync(directory), []);
  for (const file of [one!, other!]) {
    assert.is(fstatSync(file.descriptor!).mode & 0o777, 0o600);
    await closeSpill(file);
  }
  const { code, message } = await captureLoadError(host, () =>
    loadCorpus([path], spillOptions(path), host),
  );
  assert.is(code, 'ERR_CONFIG');
  assert.match(message, /^--spill .* cannot be written: .*a file, not a folder\n/);
});

test('spill: a failed or aborted load leaves no files', async () => {
  const directory = freshFolder();
  const good = put(host, '0:1 2:1\n0:3\n'.repeat(50));
  const gone = () => assert.equal(readdirSync(directory), []);
  const bad = put(host, '0:1\n'.repeat(50) + '0:x\n');
  const at = withChunks(host, 7);
  const refused = await captureLoadError(host, () =>
    loadCorpus([bad], spillOptions(directory), at),
  );
  assert.is(refused.code, 'ERR_DATA');
  gone();
  for (const kind of ['probe', 'parse', 'steps'] as const) {
    const stop = new AbortController();
    let seen = 0;
    const tap = tapped(at, (task) => {
      if (task.kind === kind && seen++ === 0) stop.abort();
      return task;
    });
    const options = { ...spillOptions(directory), signal: stop.signal };
    const { code } = await captureLoadError(host, () => loadCorpus([good], options, tap));
    assert.equal([kind, code, seen > 0], [kind, 'ERR_ABORTED', true]);
    gone();
  }
});

test('spill: a job spills its training corpus but not its test corpus', async () => {
  const path = put(host, '0:1 2:1\n0:3\n');
  const said: string[] = [];
  const readContext: ReadContext = {
    host: host as unknown as JobHost,
    pool: host.pool,
    spill: { directory: freshFolder() },
    hooks: {
      signal: new AbortController().signal,
      onEvent: (event) => void (event.kind === 'facts' && said.push(formatMessage(event.text))),
    },
    input: { format: undefined, label: 'last', delimiter: undefined, header: undefined },
  };
  const { data, test } = await readTrainAndTest('corpus', {
    readContext,
    data: [path],
    test: [path],
  });
  assert.ok(data.kind === 'corpus' && test?.kind === 'corpus');
  assert.equal([data.spill?.bytes, data.blocks.length], [24, 1]);
  await closeSpill(data.spill!);
  assert.equal([test.spill, test.blocks.length], [undefined, 1]);
  const facts = `${path}: 2 documents, 3 words, 5 tokens`;
  assert.equal(said, [`${facts}, kept on disk`, facts]);
});

const full = '/dev/full'; // a file of a disk without room

test('spill: a full disk is reported with the path and a remedy, on all hosts', async () => {
  if (!existsSync(full)) return;
  const directory = freshFolder();
  const path = put(host, '0:1 2:1\n0:3\n'.repeat(50));
  const noRoom = tapped(withChunks(host, 7), (task) =>
    task.kind === 'parse' && task.spill !== undefined
      ? { ...task, spill: { path: full, end: task.spill.end } }
      : task,
  );
  const { code, message } = await captureLoadError(host, () =>
    loadCorpus([path], spillOptions(directory), noRoom),
  );
  assert.is(code, 'ERR_LIMIT');
  assert.match(message, /^\/dev\/full: data cannot be written: the disk is full\nfree up space/);
  assert.equal(readdirSync(directory), []);
  const all = await onAll(fakeWorlds(2), (world) => {
    const at = world.rank === 1 ? noRoom : withChunks(host, 7);
    return captureLoadError(host, () =>
      loadCorpus([path], spillOptions(directory), { ...at, world }),
    );
  });
  for (const one of all) {
    assert.ok(one.status === 'fulfilled' && one.value.code === 'ERR_LIMIT', JSON.stringify(one));
  }
  assert.equal(readdirSync(directory), []);
});

test.run();
