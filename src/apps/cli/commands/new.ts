// perpetuum new: writes a project from the folder template/ of the package.
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { renameSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { dropSystemFiles } from '../../../base/files/system-files.ts';
import { SystemError } from '../../../base/errors.ts';
import { quoteForShell } from '../../../base/format.ts';
import { toWriteError } from '../../../base/files/failure.ts';

// This file lies in build/dist or build/test, two levels below the package in both cases.
const packageFolder = fileURLToPath(new URL('../../', import.meta.url));
const templateName = 'my-program';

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
function checkEmptyFolder(path: string): void {
  if (!existsSync(path)) return;
  let entries: string[];
  try {
    entries = dropSystemFiles(readdirSync(path));
  } catch (cause) {
    throw new SystemError('ERR_CONFIG', `${path} is a file\npass a new folder`, {
      cause,
    });
  }
  if (entries.length === 0) return;
  const rule = `${path} must be empty or new, but contains ${entries.slice(0, 3).join(', ')}`;
  throw new SystemError('ERR_CONFIG', `${rule}\nchoose another folder`);
}

function writeFiles(
  folder: string,
  templates: readonly string[],
  { typescript }: ProjectOptions,
): void {
  mkdirSync(folder, { recursive: true });
  const readme = templates.map((template) => readFileSync(join(template, 'README.md'), 'utf8'));
  for (const template of templates) cpSync(template, folder, { recursive: true });
  // The template has this file without its dot: npm would apply a real .gitignore when it packs the package.
  renameSync(join(folder, 'gitignore'), join(folder, '.gitignore'));
  writeFileSync(join(folder, 'README.md'), readme.join(''));
  const manifest = JSON.stringify(projectPackage(folder, templates), null, 2);
  writeFileSync(join(folder, 'package.json'), `${manifest}\n`);
  const program = typescript ? 'program.ts' : 'program.js';
  renameSync(join(folder, 'program.js'), join(folder, program));
  for (const file of [program, 'README.md', 'package.json', 'program.test.js', 'train.js']) {
    const text = readFileSync(join(folder, file), 'utf8');
    const named = text.replaceAll(templateName, packageName(folder));
    writeFileSync(join(folder, file), named.replaceAll('program.js', program));
  }
}

type ProjectOptions = {
  readonly folder: string;
  readonly kernel: boolean;
  readonly typescript: boolean;
};

/** Writes the project, and returns the next steps. @throws ERR_CONFIG */
export function writeProject(request: ProjectOptions): string {
  const { folder, kernel, typescript } = request;
  checkEmptyFolder(folder);
  const names = ['program', ...(kernel ? ['kernel'] : []), ...(typescript ? ['typescript'] : [])];
  const templates = names.map((name) => join(packageFolder, 'template', name));
  try {
    writeFiles(resolve(folder), templates, request);
  } catch (cause) {
    throw toWriteError(folder, cause);
  }
  return [
    `Created a custom algorithm in ${folder}. Next steps:`,
    `  cd ${quoteForShell(folder)}`,
    '  npm install',
    `  npm run train      then change ${typescript ? 'program.ts' : 'program.js'} and data.csv`,
    '',
  ].join('\n');
}
