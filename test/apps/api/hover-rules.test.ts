// Rules for the text that editors show, on the published declarations of every class and option. The texts come from doc
// comments, and from the option tables as build/docs/options rewords them; build/docs/options/texts.mjs adds what they lack.
import { execFileSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { packageFolder, withFolder } from '../../helpers/command.ts';

type Described = { readonly name: string; readonly doc: string; readonly path: string };
type Option = Described & { readonly comments: number; readonly hasDefault: boolean };
type Export = Described & {
  readonly kind: 'class' | 'result' | 'type';
  readonly options: readonly Option[];
};

let exports: readonly Export[] = [];

test.before(async () => {
  const entry = join(packageFolder, 'build/types/package/index.d.ts');
  const script = join(packageFolder, 'test/helpers/read-declarations.mjs');
  exports = await withFolder((folder) => {
    const config = join(folder, 'tsconfig.json');
    const compilerOptions = { strict: true, module: 'nodenext', lib: ['es2023'], types: [] };
    writeFileSync(config, JSON.stringify({ compilerOptions, files: [entry] }));
    const output = execFileSync(process.execPath, [script, config, entry], { maxBuffer: 2 ** 26 });
    return JSON.parse(output.toString()) as Export[];
  });
});

const selectClasses = () => exports.filter(({ kind }) => kind !== 'type');

function assertNoOption(
  owners: readonly Export[],
  isWrong: (option: Option, owner: Export) => boolean,
) {
  const found = owners.flatMap((owner) =>
    owner.options
      .filter((option) => isWrong(option, owner))
      .map(({ name, doc }) => `${owner.name}.${name}: ${doc}`),
  );
  assert.equal(found, []);
}

/** A flag, a placeholder, or a list or weight as a shell takes it. */
const commandLineSyntax =
  /(?<![\w-])--[a-zA-Z]|\b(?:FILE|DIR|COLUMN)\b|\w=\w|\d,(?!\d{3}\b)\d|\([+-]\)|perpetuum [a-z]/;

test('hover rules: the patterns find command-line syntax, and the scan finds the options', () => {
  for (const text of ['as with --C 1', 'yes=5,no=1', '128,64', 'in FILE.txt', 'increase (+)'])
    assert.match(text, commandLineSyntax);
  assert.not.match('`[128, 64]` up to 10,000 rows; λ = 1 / n', commandLineSyntax);
  const listNames = (name: string) =>
    exports.find((each) => each.name === name)!.options.map((option) => option.name);
  for (const name of ['eta', 'maxBin', 'classWeight', 'threads', 'table.drop'])
    assert.ok(listNames('XGBClassifier').includes(name), name);
  assert.ok(listNames('GridSearchCV').includes('refit'));
  assert.ok(selectClasses().length > 80);
});

test('hover rules: every option has one text', () =>
  assertNoOption(exports, ({ doc, comments }) => doc === '' || comments > 1));

test('hover rules: no option shows command-line syntax', () =>
  assertNoOption(exports, ({ doc }) => commandLineSyntax.test(doc)));

test('hover rules: an option of a class or of train states its default, its other name, or why it is ignored', () => {
  const owners = exports.filter(
    ({ kind, name }) => kind === 'class' || name === 'TrainCallOptions',
  );
  const stated = /Default:\s\S|^(The same as `|Another way to set |Accepted and ignored: \S)/;
  assertNoOption(owners, ({ doc, hasDefault }) => hasDefault && !stated.test(doc));
});

test('hover rules: a class says when to use it, names main options that it has, and names its page of the manual', () => {
  const problems = selectClasses().flatMap(({ name, kind, doc, options }) => {
    const [, list = ''] = /^Main options: ([^.]+)\./m.exec(doc) ?? [];
    const main = list.match(/\w+/g) ?? [];
    const [, page] = /^Manual: .+, in `perpetuum\/(docs\/.+)`\.$/m.exec(doc) ?? [];
    const rules = {
      'says nothing on when to use it': kind === 'class' && !/\bUse\sit\b/.test(doc),
      'names no main options': options.length > 0 && main.length === 0,
      'names an option that it lacks': main.some(
        (key) => !options.some((each) => each.name === key),
      ),
      'names no page that exists': page === undefined || !existsSync(join(packageFolder, page)),
      'shows command-line syntax': commandLineSyntax.test(doc),
    };
    return Object.entries(rules).flatMap(([rule, isBroken]) => (isBroken ? `${name} ${rule}` : []));
  });
  assert.equal(problems, []);
});

test.run();
