// docs/reference/rules.md lists exactly the rules and trials that the source has.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { packageFolder } from '../helpers/command.ts';

const read = (path: string) => readFileSync(join(packageFolder, path), 'utf8');

const uses = [
  /\b(?:applyRule|acceptTrial|describeWinner)(?:<[^(]*>)?\(\s*'([\w-]+)'/g,
  /\bsource: '(?:rule|trial)',\s+by: '([\w-]+)'/g,
  /\brunTrial(?:<[^(]*>)?\([\w.]+, \{\s+name: '([\w-]+)'/g,
];

test('the manual lists every rule and trial, and no other', () => {
  const sources = readdirSync(join(packageFolder, 'src'), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.ts'))
    .map((path) => read(join('src', path)));
  const used = sources.flatMap((text) => uses.flatMap((use) => [...text.matchAll(use)]));
  const listed = [
    ...read('docs/reference/rules.md').matchAll(/^\| `([\w-]+)` \| (?:rule|trial) /gm),
  ];
  const listNames = (matches: readonly RegExpMatchArray[]) =>
    matches.map(([, name]) => name!).sort();
  assert.equal(listNames(listed), [...new Set(listNames(used))]);
});

test.run();
