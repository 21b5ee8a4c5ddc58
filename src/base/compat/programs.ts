// Released names of the program API, each with the standard name that replaces it.

/** Members of a program, of a short form such as `defineSamples`, and of the argument of `walkPasses`. */
export const programAliases = {
  own: 'local',
  spread: 'sharded',
  keeps: 'checkpoint',
  passes: 'maxIter',
  inStep: 'hostLockstep',
  anyPartitions: 'canRepartition',
  endsEarly: 'canStopEarly',
} as const;

/** Members of the contexts that a program's functions receive, of a schedule's phases, and of `ctx.rows().partitions[i]`. */
export const contextAliases = {
  own: 'local',
  sendHome: 'scatter',
  turnedDown: 'rejectedCount',
} as const;

/** Options of `createSchedule`, `createShard` and `createCoordinator`. */
export const scheduleAliases = { want: 'phaseSize' } as const;

type ContextAliases = typeof contextAliases;

type WithAliases<T> = T & {
  readonly [
    Old in keyof ContextAliases as ContextAliases[Old] extends keyof T ? Old : never
  ]: T[ContextAliases[Old] & keyof T];
};

/** Adds the standard names to a copy of a user's program. Released names win, as in `{ ...sumwise(…), spread: false }`. */
export function upgradeProgram<T extends object>(
  program: T,
  aliases: Readonly<Record<string, string>> = programAliases,
): T {
  const renamed = Object.entries(aliases)
    .filter(([old]) => old in program)
    .map(([old, name]) => [name, program[old as keyof T]]);
  if (renamed.length === 0) return program;
  const copy = Object.create(Reflect.getPrototypeOf(program)) as T;
  return Object.assign(copy, program, Object.fromEntries(renamed) as object);
}

export const upgradeSchedule = <T extends object>(options: T) =>
  upgradeProgram(options, scheduleAliases) as Extract<T, { phaseSize: number }>;

/** Gives a context the released names of its members. */
export function addContextAliases<T extends object>(context: T): WithAliases<T> {
  for (const [old, name] of Object.entries(contextAliases)) {
    const member = Object.getOwnPropertyDescriptor(context, name);
    if (member) Object.defineProperty(context, old, member);
  }
  return context as never;
}
