// A real Chromium without a screen, with one page open. Tests that need it are skipped where there is none.
import { accessSync, constants, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { Page } from 'playwright-core';
import { requirePackage } from './packages.ts';

const { chromium } = requirePackage('playwright-core') as typeof import('playwright-core');

const names = ['chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable'];

/** The browser that the variable CHROMIUM names, or one of this machine, if there is one. */
export function findBrowser(): string | undefined {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  const paths = names.flatMap((name) => folders.map((folder) => join(folder, name)));
  return [process.env['CHROMIUM'] ?? '', ...paths].find((path) => {
    try {
      accessSync(path, constants.X_OK);
      return path !== '';
    } catch {
      return false;
    }
  });
}

type Size = {
  readonly width: number;
  readonly height: number;
  readonly dark?: boolean;
  readonly print?: boolean;
};

export type Tab = {
  /** Opens a page and waits until it is loaded. */
  open(url: string, size: Size): Promise<void>;
  /** Value of an expression in the page. */
  evaluate<T>(expression: string): Promise<T>;
  /** Waits until an expression is true. @throws the text of the page after a minute */
  until(expression: string): Promise<void>;
  /** Presses and releases a key that the browser knows by this name, or types a character. */
  press(key: string): Promise<void>;
  /** Clicks the first button with this text. */
  click(text: string): Promise<void>;
  /** Replaces the text of the field with this label. */
  fill(label: string, text: string): Promise<void>;
  /** Gives a file to an input, as the browser's dialog does: the file that it has already is no change. */
  choose(selector: string, path: string): Promise<void>;
  paste(text: string): Promise<void>;
  /** The text of each element that matches. */
  read(selector: string): Promise<string[]>;
  /** A PNG file of the window, or of the whole page. */
  screenshot(whole?: boolean): Promise<Buffer>;
  /** Problems that axe classifies as serious or critical. */
  barriers(): Promise<readonly string[]>;
  /** Errors of the page, and all of its requests. */
  readonly complaints: readonly string[];
  readonly requests: readonly string[];
};

type AxeResults = {
  readonly violations: readonly {
    readonly id: string;
    readonly impact: string;
    readonly nodes: readonly { readonly html: string; readonly failureSummary: string }[];
  }[];
};

const flags = [
  '--headless',
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

/** Starts the browser with one page, passes it to `body`, and ends it in any case. */
export async function withBrowser<T>(path: string, body: (tab: Tab) => Promise<T>): Promise<T> {
  const browser = await chromium.launch({ executablePath: path, args: flags });
  try {
    return await body(await openTab(await browser.newPage()));
  } finally {
    await browser.close();
  }
}

async function openTab(page: Page): Promise<Tab> {
  const complaints: string[] = [];
  const requests: string[] = [];
  page.on('console', (said) => {
    if (said.type() === 'error') complaints.push(said.text());
  });
  page.on('pageerror', (error) => complaints.push(String(error)));
  page.on('request', (request) => requests.push(request.url()));
  // Playwright evaluates texts by `eval`, which a page's policy refuses.
  const session = await page.context().newCDPSession(page);
  const evaluate = async <V>(expression: string) => {
    const asked = { expression, returnByValue: true, awaitPromise: true };
    const { result, exceptionDetails } = await session.send('Runtime.evaluate', asked);
    if (exceptionDetails !== undefined) throw new Error(JSON.stringify(exceptionDetails));
    return result.value as V;
  };
  return {
    complaints,
    requests,
    evaluate,
    async open(url, { width, height, dark = false, print = false }) {
      await page.setViewportSize({ width, height });
      await page.emulateMedia({ colorScheme: dark ? 'dark' : 'light' });
      await page.goto(url);
      // A navigation forgets this one.
      await page.emulateMedia({ media: print ? 'print' : 'screen' });
    },
    async until(expression) {
      const pause = 'new Promise((next) => setTimeout(next, 20))';
      const loop = `(async () => {
        for (let left = 3000; left > 0; left--) { if (${expression}) return ''; await ${pause}; }
        return document.body.innerText;
      })()`;
      const instead = await evaluate<string>(loop);
      if (instead !== '') throw new Error(`never ${expression}, but: ${instead.slice(0, 400)}`);
    },
    press: (key) => page.keyboard.press(key),
    click: (name) => page.getByRole('button', { name, exact: true }).first().click(),
    fill: (label, text) => page.getByLabel(label, { exact: true }).fill(text),
    async choose(selector, file) {
      const expression = `document.querySelector(${JSON.stringify(selector)})`;
      const { objectId = '' } = (await session.send('Runtime.evaluate', { expression })).result;
      await session.send('DOM.setFileInputFiles', { objectId, files: [file] });
    },
    paste: (text) =>
      evaluate(`{
        const clipboardData = new DataTransfer();
        clipboardData.setData('text', ${JSON.stringify(text)});
        document.dispatchEvent(new ClipboardEvent('paste', { clipboardData }));
      }`),
    read: (selector) => page.locator(selector).allTextContents(),
    screenshot: (whole = false) => page.screenshot({ fullPage: whole }),
    async barriers() {
      await evaluate(readFileSync(requirePackage.resolve('axe-core/axe.min.js'), 'utf8'));
      const { violations } = await evaluate<AxeResults>('axe.run()');
      return violations
        .filter(({ impact }) => impact === 'serious' || impact === 'critical')
        .flatMap(({ id, nodes }) => nodes.map((one) => `${id}: ${one.html} ${one.failureSummary}`));
    },
  };
}
