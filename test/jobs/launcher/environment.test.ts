// `perpetuum train` under other launchers: their variables as a table, and the processes that join a run.
import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { posixTest } from '../../helpers/platform.ts';
import { SystemError } from '../../../src/base/errors.ts';
import { formatMessage } from '../../../src/base/message.ts';
import { readRankEnvironment } from '../../../src/jobs/launcher/environment.ts';
import { joinRun, chooseDiscovery, type JoinOptions } from '../../../src/jobs/launcher/join.ts';
import { withVariables } from '../../helpers/file-server.ts';
import { withFolder } from '../../helpers/command.ts';

function variables(text: string): Record<string, string> {
  const pairs = text.split(' ').filter((pair) => pair !== '');
  return Object.fromEntries(pairs.map((pair) => pair.split('=') as [string, string]));
}

const torch = 'RANK=1 WORLD_SIZE=4 MASTER_ADDR=10.0.0.1 MASTER_PORT=4711';
const ompi = 'OMPI_COMM_WORLD_RANK=1 OMPI_COMM_WORLD_SIZE=2';
const step =
  'SLURM_PROCID=2 SLURM_NTASKS=4 SLURM_STEP_ID=0 SLURM_JOB_ID=77 SLURM_JOB_NODELIST=n[1-3,7]';
const pmi = 'PMI_RANK=0 PMI_SIZE=2 PMI_FD=6';
/** Variables that srun sets for mpiexec's helper, which passes them on: the helper's number, and one task each. */
const helper =
  'SLURM_PROCID=0 SLURM_STEP_NUM_TASKS=2 SLURM_STEP_ID=1 SLURM_JOB_ID=77 PMI_JOBID=77.1';
const batch = 'SLURM_PROCID=0 SLURM_NTASKS=4 SLURM_JOB_ID=77 SLURM_JOB_NODELIST=n1';

/** rank/size source @host:port launch, pmi, local, cores, own host; the error's first line; or -. */
function describeEnvironment(text: string): string {
  try {
    const place = readRankEnvironment(variables(text));
    if (place === undefined) return '-';
    const { rank, size, master, source, launch, localSize, cores, coresHere, host } = place;
    const local = localSize === 1 ? undefined : localSize;
    const facts = { pmi: place.pmi, local, cores, coresHere, host };
    const more = Object.entries(facts).flatMap(([name, value]) =>
      value === undefined ? [] : [`${name}=${value}`],
    );
    const where = `${rank}/${size} ${source} @${master.host ?? ''}:${master.port ?? ''}`;
    return [where, launch ?? '-', ...more].join(' ');
  } catch (thrown) {
    assert.ok(thrown instanceof SystemError && thrown.code === 'ERR_CONFIG', String(thrown));
    const [first = '', next = ''] = thrown.message.split('\n');
    assert.ok(next !== '', 'it says what to do');
    return first;
  }
}

const table: readonly (readonly [string, string])[] = [
  ['', '-'],
  ['RANK=3', '-'],
  [torch, '1/4 torchrun @10.0.0.1:4711 port 4711'],
  [`${torch} LOCAL_WORLD_SIZE=2`, '1/4 torchrun @10.0.0.1:4711 port 4711 local=2'],
  // Its own store has that port.
  [
    `${torch} TORCHELASTIC_USE_AGENT_STORE=True TORCHELASTIC_RUN_ID=none`,
    '1/4 torchrun @10.0.0.1:4712 none port 4711',
  ],
  ['RANK=0 WORLD_SIZE=1', '-'],
  ['RANK=0 WORLD_SIZE=2 MASTER_PORT=1', 'torchrun: MASTER_ADDR is missing'],
  ['RANK=0 WORLD_SIZE=2 MASTER_ADDR=a', 'torchrun: MASTER_PORT is missing'],
  ['RANK=2 WORLD_SIZE=2', 'torchrun: RANK must be an integer from 0 to 1, got "2"'],
  ['RANK=x WORLD_SIZE=2', 'torchrun: RANK must be an integer from 0 to 1, got "x"'],
  ['RANK=0 WORLD_SIZE=-1', 'torchrun: WORLD_SIZE must be an integer from 1 to 256, got "-1"'],
  [
    'RANK=0 WORLD_SIZE=2 MASTER_ADDR=a MASTER_PORT=70000',
    'torchrun: MASTER_PORT must be an integer from 1 to 65535, got "70000"',
  ],
  [`${ompi} OMPI_COMM_WORLD_LOCAL_SIZE=2 PMIX_NAMESPACE=j1`, '1/2 Open MPI @: j1 local=2'],
  [`${ompi} MASTER_ADDR=a PMIX_HOSTNAME=b`, '1/2 Open MPI @a: - host=b'],
  [`${ompi} MASTER_ADDR=a MASTER_PORT=9`, '1/2 Open MPI @a:9 -'],
  // Its first rank is on the first host of the job.
  [`${ompi} SLURM_JOB_NODELIST=n[3-4]`, '1/2 Open MPI @n3: -'],
  ['OMPI_COMM_WORLD_RANK=1', 'Open MPI: OMPI_COMM_WORLD_SIZE is missing'],
  ['OMPI_COMM_WORLD_SIZE=2', 'Open MPI: OMPI_COMM_WORLD_RANK is missing'],
  ['OMPI_COMM_WORLD_RANK=0 OMPI_COMM_WORLD_SIZE=1', '-'],
  [step, '2/4 Slurm @n1: 77.0'],
  [`${step} SLURM_STEP_NODELIST=n[2-3]`, '2/4 Slurm @n2: 77.0'],
  [`${step} SLURM_STEP_NUM_TASKS=3`, '2/3 Slurm @n1: 77.0'],
  [`${step} SLURM_NODEID=1 SLURM_STEP_TASKS_PER_NODE=1,2(x2)`, '2/4 Slurm @n1: 77.0 local=2'],
  [`${step} SLURM_CPUS_PER_TASK=6 SLURMD_NODENAME=n3`, '2/4 Slurm @n1: 77.0 cores=6 host=n3'],
  [
    `${step} SLURM_CPUS_ON_NODE=8 SLURM_TASKS_PER_NODE=4`,
    '2/4 Slurm @n1: 77.0 local=4 coresHere=8',
  ],
  [`${step} MASTER_ADDR=a MASTER_PORT=9`, '2/4 Slurm @a:9 77.0'],
  // The batch script and an interactive shell are no tasks.
  [batch, '-'],
  [step.replace('STEP_ID=0', 'STEP_ID=4294967290'), '-'],
  ['SLURM_PROCID=0 SLURM_NTASKS=2 SLURM_STEP_ID=0', 'Slurm: SLURM_JOB_NODELIST is missing'],
  [step.replace('n[1-3,7]', 'n[1-'), 'node list "n[1-": a bracket is not closed'],
  [`${pmi} MPI_LOCALNRANKS=2`, '0/2 MPICH @: - pmi=6 local=2'],
  [`${pmi} MPIR_CVAR_CH3_INTERFACE_HOSTNAME=a`, '0/2 MPICH @: - pmi=6 host=a'],
  ['PMI_RANK=1', 'MPICH: PMI_SIZE is missing'],
  // The nearest launcher decides: torchrun under srun, mpiexec and mpirun in a batch job.
  [`${torch} ${step}`, '1/4 torchrun @10.0.0.1:4711 port 4711'],
  [`${batch} ${pmi} MPI_LOCALNRANKS=2`, '0/2 MPICH @: - pmi=6 local=2'],
  [`${helper} ${pmi} MPI_LOCALNRANKS=1`, '0/2 MPICH @: - pmi=6'],
  [`${helper} ${ompi} SLURM_JOB_NODELIST=n1`, '1/2 Open MPI @n1: -'],
  // srun --mpi=pmi2 has the variables of MPICH, too.
  [`${step} ${pmi} PMI_JOBID=77.0`, '2/4 Slurm @n1: 77.0 pmi=6'],
];
for (const [text, expected] of table) {
  test(`parses the launcher environment: ${text || 'nothing'}`, () =>
    assert.is(describeEnvironment(text), expected));
}

/** The way in which ranks meet, with their settings; or the first line of the error. */
function way(text: string, { secured = false, launcher = '' } = {}): string {
  const place = readRankEnvironment(variables(text));
  assert.ok(place !== undefined);
  try {
    const found = chooseDiscovery(place, { secured, launcherId: () => launcher || undefined });
    if (found.kind === 'here') return `here: ${found.launch}`;
    if (found.kind === 'pmi') return `pmi ${found.descriptor}`;
    return `known: ${found.rankZero.host}:${found.rankZero.port} ${found.runId}`;
  } catch (thrown) {
    assert.ok(thrown instanceof SystemError && thrown.code === 'ERR_CONFIG', String(thrown));
    return thrown.message.split('\n')[0] ?? '';
  }
}

const missingSecretMessage = (source: string, size: number) =>
  `a run of ${size} hosts (${source}) needs --secret FILE, the same on all of them`;
const unnamed = 'MASTER_ADDR is missing, and the ranks are on several machines';
const near = { ompi: `${ompi} OMPI_COMM_WORLD_LOCAL_SIZE=2`, pmi: `${pmi} MPI_LOCALNRANKS=2` };

// Ports that are derived are FNV-1a of the job's name, computed elsewhere.
const ways: readonly (readonly [string, Parameters<typeof way>[1], string])[] = [
  // One machine: no secret, no port.
  [`${near.ompi} PMIX_NAMESPACE=j1`, {}, 'here: Open MPI j1'],
  [`${near.ompi} PMIX_NAMESPACE=j1`, { secured: true }, 'here: Open MPI j1'],
  [near.pmi, { launcher: '7-99' }, 'here: MPICH 7-99'],
  [near.pmi, {}, 'pmi 6'],
  [`${torch} LOCAL_WORLD_SIZE=4`, {}, 'here: torchrun port 4711'],
  [`${step} SLURM_STEP_TASKS_PER_NODE=4`, {}, 'here: Slurm 77.0'],
  // Several: by the launcher, or at an address that all know, with a secret.
  [pmi, { launcher: '7-99' }, 'pmi 6'],
  [`${step} PMI_FD=5 PMI_JOBID=77.0`, {}, 'pmi 5'],
  [`${step} PMI_FD=5 PMI_JOBID=77.0`, { secured: true }, 'known: n1:21099 Slurm-77.0'],
  [step, { secured: true }, 'known: n1:21099 Slurm-77.0'],
  [step.replace('STEP_ID=0', 'STEP_ID=1'), { secured: true }, 'known: n1:28480 Slurm-77.1'],
  [step, {}, missingSecretMessage('Slurm', 4)],
  [torch, { secured: true }, 'known: 10.0.0.1:4711 torchrun-port 4711'],
  [torch, {}, missingSecretMessage('torchrun', 4)],
  [torch.replace('10.0.0.1', 'localhost'), {}, 'known: localhost:4711 torchrun-port 4711'],
  [`${ompi} PMIX_NAMESPACE=j1`, { secured: true }, `Open MPI: ${unnamed}`],
  [`${ompi} PMIX_NAMESPACE=j1 MASTER_ADDR=a`, { secured: true }, 'known: a:19421 Open MPI-j1'],
  // Two launches at the same time have no port in common, and no name.
  [`${pmi} MASTER_ADDR=a`, { secured: true }, 'pmi 6'],
  [`${pmi} MASTER_ADDR=a MASTER_PORT=9`, { secured: true }, 'known: a:9 MPICH-port 9'],
];
for (const [text, given, expected] of ways) {
  test(`selects the rendezvous method: ${text} ${JSON.stringify(given)}`, () =>
    assert.is(way(text, given), expected));
}

const none: JoinOptions = {
  rank: undefined,
  size: undefined,
  master: undefined,
  secret: undefined,
  insecure: false,
};
const local = { ...none, rank: 1, size: 2, master: '127.0.0.1:4711' };
const far = { ...none, rank: 0, size: 2, master: '10.0.0.1:4711' };

function why(options: JoinOptions, text = ''): string {
  try {
    joinRun(options, variables(text), 'me');
    return 'accepted';
  } catch (thrown) {
    assert.ok(thrown instanceof SystemError && thrown.code === 'ERR_CONFIG', String(thrown));
    return thrown.message.split('\n')[0] ?? '';
  }
}

test('join: is skipped without cluster settings or with a world size of 1', () => {
  assert.is(joinRun(none, {}, 'me'), undefined);
  assert.is(joinRun({ ...local, rank: 0, size: 1 }, {}, 'me'), undefined);
});

const joinLocally = (temporary: string, options = local, text = '') =>
  withVariables({ TMPDIR: temporary, TEMP: temporary }, async () =>
    joinRun(options, variables(text), 'me')?.resolveCluster(),
  );

test('join: on loopback, the ranks of one user share a secret that no other user has', () =>
  withFolder(async (folder) => {
    const [own, other] = [join(folder, 'own'), join(folder, 'other')];
    const { secret } = (await joinLocally(own))!;
    assert.is(secret?.length, 32);
    assert.equal((await joinLocally(own, { ...local, rank: 0 }))?.secret, secret);
    const byHand = 'RANK=0 WORLD_SIZE=2 MASTER_ADDR=localhost MASTER_PORT=4711';
    assert.equal((await joinLocally(own, none, byHand))?.secret, secret);
    assert.not.equal((await joinLocally(other))?.secret, secret);
  }));

test('join: loopback needs no secret file, and no encryption', async () => {
  const place = await joinRun(local, {}, 'me')?.resolveCluster();
  assert.equal(place, {
    rank: 1,
    size: 2,
    host: 'me',
    hostsHere: 1,
    rankZero: { host: '127.0.0.1', port: 4711 },
    bind: '127.0.0.1',
    secret: place?.secret,
    insecure: true,
    runId: 'options-4711',
    joinTimeoutMs: 60_000,
  });
});

test('join: options take precedence over the environment', () => {
  assert.is(joinRun(local, variables(`${torch} LOCAL_WORLD_SIZE=4`), 'me')?.rankInfo.size, 2);
});

test('join: a non-loopback address requires --secret or --insecure', async () => {
  const words = 'a run of 2 hosts (options) needs --secret FILE, the same on all of them';
  assert.is(why(far), words);
  const place = await joinRun({ ...far, insecure: true }, {}, 'me')?.resolveCluster();
  assert.equal([place?.insecure, place?.secret, place?.bind], [true, undefined, '::']);
  assert.ok(why(none, torch).startsWith('a run of 4 hosts (torchrun) needs --secret FILE'));
});

test('join: a secret file yields a deterministic 32-byte key', () =>
  withFolder(async (folder) => {
    const [one, two] = [join(folder, 'one'), join(folder, 'two')];
    writeFileSync(one, 'sixteen bytes ok', { mode: 0o600 });
    writeFileSync(two, 'sixteen bytes oh', { mode: 0o600 });
    const readJoinSecret = async (secret: string) =>
      (await joinRun({ ...far, secret }, {}, 'me')?.resolveCluster())?.secret;
    assert.is((await readJoinSecret(one))?.length, 32);
    assert.equal(await readJoinSecret(one), await readJoinSecret(one));
    assert.not.equal(await readJoinSecret(one), await readJoinSecret(two));
  }));

posixTest('join: a secret file that others can read raises a warning', () =>
  withFolder((folder) => {
    const secret = join(folder, 'secret');
    writeFileSync(secret, 'sixteen bytes ok', { mode: 0o600 });
    assert.is(joinRun({ ...far, secret }, {}, 'me')?.warning, undefined);
    chmodSync(secret, 0o640);
    const warning = formatMessage(joinRun({ ...far, secret }, {}, 'me')?.warning ?? '');
    assert.is(warning, `--secret ${secret} is readable by other users: chmod 600 ${secret}`);
  }),
);

test('join: a missing or short secret file is rejected', () =>
  withFolder((folder) => {
    const secret = join(folder, 'secret');
    assert.match(why({ ...far, secret }), /cannot be read: ENOENT/);
    writeFileSync(secret, 'fifteen bytes..');
    const words = `--secret must be a file of at least 16 bytes, ${secret} has 15`;
    assert.is(why({ ...far, secret }), words);
  }));

const wrong: readonly (readonly [Partial<JoinOptions>, string])[] = [
  [{ rank: 0 }, '--host-rank, --world-size and --master must be given together'],
  [{ rank: 0, size: 2 }, '--host-rank, --world-size and --master must be given together'],
  [{ rank: 2, size: 2, master: 'a:1' }, '--host-rank must be below --world-size 2, got 2'],
  [{ rank: 0, size: 2, master: 'a' }, '--master must be HOST:PORT of rank 0, got "a"'],
  [{ rank: 0, size: 2, master: 'a:0' }, '--master must be HOST:PORT of rank 0, got "a:0"'],
  [{ rank: 0, size: 2, master: '::1:9' }, '--master must be HOST:PORT of rank 0, got "::1:9"'],
];
for (const [options, words] of wrong) {
  test(`join: rejects ${JSON.stringify(options)}`, () =>
    assert.is(why({ ...none, ...options }), words));
}

test('join: a port that is derived from the job lies in --port-range', async () => {
  const options = { ...none, insecure: true, portRange: { first: 4000, last: 4009 } };
  const place = await joinRun(options, variables(step), 'me')?.resolveCluster();
  assert.equal([place?.rankZero.port, place?.portRange], [4009, options.portRange]);
});

test('join: parses a bracketed IPv6 address', async () => {
  const place = await joinRun({ ...local, master: '[::1]:9' }, {}, 'me')?.resolveCluster();
  assert.equal(place?.rankZero, { host: '::1', port: 9 });
});

test.run();
