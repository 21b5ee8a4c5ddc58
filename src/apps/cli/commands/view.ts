// perpetuum view: shows finished runs on a page, served until Ctrl-C or written to a file.
import type { ServerResponse } from 'node:http';
import { basename, resolve } from 'node:path';
import { stopSignals } from '../../../base/signals.ts';
import { writeWhole } from '../../../base/files/file.ts';
import { readLog } from '../../../tools/dashboard/read-log.ts';
import { runsPage } from '../../../tools/dashboard/serve/html.ts';
import { openSite } from '../../../tools/dashboard/serve/loopback.ts';
import type { ViewRequest } from '../arguments/runs.ts';
import { pageText } from '../results/written.ts';
import type { Environment } from '../environment.ts';

/** The shortest path endings that distinguish the runs. */
function namesOf(directories: readonly string[]): readonly string[] {
  const paths = directories.map((path) => resolve(path).split(/[\\/]/));
  const longest = Math.max(...paths.map(({ length }) => length));
  for (let parts = 1; parts < longest; parts++) {
    const names = paths.map((path) => path.slice(-parts).join('/'));
    if (new Set(names).size === names.length) return names;
  }
  return directories.map((path) => basename(path));
}

const pageOf = async (directories: readonly string[]) => {
  const names = namesOf(directories);
  const logs = await Promise.all(directories.map(readLog));
  return runsPage({ live: false, runs: logs.map((lines, i) => ({ name: names[i]!, lines })) });
};

/** Resolves on Ctrl-C or another signal that ends the command. */
const stopped = () =>
  new Promise<void>((done) => {
    for (const name of Object.keys(stopSignals)) process.once(name, () => done());
  });

/** @throws ERR_DATA, ERR_CONFIG */
export async function runView(
  { directories, out, port = 0, quiet }: ViewRequest,
  { streams }: Environment,
): Promise<number> {
  const page = await pageOf(directories);
  if (out !== undefined) {
    await writeWhole(out, `--out ${out}`, [page]);
    if (!quiet) streams.err.write(pageText(out));
    return 0;
  }
  const sendPage = async (response: ServerResponse) => {
    // Reads the logs again for each request, since a run may still be in progress.
    const text = await pageOf(directories).catch(() => page);
    response.setHeader('content-type', 'text/html; charset=utf-8').end(text);
  };
  const site = await openSite(port, new Map([['', sendPage]]));
  const end = stopped();
  streams.out.write(`${site.address}\n`);
  streams.err.write('open this address in a browser; Ctrl-C ends it\n');
  await end;
  site.close();
  return 0;
}
