// The command line over the fake models and the fake host, for cli-process.test.ts.
import { runCommandLine } from '../../src/apps/cli/command-line.ts';
import { endProcess, createSafeStreams } from '../../src/apps/cli/streams.ts';
import { forkHost } from '../../src/jobs/launcher/fork-host.ts';
import type { ModelInfo } from '../../src/apps/cli/arguments/request.ts';
import { fakeModels } from '../helpers/fake-models.ts';

/** With the options that the demo sets. */
const lda: ModelInfo = {
  name: 'lda',
  summary: 'topics of documents',
  defaultMaxIter: 100,
  options: [
    { name: 'n-components', type: 'integer', default: 100, minimum: 2, help: 'topics' },
    { name: 'optimize-interval', type: 'integer', default: 0, minimum: 0, help: 'passes' },
    ...(['page', 'title'] as const).map((name) => ({
      ...({ name, type: 'text', placeholder: 'TEXT' } as const),
      default: undefined,
      help: 'of the page',
    })),
  ],
};

const hostEntry = new URL('./fake-host.js', import.meta.url);
const streams = createSafeStreams();
const code = await runCommandLine(process.argv.slice(2), {
  models: [lda, ...fakeModels],
  hostEntry,
  startHost: () => forkHost(hostEntry),
  streams,
  variables: process.env,
});
endProcess(code, streams);
