// The ssh command, and explanations of its failures.
import { isSupportedNode, supportedNodeVersions } from '../../../base/node-versions.ts';
import { advice } from '../../../base/platform-advice.ts';
import type { Fault } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { remoteCommand } from './bootstrap.ts';

/** ssh options: no prompts, no endless waits, and no forwardings or commands from the user's config. */
const settings = [
  'BatchMode=yes',
  'ConnectTimeout=10',
  'ServerAliveInterval=5',
  'ServerAliveCountMax=3',
  'ClearAllForwardings=yes',
  'RemoteCommand=none',
];

/** Splits a command into words like a shell, without its other features. */
export function splitShellWords(command: string): readonly string[] {
  const words = command.match(/(?:"[^"]*"|'[^']*'|[^\s"'])+/g) ?? [];
  return words.map((word) => word.replace(/"([^"]*)"|'([^']*)'/g, '$1$2'));
}

/** The command line that starts `command`, a host process's agent, on `host`. */
export function sshCommand(
  ssh: readonly string[],
  host: string,
  command = remoteCommand,
): readonly string[] {
  return [...ssh, '-T', ...settings.flatMap((setting) => ['-o', setting]), host, command];
}

/** The error for a host whose Node is not supported; undefined if the version is fine. */
export function nodeFault(host: string, version: string): Fault | undefined {
  if (isSupportedNode(version)) return undefined;
  const rule = `${host}: Node must be ${supportedNodeVersions}, found ${version}`;
  return { code: 'ERR_CONFIG', message: `${rule}\ninstall a newer one there: see nodejs.org` };
}

type Diagnosis = {
  readonly pattern: RegExp;
  readonly code: Fault['code'];
  readonly what: string;
  /** Advice; HOST stands for the host. */
  readonly next: string;
};

/** Explanations of ssh's messages: the first match counts. */
const diagnoses: readonly Diagnosis[] = [
  {
    pattern: /host key verification failed|host identification has changed/i,
    code: 'ERR_CONFIG',
    what: 'its host key is unknown or has changed',
    next: "run ssh HOST once manually and verify the key's fingerprint",
  },
  {
    pattern: /permission denied|too many authentication/i,
    code: 'ERR_CONFIG',
    what: 'it rejected the SSH key',
    next: `ssh HOST true must work without a password: ${advice.copySshKey}`,
  },
  {
    pattern: /could not resolve hostname|name or service not known/i,
    code: 'ERR_CONFIG',
    what: 'its name cannot be resolved',
    next: 'correct the name, or add it to ~/.ssh/config',
  },
  {
    pattern: /node: (command )?not found|not found: node|node.*no such file/i,
    code: 'ERR_CONFIG',
    what: 'Node.js is not on its PATH for SSH commands',
    next: `ssh HOST node --version must print ${supportedNodeVersions}`,
  },
  {
    pattern: /refused|timed out|no route|unreachable|reset by peer/i,
    code: 'ERR_PEER_LOST',
    what: 'it cannot be reached',
    next: 'is it up, and does sshd run there? try ssh HOST true',
  },
];

/** The reason why no host process could be started by ssh, which ended with `code` and wrote `outputTail`. */
export function sshFault(host: string, code: number | null, outputTail: readonly string[]): Fault {
  const text = outputTail.join(' | ');
  const detail = text === '' ? '' : `: ${text}`;
  const diagnosis = diagnoses.find(({ pattern }) => pattern.test(text));
  if (diagnosis) {
    const { what, next } = diagnosis;
    const message = `${host}: ${what}${detail}\n${next.replaceAll('HOST', host)}`;
    return { code: diagnosis.code, message };
  }
  const what = `${host}: ssh exited with code ${code} before the host process started${detail}`;
  return { code: 'ERR_PEER_LOST', message: `${what}\ntry ssh ${host} node --version` };
}

/** True if sshd has closed the connection before its greeting, as it does when it is busy. A jump host's failure to reach a machine is final. */
export const isDroppedLogin = (outputTail: readonly string[]): boolean =>
  outputTail.some((line) =>
    /_exchange_identification|^Connection (closed|reset) by .* port/.test(line),
  ) && !outputTail.some((line) => /(open|forwarding) failed/.test(line));

/** The fault for an ssh command that cannot be started at all. */
export function noSshFault(command: string, reason: string): Fault {
  const message = `the command "${command}" cannot be started: ${reason}`;
  return { code: 'ERR_CONFIG', message: msg`${message}\ninstall the OpenSSH client, or set --ssh` };
}
