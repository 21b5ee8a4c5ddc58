// Former names in the API of custom programs. Each is refused with its replacement, since nothing would read it.
import { SystemError, type ErrorCode } from './errors.ts';

const replacements: Readonly<Record<string, string>> = {
  own: 'local',
  spread: 'sharded',
  keeps: 'checkpoint',
  passes: 'maxIter',
  inStep: 'hostLockstep',
  anyPartitions: 'canRepartition',
  endsEarly: 'canStopEarly',
  sendHome: 'scatter',
  turnedDown: 'rejectedCount',
  want: 'phaseSize',
};

const describeField = (owner: string, name: string) =>
  `${owner} has no field ${name}: write ${replacements[name]}`;

/** A message for each former name that `object` has in place of one of `fields`. */
export const listRenamedFields = (owner: string, object: object, fields: readonly string[]) =>
  Object.keys(object)
    .filter((name) => fields.includes(replacements[name]!))
    .map((name) => describeField(owner, name));

/** @throws `code` if `object` has a former name of one of `fields`. */
export function refuseRenamedFields(
  owner: string,
  object: object,
  { fields, code }: { readonly fields: readonly string[]; readonly code: ErrorCode },
): void {
  const [problem] = listRenamedFields(owner, object, fields);
  if (problem !== undefined) throw new SystemError(code, problem);
}

/** Returns a function that makes reading the former `name` throw ERR_PROGRAM. One getter serves all objects, which keeps them fast. */
function createTrap(owner: string, name: string) {
  const get = () => {
    throw new SystemError('ERR_PROGRAM', describeField(owner, name));
  };
  return <T extends object>(object: T): T => Object.defineProperty(object, name, { get });
}

export const trapOwn = createTrap('a context', 'own');
export const trapSendHome = createTrap('a context', 'sendHome');
export const trapTurnedDown = createTrap('a phase', 'turnedDown');
