// Examples that readers copy: examples/worker.js, bundled with a model and called like in an edge runtime; and in
// the long suite examples/browser.html and the page of docs/guide/browsers-and-edge.md in a browser.
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { extname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { findBrowser, withBrowser } from '../../helpers/browser.ts';
import { packageFolder } from '../../helpers/command.ts';
import { all } from '../../helpers/long.ts';
import { createPageFolder } from '../../helpers/manual-files.ts';
import { answerTo } from '../../helpers/transcript.ts';
import { linkPackage } from '../../helpers/platform.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-worker-'));
test.after(() => {
  // Windows removes no folder that a process is in.
  process.chdir(packageFolder);
  rmSync(folder, { recursive: true });
});

type Worker = { readonly default: { fetch(request: Request): Promise<Response> } };

test('examples/worker.js answers requests with a model', async () => {
  process.chdir(folder);
  for (const name of ['worker.js', 'data/customers.csv']) {
    cpSync(join(packageFolder, 'examples', name), name);
  }
  mkdirSync('node_modules');
  linkPackage(join(folder, 'node_modules/perpetuum'));
  await answerTo('$ perpetuum train logistic data/customers.csv --out model');
  cpSync('model/weights.safetensors', 'model/weights.bin');
  await build({
    absWorkingDir: folder,
    entryPoints: ['worker.js'],
    outfile: 'bundle.mjs',
    bundle: true,
    format: 'esm',
    target: 'es2022',
    loader: { '.bin': 'binary' },
    logLevel: 'error',
  });
  const worker = (await import(pathToFileURL(join(folder, 'bundle.mjs')).href)) as Worker;
  const post = async (body: string) => {
    const answer = await worker.default.fetch(
      new Request('http://worker/', { method: 'POST', body }),
    );
    return [answer.status, await answer.json()] as const;
  };
  const customer = { plan: 'free', months: 2, tickets: 3, last_login_days: 40 };
  const [status, found] = await post(JSON.stringify(customer));
  assert.is(status, 200);
  const { churned, probability } = found as { churned: string; probability: number };
  assert.is(churned, 'yes');
  assert.ok(probability > 0.5 && probability < 1, `${probability}`);
  assert.equal((await post('{ "plan": "free" }'))[0], 400);
});

const types = { '.html': 'text/html', '.js': 'text/javascript' } as const;

/** Serves the working folder while `body` runs. */
async function served<T>(body: (url: string) => Promise<T>): Promise<T> {
  const server = createServer(({ url = '' }, answer) => {
    const path = url === '/' ? '/index.html' : url;
    const type = types[extname(path) as keyof typeof types] ?? 'application/octet-stream';
    if (!existsSync(`.${path}`)) return answer.writeHead(404).end();
    return answer.writeHead(200, { 'content-type': type }).end(readFileSync(`.${path}`));
  });
  await new Promise<void>((ready) => server.listen(0, '127.0.0.1', ready));
  try {
    return await body(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
  } finally {
    server.close();
  }
}

const browser = all ? findBrowser() : undefined;
if (browser !== undefined) {
  test('the page of docs/guide/browsers-and-edge.md predicts in a browser', async () => {
    const text = readFileSync(join(packageFolder, 'docs/guide/browsers-and-edge.md'), 'utf8');
    const [, page = ''] = /```html\n([^]*?)```/.exec(text) ?? [];
    process.chdir(
      createPageFolder(folder, { path: 'docs/guide/browsers-and-edge.md', text }, 'page'),
    );
    await answerTo('$ perpetuum train logistic customers.csv --label churned --out churn');
    cpSync(join(packageFolder, 'build/dist/anywhere.js'), 'anywhere.js');
    writeFileSync('index.html', `<!doctype html><title>churn</title><body>${page}</body>`);
    await served((url) =>
      withBrowser(browser, async (tab) => {
        await tab.open(url, { width: 800, height: 600 });
        await tab.until("document.body.title !== ''");
        assert.is((await tab.evaluate<string>('document.body.innerText')).trim(), 'yes');
        const shares = (await tab.evaluate<string>('document.body.title')).split(',').map(Number);
        assert.ok(shares.length === 2 && shares[1]! > 0.5, shares.join());
      }),
    );
  });

  test('examples/browser.html predicts as the user types', async () => {
    process.chdir(folder);
    cpSync(join(packageFolder, 'examples/browser.html'), 'index.html');
    await answerTo('$ perpetuum train logistic data/customers.csv --label churned --out churn');
    await served((url) =>
      withBrowser(browser, async ({ open, evaluate, until, barriers, complaints }) => {
        await open(url, { width: 390, height: 700 });
        const said = "document.querySelector('output').textContent";
        await until(`${said} !== '…'`);
        const share = async () => Number(/Leaves: (\d+)%/.exec(await evaluate<string>(said))?.[1]);
        const before = await share();
        assert.ok(before > 50 && before < 100, `${before}%`);
        await evaluate(`(() => {
          const days = document.querySelector('[name=last_login_days]');
          days.value = '';
          days.dispatchEvent(new Event('input', { bubbles: true }));
        })()`);
        assert.ok((await share()) < before, 'a missing cell is an average one');
        assert.equal([await barriers(), complaints], [[], []]);
      }),
    );
  });
}

test.run();
