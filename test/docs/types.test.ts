// The programs of README, docs/ and earlier releases compile as TypeScript, strictly and without a cast: one run of the
// compiler checks them all against the sources. STORE=COMMIT stores today's programs as those of a release.
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { packageFolder, withFolder } from '../helpers/command.ts';
import { longTest } from '../helpers/long.ts';
import { findPrograms, readPages, type Page } from '../helpers/manual.ts';
import { joinProgram } from '../helpers/manual-files.ts';

/** Parts of programs, by their first words: what stands before and behind them. */
const parts: Readonly<Record<string, readonly [before: string, behind: string]>> = {
  'const correlations = createCorrelations(': [
    `import { createCorrelations, createSchedule, type ScheduleContext } from 'perpetuum';
     declare const ctx: ScheduleContext<object, unknown>;
     declare const [variables, gram, changes]: [number, Float64Array, Float64Array];`,
    '',
  ],
  'const ticket = yield* post(': [
    `import { defineProgram, post, waitFor, type Schedule } from 'perpetuum';
     declare const [works, schedule]: [[], Schedule];
     defineProgram({ name: 'post', tables: () => [], start: () => undefined, push: () => undefined, *steps(ctx) {`,
    '} });',
  ],
  '*steps(ctx) {': [
    `import { createSchedule, defineProgram, walkPasses, type ScheduleOptions } from 'perpetuum';
     declare const [works, bytes, variables, options]: [[], number, number, ScheduleOptions];
     defineProgram({ name: 'steps', tables: () => [], start: () => undefined, push: () => undefined,`,
    '});',
  ],
};

/** A program with types in its comments is checked as JavaScript, since TypeScript ignores them. */
const toFile = (name: string, code: string) =>
  [`${name}.${/@(param|type) \{/.test(code) ? 'js' : 'ts'}`, code] as const;

/** Programs by the names of their files. */
function listProgramFiles(page: Page): ReadonlyMap<string, string> {
  const { named, others } = findPrograms(page, ['js', 'ts']);
  const own = page.path.replaceAll('/', '-');
  const files = new Map(named.map(({ path, code }) => toFile(`${own}-${path}`, code)));
  const whole = others.filter((code) => {
    const found = Object.entries(parts).find(([start]) => code.startsWith(start));
    if (found === undefined) return true;
    const [start, [before, behind]] = found;
    files.set(
      `${own}-${start.replaceAll(/\W+/g, '')}.ts`,
      `${before}\n${code.replace(/^ *…$/m, '')}${behind}`,
    );
    return false;
  });
  if (whole.length > 0) files.set(...toFile(own, joinProgram(whole)));
  const scripts = findPrograms(page, ['html'])
    .others.join('')
    .matchAll(/<script type="module">([^]*?)<\/script>/g);
  // Pages in a browser load files by their places.
  const codes = Array.from(scripts, ([, code = '']) =>
    code.replace('./anywhere.js', 'perpetuum/anywhere'),
  );
  return codes.length === 0 ? files : files.set(`${own}-script.ts`, codes.join('\n'));
}

/** Programs of a release, each below the name of its file. */
function readReleasedPrograms(file: string): readonly (readonly [string, string])[] {
  const text = readFileSync(join(packageFolder, 'test/testdata/programs', file), 'utf8');
  const found = text.matchAll(/^## (.*)\n\n```ts\n([^]*?)^```$/gm);
  return Array.from(found, ([, name, code]) => toFile(`${file}-${name}`, code!));
}

function storePrograms(release: string, pages: readonly Page[]): void {
  const sections = pages
    .flatMap((page) => [...listProgramFiles(page)])
    .map(([name, code]) => {
      // The sample data that `joinProgram` adds matters only for its type.
      const short = code.replace(/^const texts = \[".*$/m, "const texts = [''];");
      return `## ${name.replace(/\.[jt]s$/, '')}\n\n\`\`\`ts\n${short.trimEnd()}\n\`\`\`\n`;
    });
  const title = `# Programs of ${release}\n\nFrom its manual. They compile in every later release.\n`;
  const path = join(packageFolder, 'test/testdata/programs', `${release}.md`);
  writeFileSync(path, [title, ...sections].join('\n'));
}

const settings = {
  extends: join(packageFolder, 'tsconfig.json'),
  compilerOptions: {
    noEmit: true,
    allowJs: true,
    checkJs: true,
    composite: false,
    declaration: false,
    emitDeclarationOnly: false,
    noUncheckedIndexedAccess: false,
    noUnusedLocals: false,
    noUnusedParameters: false,
    lib: ['es2023', 'dom'],
    rootDir: '/',
    typeRoots: [join(packageFolder, 'node_modules/@types')],
    paths: {
      perpetuum: [join(packageFolder, 'src/index.ts')],
      'perpetuum/*': ['models', 'apps'].map((group) =>
        join(packageFolder, 'src', group, '*/index.ts'),
      ),
    },
  },
  include: ['*.ts', '*.js', join(packageFolder, 'src/**/*.d.ts')],
  exclude: [],
};

/** Returns the compiler's errors. */
const compilePrograms = (config: object) =>
  withFolder((folder) => {
    // Kernels below docs/kernels are AssemblyScript.
    const pages = readPages().filter(({ path }) => !path.startsWith('docs/kernels/'));
    const release = process.env['STORE'];
    if (release !== undefined) storePrograms(release, pages);
    const releases = readdirSync(join(packageFolder, 'test/testdata/programs'));
    const files = [
      ...pages.flatMap((page) => [...listProgramFiles(page)]),
      ...releases.flatMap(readReleasedPrograms),
    ];
    assert.ok(files.length > 60, `${files.length} programs`);
    writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
    writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify(config));
    for (const [name, code] of files) writeFileSync(join(folder, name), code);
    const compiler = join(packageFolder, 'node_modules/typescript/bin/tsc');
    const { stdout } = spawnSync(process.execPath, [compiler, '-p', '.', '--pretty', 'false'], {
      cwd: folder,
      encoding: 'utf8',
    });
    return stdout.split('\n').filter((line) => /^\S/.test(line));
  });

test('docs: programs of the manual and of earlier releases compile', async () => {
  // The sources are checked with settings of their own.
  const errors = (await compilePrograms(settings)).filter((line) => !line.startsWith('.'));
  assert.equal(errors, []);
});

longTest('docs: those programs compile against the shipped declarations', async () => {
  const paths = {
    perpetuum: [join(packageFolder, 'build/types/package/index.d.mts')],
    'perpetuum/*': ['models', 'apps'].map((group) =>
      join(packageFolder, 'build/types/package', group, '*/index.d.mts'),
    ),
  };
  const compilerOptions = { ...settings.compilerOptions, skipLibCheck: false, paths };
  assert.equal(
    await compilePrograms({ ...settings, compilerOptions, include: ['*.ts', '*.js'] }),
    [],
  );
});

test.run();
