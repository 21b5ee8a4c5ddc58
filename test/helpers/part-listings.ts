// Lists the parts of a table whose files are put on disk, or into a bucket on loopback.
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { formatMessage } from '../../src/base/message.ts';
import { expandParts, type PartSources } from '../../src/data/convert/part-files.ts';
import { expandWildcard } from '../../src/data/convert/wildcards.ts';
import { openRemoteFiles } from '../../src/data/remote/files.ts';
import { withFolder } from './command.ts';
import { createBucketVariables, serveFiles, withVariables, type Fault } from './file-server.ts';

/** The content of a file that is listed, but cannot be read. */
export const refused = Symbol('refused');

/** A name that ends in a slash is an empty folder. */
export type Files = Readonly<Record<string, string | typeof refused>>;

export const fill = (...names: string[]): Files =>
  Object.fromEntries(names.map((name) => [name, 'a,y\n1,u\n']));

export async function list(named: readonly string[], sources: PartSources = {}) {
  let notes = '';
  const parts = await expandParts(named, {
    ...sources,
    notify: ({ text }) => (notes += formatMessage(text)),
  });
  return { names: parts.map(({ path }) => basename(path)), notes };
}

export const listOnDisk = (files: Files, pattern: string) =>
  withFolder(async (folder) => {
    for (const [name, text] of Object.entries(files)) {
      const path = join(folder, name);
      mkdirSync(name.endsWith('/') ? path : dirname(path), { recursive: true });
      // Permissions would not stop root.
      if (text === refused) symlinkSync('absent', path);
      else if (!name.endsWith('/')) writeFileSync(path, text);
    }
    return list(await expandWildcard(join(folder, pattern)));
  });

export async function listInBucket(files: Files, pattern: string, fault?: Fault) {
  const server = await serveFiles(
    Object.fromEntries(
      Object.entries(files).map(([name, text]) => [`lake/t/${name}`, String(text)]),
    ),
  );
  server.fault = (request, response, count) => {
    if (files[request.path.slice('/lake/t/'.length)] !== refused)
      return fault?.(request, response, count) === true;
    response.writeHead(403).end('<Code>AccessDenied</Code>');
    return true;
  };
  return withVariables(createBucketVariables(server.url), async () => {
    const named = [`s3://lake/t/${pattern}`];
    const { files: remote, close } = await openRemoteFiles(named, new AbortController().signal);
    return list(named, { remote }).finally(close);
  }).finally(server.close);
}
