// perpetuum launch: its own options, then `--`, then the command for all hosts.
import { limits } from '../../../base/limits.ts';
import { parsePortRange } from '../../../base/ports.ts';
import { launchOptions } from '../../../jobs/options/train-options.ts';
import { integer, text } from '../../../models/core/options/options.ts';
import { listNoEffectWarnings, secondsToMs } from './command.ts';
import { checkDistributable, parseJoinOptions } from './joining.ts';
import { repeatable, switchFlag } from '../../../jobs/options/option.ts';
import {
  commonOptions,
  resolveValues,
  toOptionList,
  type Flags,
  type OptionValues,
} from './option.ts';
import type { JobRequest, Launch } from './request.ts';
import { parseWatchOptions } from './train.ts';
import { defineWrapperCommand } from './wrapper-command.ts';
import { watchOptions } from './train-options.ts';
import { usageError } from './values.ts';

const example = 'for example perpetuum launch --local 2 -- train mlr data.csv';

const kubernetesOptions = {
  image: text('with --kubernetes: container image', {
    placeholder: 'NAME',
    defaultText: 'perpetuum',
  }),
  name: text('with --kubernetes: name of the job and its other objects', {
    placeholder: 'NAME',
    defaultText: 'perpetuum-MODEL-HASH, with a hash of the command',
  }),
  label: repeatable(
    text('with --kubernetes: label of the job and its pods, such as a queue of Kueue', {
      placeholder: 'KEY=VALUE',
    }),
  ),
  claim: text('with --kubernetes: persistent volume claim to mount at /data', {
    placeholder: 'NAME',
    defaultText: 'data; none if all paths are URLs',
  }),
  envSecret: text('with --kubernetes: Secret with environment variables, such as S3 keys', {
    placeholder: 'NAME',
  }),
  serviceAccount: text('with --kubernetes: service account of the pods', { placeholder: 'NAME' }),
  plainJob: switchFlag('with --kubernetes: use an Indexed Job, for clusters without JobSet'),
};

const options = {
  local: integer('run this many hosts on this machine', { min: 1, max: limits.workersMax }),
  host: {
    ...text('hosts and their worker threads; without :N, one per core', { placeholder: 'a:2,b:2' }),
    short: 'H',
  },
  hosts: text('host file, one host per line (see below)', { placeholder: 'FILE' }),
  kubernetes: integer('print a JobSet with this many pods, for kubectl apply -f -', {
    min: 1,
    max: limits.hostsMax,
  }),
  ...kubernetesOptions,
  ...launchOptions,
  ...watchOptions,
  dryRun: switchFlag('print the launch plan without starting anything'),
};

/** The typed options that the command in a pod has, too. Kubernetes has no launcher that could carry them out. */
function listPodOptions(given: Flags, { job }: JobRequest): readonly string[] {
  const { portRange, insecure } = options;
  const shared = toOptionList({
    portRange,
    insecure,
    ...(job.command === 'train' && watchOptions),
  });
  return [...shared, ...commonOptions].flatMap(({ name, alone }) => {
    const value = given[name];
    if (value === undefined) return [];
    return value === true || value === alone ? `--${name}` : `--${name}=${String(value)}`;
  });
}

/** Warnings about options that have different values before and after `--`. */
function listOverridden(given: Flags, { join, watch }: JobRequest): readonly string[] {
  const { dashboard, tokenFile, profile } = watch ?? {};
  const after = {
    dashboard,
    'token-file': tokenFile,
    profile,
    'join-timeout': join?.joinTimeoutMs,
  };
  const before: Flags = { ...given, 'join-timeout': secondsToMs(given['join-timeout']) };
  const names = Object.entries(after).flatMap(([name, value]) =>
    value !== undefined && value !== before[name] ? [name] : [],
  );
  const [unused, used] = given['kubernetes'] ? ['before', 'after'] : ['after', 'before'];
  return listNoEffectWarnings(before, names, `${unused} --: the value ${used} it is used`);
}

function parseHostSource(
  values: OptionValues<typeof options>,
  given: Flags,
  wrapped: JobRequest,
): Launch['hosts'] {
  const { local, host, hosts, kubernetes: size } = values;
  const count = [local, host, hosts, size].filter((value) => value !== undefined).length;
  if (count !== 1) {
    const ways = '--local N, -H a:2,b:2, --hosts FILE and --kubernetes N';
    const rule = `perpetuum launch needs one of ${ways}`;
    throw usageError(`${rule}, got ${count === 0 ? 'none' : count}`, example);
  }
  if (size !== undefined) {
    const { image = 'perpetuum', name, claim, envSecret, serviceAccount } = values;
    const pods = { image, name, labels: values.label, claim, envSecret, serviceAccount };
    const podOptions = listPodOptions(given, wrapped);
    return { kind: 'kubernetes', size, ...pods, podOptions, isPlainJob: values.plainJob };
  }
  const misplaced = toOptionList(kubernetesOptions).find(({ name }) => name in given)?.name;
  if (misplaced !== undefined) {
    const column = misplaced === 'label' ? '; to name the label column, put --label after --' : '';
    throw usageError(`--${misplaced} needs --kubernetes N`, `add --kubernetes 3${column}`);
  }
  if (local !== undefined) return { kind: 'local', size: local };
  return host === undefined ? { kind: 'file', path: hosts! } : { kind: 'list', text: host };
}

export const launch = defineWrapperCommand({
  name: 'launch',
  summary: 'trains, predicts or evaluates on several hosts',
  usage: [
    'launch HOSTS [options] -- train MODEL …',
    'launch HOSTS [options] -- predict|evaluate|recommend MODELDIR …',
  ],
  about: [
    'HOSTS is --local N, -H a:2,b:2 or --hosts FILE; --kubernetes N prints a manifest.',
    'Starts one process per host, locally or over SSH, and runs the command after `--`. ' +
      "Perpetuum's code is sent over the connection, so a host needs only Node.js and " +
      'passwordless SSH. Training data that only rank 0 has is fetched from there, except in a ' +
      'search. A custom algorithm must be at the same path on each host. ' +
      'The first host is rank 0: it prints the result and saves the model. Host output is ' +
      'prefixed with [rank host]. Ctrl-C stops all hosts; a second Ctrl-C kills them.',
    'predict and recommend --all-users need --out FOLDER/, to which each host writes its parts.',
  ],
  notes: [
    'FILE lists one host per line, as `name slots=N` (N worker threads; default: one per ' +
      "core) or in Bösen's format, `id address port`. A name can be `user@name`; # starts a comment.",
  ],
  examples: [
    'launch --local 2 -- train mlr a9a.gz --out model',
    'launch --local 2 -- predict model today/ --as csv --out scores/',
    'launch -H a:8,b:8 --dry-run -- train mf ratings.csv --max-iter 20',
    'launch --hosts hosts.txt --ssh "ssh -p 2222" -- train mlr data.csv',
  ],
  options,
  wraps: ['train', 'predict', 'evaluate', 'recommend'],
  verb: 'launches',
  example,
  otherwise: `${example}; other commands run on one machine, without launch`,
  read({ options: values, given }, wrapped, line) {
    checkDistributable(wrapped.job);
    const { joinTimeout: _, ssh = 'ssh', ...launcher } = resolveValues(launchOptions, given);
    const { spares, minHosts, dryRun } = values;
    const hosts = parseHostSource(values, given, wrapped);
    if (spares !== undefined && hosts.kind !== 'list' && hosts.kind !== 'file') {
      throw usageError('--spares needs named hosts', 'give -H a,b,c or --hosts FILE');
    }
    if (minHosts !== undefined && hosts.kind === 'kubernetes') {
      const rule =
        '--min-hosts cannot be combined with --kubernetes: a Job has a fixed number of pods';
      throw usageError(
        rule,
        'leave it out; with --checkpoint, the Job replaces lost pods and resumes',
      );
    }
    const joinTimeoutMs = secondsToMs(given['join-timeout']) ?? wrapped.join?.joinTimeoutMs;
    const watch = { ...wrapped.watch, ...parseWatchOptions(given).watch };
    const warnings = [
      ...(wrapped.warnings ?? []),
      ...listOverridden(given, wrapped),
      ...(hosts.kind === 'kubernetes'
        ? listNoEffectWarnings(
            given,
            ['dry-run'],
            'with --kubernetes, which only prints a manifest',
          )
        : []),
    ];
    return {
      kind: 'launch',
      launch: {
        ...launcher,
        portRange: parsePortRange(values.portRange),
        ssh,
        hosts,
        dryRun,
        line,
      },
      wrapped: {
        ...wrapped,
        join: { ...parseJoinOptions({}), joinTimeoutMs },
        ...(warnings.length > 0 && { warnings }),
        ...(Object.keys(watch).length > 0 && { watch }),
      },
    };
  },
});
