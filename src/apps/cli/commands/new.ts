// perpetuum new: writes a project from the folder template/ of the package.
import { cpSync, existsSync, readFileSync } from 'node:fs';
import { renameSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { SystemError } from '../../../base/errors.ts';
import { quoteForShell } from '../../../base/format.ts';
import { createResultLayout, replaceEntries } from '../../../base/files/staged-folder.ts';

// This file lies in build/dist or build/test, two levels below the package in both cases.
const packageFolder = fileURLToPath(new URL('../../', import.meta.url));
const templateName = 'my-program';
const manifestName = 'package.json';

type Package = {
  readonly [field: string]: unknown;
  readonly scripts?: Readonly<Record<string, string>>;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
};

const readJson = (path: string) => JSON.parse(readFileSync(path, 'utf8')) as Package;

/** A valid npm package name. */
function packageName(folder: string): string {
  const name = basename(resolve(folder))
    .toLowerCase()
    .replaceAll(/[^a-z0-9._-]+/g, '-');
  return name.replace(/^[._-]+/, '') || templateName;
}

/** A project's dependency specifier for this package: its npm version, or else its path relative to `folder`. */
function resolveSelfDependency(folder: string): string {
  const toFileSpecifier = (path: string) =>
    `file:${relative(folder, path).replaceAll('\\', '/') || '.'}`;
  const modules = dirname(packageFolder.replace(/[\\/]$/, ''));
  const lock = join(modules, '.package-lock.json');
  if (basename(modules) !== 'node_modules' || !existsSync(lock))
    return toFileSpecifier(packageFolder);
  const { packages } = readJson(lock) as {
    packages?: Record<string, { resolved?: string; version?: string }>;
  };
  const { resolved = '', version = '' } = packages?.['node_modules/perpetuum'] ?? {};
  if (resolved.startsWith('http')) return `^${version}`;
  const path = /^file:(.*)/.exec(resolved)?.[1];
  if (path !== undefined) return toFileSpecifier(resolve(dirname(modules), path));
  return resolved === '' ? toFileSpecifier(packageFolder) : resolved;
}

/** Adds the scripts and dependencies of the second package to the first. */
function mergePackages(first: Package, second: Package): Package {
  const fields = (['scripts', 'dependencies', 'devDependencies'] as const).flatMap((field) => {
    const both = { ...first[field], ...second[field] };
    return Object.keys(both).length === 0 ? [] : [[field, both] as const];
  });
  return { ...first, ...Object.fromEntries(fields) };
}

function projectPackage(folder: string, templates: readonly string[]): Package {
  const { devDependencies = {}, ...base } = templates
    .map((template) => readJson(join(template, 'package.json')))
    .reduce(mergePackages);
  const { devDependencies: tools } = readJson(join(packageFolder, 'package.json'));
  const versions = Object.keys(devDependencies).map(
    (name) => [name, tools?.[name] ?? '*'] as const,
  );
  return {
    ...base,
    name: packageName(folder),
    dependencies: { perpetuum: resolveSelfDependency(folder) },
    ...(versions.length > 0 && { devDependencies: Object.fromEntries(versions) }),
  };
}

/** @throws ERR_CONFIG if the folder is not empty */
function checkEmptyFolder(path: string, entries: readonly string[]): void {
  if (entries.length === 0) return;
  const rule = `${path} must be empty or new, but contains ${entries.slice(0, 3).join(', ')}`;
  throw new SystemError('ERR_CONFIG', `${rule}\nchoose another folder`);
}

function writeFiles(
  staging: string,
  templates: readonly string[],
  { folder, typescript }: ProjectOptions,
): void {
  const at = (name: string) => join(staging, name);
  const readme = templates.map((template) => readFileSync(join(template, 'README.md'), 'utf8'));
  const filter = (path: string) => basename(path) !== manifestName;
  for (const template of templates) cpSync(template, staging, { recursive: true, filter });
  // The template has this file without its dot: npm would apply a real .gitignore when it packs the package.
  renameSync(at('gitignore'), at('.gitignore'));
  writeFileSync(at('README.md'), readme.join(''));
  const program = typescript ? 'program.ts' : 'program.js';
  renameSync(at('program.js'), at(program));
  const fillIn = (text: string) =>
    text.replaceAll(templateName, packageName(folder)).replaceAll('program.js', program);
  for (const file of [program, 'README.md', 'program.test.js', 'train.js'])
    writeFileSync(at(file), fillIn(readFileSync(at(file), 'utf8')));
  const manifest = JSON.stringify(projectPackage(resolve(folder), templates), null, 2);
  writeFileSync(at(manifestName), fillIn(`${manifest}\n`));
}

type ProjectOptions = {
  readonly folder: string;
  readonly kernel: boolean;
  readonly typescript: boolean;
};

/** Writes the project, and returns the next steps. @throws ERR_CONFIG */
export async function writeProject(request: ProjectOptions): Promise<string> {
  const { folder, kernel, typescript } = request;
  const names = ['program', ...(kernel ? ['kernel'] : []), ...(typescript ? ['typescript'] : [])];
  const templates = names.map((name) => join(packageFolder, 'template', name));
  const check = (entries: readonly string[]) => checkEmptyFolder(folder, entries);
  const replacement = { what: folder, layout: createResultLayout(manifestName), check };
  await replaceEntries(folder, replacement, (staging) => writeFiles(staging, templates, request));
  return [
    `Created a custom algorithm in ${folder}. Next steps:`,
    `  cd ${quoteForShell(folder)}`,
    '  npm install',
    `  npm run train      then change ${typescript ? 'program.ts' : 'program.js'} and data.csv`,
    '',
  ].join('\n');
}
