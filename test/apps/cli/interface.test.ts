// The interface that other programs rely on is stable: exports and their members, commands and their options, exit
// codes, and the fields of `--json`. test/testdata/interface.txt has a line for each item that a release had, below
// its subject; the code may have more. REWRITE=1 adds the items that it lacks, for a release.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { exitCodeOf, type ErrorCode } from '../../../src/base/errors.ts';
import { commandNames, listCommandOptions } from '../../../src/apps/cli/arguments/commands.ts';
import type { CommandOption } from '../../../src/jobs/options/option.ts';
import { commonOptions } from '../../../src/apps/cli/arguments/option.ts';
import { trainable } from '../../helpers/registry.ts';
import { packageFolder, perpetuum } from '../../helpers/command.ts';
import { declaredLines } from '../../helpers/declared.ts';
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

function hold(subject: string, found: readonly string[]): void {
  today.set(subject, found);
  const present = new Set(found);
  const missing = (released.get(subject) ?? []).filter((line) => !present.has(line));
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

const entryPoints = {
  anywhere: 'src/models/anywhere/index.ts',
  'anywhere/nets': 'src/models/anywhere/nets.ts',
  'anywhere/tables': 'src/models/anywhere/tables.ts',
  tab: 'src/apps/tab/index.ts',
};
const declared = declaredLines(['src/index.ts', ...Object.values(entryPoints)]);

test('interface: released exports and their members still exist', () => {
  hold('exports', declared.get('src/index.ts')!);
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
    hold(`perpetuum ${command}`, options.flatMap(describeOption));
  });
}

for (const { name, options } of trainable) {
  test(`interface: train ${name} keeps its released options`, () => {
    hold(`perpetuum train ${name}`, options.flatMap(describeOption));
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
