// Lets `perpetuum train` join, as one rank, a run that another program starts. The rank comes from the options or from
// a launcher's environment. If neither gives the address of rank 0, the ranks find it through rendezvous.ts.
import { createHmac } from 'node:crypto';
import { advice } from '../../base/platform-advice.ts';
import { SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import type { PortRange } from '../../base/ports.ts';
import { readPidNamespace } from '../../base/running.ts';
import { bindAddress, isLoopback, type ClusterConfig } from '../../base/cluster-config.ts';
import { readRankEnvironment, type RankEnvironment, type Variables } from './environment.ts';
import { findLauncher, type LauncherProcess } from './launcher-process.ts';
import { createPmiRendezvous } from './pmi-rendezvous.ts';
import { createFileRendezvous } from './file-rendezvous.ts';
import type { RendezvousResult, Rendezvous } from './rendezvous.ts';
import { openPmi } from './pmi.ts';
import { isTypedInPtyShell } from './pty-shell.ts';
import { readSecret, readUserSecret } from './secret.ts';

/** The options of `train` for runs on several hosts. */
export type JoinOptions = {
  readonly rank: number | undefined;
  readonly size: number | undefined;
  /** HOST:PORT */
  readonly master: string | undefined;
  readonly secret: string | undefined;
  readonly insecure: boolean;
  readonly joinTimeoutMs?: number | undefined;
  readonly portRange?: PortRange | undefined;
};

/** What a rank knows about its run before it contacts the others. */
export type RankInfo = Pick<
  RankEnvironment,
  'rank' | 'size' | 'localSize' | 'cores' | 'coresHere' | 'host'
> & {
  /** Where this information comes from, for messages. */
  readonly source: string;
};

export type JoinedRun = {
  readonly rankInfo: RankInfo;
  /** This host's name, for messages. */
  readonly host: string;
  readonly warning: Message | undefined;
  /** The process that started the ranks on this machine. Undefined if unknown, or if the ranks were set up by hand. */
  readonly launcher: LauncherProcess | undefined;
  /** The cluster configuration of this rank, as soon as it is known. @throws ERR_PEER_LOST, ERR_CONFIG */
  resolveCluster(): Promise<ClusterConfig>;
  /** Tells the other ranks, if needed, the port that rank 0 listens on. @throws ERR_PEER_LOST */
  announce(port: number): Promise<void>;
  /** Ends the rendezvous, once all ranks have joined or the run is over. */
  close(): void;
};

function usageError(problem: Message, next: Message): SystemError {
  return new SystemError('ERR_CONFIG', msg`${problem}\n${next}`);
}

function parseMaster(text: string): { host: string; port: number } {
  const [, bracketed, plain, digits] = /^(?:\[([^\]]+)\]|([^:]+)):(\d{1,5})$/.exec(text) ?? [];
  const host = bracketed ?? plain;
  const port = Number(digits);
  if (host !== undefined && port >= 1 && port <= 65535) return { host, port };
  const next = msg`for example --master 10.0.0.1:29511; put an IPv6 address in brackets`;
  throw usageError(msg`--master must be HOST:PORT of rank 0, got "${text}"`, next);
}

/**
 * How ranks find each other: by given addresses, by a file, or by their launcher. A run's id never includes the name of
 * rank 0, which each host may spell differently.
 */
export type Discovery =
  | { readonly kind: 'known'; readonly rankZero: ClusterConfig['rankZero']; readonly runId: string }
  | { readonly kind: 'here'; readonly launch: string }
  | { readonly kind: 'pmi'; readonly descriptor: number };

function readExplicitDiscovery({
  rank,
  size,
  master,
}: JoinOptions): { rankInfo: RankInfo; discovery: Discovery } | undefined {
  const count = [rank, size, master].filter((value) => value !== undefined).length;
  if (count === 0) return undefined;
  if (rank === undefined || size === undefined || master === undefined) {
    const next = 'every host needs its rank (0 to N - 1), N, and the address of rank 0';
    throw usageError(msg`--host-rank, --world-size and --master must be given together`, next);
  }
  if (rank >= size) {
    throw usageError(
      msg`--host-rank must be below --world-size ${size}, got ${rank}`,
      'ranks start at 0',
    );
  }
  const rankInfo = {
    source: 'options',
    rank,
    size,
    localSize: 1,
    cores: undefined,
    host: undefined,
  };
  const rankZero = parseMaster(master);
  return { rankInfo, discovery: { kind: 'known', rankZero, runId: `options-${rankZero.port}` } };
}

/** Ports of a rank 0 that is given none and cannot announce one. They are many, since jobs must not draw the same. */
const derivedPorts: PortRange = { first: 15_000, last: 29_999 };

/** Derives a port from the FNV-1a hash of a text. */
function derivePort(text: string, { first, last } = derivedPorts): number {
  let hash = 0x811c9dc5;
  for (const character of text) {
    hash = Math.imul(hash ^ (character.codePointAt(0) ?? 0), 0x01000193) >>> 0;
  }
  return first + (hash % (last - first + 1));
}

type DiscoveryOptions = Pick<JoinOptions, 'portRange'> & {
  readonly secured: boolean;
  /** Returns a unique id of the launcher's process; undefined if the system does not reveal it. */
  readonly launcherId: () => string | undefined;
};

/**
 * Chooses how the ranks of a launcher's run find each other. On one machine they use a file. On several machines they
 * use a known address with the user's secret, or the launcher's PMI.
 * @throws ERR_CONFIG if none of these ways is possible
 */
export function chooseDiscovery(
  environment: RankEnvironment,
  { secured, launcherId, portRange }: DiscoveryOptions,
): Discovery {
  const { source, size, master, pmi } = environment;
  const { host, port } = master;
  if (environment.localSize === size) {
    const launch = environment.launch ?? launcherId();
    if (launch !== undefined) return { kind: 'here', launch: `${source} ${launch}` };
  }
  const launch = environment.launch ?? (port === undefined ? undefined : `port ${port}`);
  const known = host !== undefined && launch !== undefined;
  if (known && (secured || isLoopback(host))) {
    const runId = `${source}-${launch}`;
    return { kind: 'known', rankZero: { host, port: port ?? derivePort(runId, portRange) }, runId };
  }
  if (pmi !== undefined) return { kind: 'pmi', descriptor: pmi };
  if (host === undefined) {
    const next = "pass rank 0's host to all ranks: mpirun -x MASTER_ADDR=HOST … (MPICH: -genv)";
    const what = 'MASTER_ADDR is missing, and the ranks are on several machines';
    throw usageError(`${source}: ${what}`, next);
  }
  throw missingSecretError(environment);
}

function missingSecretError({ size, source }: RankInfo): SystemError {
  const rule = msg`a run of ${size} hosts (${source}) needs --secret FILE, the same on all of them`;
  const other = source === 'Slurm' ? msg`srun --mpi=pmi2` : msg`--insecure on a private network`;
  return usageError(rule, msg`${advice.createSecret}; or ${other}`);
}

/** Combines the user's secret with the secret of the rendezvous. */
function mixSecrets(
  result: RendezvousResult,
  userSecret: Uint8Array | undefined,
): RendezvousResult {
  if (userSecret === undefined) return result;
  const secret = new Uint8Array(createHmac('sha256', userSecret).update(result.secret).digest());
  return { ...result, secret };
}

/**
 * This process as a rank of a run; undefined if it runs alone. Options take precedence over the environment.
 * @throws ERR_CONFIG if a setting is missing, or if the connections between hosts would not be encrypted
 */
export function joinRun(
  options: JoinOptions,
  variables: Variables,
  hostname: string,
): JoinedRun | undefined {
  const explicit = readExplicitDiscovery(options);
  const environment = explicit ? undefined : readRankEnvironment(variables);
  const rankInfo = explicit?.rankInfo ?? environment;
  if (rankInfo === undefined || rankInfo.size === 1) return undefined;
  if (environment?.source === 'Slurm' && isTypedInPtyShell(variables)) return undefined;
  const { rank, size } = rankInfo;
  const timeoutMs = options.joinTimeoutMs ?? limits.joinTimeoutMs;
  const { insecure, portRange } = options;
  const secretFile = options.secret === undefined ? undefined : readSecret(options.secret);
  const secured = secretFile !== undefined || insecure;
  // If the variables were set by hand, the process that set them may end before the ranks.
  const byHand =
    environment?.source === 'torchrun' && variables['TORCHELASTIC_RUN_ID'] === undefined;
  const launcher =
    environment && !byHand ? findLauncher(process.pid, environment.rankVariable) : undefined;
  const launcherId = () => launcher && `${launcher.id} in ${readPidNamespace()}`;
  const discovery =
    explicit?.discovery ?? chooseDiscovery(environment!, { secured, launcherId, portRange });
  const host = rankInfo.host ?? hostname;
  const position = { rank, size, host, hostsHere: rankInfo.localSize };
  const common = { ...position, joinTimeoutMs: timeoutMs, ...(portRange && { portRange }) };
  const base = { rankInfo, host, warning: secretFile?.warning, launcher };
  if (discovery.kind === 'known') {
    const { rankZero, runId } = discovery;
    if (!secured && !isLoopback(rankZero.host)) throw missingSecretError(rankInfo);
    const bind = bindAddress(rankZero.host, common);
    // Traffic within this machine need not be encrypted, but other users must not join.
    const security = secured
      ? { secret: secretFile?.secret, insecure }
      : { secret: readUserSecret(), insecure: true };
    const known = { ...common, rankZero, bind, ...security, runId };
    return {
      ...base,
      resolveCluster: () => Promise.resolve(known),
      announce: () => Promise.resolve(),
      close: () => undefined,
    };
  }
  const rendezvous: Rendezvous =
    discovery.kind === 'here'
      ? createFileRendezvous({ launch: discovery.launch, timeoutMs })
      : createPmiRendezvous({
          pmi: openPmi(discovery.descriptor),
          rank,
          size,
          timeoutMs,
          host: environment?.master.host ?? host,
          port: environment?.master.port ?? 0,
        });
  return {
    ...base,
    announce: rendezvous.announce.bind(rendezvous),
    close: rendezvous.close.bind(rendezvous),
    async resolveCluster() {
      const result = mixSecrets(
        await (rank === 0 ? rendezvous.begin() : rendezvous.find()),
        secretFile?.secret,
      );
      const bind = bindAddress(result.rankZero.host, common);
      // Traffic within this machine need not be encrypted, but ranks are still authenticated.
      return { ...common, ...result, bind, insecure: insecure || discovery.kind === 'here' };
    },
  };
}
