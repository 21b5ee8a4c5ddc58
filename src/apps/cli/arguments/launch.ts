// perpetuum launch: its own options, then `--`, then the training command for all hosts.
import { limits } from '../../../base/limits.ts';
import { integer } from '../../../models/core/options.ts';
import { secondsToMs } from './command.ts';
import { flag, text, type OptionValues } from './option.ts';
import type { Launch } from './request.ts';
import { parseWatchOptions } from './train.ts';
import { defineWrapperCommand } from './wrapper-command.ts';
import { joinTimeout, watchOptions } from './train-options.ts';
import { usageError } from './values.ts';

const example = 'for example perpetuum launch --local 2 -- train mlr data.csv';

const options = {
  local: integer('so many hosts, all on this machine', { min: 1, max: limits.workersMax }),
  host: text('a:2,b:2', 'hosts, and worker threads of each, without :N one per core', {
    short: 'H',
  }),
  hosts: text('FILE', 'file of hosts, one a line (below)'),
  kubernetes: integer('print a JobSet of so many pods, for kubectl apply -f -', {
    min: 1,
    max: limits.hostsMax,
  }),
  image: text('NAME', 'with --kubernetes: the image of the pods', { defaultText: 'perpetuum' }),
  claim: text('NAME', 'with --kubernetes: the volume claim that is /data in the pods', {
    defaultText: 'data',
  }),
  plainJob: flag('with --kubernetes: an Indexed Job, where the cluster has no JobSets'),
  port: integer('port of rank 0', { defaultText: 'a free one', min: 1, max: 65535 }),
  secret: text('FILE', "file with the hosts' shared secret: 16 bytes or more", {
    defaultText: 'made for each run',
  }),
  insecure: flag('plain connections between hosts, on a network that is yours alone'),
  maxRestarts: integer('after a lost host all begin again, from the last checkpoint', {
    defaultText: `${limits.restartsDefault} with --checkpoint or --spares, else 0`,
    min: 0,
    max: 1000,
  }),
  spares: integer('keep the last N hosts of -H or --hosts to replace lost ones', {
    defaultText: 'none',
    min: 0,
    max: limits.hostsMax - 1,
  }),
  joinTimeout,
  ...watchOptions,
  ssh: text('COMMAND', 'the ssh command, with its options', { defaultText: 'ssh' }),
  dryRun: flag('print the plan and start nothing'),
};

function parseHostSource(values: OptionValues<typeof options>): Launch['hosts'] {
  const { local, host, hosts, kubernetes: size } = values;
  const count = [local, host, hosts, size].filter((value) => value !== undefined).length;
  if (count !== 1) {
    const ways = '--local N, -H a:2,b:2, --hosts FILE and --kubernetes N';
    const rule = `perpetuum launch needs one of ${ways}`;
    throw usageError(`${rule}, got ${count === 0 ? 'none' : count}`, example);
  }
  const { image, claim, plainJob } = values;
  if (size !== undefined) {
    const pods = { image: image ?? 'perpetuum', claim: claim ?? 'data', isPlainJob: plainJob };
    return { kind: 'kubernetes', size, ...pods };
  }
  const podOption = image ? '--image' : claim ? '--claim' : plainJob ? '--plain-job' : undefined;
  if (podOption !== undefined) {
    throw usageError(`${podOption} needs --kubernetes N`, 'add --kubernetes 3');
  }
  if (local !== undefined) return { kind: 'local', size: local };
  return host === undefined ? { kind: 'file', path: hosts! } : { kind: 'list', text: host };
}

export const launch = defineWrapperCommand({
  name: 'launch',
  summary: 'trains on several hosts',
  usage: ['launch HOSTS [options] -- train MODEL …'],
  about: [
    'HOSTS is --local N, -H a:2,b:2 or --hosts FILE; --kubernetes N prints a manifest.',
    'Starts one host process per host, on this machine or by ssh, with the job behind `--`. Code goes ' +
      'over the connection: a host needs Node.js and an ssh login without a password, nothing else. ' +
      'Data is read by each host at the path given, and a program of your own, too. Rank 0 is the ' +
      'first host: it prints the result and saves the model. What hosts say begins with [rank host]. ' +
      'Ctrl-C stops all, a second one kills them.',
  ],
  notes: [
    'FILE has one host a line: `name slots=N`, N worker threads, without slots one per core; or `id ' +
      'address port`, as Bösen has it. `user@name` is a name, too; # begins a comment.',
  ],
  examples: [
    'launch --local 2 -- train mlr a9a.gz --out model',
    'launch -H a:8,b:8 --dry-run -- train mf ratings.csv --passes 20',
    'launch --hosts hosts.txt --ssh "ssh -p 2222" -- train mlr data.csv',
  ],
  options,
  verb: 'launches',
  example,
  otherwise: `${example}; other commands work on one machine, without launch`,
  read({ options: values, given }, train, line) {
    const { port, secret, insecure, ssh = 'ssh', dryRun, maxRestarts, spares } = values;
    const hosts = parseHostSource(values);
    if (spares !== undefined && hosts.kind !== 'list' && hosts.kind !== 'file') {
      throw usageError('--spares needs hosts with names', 'give -H a,b,c or --hosts FILE');
    }
    const joinTimeoutMs = secondsToMs(given['join-timeout']) ?? train.join?.joinTimeoutMs;
    const watch = { ...train.watch, ...parseWatchOptions(given).watch };
    return {
      kind: 'launch',
      launch: { hosts, port, secret, insecure, ssh, dryRun, maxRestarts, spares, line },
      train: {
        ...train,
        ...(train.join && { join: { ...train.join, joinTimeoutMs } }),
        ...(Object.keys(watch).length > 0 && { watch }),
      },
    };
  },
});
