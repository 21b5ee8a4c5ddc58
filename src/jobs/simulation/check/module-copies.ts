// Gives each simulated thread its own instance of a user's module, as real threads have. Otherwise a variable at the top
// of the module would be shared between workers, and would survive a kill.
import type { Range } from '../../../base/ranges.ts';
import type { AnyProgram, ProgramModule } from '../../../engine/program/program.ts';
import { getUserModule, importUserModules } from '../../../engine/program/user-modules.ts';

const workerFunctions = ['start', 'reads', 'prefetch', 'push'] as const;
const schedulerFunctions = ['startSchedule', 'schedule', 'pull', 'conflict'] as const;

let copies = 0;

async function importCopy(url: string): Promise<AnyProgram> {
  const copy = `${url}?copy=${++copies}`;
  await importUserModules([copy]);
  return (getUserModule(copy) as ProgramModule).program;
}

type WorkerFunction = (ctx: { readonly worker: number }, work: unknown) => unknown;

/** `program` with the functions of its `workers`, and of the scheduler if these include worker 0, from new instances. */
export async function withModuleCopies(
  program: AnyProgram,
  url: string,
  { first, last }: Range,
): Promise<AnyProgram> {
  const instances: AnyProgram[] = [];
  for (let worker = first; worker < last; worker++) instances[worker] = await importCopy(url);
  const scheduler = first === 0 && program.schedule ? await importCopy(url) : program;
  const ofWorkers = workerFunctions.map((name) => {
    const call: WorkerFunction = (ctx, work) =>
      (instances[ctx.worker]![name] as WorkerFunction)(ctx, work);
    return [name, program[name] && call] as const;
  });
  const ofScheduler = schedulerFunctions.map(
    (name) => [name, scheduler[name]?.bind(scheduler)] as const,
  );
  return { ...program, ...Object.fromEntries<unknown>([...ofWorkers, ...ofScheduler]) };
}
