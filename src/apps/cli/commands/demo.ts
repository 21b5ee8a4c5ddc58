// perpetuum demo: trains on example data that comes with the package.
import { existsSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { attempt } from '../../../base/attempt.ts';
import { SystemError } from '../../../base/errors.ts';
import { shellText } from '../../../base/format.ts';
import { printableLines } from '../../../base/printable.ts';
import type { ModelCard } from '../../../models/store/card.ts';
import { parse } from '../arguments/parse.ts';
import { carryOut } from '../command-line.ts';
import type { Environment } from '../environment.ts';

/** A path for the command line: relative if that is shorter. */
function typed(url: URL): string {
  const path = fileURLToPath(url);
  const near = relative(process.cwd(), path);
  return near.length < path.length ? near : path;
}

/** The path of an example in the package. @throws ERR_DATA if it is missing */
function exampleIn(folder: string, name: string): string {
  // This file lies in build/dist or build/test, two levels below the package in both cases.
  const url = new URL(`../../${folder}/${name}`, import.meta.url);
  if (existsSync(url)) return typed(url);
  const what = `${fileURLToPath(url)}: an example of the package is missing`;
  throw new SystemError('ERR_DATA', `${what}\ninstall perpetuum again, or train on data of yours`);
}

export const exampleData = (name: string): string => exampleIn('examples/data', name);
export const exampleProgram = (name: string): string => exampleIn('build/examples', name);

const speeches = 'sotu.tsv.gz';
const title = 'State of the Union';
const page = 'topics.html';

const textOf = (path: string) => attempt(() => readFileSync(path, 'utf8'));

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
function checkDemoPlace(out: string): void {
  const card = textOf(join(out, 'model.json'));
  if (card !== undefined && !isDemoCard(card)) {
    const rule = `${out} has a model of yours, which the demo does not replace`;
    throw new SystemError('ERR_CONFIG', `${rule}\nwrite perpetuum demo --out another-folder`);
  }
  const old = textOf(page);
  if (old !== undefined && !old.includes(`<title>${title}</title>`)) {
    const rule = `${page} here is a page of yours, which the demo does not replace`;
    throw new SystemError('ERR_CONFIG', `${rule}\nstart the demo in another folder`);
  }
}

/** Arguments of the demo's training. @throws ERR_DATA without its data */
function demoArguments(out: string, extra: readonly string[]): readonly string[] {
  const model = ['--topics', '20', '--optimize-interval', '10'];
  const shown = ['--title', title, '--page', page];
  return ['train', 'lda', exampleData(speeches), ...model, ...shown, '--out', out, ...extra];
}

export function commandText(args: readonly string[]): string {
  return ['perpetuum', ...args].map(shellText).join(' ');
}

function demoNext(args: readonly string[], out: string): string {
  const [, , data = ''] = args;
  const customers = data.replace(speeches, 'customers.csv');
  return [
    '\nWhat to try next:',
    `  ${commandText(['topics', out, data, '--topic', '0'])}`,
    `  ${commandText(['train', 'auto', customers, '--out', 'churn'])}`,
    `  ${commandText(['models'])}`,
    'In a clone that is not installed: npx perpetuum …',
  ].join('\n');
}

/** @throws ERR_CONFIG, ERR_DATA */
export async function runDemo(
  { extra, out }: { readonly extra: readonly string[]; readonly out: string },
  environment: Environment,
): Promise<number> {
  checkDemoPlace(out);
  const line = demoArguments(out, extra);
  const isQuiet = extra.includes('--quiet');
  const { err } = environment.streams;
  if (!isQuiet) err.write(`${printableLines(commandText(line))}\n`);
  const code = await carryOut(parse(line, environment.models), environment, line);
  if (code === 0 && !isQuiet) err.write(`${demoNext(line, out)}\n`);
  return code;
}
