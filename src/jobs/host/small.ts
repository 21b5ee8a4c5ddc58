// Size limits for small jobs, which run in the command's own process without threads. For them, starting a process and
// its threads would take longer than it saves.
import { limits } from '../../base/limits.ts';
import { traits } from '../../models/traits/by-model.ts';

/** Option values that make a quick model take many passes or updates. */
const slowOptions: Readonly<Record<string, unknown>> = {
  kernel: 'rbf',
  solver: 'sgd',
  updates: 'independent',
};

/** Commands that read their data once. */
const quickCommands: ReadonlySet<string> = new Set(['evaluate', 'inspect', 'predict', 'recommend']);

/** The parts of a job that determine how long it takes. */
export type Work = {
  readonly command: string;
  readonly model?: string | undefined;
  readonly options?: Readonly<Record<string, unknown>>;
  readonly allUsers?: boolean | undefined;
  readonly usersFile?: string | undefined;
};

/** Total size of files up to which threads would cost more time than they save. */
export function computeInlineBytesLimit(work: Work): number {
  const { command, model = '', options = {} } = work;
  // Recommendations in bulk take time in proportion to users × items.
  if (work.allUsers === true || work.usersFile !== undefined) return limits.smallJobBytes;
  if (quickCommands.has(command)) return limits.quickJobBytes;
  const duration = traits[model]?.duration;
  if (duration === 'long') return limits.slowJobBytes;
  const isSlow =
    Boolean(options['path']) ||
    Object.entries(slowOptions).some(([name, value]) => options[name] === value);
  return duration === 'short' && !isSlow ? limits.quickJobBytes : limits.smallJobBytes;
}
