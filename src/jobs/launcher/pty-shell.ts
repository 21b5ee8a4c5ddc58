// Recognises a command that was typed in the shell of `srun -n 4 --pty bash`. It has the variables of task 0, but no
// other task runs it: only task 0 gets a terminal, and the other shells end at once.
//
// SLURM_PTY_PORT alone does not decide. An srun in that shell passes it on to its tasks, and `srun --pty perpetuum` runs
// the command in every task. So the task's process is examined: an interactive shell has a terminal, and starts each
// command in a process group of its own.
import { readProcStat } from '../../base/running.ts';
import type { Variables } from './environment.ts';

/** Indices into the result of `readProcStat`. */
const [groupField, terminalField] = [2, 4];

export function isTypedInPtyShell(variables: Variables, readStat = readProcStat): boolean {
  const { SLURM_PTY_PORT, SLURM_PROCID, SLURM_TASK_PID, SLURM_STEP_ID } = variables;
  if (!SLURM_PTY_PORT || SLURM_PROCID !== '0') return false;
  // Without a task to examine: an srun inside the shell starts a later step than the job's first.
  if (SLURM_TASK_PID === undefined) return SLURM_STEP_ID === '0';
  const [self, task] = [process.pid, Number(SLURM_TASK_PID)].map((pid) => readStat(pid));
  if (self === undefined) return false;
  // In a container with its own PID namespace the task is not visible.
  if (task === undefined) return self[terminalField] !== '0';
  return task[terminalField] !== '0' && task[groupField] !== self[groupField];
}
