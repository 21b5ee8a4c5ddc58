// perpetuum demo: trains on example data that comes with the package.
import { existsSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { attempt } from '../../../base/attempt.ts';
import { SystemError } from '../../../base/errors.ts';
import { isOwnResult } from '../../../base/files/own-signatures.ts';
import { quoteForShell } from '../../../base/format.ts';
import { printableLines } from '../../../base/printable.ts';
import type { ModelCard } from '../../../models/store/card.ts';
import { parseCommandLine } from '../arguments/parse.ts';
import { executeRequest } from '../command-line.ts';
import type { Environment } from '../environment.ts';

/** A path for the command line: relative if that is shorter. */
function toShortPath(url: URL): string {
  const path = fileURLToPath(url);
  const relativePath = relative(process.cwd(), path);
  return relativePath.length < path.length ? relativePath : path;
}

/** The path of an example in the package. @throws ERR_DATA if it is missing */
function findExample(folder: string, name: string): string {
  // This file lies in build/dist or build/test, two levels below the package in both cases.
  const url = new URL(`../../${folder}/${name}`, import.meta.url);
  if (existsSync(url)) return toShortPath(url);
  const what = `${fileURLToPath(url)}: a bundled example is missing`;
  throw new SystemError('ERR_DATA', `${what}\nreinstall perpetuum, or train on your own data`);
}

export const findExampleData = (name: string): string => findExample('examples/data', name);
export const findExampleProgram = (name: string): string => findExample('build/examples', name);

const speeches = 'sotu.tsv.gz';
const title = 'State of the Union';
const page = 'topics.html';

const tryReadText = (path: string) => attempt(() => readFileSync(path, 'utf8'));

/** True if this text of a model.json comes from an earlier demo. */
function isDemoCard(text: string): boolean {
  try {
    const { options, training } = JSON.parse(text) as Partial<ModelCard>;
    const data: unknown = training?.['data'];
    return options?.['title'] === title && String(data).endsWith(speeches);
  } catch {
    return false;
  }
}

/** Refuses to overwrite a model or page that is not from a demo. @throws ERR_CONFIG */
function checkDemoOutput(out: string): void {
  const card = tryReadText(join(out, 'model.json'));
  if (card !== undefined && !isDemoCard(card)) {
    const rule = `${out} already contains a model, which the demo will not overwrite`;
    throw new SystemError('ERR_CONFIG', `${rule}\nuse perpetuum demo --out another-folder`);
  }
  const old = tryReadText(page);
  if (old !== undefined && !(isOwnResult(page) && old.includes(`<title>${title}</title>`))) {
    const rule = `${page} already exists here, and the demo will not overwrite it`;
    throw new SystemError('ERR_CONFIG', `${rule}\nrun the demo in another folder`);
  }
}

/** Arguments of the demo's training. @throws ERR_DATA without its data */
function demoArguments(out: string, extra: readonly string[]): readonly string[] {
  const model = ['--n-components', '20', '--optimize-interval', '10'];
  const shown = ['--title', title, '--page', page];
  return ['train', 'lda', findExampleData(speeches), ...model, ...shown, '--out', out, ...extra];
}

export function formatCommand(args: readonly string[]): string {
  return ['perpetuum', ...args].map(quoteForShell).join(' ');
}

function formatNextSteps(args: readonly string[], out: string): string {
  const [, , data = ''] = args;
  const customers = data.replace(speeches, 'customers.csv');
  return [
    '\nWhat to try next:',
    `  ${formatCommand(['topics', out, data, '--topic', '0'])}`,
    `  ${formatCommand(['train', 'auto', customers, '--out', 'churn'])}`,
    `  ${formatCommand(['models'])}`,
    'In a clone that is not installed: npx perpetuum …',
  ].join('\n');
}

/** @throws ERR_CONFIG, ERR_DATA */
export async function runDemo(
  { extraArgs, out }: { readonly extraArgs: readonly string[]; readonly out: string },
  environment: Environment,
): Promise<number> {
  checkDemoOutput(out);
  const line = demoArguments(out, extraArgs);
  const isQuiet = extraArgs.includes('--quiet');
  const { err } = environment.streams;
  if (!isQuiet) err.write(`${printableLines(formatCommand(line))}\n`);
  const code = await executeRequest(parseCommandLine(line, environment.models), environment, line);
  if (code === 0 && !isQuiet) err.write(`${formatNextSteps(line, out)}\n`);
  return code;
}
