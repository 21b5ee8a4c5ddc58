// perpetuum view: shows finished runs on a page, served until Ctrl-C or written to a file.
import type { ServerResponse } from 'node:http';
import { basename, resolve } from 'node:path';
import { maxBy } from '../../../base/lists.ts';
import { expandArguments } from '../../../data/data-files.ts';
import { stopSignals } from '../../../base/signals.ts';
import { writeFileAtomic } from '../../../base/files/atomic-file.ts';
import { guardOutputs } from '../../../jobs/guard/output-guard.ts';
import { readLog } from '../../../tools/dashboard/read-log.ts';
import { runsPage } from '../../../tools/dashboard/serve/html.ts';
import { startLoopbackServer } from '../../../tools/dashboard/serve/loopback.ts';
import type { ViewRequest } from '../arguments/runs.ts';
import { formatPageHint } from '../results/written.ts';
import type { Environment } from '../environment.ts';

/** The shortest path endings that distinguish the runs. */
function findShortNames(directories: readonly string[]): readonly string[] {
  const paths = directories.map((path) => resolve(path).split(/[\\/]/));
  const longest = maxBy(paths, ({ length }) => length);
  for (let parts = 1; parts < longest; parts++) {
    const names = paths.map((path) => path.slice(-parts).join('/'));
    if (new Set(names).size === names.length) return names;
  }
  return directories.map((path) => basename(path));
}

const renderPage = async (directories: readonly string[]) => {
  const names = findShortNames(directories);
  const logs = await Promise.all(directories.map(readLog));
  return runsPage({ live: false, runs: logs.map((lines, i) => ({ name: names[i]!, lines })) });
};

/** Resolves on Ctrl-C or another signal that ends the command. */
const waitForStop = () =>
  new Promise<void>((done) => {
    for (const name of Object.keys(stopSignals)) process.once(name, () => done());
  });

/** @throws ERR_DATA, ERR_CONFIG */
export async function runView(
  { directories: words, out, port = 0, quiet }: ViewRequest,
  { streams }: Environment,
): Promise<number> {
  const directories = await expandArguments(words);
  await guardOutputs({
    inputs: directories.map((path) => ({ path, folder: 'log' })),
    outputs: [{ option: '--out', path: out, kind: 'page' }],
  });
  const page = await renderPage(directories);
  if (out !== undefined) {
    await writeFileAtomic(out, `--out ${out}`, [page]);
    if (!quiet) streams.err.write(formatPageHint(out));
    return 0;
  }
  const sendPage = async (response: ServerResponse) => {
    // Reads the logs again for each request, since a run may still be in progress.
    const text = await renderPage(directories).catch(() => page);
    response.setHeader('content-type', 'text/html; charset=utf-8').end(text);
  };
  const site = await startLoopbackServer(port, new Map([['', sendPage]]));
  const end = waitForStop();
  streams.out.write(`${site.address}\n`);
  streams.err.write('open this URL in a browser; press Ctrl-C to quit\n');
  await end;
  site.close();
  return 0;
}
