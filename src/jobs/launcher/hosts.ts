// Parses the hosts of a run: `-H a:2,b:2`, or a host file with one host per line. Files written for other launchers
// work, too:
//
//   a slots=2 max_slots=4      Open MPI, DeepSpeed: two worker threads
//   a:2                        MPICH: the same
//   user@b                     a thread for every core of that host
//   0 10.0.0.1 9999            Bösen: id, address, port
//
// A host that is named twice takes part twice.
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';

export type HostSpec = {
  /** As ssh takes it: `host` or `user@host`. */
  readonly name: string;
  /** Worker threads. */
  readonly slots?: number;
  readonly port?: number;
};

/** The name by which other hosts reach it. */
export function hostAddress({ name }: HostSpec): string {
  return name.slice(name.lastIndexOf('@') + 1);
}

// Only names that ssh cannot mistake for an option, and that a shell reads as a single word.
const namePattern = /^(?:[A-Za-z0-9_][\w.-]*@)?[A-Za-z0-9_:][\w.:-]*$/;

const nextStep = 'list hosts as `name slots=N`, one per line; # starts a comment';

/** Maximum slots in a host file. It exceeds a host's thread limit, because other launchers' slots are processes. */
const slotsMax = 9999;

function parseSlots(text: string): number | undefined {
  const slots = /^\d{1,4}$/.test(text) ? Number(text) : 0;
  return slots >= 1 ? Math.min(slots, limits.workersMax) : undefined;
}

const slotsRule = `slots must be an integer from 1 to ${slotsMax}`;

function checkHostCount(hosts: readonly HostSpec[], from: string): readonly HostSpec[] {
  if (hosts.length > 0 && hosts.length <= limits.hostsMax) return hosts;
  const rule = `${from} must name 1 to ${limits.hostsMax} hosts, it names ${hosts.length}`;
  throw new SystemError('ERR_CONFIG', `${rule}\n${nextStep}`);
}

/** Parses `a:2,b:2`. An IPv6 address is written in brackets. @throws ERR_CONFIG */
export function parseHostList(text: string): readonly HostSpec[] {
  const hosts = text.split(',').map((item): HostSpec => {
    const [, bracketed, plain, slotsText] =
      /^(?:\[([^\]]*)\]|([^:]*))(?::(.*))?$/.exec(item.trim()) ?? [];
    const name = bracketed ?? plain ?? '';
    const next = 'write -H name:SLOTS,name:SLOTS, for example -H a:2,b:2';
    if (!namePattern.test(name)) {
      throw new SystemError('ERR_CONFIG', `-H must name hosts, got "${item}"\n${next}`);
    }
    if (slotsText === undefined) return { name };
    const slots = parseSlots(slotsText);
    if (slots !== undefined) return { name, slots };
    throw new SystemError('ERR_CONFIG', `-H ${item}: ${slotsRule}, got "${slotsText}"\n${next}`);
  });
  return checkHostCount(hosts, '-H');
}

type Token = { readonly text: string; readonly location: string };
type BosenLine = { readonly id: number; readonly location: string; readonly host: HostSpec };

function syntaxError(word: Token, problem: string): SystemError {
  return new SystemError(
    'ERR_CONFIG',
    `${word.location}: ${problem}, found "${word.text}"\n${nextStep}`,
  );
}

/** Parses `name` or `name:slots`. A word with more colons is an IPv6 address. */
function parseName(word: Token): { readonly name: string; readonly slots?: number } {
  const [, short, count] = /^([^:]+):([^:]*)$/.exec(word.text) ?? [];
  const name = short ?? word.text;
  if (!namePattern.test(name)) throw syntaxError(word, 'a line must begin with the name of a host');
  if (count === undefined) return { name };
  const slots = parseSlots(count);
  if (slots === undefined) throw syntaxError(word, slotsRule);
  return { name, slots };
}

function parsePlainLine([first, ...settings]: readonly [Token, ...Token[]]): HostSpec {
  const { name, slots } = parseName(first);
  const values = new Map(slots === undefined ? [] : [['slots', slots]]);
  for (const word of settings) {
    // max_slots limits Open MPI's processes on a host. It is ignored here: each host is one process.
    const [, key = '', value = ''] = /^(slots|max[_-]slots)=(.*)$/.exec(word.text) ?? [];
    if (key === '') throw syntaxError(word, 'only slots=N may follow the name');
    if (values.has(key)) throw syntaxError(word, `${key} must be given once`);
    const count = parseSlots(value);
    if (count === undefined) throw syntaxError(word, slotsRule);
    values.set(key, count);
  }
  const slotCount = values.get('slots');
  return { name, ...(slotCount !== undefined && { slots: slotCount }) };
}

function parseBosenLine(id: Token, name: Token, port: Token): BosenLine {
  if (!namePattern.test(name.text)) throw syntaxError(name, 'an address must follow the id');
  const number = Number(port.text);
  if (number < 1 || number > 65535) throw syntaxError(port, 'a port is a number from 1 to 65535');
  return { id: Number(id.text), location: id.location, host: { name: name.text, port: number } };
}

/** The hosts sorted by id. The ids need not be consecutive. */
function sortBosenHosts(lines: readonly BosenLine[]): readonly HostSpec[] {
  const sorted = [...lines].sort((a, b) => a.id - b.id);
  sorted.forEach(({ id, location }, i) => {
    if (id !== sorted[i - 1]?.id) return;
    const problem = `${location}: every id must occur once, found "${id}" again`;
    throw new SystemError('ERR_CONFIG', `${problem}\nnumber the hosts 0, 1, 2, …`);
  });
  // Up to Bösen 0.93, id 0 was a name server on the machine of host 1, and hosts had the ids 1, 1000, 2000, …
  const withNameServer = sorted[0]?.id === 0 && sorted.some(({ id }) => id >= 1000);
  return sorted.slice(withNameServer ? 1 : 0).map(({ host }) => host);
}

/** @throws ERR_CONFIG that begins with `path:line:column` of the error */
export function parseHostFile(text: string, path: string): readonly HostSpec[] {
  const plain: HostSpec[] = [];
  const bosen: BosenLine[] = [];
  const lines = text.replace(/^\uFEFF/, '').split(/\r\n|\n|\r/);
  lines.forEach((line, i) => {
    const matches = [...line.replace(/#.*/, '').matchAll(/\S+/g)];
    const words = matches.map(({ 0: word, index }) => ({
      text: word,
      location: `${path}:${i + 1}:${index + 1}`,
    }));
    const [first, second, third] = words;
    if (first === undefined) return;
    const numbered = /^\d+$/.test(first.text) && third !== undefined && /^\d+$/.test(third.text);
    if (numbered && second !== undefined && words.length === 3) {
      if (plain.length > 0) throw syntaxError(first, 'the earlier lines have no id');
      bosen.push(parseBosenLine(first, second, third));
    } else {
      if (bosen.length > 0) throw syntaxError(first, 'every line must be `id address port`');
      plain.push(parsePlainLine([first, ...words.slice(1)]));
    }
  });
  return checkHostCount(bosen.length > 0 ? sortBosenHosts(bosen) : plain, path);
}
