// A command that is typed in the shell of `srun --pty` trains alone; the tasks of an srun inside that shell do not.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { joinRun } from '../../../src/jobs/launcher/join.ts';
import { isTypedInPtyShell } from '../../../src/jobs/launcher/pty-shell.ts';

const shell = { SLURM_PTY_PORT: '40000', SLURM_PROCID: '0', SLURM_STEP_ID: '0' };

type Process = readonly [group: number, terminal: number];

function isTyped(self: Process, task: Process | undefined, variables = {}): boolean {
  const readStat = (pid: number) => {
    const found = pid === process.pid ? self : task;
    return found && ['S', '1', `${found[0]}`, '1', `${found[1]}`];
  };
  return isTypedInPtyShell({ ...shell, SLURM_TASK_PID: `${2 ** 30}`, ...variables }, readStat);
}

test('srun --pty: only a command typed in the interactive shell runs standalone', () => {
  assert.ok(isTyped([20, 5], [10, 5]), 'typed in the shell');
  assert.ok(isTyped([20, 5], undefined), 'typed in a container in the shell');
  assert.not(isTyped([10, 5], [10, 5]), 'srun --pty perpetuum, or a script that all tasks run');
  assert.not(isTyped([20, 0], [10, 0]), 'an srun inside the shell');
  assert.not(isTyped([20, 0], undefined), 'an srun inside the shell, with containers');
  assert.not(isTyped([20, 5], [10, 5], { SLURM_PROCID: '1' }));
  assert.not(isTyped([20, 5], [10, 5], { SLURM_PTY_PORT: undefined }));
});

test('srun --pty: the command joins no run', () => {
  const unset = { rank: undefined, size: undefined, master: undefined, secret: undefined };
  const step = { ...shell, SLURM_JOB_ID: '7', SLURM_NTASKS: '4', SLURM_STEP_NODELIST: 'localhost' };
  const join = (more = {}) => joinRun({ ...unset, insecure: false }, { ...step, ...more }, 'a');
  assert.is(join(), undefined);
  assert.is(join({ SLURM_STEP_ID: '1' })?.rankInfo.size, 4);
});

test.run();
