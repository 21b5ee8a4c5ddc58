// `perpetuum train` under other launchers: reads the environment variables that torchrun, Open MPI, MPICH and Slurm's
// srun pass to their processes.
//
//   torchrun   RANK WORLD_SIZE LOCAL_WORLD_SIZE MASTER_ADDR MASTER_PORT TORCHELASTIC_RUN_ID
//   Open MPI   OMPI_COMM_WORLD_RANK _SIZE _LOCAL_SIZE PMIX_NAMESPACE
//   MPICH      PMI_RANK PMI_SIZE PMI_FD MPI_LOCALNRANKS
//   Slurm      SLURM_PROCID SLURM_STEP_NUM_TASKS, in a step; PMI_FD with --mpi=pmi2
//
// Launchers can be nested: mpirun starts its helpers with srun, and torchrun may run under either. The variables of
// both are then set, and the innermost launcher counts. A launch of one process is treated as an ordinary run.
import { SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import type { LaunchInfo } from '../job.ts';
import { expandNodes } from './node-list.ts';

export type Variables = Readonly<Record<string, string | undefined>>;

/** This process's position in a run, as the launcher's variables describe it. */
export type RankEnvironment = {
  /** The launcher that set the variables. */
  readonly source: 'torchrun' | 'Open MPI' | 'MPICH' | 'Slurm';
  readonly rank: number;
  readonly size: number;
  /** Address of rank 0, as far as it is given. */
  readonly master: { readonly host: string | undefined; readonly port: number | undefined };
  /** An identifier of this launch, if the launcher names one. */
  readonly launch: string | undefined;
  /** File descriptor of the PMI socket, through which the launcher's processes find each other (pmi.ts). */
  readonly pmi: number | undefined;
  /** Name of the rank variable. A process that has it was started by this launcher, or by a compatible one. */
  readonly rankVariable: string;
  /** This host's name, where the environment has it. */
  readonly host: string | undefined;
  /** Processes of the run on this machine, which share its cores. */
  readonly localSize: number;
  /** Cores that were reserved for this process. */
  readonly cores: number | undefined;
  /** Cores of this machine that were reserved for all processes of the run, if the launcher says so. */
  readonly coresHere?: number | undefined;
};

/** The variable in which the manifest of `launch --kubernetes` passes the uid of its Job. */
export const jobUidVariable = 'PERPETUUM_JOB_UID';

/** The job of a scheduler that restarts it. `attempt` counts from 0. */
export type SchedulerJob = Pick<LaunchInfo, 'by' | 'id' | 'attempt'>;

/** Undefined if no such scheduler has started this process. torchrun may run within a Slurm job, and both restart it. */
export function readSchedulerJob(variables: Variables): SchedulerJob | undefined {
  const uid = variables[jobUidVariable];
  if (uid) return { by: 'kubernetes', id: uid };
  const id = variables['SLURM_JOB_ID'] ?? variables['TORCHELASTIC_RUN_ID'];
  const count = (name: string) => Number(variables[name]) || 0;
  const attempt = count('SLURM_RESTART_COUNT') * 2 ** 20 + count('TORCHELASTIC_RESTART_COUNT');
  return id ? { by: 'scheduler', id, attempt } : undefined;
}

/** Largest id of an ordinary Slurm step. The batch script and other special steps have larger ids. */
const stepIdMax = 4_294_967_000;

function configError(source: string, what: string, next: Message): SystemError {
  return new SystemError('ERR_CONFIG', msg`${source}: ${what}\n${next}`);
}

/** A reader of one launcher's variables. */
function createReader(variables: Variables, source: string) {
  const text = (name: string) => variables[name]?.trim() || undefined;
  const integer = (name: string, min: number, max: number): number | undefined => {
    const value = text(name);
    if (value === undefined) return undefined;
    const number = /^\d{1,10}$/.test(value) ? Number(value) : -1;
    if (number >= min && number <= max) return number;
    const rule = `${name} must be an integer from ${min} to ${max}, got "${value}"`;
    throw configError(source, rule, msg`unset it, or pass --host-rank, --world-size and --master`);
  };
  const requireInteger = (name: string, min: number, max: number): number => {
    const value = integer(name, min, max);
    if (value !== undefined) return value;
    const next = msg`unset the others, or pass --host-rank, --world-size and --master`;
    throw configError(source, `${name} is missing`, next);
  };
  /** Rank and size; undefined if the size is 1. */
  const readRank = (rankName: string, sizeName: string) => {
    const size = requireInteger(sizeName, 1, limits.hostsMax);
    const rank = requireInteger(rankName, 0, size - 1);
    return size === 1 ? undefined : { rank, size };
  };
  return { text, integer, place: readRank };
}

/** Address at which others find rank 0, if the variables give one. */
function readMaster({ text, integer }: ReturnType<typeof createReader>) {
  const host = text('MASTER_ADDR')?.replace(/^\[(.*)\]$/, '$1');
  return { host, port: integer('MASTER_PORT', 1, 65535) };
}

function readTorchrun(variables: Variables): RankEnvironment | undefined {
  const source = 'torchrun';
  const read = createReader(variables, source);
  const { text, integer, place } = read;
  const position = place('RANK', 'WORLD_SIZE');
  if (position === undefined) return undefined;
  const { host, port } = readMaster(read);
  if (host === undefined || port === undefined) {
    const what = `${host === undefined ? 'MASTER_ADDR' : 'MASTER_PORT'} is missing`;
    throw configError(source, what, 'set it to the address of rank 0, on all ranks');
  }
  // With an agent store, torchrun itself listens on MASTER_PORT, so rank 0 takes the adjacent port.
  const isPortTaken = text('TORCHELASTIC_USE_AGENT_STORE') === 'True';
  const adjacent = port === 65535 ? port - 1 : port + 1;
  const run = text('TORCHELASTIC_RUN_ID');
  return {
    source,
    ...position,
    master: { host, port: isPortTaken ? adjacent : port },
    rankVariable: 'RANK',
    launch: `${run ?? ''} port ${port}`.trim(),
    pmi: undefined,
    host: undefined,
    cores: undefined,
    localSize: integer('LOCAL_WORLD_SIZE', 1, position.size) ?? 1,
  };
}

function readOpenMpi(variables: Variables): RankEnvironment | undefined {
  const source = 'Open MPI';
  const read = createReader(variables, source);
  const rankVariable = 'OMPI_COMM_WORLD_RANK';
  const position = read.place(rankVariable, 'OMPI_COMM_WORLD_SIZE');
  if (position === undefined) return undefined;
  const { host, port } = readMaster(read);
  const job = read.text('SLURM_JOB_NODELIST');
  return {
    // In a Slurm job, rank 0 runs on the first host of the job.
    source,
    ...position,
    rankVariable,
    master: { host: host ?? (job && expandNodes(job)[0]), port },
    launch: read.text('PMIX_NAMESPACE') ?? read.text('OMPI_MCA_ess_base_jobid'),
    pmi: undefined,
    host: read.text('PMIX_HOSTNAME'),
    cores: undefined,
    localSize: read.integer('OMPI_COMM_WORLD_LOCAL_SIZE', 1, position.size) ?? 1,
  };
}

function readMpich(variables: Variables): RankEnvironment | undefined {
  const source = 'MPICH';
  const read = createReader(variables, source);
  const position = read.place('PMI_RANK', 'PMI_SIZE');
  if (position === undefined) return undefined;
  return {
    source,
    ...position,
    master: readMaster(read),
    rankVariable: 'PMI_RANK',
    // Ignores PMI_JOBID under mpiexec: mpiexec does not set it, so it would come from another launch.
    launch: read.text('MPI_LOCALNRANKS') === undefined ? read.text('PMI_JOBID') : undefined,
    pmi: read.integer('PMI_FD', 0, 65535),
    // The name by which mpiexec reaches this host.
    host: read.text('MPIR_CVAR_CH3_INTERFACE_HOSTNAME'),
    cores: undefined,
    localSize: read.integer('MPI_LOCALNRANKS', 1, position.size) ?? 1,
  };
}

/** Number of tasks on host `node`, from a list like `2(x3),1`: three hosts with two tasks, then one with one. */
function slurmLocalSize(tasks: string | undefined, node: number): number {
  const counts = (tasks ?? '').split(',').flatMap((item) => {
    const [, count = '1', times = '1'] = /^(\d{1,4})(?:\(x(\d{1,4})\))?$/.exec(item) ?? [];
    return Array.from({ length: Number(times) }, () => Number(count));
  });
  return Math.max(1, counts[node] ?? 1);
}

function readSlurm(variables: Variables): RankEnvironment | undefined {
  const source = 'Slurm';
  const read = createReader(variables, source);
  const { text, integer, place } = read;
  const size = text('SLURM_STEP_NUM_TASKS') === undefined ? 'SLURM_NTASKS' : 'SLURM_STEP_NUM_TASKS';
  const position = place('SLURM_PROCID', size);
  if (position === undefined) return undefined;
  const list = text('SLURM_STEP_NODELIST') ?? text('SLURM_JOB_NODELIST') ?? text('SLURM_NODELIST');
  const job = text('SLURM_JOB_ID') ?? text('SLURM_JOBID');
  if (list === undefined || job === undefined) {
    const what = `${list === undefined ? 'SLURM_JOB_NODELIST' : 'SLURM_JOB_ID'} is missing`;
    throw configError(source, what, 'start perpetuum with srun');
  }
  const { host, port } = readMaster(read);
  const node = integer('SLURM_NODEID', 0, limits.hostsMax) ?? 0;
  const tasks = text('SLURM_STEP_TASKS_PER_NODE') ?? text('SLURM_TASKS_PER_NODE');
  return {
    source,
    ...position,
    rankVariable: 'SLURM_PROCID',
    // Rank 0 runs on the first host of the list.
    master: { host: host ?? expandNodes(list)[0], port },
    launch: `${job}.${text('SLURM_STEP_ID') ?? ''}`,
    pmi: integer('PMI_FD', 0, 65535),
    host: text('SLURMD_NODENAME'),
    localSize: slurmLocalSize(tasks, node),
    cores: integer('SLURM_CPUS_PER_TASK', 1, 65535),
    coresHere: integer('SLURM_CPUS_ON_NODE', 1, 65535),
  };
}

/** The innermost launcher whose variables are set. */
function detectLauncher(variables: Variables): RankEnvironment['source'] | undefined {
  const text = (name: string) => (variables[name] ?? '').trim();
  const has = (name: string) => text(name) !== '';
  // The batch script is not a task of a step, even if it has a task's variables.
  const step = has('SLURM_STEP_ID') ? Number(text('SLURM_STEP_ID')) : Infinity;
  const isTask = has('SLURM_PROCID') && step <= stepIdMax;
  // srun --mpi=pmi2 also sets MPICH's variables, but not MPI_LOCALNRANKS, which mpiexec always sets.
  const bySrun = isTask && has('PMI_JOBID') && !has('MPI_LOCALNRANKS');
  if (has('RANK') && has('WORLD_SIZE')) return 'torchrun';
  if (has('OMPI_COMM_WORLD_RANK') || has('OMPI_COMM_WORLD_SIZE')) return 'Open MPI';
  if (!bySrun && (has('PMI_RANK') || has('PMI_SIZE'))) return 'MPICH';
  return isTask ? 'Slurm' : undefined;
}

/** The program that assigned cores to this process: a launcher, or Slurm for the script of a batch job. */
export function findCoreAssigner(variables: Variables): string | undefined {
  return (
    detectLauncher(variables) ?? (variables['SLURM_JOB_ID'] === undefined ? undefined : 'Slurm')
  );
}

const readers = {
  torchrun: readTorchrun,
  'Open MPI': readOpenMpi,
  MPICH: readMpich,
  Slurm: readSlurm,
} as const;

/**
 * This process's position in the run of another launcher; undefined without a launcher, or if the size is 1.
 * @throws ERR_CONFIG if a launcher is recognised, but a required variable is missing
 */
export function readRankEnvironment(variables: Variables): RankEnvironment | undefined {
  const nearest = detectLauncher(variables);
  return nearest && readers[nearest](variables);
}
