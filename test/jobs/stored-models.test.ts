// Files saved by any release load in all later ones, with the same output. Each folder of
// test/testdata/releases holds the data, models, logs and output (`commands.txt`) of the
// release at that commit. STORE=COMMIT regenerates them.
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { SystemError } from '../../src/base/errors.ts';
import { limits } from '../../src/base/limits.ts';
import { close } from '../../src/index.ts';
import { openModel } from '../../src/jobs/apply/saved-model.ts';
import { createMemory, openArena } from '../../src/engine/memory/arena.ts';
import { planLayout } from '../../src/engine/memory/layout.ts';
import type { ModelCard } from '../../src/models/store/card.ts';
import { models } from '../helpers/registry.ts';
import { packageFolder, perpetuum, withFolder } from '../helpers/command.ts';
import { listStoredFolders, releases } from '../helpers/releases.ts';
import {
  answerTo,
  assertTranscriptMatches,
  isStoring,
  readTranscript,
  store,
} from '../helpers/transcript.ts';
import type { LogLine } from '../../src/tools/dashboard/log-line.ts';
import { toStoredLine } from '../../src/tools/dashboard/stored-line.ts';

const folders = listStoredFolders().map((place) => ({
  place,
  folder: join(releases, place),
  storing: place.startsWith(`${process.env['STORE']}/`),
}));

test.after.each(() => process.chdir(packageFolder));
test.after(close);

test('stored models: fixtures cover every model and released format', () => {
  const cards = folders.flatMap(({ folder }) =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('model.json'))
      .map((name) => JSON.parse(readFileSync(join(folder, name), 'utf8')) as ModelCard),
  );
  const kinds = new Set(cards.map(({ model }) => model));
  const missing = models.filter(({ name }) => !kinds.has(name));
  assert.equal(
    missing.map(({ name }) => name),
    [],
  );
  assert.equal([...new Set(cards.map(({ format }) => format))].sort(), [1, 2, 3, 4, 5, 6, 7, 8, 9]);
  assert.ok(cards.some(({ facts }) => 'wanted' in facts));
});

/** The releases broke the ties of a ranking by position. The second figure is the mean NDCG over all orders. */
const correctNdcg = (answer: string) => answer.replace('0.9329484106270806', '0.9388492663858742');

/** The releases reported errors for implicit feedback, which has only ranking metrics. */
const dropMetrics = (asked: string, answer: string) =>
  /evaluate implicit|^1e4a981\/mf-implicit/.test(asked)
    ? answer.replace(/"metrics":\{.*?\}/, '"metrics":{}')
    : answer;

/** The releases ran the program that a model names. A command has to name it, too. */
function nameProgram(asked: string): string {
  const [, model] = /^\$ perpetuum (?:predict|evaluate|explain|recommend) (\S+)/.exec(asked) ?? [];
  if (model === undefined || asked.includes('--program')) return asked;
  const { program } = (JSON.parse(readFileSync(join(model, 'model.json'), 'utf8')) as ModelCard)
    .facts;
  return program ? `${asked} --program ${basename(program)}` : asked;
}

for (const { place, folder, storing } of folders) {
  const path = join(folder, 'commands.txt');
  const exchanges = readTranscript(readFileSync(path, 'utf8'));
  if (storing) {
    test(`${place}: regenerates the fixtures`, async () => {
      process.chdir(folder);
      const { partBytes } = limits;
      // Lowers the limit, so that small models are saved in parts.
      if (place.endsWith('/parts')) Object.assign(limits, { partBytes: 512 });
      writeFileSync(path, await store(exchanges));
      Object.assign(limits, { partBytes });
    });
    continue;
  }
  for (const { asked, answer } of exchanges.filter((each) => !isStoring(each.asked))) {
    test(`${place}: output is unchanged for ${asked}`, async () => {
      process.chdir(folder);
      const found = await answerTo(nameProgram(asked));
      assertTranscriptMatches(
        dropMetrics(`${place} ${asked}`, found),
        dropMetrics(`${place} ${asked}`, correctNdcg(answer)),
      );
    });
  }
}

test('stored logs: view renders all of their contents', async () => {
  const logs = folders.flatMap(({ folder }) =>
    readdirSync(folder)
      .map((name) => join(folder, name))
      .filter((path) => existsSync(join(path, 'run.json'))),
  );
  assert.ok(logs.length > 0);
  await withFolder(async (work) => {
    const page = join(work, 'page.html');
    assert.is((await perpetuum(['view', ...logs, '--out', page])).code, 0);
    const [, data = ''] = /id="data">(.*)<\/script>/.exec(readFileSync(page, 'utf8')) ?? [];
    const { runs } = JSON.parse(data) as { runs: { lines: LogLine[] }[] };
    const found = runs.flatMap(({ lines }) =>
      lines.map((line) => JSON.stringify(toStoredLine(line, lines[0].model))),
    );
    const wanted = logs.map((log) => readFileSync(join(log, 'events.jsonl'), 'utf8'));
    assertTranscriptMatches(found.join('\n'), wanted.join('').trimEnd());
  });
});

/** Facts that no prediction needs: they describe the training. */
const idle = ['path', 'lambda', 'alpha', 'nonzeros', 'particles', 'tokens', 'documents'];
/** Facts that give the weights their shape. */
const sizes = ['features', 'users', 'items', 'rank', 'topics', 'words'];

test('metadata that does not match the weights is rejected', async () => {
  const first = folders.filter(({ place }) => place.startsWith('1e4a981/'));
  const layout = planLayout(1, 64 * 2 ** 20);
  const memory = createMemory(layout.bytes);
  await withFolder(async (work) => {
    for (const { place, folder } of first) {
      const directory = join(work, place);
      cpSync(join(folder, 'model'), directory, { recursive: true });
      const path = join(directory, 'model.json');
      const card = JSON.parse(readFileSync(path, 'utf8')) as { facts: Record<string, unknown> };
      const open = () =>
        openModel(directory, { arena: openArena(memory, layout, true), onEvent() {} });
      await open();
      for (const fact of Object.keys(card.facts).filter((one) => !idle.includes(one))) {
        const larger = sizes.includes(fact) ? [Number(card.facts[fact]) + 1] : [];
        for (const value of [undefined, {}, ...larger]) {
          writeFileSync(path, JSON.stringify({ ...card, facts: { ...card.facts, [fact]: value } }));
          const label = `${place}: ${fact} ${JSON.stringify(value)}`;
          const code = await open().then(
            () => 'none',
            (error: SystemError) => error.code,
          );
          assert.is(code, 'ERR_CHECKPOINT', label);
        }
      }
    }
  });
});

test.run();
