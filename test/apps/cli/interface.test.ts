// The interface that other programs rely on is stable: exports and their members, commands and their options, exit
// codes, and the fields of `--json`. test/testdata/interface.txt has a line for each item that a release had, below
// its subject; the code may have more. REWRITE=1 adds the items that it lacks, for a release.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { downgradeJob } from '../../../src/base/compat/options.ts';
import { exitCodeOf, type ErrorCode } from '../../../src/base/errors.ts';
import { standardizeFlags, type AliasScope } from '../../../src/apps/cli/arguments/aliases.ts';
import { commandNames, listCommandOptions } from '../../../src/apps/cli/arguments/commands.ts';
import type { CommandOption } from '../../../src/jobs/options/option.ts';
import { commonOptions } from '../../../src/apps/cli/arguments/option.ts';
import type { ScalarOptions } from '../../../src/models/core/options/options.ts';
import { trainable } from '../../helpers/registry.ts';
import { packageFolder, perpetuum } from '../../helpers/command.ts';
import { declaredLines } from '../../helpers/declared.ts';
import { parseTrainJob } from '../../helpers/resumed.ts';
import { readRoot } from '../../helpers/source-tree.ts';

const path = join(packageFolder, 'test/testdata/interface.txt');
/** Lines by their subject. */
const released = new Map(
  readFileSync(path, 'utf8')
    .trimEnd()
    .split('\n\n')
    .map((section) => {
      const [subject = '', ...lines] = section.split('\n');
      return [subject, lines];
    }),
);
const today = new Map<string, readonly string[]>();
const folder = mkdtempSync(join(tmpdir(), 'perpetuum-interface-'));

test.after(() => {
  rmSync(folder, { recursive: true });
  if (process.env['REWRITE'] !== '1') return;
  const sections = [...new Set([...released.keys(), ...today.keys()])].map((subject) => {
    const lines = new Set([...(released.get(subject) ?? []), ...(today.get(subject) ?? [])]);
    return `${[subject, ...[...lines].sort()].join('\n')}\n`;
  });
  writeFileSync(path, sections.join('\n'));
});

/** Members of arguments that have become optional, because a standard name may be given instead. */
const nowOptional = new Map([['Passes.keeps', 'Passes.keeps?']]);

function hold(
  subject: string,
  found: readonly string[],
  upgrade = (line: string) => nowOptional.get(line) ?? line,
): void {
  today.set(subject, found);
  const present = new Set(found);
  const missing = (released.get(subject) ?? []).filter((line) => !present.has(upgrade(line)));
  assert.equal(missing, [], `${subject}: programs rely on these`);
}

/** Name, kind, choices, a fixed default, and the other ways to write it. */
function describeOption(option: CommandOption): readonly string[] {
  const { name, type, short, alone, repeatable, choices = [] } = option;
  const facts = [
    type,
    ...choices.map((choice) => `takes ${choice}`),
    ...(option.default === undefined ? [] : [`is ${option.default}`]),
    ...(short === undefined ? [] : [`is -${short}`]),
    ...(alone === undefined ? [] : ['stands alone']),
    ...(repeatable === true ? ['repeats'] : []),
  ];
  return facts.map((fact) => `--${name} ${fact}`);
}

/** Released flags whose standard flag is of another kind, with the line that now stands for theirs. */
const restated = new Map([
  ['--balanced boolean', '--class-weight takes balanced'],
  ['--balanced is false', '--class-weight is none'],
  ['--early-stopping choice', '--early-stopping boolean'],
]);

/** Early stopping's defaults now depend on other options, so they are read from the stored job. */
function describeEarlyStopping(): readonly string[] {
  const store = (flags: string) =>
    downgradeJob(parseTrainJob(`boosting a ${flags}`)).options as ScalarOptions;
  return [
    ...['early-stopping', 'patience'].map((name) => `--${name} is ${store('--trees 9')[name]}`),
    ...['auto', 'no'].map(
      (value) => `--early-stopping takes ${store(`--early-stopping ${value}`)['early-stopping']}`,
    ),
  ];
}

/** Rules choose the default β and window of lda, so they are read from the stored job, too. */
function describeLdaDefaults(): readonly string[] {
  const { beta, window } = downgradeJob(parseTrainJob('lda a')).options as ScalarOptions;
  return [`--beta is ${beta}`, `--topic-word-prior is ${beta}`, `--window is ${window}`];
}

/** Likewise the initialization of nmf. */
function describeNmfDefaults(): readonly string[] {
  const { start } = downgradeJob(parseTrainJob('nmf a')).options as ScalarOptions;
  return [`--start is ${start}`, `--init is ${start}`];
}

/** Likewise the folds of auto, which are fewer for an ensemble. */
function describeAutoDefaults(): readonly string[] {
  const { folds } = downgradeJob(parseTrainJob('auto a')).options as ScalarOptions;
  return [`--folds is ${folds}`, `--cv is ${folds}`];
}

/** Holds each released flag and value against the standard ones that the parser reads them as. */
function holdOptions(subject: string, scope: AliasScope): void {
  const describe = {
    auto: describeAutoDefaults,
    boosting: describeEarlyStopping,
    lda: describeLdaDefaults,
    nmf: describeNmfDefaults,
  }[scope.model ?? ''];
  const stored = describe?.() ?? [];
  hold(subject, [...scope.options.flatMap(describeOption), ...stored], (line) => {
    if (stored.includes(line)) return line;
    // Whether this flag names a column or a weighting depends on the data, so the parser does not decide it.
    if (scope.model === 'neighbours' && /^--weights (choice|is|takes)/.test(line)) return line;
    const [flag = '', fact, ...value] = line.split(' ');
    const typed = value.length > 0 ? `${flag}=${value.join(' ')}` : flag;
    const [name, ...upgraded] = standardizeFlags([typed], scope).at(-1)!.split('=');
    return restated.get(line) ?? [name, fact, ...upgraded].join(' ');
  });
}

const entryPoints = {
  anywhere: 'src/models/anywhere/index.ts',
  'anywhere/nets': 'src/models/anywhere/nets.ts',
  'anywhere/tables': 'src/models/anywhere/tables.ts',
  tab: 'src/apps/tab/index.ts',
};
const declared = declaredLines(['src/index.ts', ...Object.values(entryPoints)]);

test('interface: released exports and their members still exist', () => {
  const lines = declared.get('src/index.ts')!;
  // A placeholder that only threw was a plain value, and may have become a class or a function.
  const isPlaceholder = (line: string) => /^\w+ value$/.test(line) && !lines.includes(line);
  hold('exports', lines, (line) =>
    isPlaceholder(line)
      ? (lines.find((each) => new RegExp(`^${line.split(' ')[0]} (class|function)$`).test(each)) ??
        line)
      : (nowOptional.get(line) ?? line),
  );
});

for (const [name, path] of Object.entries(entryPoints)) {
  test(`interface: perpetuum/${name} keeps its released exports`, () => {
    const lines = declared.get(path)!;
    // The members of classes in a browser are those of Node.
    const own = name === 'tab' ? lines.filter((line) => !line.includes('.')) : lines;
    hold(`exports of perpetuum/${name}`, own);
  });
}

for (const command of commandNames) {
  test(`interface: ${command} keeps its released options`, () => {
    const options = [...listCommandOptions(command), ...commonOptions];
    holdOptions(`perpetuum ${command}`, { options });
  });
}

for (const { name, options } of trainable) {
  test(`interface: train ${name} keeps its released options`, () => {
    holdOptions(`perpetuum train ${name}`, { options, model: name });
  });
}

test('interface: errors keep their exit codes', () => {
  const names = readRoot('src/base/errors.ts')?.match(/ERR_\w+/g) ?? [];
  const codes = [...new Set(names)].map((name) => `${name} ${exitCodeOf(name as ErrorCode)}`);
  hold('exit codes', codes);
});

test('interface: no released command or model has been removed', () => {
  const missing = [...released.keys()].filter((subject) => !today.has(subject));
  assert.equal(
    missing.filter((subject) => !subject.startsWith('$ ')),
    [],
  );
});

/** `done.seconds.load number` for each value in it. */
function listFields(value: unknown, at: string): readonly string[] {
  if (Array.isArray(value)) {
    return [`${at} array`, ...value.flatMap((each) => listFields(each, `${at}[]`))];
  }
  if (typeof value !== 'object' || value === null) {
    return [`${at} ${value === null ? 'null' : typeof value}`];
  }
  return Object.entries(value).flatMap(([name, each]) => listFields(each, `${at}.${name}`));
}

const lines = (count: number, line: (i: number) => string) =>
  Array.from({ length: count }, (_, i) => `${line(i)}\n`).join('');
writeFileSync(
  join(folder, 'data.csv'),
  `a,b,c,y\n${lines(40, (i) => `${i % 7},${(i * 5) % 11},${i % 3 === 0 ? 'x' : 'z'},${i % 2}`)}`,
);
writeFileSync(
  join(folder, 'texts.txt'),
  lines(12, (i) => (i % 2 ? 'sea sail wind sea' : 'cake oven cake')),
);

// Commands that print events of their own; those about saved models are in test/testdata/releases.
for (const subject of [...released.keys()].filter((each) => each.startsWith('$ '))) {
  test(`interface: ${subject} keeps its released fields`, async () => {
    const { out } = await perpetuum(subject.split(' ').slice(2), folder);
    const events = out.trimEnd().split('\n');
    const fields = events.flatMap((line) => {
      const { event, ...values } = JSON.parse(line) as { readonly event: string };
      return listFields(values, event);
    });
    hold(subject, [...new Set(fields)]);
  });
}

test.run();
