// Chooses the number of threads for a rank that a launcher started. Launchers divide a machine's cores, and some pin
// each process to one core and leave the others idle.
import { cpus } from 'node:os';
import { usableCores } from '../../base/cores.ts';
import { limits } from '../../base/limits.ts';
import type { RankInfo } from './join.ts';

/** Cores of the machine, and cores that this process may use. */
export type Cores = { readonly all: number; readonly free: number };

const detectCores = (): Cores => ({ all: cpus().length, free: usableCores() });

/**
 * Number of cores for this process, which may share the machine with other ranks. `isBound`: the launcher has pinned it
 * to a set of cores, which is either its own or shared by all ranks here.
 */
export function computeCoreShare(
  { localSize, cores, coresHere = Infinity }: Pick<RankInfo, 'localSize' | 'cores' | 'coresHere'>,
  isBound: boolean,
  { all, free } = detectCores(),
): number {
  const shared = Math.min(coresHere, isBound ? all : free);
  // Assumes that every rank is pinned to `free` cores. If the other ranks then leave some of `shared`, this rank's
  // cores are its own.
  const isExclusive = isBound && free * (localSize - 1) < shared;
  const fair = isExclusive ? free : Math.max(1, Math.floor(shared / localSize));
  // A step may have fewer cores than were reserved for its batch script.
  return Math.min(cores ?? fair, free, limits.workersMax);
}

/** Advice on giving a process more cores. */
const remedies: Readonly<Record<string, string>> = {
  'Open MPI': 'mpirun --bind-to none',
  MPICH: 'mpiexec -bind-to none',
  Slurm: '--cpus-per-task=N of srun',
};

type RankUsage = {
  readonly threads: number;
  /** Processes of the run on this machine. */
  readonly ranks: number;
  /** True in a Slurm job, whose binding also restricts other launchers. */
  readonly inJob?: boolean;
  /** True if the Slurm job set its cores per task explicitly. Idle cores then cause no warning. */
  readonly hasExplicitCores?: boolean;
};

/** A warning if the launcher's binding leaves cores idle, or gives fewer cores than `threads`; else undefined. */
export function formatBindingWarning(
  launcher: string,
  { threads, ranks, inJob = false, hasExplicitCores = false }: RankUsage,
  { all, free } = detectCores(),
): string | undefined {
  const isIdle = !hasExplicitCores && free === 1 && all > ranks;
  const isCrowded = free < all && threads > free;
  if (!isIdle && !isCrowded) return undefined;
  const baseRemedy = remedies[launcher] ?? 'starting it without binding it to cores';
  const remedy =
    inJob && launcher !== 'Slurm' ? `${baseRemedy}, or --cpus-per-task=N of the job,` : baseRemedy;
  const who = ranks > 1 ? 'each rank' : 'this process';
  const has = threads === 1 ? '1 thread' : `${threads} threads`;
  const on = `${free} of the ${all} cores here`;
  return `${launcher} lets ${who} use ${on}, for ${has}: ${remedy} gives it more`;
}
