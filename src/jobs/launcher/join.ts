// Lets `perpetuum train` join, as one rank, a run that another program starts. The rank comes from the options or from
// a launcher's environment. If neither gives the address of rank 0, the ranks find it through meeting.ts.
import { createHmac } from 'node:crypto';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { bindAddress, isLoopback, type ClusterPlace } from '../../base/place.ts';
import { placeFromEnvironment, type EnvironmentPlace, type Variables } from './environment.ts';
import { findLauncher, type LauncherProcess } from './launcher-process.ts';
import { meetByPmi } from './meet-by-pmi.ts';
import { meetHere } from './meet-here.ts';
import type { Found, Meeting } from './meeting.ts';
import { openPmi } from './pmi.ts';
import { readSecret } from './secret.ts';

/** The options of `train` for runs on several hosts. */
export type JoinOptions = {
  readonly rank: number | undefined;
  readonly size: number | undefined;
  /** HOST:PORT */
  readonly master: string | undefined;
  readonly secret: string | undefined;
  readonly insecure: boolean;
  readonly joinTimeoutMs?: number | undefined;
};

/** Facts that a rank has about its run before it contacts the others. */
export type Told = Pick<
  EnvironmentPlace,
  'rank' | 'size' | 'localSize' | 'cores' | 'coresHere' | 'host'
> & {
  /** Where these facts come from, for messages. */
  readonly source: string;
};

export type Joined = {
  readonly told: Told;
  /** This host's name, for messages. */
  readonly host: string;
  readonly warning: string | undefined;
  /** The process that started the ranks on this machine. Undefined if unknown, or if the ranks were set up by hand. */
  readonly launcher: LauncherProcess | undefined;
  /** The place of this rank, as soon as it is known. @throws ERR_PEER_LOST, ERR_CONFIG */
  place(): Promise<ClusterPlace>;
  /** Tells the other ranks, if needed, the port that rank 0 listens on. @throws ERR_PEER_LOST */
  announce(port: number): Promise<void>;
  /** Ends the meeting, once all ranks have joined or the run is over. */
  close(): void;
};

function usage(wrong: string, next: string): SystemError {
  return new SystemError('ERR_CONFIG', `${wrong}\n${next}`);
}

function masterOf(text: string): { host: string; port: number } {
  const [, bracketed, plain, digits] = /^(?:\[([^\]]+)\]|([^:]+)):(\d{1,5})$/.exec(text) ?? [];
  const host = bracketed ?? plain;
  const port = Number(digits);
  if (host !== undefined && port >= 1 && port <= 65535) return { host, port };
  const next = 'for example --master 10.0.0.1:29511; an IPv6 address stands in brackets';
  throw usage(`--master must be HOST:PORT of rank 0, got "${text}"`, next);
}

/** Ways in which ranks find each other: by given addresses, by a file, or by their launcher. */
export type Way =
  | { readonly kind: 'known'; readonly rankZero: ClusterPlace['rankZero']; readonly runId: string }
  | { readonly kind: 'here'; readonly launch: string }
  | { readonly kind: 'pmi'; readonly descriptor: number };

function explicitWay({ rank, size, master }: JoinOptions): { told: Told; way: Way } | undefined {
  const given = [rank, size, master].filter((value) => value !== undefined).length;
  if (given === 0) return undefined;
  if (rank === undefined || size === undefined || master === undefined) {
    const next = 'every host is given its rank (0 to N - 1), N, and where rank 0 listens';
    throw usage('--host-rank, --world-size and --master must be given together', next);
  }
  if (rank >= size) {
    throw usage(`--host-rank must be below --world-size ${size}, got ${rank}`, 'ranks begin at 0');
  }
  const told = { source: 'options', rank, size, localSize: 1, cores: undefined, host: undefined };
  return { told, way: { kind: 'known', rankZero: masterOf(master), runId: `options-${master}` } };
}

const derivedPorts = { from: 15_000, count: 15_000 };

/** Derives a port from the FNV-1a hash of a text. The port is below the ephemeral range. */
function portOf(text: string): number {
  let hash = 0x811c9dc5;
  for (const character of text) {
    hash = Math.imul(hash ^ (character.codePointAt(0) ?? 0), 0x01000193) >>> 0;
  }
  return derivedPorts.from + (hash % derivedPorts.count);
}

/**
 * Chooses how the ranks of a launcher's run find each other. On one machine they use a file. On several machines they
 * use a known address with the user's secret, or the launcher's PMI.
 * `launcherId` returns a unique id of the launcher's process; undefined if the system does not reveal it.
 * @throws ERR_CONFIG if none of these ways is possible
 */
export function wayOf(
  place: EnvironmentPlace,
  { secured, launcherId }: { secured: boolean; launcherId: () => string | undefined },
): Way {
  const { source, size, master, pmi } = place;
  const { host, port } = master;
  if (place.localSize === size) {
    const launch = place.launch ?? launcherId();
    if (launch !== undefined) return { kind: 'here', launch: `${source} ${launch}` };
  }
  const launch = place.launch ?? (port === undefined ? undefined : `${host}:${port}`);
  const known = host !== undefined && launch !== undefined;
  if (known && (secured || isLoopback(host))) {
    const runId = `${source}-${launch}`;
    return { kind: 'known', rankZero: { host, port: port ?? portOf(runId) }, runId };
  }
  if (pmi !== undefined) return { kind: 'pmi', descriptor: pmi };
  if (host === undefined) {
    const next = 'name the host of rank 0 to all: mpirun -x MASTER_ADDR=HOST … (MPICH: -genv)';
    const what = 'MASTER_ADDR is missing, and the ranks are on several machines';
    throw usage(`${source}: ${what}`, next);
  }
  const rule = `a run of ${size} hosts (${source}) needs --secret FILE, the same on all of them`;
  throw usage(rule, needsNone(source));
}

function needsNone(source: string): string {
  const make = 'head -c 32 /dev/urandom > secret; chmod 600 secret';
  const other = source === 'Slurm' ? 'srun --mpi=pmi2' : '--insecure on a network of your own';
  return `${make}; or ${other}`;
}

/** Combines the user's secret with the secret of the meeting. */
function mix(found: Found, own: Uint8Array | undefined): Found {
  if (own === undefined) return found;
  const secret = new Uint8Array(createHmac('sha256', own).update(found.secret).digest());
  return { ...found, secret };
}

/**
 * This process as a rank of a run; undefined if it runs alone. Options take precedence over the environment.
 * @throws ERR_CONFIG if a setting is missing, or if the connections between hosts would not be encrypted
 */
export function joinRun(
  options: JoinOptions,
  variables: Variables,
  ownName: string,
): Joined | undefined {
  const explicit = explicitWay(options);
  const place = explicit ? undefined : placeFromEnvironment(variables);
  const told = explicit?.told ?? place;
  if (told === undefined || told.size === 1) return undefined;
  const { rank, size } = told;
  const timeoutMs = options.joinTimeoutMs ?? limits.joinTimeoutMs;
  const { insecure } = options;
  const read = options.secret === undefined ? undefined : readSecret(options.secret);
  const secured = read !== undefined || insecure;
  // If the variables were set by hand, the process that set them may end before the ranks.
  const byHand = place?.source === 'torchrun' && variables['TORCHELASTIC_RUN_ID'] === undefined;
  const launcher = place && !byHand ? findLauncher(process.pid, place.marker) : undefined;
  const way = explicit?.way ?? wayOf(place!, { secured, launcherId: () => launcher?.id });
  const host = told.host ?? ownName;
  const common = { rank, size, host, hostsHere: told.localSize, joinTimeoutMs: timeoutMs };
  const facts = { told, host, warning: read?.warning, launcher };
  if (way.kind === 'known') {
    const { rankZero, runId } = way;
    if (!secured && !isLoopback(rankZero.host)) {
      const rule = `a run of ${size} hosts (${told.source}) needs --secret FILE, the same on all of them`;
      throw usage(rule, needsNone(told.source));
    }
    const bind = bindAddress(rankZero.host, rank === 0 ? rankZero.host : host);
    const known = { ...common, rankZero, bind, secret: read?.secret, insecure, runId };
    return {
      ...facts,
      place: () => Promise.resolve(known),
      announce: () => Promise.resolve(),
      close: () => undefined,
    };
  }
  const meeting: Meeting =
    way.kind === 'here'
      ? meetHere({ launch: way.launch, timeoutMs })
      : meetByPmi({
          pmi: openPmi(way.descriptor),
          rank,
          size,
          timeoutMs,
          host: place?.master.host ?? host,
          port: place?.master.port ?? 0,
        });
  return {
    ...facts,
    announce: meeting.announce.bind(meeting),
    close: meeting.close.bind(meeting),
    async place() {
      const found = mix(await (rank === 0 ? meeting.begin() : meeting.find()), read?.secret);
      const { rankZero } = found;
      const bind = bindAddress(rankZero.host, rank === 0 ? rankZero.host : host);
      // Traffic within this machine need not be encrypted, but ranks are still authenticated.
      return { ...common, ...found, bind, insecure: insecure || way.kind === 'here' };
    },
  };
}
