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
export function addressOf({ name }: HostSpec): string {
  return name.slice(name.lastIndexOf('@') + 1);
}

// Only names that ssh cannot mistake for an option, and that a shell reads as a single word.
const namePattern = /^(?:[A-Za-z0-9_][\w.-]*@)?[A-Za-z0-9_:][\w.:-]*$/;

const nextStep = 'write hosts as `name slots=N`, one a line; # begins a comment';

/** Maximum slots in a host file. It exceeds a host's thread limit, because other launchers' slots are processes. */
const slotsMax = 9999;

function slotsOf(text: string): number | undefined {
  const slots = /^\d{1,4}$/.test(text) ? Number(text) : 0;
  return slots >= 1 ? Math.min(slots, limits.workersMax) : undefined;
}

const slotsRule = `slots must be an integer from 1 to ${slotsMax}`;

function checkNumber(hosts: readonly HostSpec[], from: string): readonly HostSpec[] {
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
    const slots = slotsOf(slotsText);
    if (slots !== undefined) return { name, slots };
    throw new SystemError('ERR_CONFIG', `-H ${item}: ${slotsRule}, got "${slotsText}"\n${next}`);
  });
  return checkNumber(hosts, '-H');
}

type Word = { readonly text: string; readonly at: string };
type BosenLine = { readonly id: number; readonly at: string; readonly host: HostSpec };

function refuse(word: Word, wrong: string): SystemError {
  return new SystemError('ERR_CONFIG', `${word.at}: ${wrong}, found "${word.text}"\n${nextStep}`);
}

/** Parses `name` or `name:slots`. A word with more colons is an IPv6 address. */
function nameOf(word: Word): { readonly name: string; readonly slots?: number } {
  const [, short, count] = /^([^:]+):([^:]*)$/.exec(word.text) ?? [];
  const name = short ?? word.text;
  if (!namePattern.test(name)) throw refuse(word, 'a line must begin with the name of a host');
  if (count === undefined) return { name };
  const slots = slotsOf(count);
  if (slots === undefined) throw refuse(word, slotsRule);
  return { name, slots };
}

function plainLine([first, ...settings]: readonly [Word, ...Word[]]): HostSpec {
  const { name, slots } = nameOf(first);
  const values = new Map(slots === undefined ? [] : [['slots', slots]]);
  for (const word of settings) {
    // max_slots limits Open MPI's processes on a host. It is ignored here: each host is one process.
    const [, key = '', value = ''] = /^(slots|max[_-]slots)=(.*)$/.exec(word.text) ?? [];
    if (key === '') throw refuse(word, 'only slots=N may follow the name');
    if (values.has(key)) throw refuse(word, `${key} must be given once`);
    const count = slotsOf(value);
    if (count === undefined) throw refuse(word, slotsRule);
    values.set(key, count);
  }
  const given = values.get('slots');
  return { name, ...(given !== undefined && { slots: given }) };
}

function bosenLine(id: Word, name: Word, port: Word): BosenLine {
  if (!namePattern.test(name.text)) throw refuse(name, 'an address must follow the id');
  const number = Number(port.text);
  if (number < 1 || number > 65535) throw refuse(port, 'a port is a number from 1 to 65535');
  return { id: Number(id.text), at: id.at, host: { name: name.text, port: number } };
}

/** The hosts sorted by id. The ids need not be consecutive. */
function bosenHosts(lines: readonly BosenLine[]): readonly HostSpec[] {
  const sorted = [...lines].sort((a, b) => a.id - b.id);
  sorted.forEach(({ id, at }, i) => {
    if (id !== sorted[i - 1]?.id) return;
    const wrong = `${at}: every id must occur once, found "${id}" again`;
    throw new SystemError('ERR_CONFIG', `${wrong}\nnumber the hosts 0, 1, 2, …`);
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
    const found = [...line.replace(/#.*/, '').matchAll(/\S+/g)];
    const words = found.map(({ 0: word, index }) => ({
      text: word,
      at: `${path}:${i + 1}:${index + 1}`,
    }));
    const [first, second, third] = words;
    if (first === undefined) return;
    const numbered = /^\d+$/.test(first.text) && third !== undefined && /^\d+$/.test(third.text);
    if (numbered && second !== undefined && words.length === 3) {
      if (plain.length > 0) throw refuse(first, 'the lines before this one have no id');
      bosen.push(bosenLine(first, second, third));
    } else {
      if (bosen.length > 0) throw refuse(first, 'every line must be `id address port`');
      plain.push(plainLine([first, ...words.slice(1)]));
    }
  });
  return checkNumber(bosen.length > 0 ? bosenHosts(bosen) : plain, path);
}
