// Options and rules for predict, evaluate and recommend on several hosts.
import { isFolderPath } from '../../../base/files/folder-path.ts';
import { parsePortRange } from '../../../base/ports.ts';
import type { Job } from '../../../jobs/job.ts';
import type { JoinOptions } from '../../../jobs/launcher/join.ts';
import { secondsToMs, type Command } from './command.ts';
import { resolveValues, toOptionList, type Flags } from './option.ts';
import { joinOptions } from './train-options.ts';
import { readArguments, usageError } from './values.ts';

export function parseJoinOptions(given: Flags): JoinOptions {
  const values = resolveValues(joinOptions, given);
  const { hostRank, worldSize, master, secret, insecure } = values;
  const portRange = parsePortRange(values.portRange);
  const joinTimeoutMs = secondsToMs(given['join-timeout']);
  return { rank: hostRank, size: worldSize, master, secret, insecure, joinTimeoutMs, portRange };
}

/** @throws ERR_CONFIG if several hosts cannot share the job */
export function checkDistributable(job: Job): void {
  if (job.command !== 'predict' && job.command !== 'recommend') return;
  if (job.command === 'recommend' && job.allUsers !== true) {
    const rule = 'recommend on several hosts needs --all-users';
    throw usageError(rule, 'for single users or items, run it on one machine, without launch');
  }
  if (isFolderPath(job.out)) return;
  const rule = `${job.command} on several hosts needs --out FOLDER/, since each host writes its own parts`;
  throw usageError(rule, 'end the name with a slash: --out scores/ or --out s3://bucket/scores/');
}

const group = {
  title: 'Joining other hosts',
  options: toOptionList(joinOptions),
  note:
    'Under torchrun, mpirun and srun, the processes share the work only if one of these ' +
    'options is given, such as --secret. perpetuum launch needs none of them.',
};

/** Lets a command join other hosts. It does so only on request: the tasks of an `srun` may each score their own files. */
export const addJoinOptions = (command: Command): Command => ({
  ...command,
  groups: [...(command.groups ?? []), group],
  read(args, context) {
    const request = command.read(args, context);
    const { given } = readArguments(args, context.grammar);
    if (request.kind !== 'job' || group.options.every(({ name }) => given[name] === undefined))
      return request;
    checkDistributable(request.job);
    return { ...request, join: parseJoinOptions(given) };
  },
});
