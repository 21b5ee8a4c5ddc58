// The page of real runs in a real browser: it names the slow host, shows how a run ended, and is accessible.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readLog } from '../../../src/tools/dashboard/read-log.ts';
import { runsPage } from '../../../src/tools/dashboard/serve/html.ts';
import { findBrowser, withBrowser, type Tab } from '../../helpers/browser.ts';
import { built, perpetuum, withFolder } from '../../helpers/command.ts';
import { startLaunch, type Launch } from '../../helpers/launch.ts';
import type { LogLine } from '../../../src/tools/dashboard/log-line.ts';
import {
  createBeginLine,
  createEndLine,
  createLogLines,
  createTrainDone,
} from '../../helpers/watched.ts';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

const browser = process.env['TEST_ALL'] === undefined ? undefined : findBrowser();
if (browser === undefined) {
  process.stdout.write(
    'SKIPPED the page of a run in a browser: npm run test:all, with a chromium\n',
  );
}

const wide = { width: 1280, height: 800 };
const digits = 'examples/data/digits.csv.gz';
const program = [built('straggling-program.js'), digits, '--threads', '1'];

const title = 'document.querySelector("h1").textContent.replaceAll("\\u00a0", " ")';
const titleIncludes = (text: string) => `${title}.includes(${JSON.stringify(text)})`;

/** Two hosts, of which host 1 is slow, and their page. */
async function watched(
  passes: number,
  body: (tab: Tab, run: Launch, address: string) => Promise<void>,
): Promise<void> {
  const words = ['launch', '--local', '2', '--dashboard', '--', 'train', ...program];
  const run = startLaunch([...words, '--max-iter', String(passes)], {}, built('cli.js'));
  try {
    const address = /dashboard: (\S+)\n/.exec(await run.waitForText('\n'))![1]!;
    await withBrowser(browser!, async (tab) => {
      await tab.open(address, wide);
      await body(tab, run, address);
    });
  } finally {
    run.child.kill('SIGKILL');
    await run.ended;
  }
}

function inBrowser(name: string, body: () => Promise<void>): void {
  if (browser !== undefined) test(`in a browser: ${name}`, body);
}

inBrowser('the page names the straggler and reports completion', () =>
  watched(25, async (tab, run, address) => {
    await tab.until(titleIncludes('Host 1 is a straggler: host 0 waits'));
    await tab.until(titleIncludes('Converging'));
    const slow = '[...document.querySelectorAll("tr.slow th")].map((found) => found.innerText)';
    assert.match((await tab.evaluate<string[]>(slow)).join(), /^host 1/);
    await tab.until(titleIncludes('Finished: objective'));
    assert.is((await run.ended).code, 0);
    assert.equal(tab.complaints, []);
    const { origin } = new URL(address);
    assert.equal(
      tab.requests.filter((url) => !url.startsWith(`${origin}/`) && !url.startsWith('data:')),
      [],
    );
  }),
);

inBrowser('the page reports a lost connection when the run is killed', () =>
  watched(10_000, async (tab, run) => {
    await tab.until(titleIncludes('Converging'));
    run.child.kill('SIGKILL');
    await tab.until(titleIncludes('Connection lost'));
    assert.ok(await tab.evaluate(titleIncludes('the run was killed, or cannot be reached')));
  }),
);

inBrowser('the page is accessible at any width, light or dark, for one or several runs', () =>
  withFolder(async (folder) => {
    const log = join(folder, 'a');
    const line = [
      'launch',
      '--local',
      '2',
      '--',
      'train',
      ...program,
      '--max-iter',
      '8',
      '--log',
      log,
    ];
    assert.is((await perpetuum(line)).code, 0);
    const lines = await readLog(log);
    const runs = ['a', 'b'].map((name) => ({ name, lines }));
    const pages = { one: runs.slice(0, 1), several: runs };
    await withBrowser(browser!, async (tab) => {
      for (const [name, own] of Object.entries(pages)) {
        const file = join(folder, `${name}.html`);
        writeFileSync(file, runsPage({ live: false, runs: own }));
        for (const size of [360, 1440, 3840]) {
          for (const dark of [false, true]) {
            await tab.open(pathToFileURL(file).href, { width: size, height: 900, dark });
            assert.is(await tab.evaluate('document.documentElement.scrollWidth'), size);
            assert.equal(await tab.barriers(), [], `${name}, ${size} px, dark: ${dark}`);
          }
        }
      }
      assert.equal(tab.complaints, []);
    });
  }),
);

inBrowser('the page shows the staleness in use, a restart, and a stop by a signal', () =>
  withFolder(async (folder) => {
    const plan = { clockMs: [50, 50, 50], staleness: 8, clocks: 200 };
    const [begin, ...events] = createLogLines(plan);
    const text = 'rank 2 is lost\nrestart 1 of 3, on 2 hosts';
    const restart = { at: 5, kind: 'restart', rank: 0, restart: 1, restartsMax: 3, hosts: 2, text };
    const running = [
      { ...begin, staleness: 1 },
      ...events.filter(({ at }) => at < 5),
      restart,
      ...events.filter((line) => line.at > 5 && 'rank' in line && line.rank < 2),
    ] as LogLine[];
    const done = { ...createTrainDone(plan), stoppedEarly: 'SIGTERM' } as const;
    const stopped = [...running, createEndLine(running, { done, exitCode: 143 })];
    await withBrowser(browser!, async (tab) => {
      for (const [name, lines] of Object.entries({ unfinished: running, stopped })) {
        const file = join(folder, `${name}.html`);
        writeFileSync(file, runsPage({ live: false, runs: [{ name, lines }] }));
        await tab.open(pathToFileURL(file).href, wide);
        await tab.until('document.querySelector(".chart .mark")');
        assert.equal(await tab.read('.state b'), [name]);
        assert.ok(await tab.evaluate(titleIncludes('Restarted after 5.0 s: rank 2 is lost')));
        assert.match(
          (await tab.read('.top > .numbers')).join(),
          /hosts2 of 3restarts1.*staleness 8/,
        );
        assert.match((await tab.read('.lead .chart')).join(), 'restart on 2 hosts');
      }
      assert.equal([await tab.barriers(), tab.complaints], [[], []]);
    });
  }),
);

inBrowser('the page says that a noisy loss falls', async () => {
  const words = ['train', 'mlr', digits, '--solver', 'sgd', '--max-iter', '6000', '--threads', '1'];
  const run = startLaunch([...words, '--dashboard'], {}, built('cli.js'));
  try {
    const address = /dashboard: (\S+)\n/.exec(await run.waitForText('\n'))![1]!;
    await withBrowser(browser!, async (tab) => {
      await tab.open(address, wide);
      const epoch = 'parseInt(document.querySelector(".numbers dd").textContent.replace(",", ""))';
      const verdicts = new Set<string>();
      for (let next = 300, i = 0; i < 8; i++) {
        await tab.until(`${titleIncludes('loss')} && ${epoch} >= ${next}`);
        verdicts.add((await tab.evaluate<string>(title)).split(':')[0]!);
        next = 1 + (await tab.evaluate<number>(epoch));
      }
      assert.equal([...verdicts], ['Converging']);
    });
  } finally {
    run.child.kill('SIGKILL');
    await run.ended;
  }
});

inBrowser('charts can be navigated with the arrow keys', () =>
  withFolder(async (folder) => {
    const file = join(folder, 'page.html');
    const log = join(folder, 'a');
    assert.is((await perpetuum(['train', 'mlr', digits, '--log', log])).code, 0);
    writeFileSync(
      file,
      runsPage({ live: false, runs: [{ name: 'a', lines: await readLog(log) }] }),
    );
    await withBrowser(browser!, async (tab) => {
      await tab.open(pathToFileURL(file).href, wide);
      await tab.evaluate('document.querySelector(".plot").focus()');
      await tab.press('ArrowLeft');
      await tab.until('/objective 0\\.\\d+$/.test(document.querySelector(".readout").textContent)');
    });
  }),
);

test('the page is self-contained and escapes HTML in run data', () => {
  const model = '</script><img src=x onerror="alert(1)">';
  const lines = [{ ...createBeginLine({ clockMs: [1], staleness: 1, clocks: 1 }), model }];
  const page = runsPage({ live: false, runs: [{ name: '<b>run</b>', lines }] });
  assert.is(page.match(/<\/script>/g)?.length, 2, 'data and script');
  assert.not.match(page, /<img|<b>|<link|<iframe/);
  assert.not.match(page, /https?:\/\/(?!www\.w3\.org)/);
  assert.match(page, /content="default-src 'none'; style-src 'sha256-[^']+'; script-src 'sha256-/);
  assert.ok(page.length < 200_000, `${page.length} bytes`);
});

test.run();
