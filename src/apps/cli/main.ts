#!/usr/bin/env node
// Entry point of the command `perpetuum`. It starts a job's host process first; the rest of the command line is
// loaded and parsed while that process starts.
import { existsSync, writeSync } from 'node:fs';
import { isSupportedNode, supportedNodeVersions } from '../../base/node-versions.ts';
import { warningSignals } from '../../base/signals.ts';
import { loadCompiled } from '../../base/code-cache.ts';
import { listRevectorizerFlags } from '../../base/revectorizer.ts';
import { isInputSmall } from '../../base/small-files.ts';
import { computeInlineBytesLimit } from '../../jobs/host/small.ts';
import { preforkHosts, forkHost } from '../../jobs/launcher/fork-host.ts';

if (!isSupportedNode(process.versions.node)) {
  const rule = `Node.js must be ${supportedNodeVersions}, found ${process.versions.node}`;
  writeSync(2, `perpetuum: ERR_CONFIG ${rule}\n  install a current one: see nodejs.org\n`);
  process.exit(2);
}

// Ignore the warning signals of batch systems first of all: unhandled, they open Node's debugger or end the process.
// Long commands handle these signals (src/jobs/launcher/terminal.ts).
for (const name of warningSignals) process.on(name, () => undefined);

/** Commands that need a host process. */
const hostedCommands = [
  'train',
  'predict',
  'evaluate',
  'recommend',
  'topics',
  'map',
  'explain',
  'convert',
  'simulate',
  'replay',
  'demo',
  'doctor',
];

/** Maximum number of host processes started ahead. More would only slow each other down. */
const preforkMax = 4;

const argv = process.argv.slice(2);
const hostEntry = new URL('./host-actor.cjs', import.meta.url);
const isInfoOnly = argv.some((argument) =>
  ['--help', '-h', '--version', '--dry-run'].includes(argument),
);
/** The arguments that name existing files. Their size decides whether the job is small, and needs no process. */
const files = argv.filter((word) => existsSync(word));
const [command = '', model] = argv;
const inlineBytesMax = computeInlineBytesLimit({ command, model });
const isSmall = command !== 'launch' && files.length > 0 && isInputSmall(files, inlineBytesMax);

/** Guesses how many host processes the command will need. Unused ones are ended later. */
function estimateHostCount(): number {
  if (isInfoOnly || isSmall) return 0;
  if (command !== 'launch') return hostedCommands.includes(command) ? 1 : 0;
  const local = Number(argv[argv.indexOf('--local') + 1]);
  return Number.isInteger(local) && local > 0 ? Math.min(local, preforkMax) : 0;
}

const flags = listRevectorizerFlags();
const preforked = preforkHosts(() => forkHost(hostEntry, flags), estimateHostCount());
const program = loadCompiled<typeof import('../../../actors/program.ts')>(
  new URL('./program.cjs', import.meta.url),
  isSmall ? 'job' : 'guardian',
);
/** After a success, this is one of few names: a command, or a built-in model. */
const task = /^[a-z-]+$/.exec(command === 'train' ? String(model) : command)?.[0];
process.once('exit', (code) => program.keep(code === 0 ? task : undefined));
await program.exports.runProcess({ argv, hostEntry, ahead: preforked, variables: process.env });
