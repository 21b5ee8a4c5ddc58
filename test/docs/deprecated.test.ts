// The manual teaches no deprecated name. The names come from the page that lists them, which is generated from the code.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { releasedFlags } from '../../src/apps/cli/arguments/aliases.ts';
import { upgradeName, upgradeValue } from '../../src/base/compat/options.ts';
import { findCommands, readPages, type Page } from '../helpers/manual.ts';

const pages = readPages();
const [deprecated, api, formats] = ['deprecated-names', 'api', 'model-format'].map((name) =>
  pages.find(({ path }) => path === `docs/reference/${name}.md`)!,
);
// Stored keys never change, so the page of the formats has old names.
const checked = pages.filter((page) => ![deprecated, api, formats].includes(page));

function listDeprecated(title: string): string[] {
  const section = deprecated.text.split(/^## /m).find((text) => text.startsWith(`${title}\n`))!;
  return Array.from(section.matchAll(/^\| `(?:\w+\.)?(\w+)`/gm), ([, name]) => name);
}

/** Deprecated for one model or function, and current for another. Only commands show which one is meant. */
const ambiguous =
  /^(alpha|depth|factors|lambda|layers|loss|probabilities|start|topics|transform|weights)$/;

function assertNone(find: (page: Page) => readonly string[]): void {
  assert.equal(
    checked.flatMap((page) => find(page).map((found) => `${page.path}: ${found}`)),
    [],
  );
}

/** Searches the blocks and spans of code, with their backticks. */
const findInCode = (pattern: string) => (page: Page) =>
  (page.text.match(/^```[^]*?^```$|`[^`\n]+`/gm) ?? []).flatMap(
    (code) => code.match(new RegExp(pattern, 'gm')) ?? [],
  );

test('docs: no deprecated export is used', () =>
  assertNone(findInCode(`\\b(${listDeprecated('Exports').join('|')})\\b(?!…)`)));

test('docs: no deprecated option or member is used', () => {
  const names = ['Hyperparameters', 'Other options', 'Members of fitted models']
    .flatMap(listDeprecated)
    .filter((name) => !ambiguous.test(name))
    .join('|');
  assertNone(findInCode(`\\b(${names}): |\\bmodel\\.(${names})\\b`));
});

test('docs: no deprecated field of a custom algorithm is used', () => {
  const names = listDeprecated('Custom programs').join('|');
  assertNone(findInCode(`\\b(${names})[:(]|\`(${names})\`|\\bctx\\.(${names})\\b`));
});

test('docs: no command has a deprecated flag or value', () =>
  assertNone((page) => {
    const { inBlocks, inText } = findCommands(page);
    return [...inBlocks, ...inText].flatMap(({ words }) => {
      const model = words[words.indexOf('train') + 1];
      return words.filter((word, i) => {
        if (!word.startsWith('--')) return false;
        const [name, value = words[i + 1]] = word.replace(/^--(no-)?/, '').split('=');
        return (
          releasedFlags.has(name) ||
          upgradeName(model, name) !== name ||
          upgradeValue(model, name, value) !== value
        );
      });
    });
  }));

test('docs: only the reference of the command line names --json, which prints deprecated fields', () =>
  assertNone(({ path, text }) =>
    path === 'docs/reference/cli.md' ? [] : (text.match(/(?<!curl .*)--json(?!-)/g) ?? []),
  ));

test.run();
