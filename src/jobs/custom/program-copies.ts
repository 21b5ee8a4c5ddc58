// Verifies that the hosts of a job have the same copy of a user's program, and of the files that it reads itself.
import { collective } from '../../base/collective.ts';
import { getMessage, SystemError } from '../../base/errors.ts';
import type { PartFile } from '../../base/files/address.ts';
import { splitLines, type Message } from '../../base/message.ts';
import type { World } from '../../base/world.ts';
import { verifyCopies } from '../../data/data-files.ts';
import { isShortForm } from '../../models/custom/define.ts';
import type { JobHooks, TrainJob } from '../job.ts';
import { listProgramFiles } from './program-files.ts';
import { openProgram } from './user-program.ts';
import { isProgramPath, listCodeModules } from '../../base/program-path.ts';
import { loadModule } from '../../models/custom/load-module.ts';

/** Compares files as they are, without the rules for the parts of a table. Those of a list are matched by `inner`. */
function compareFiles(
  world: World,
  lists: readonly (readonly PartFile[])[],
  missing: 'allowed' | 'refused',
) {
  const fileLists = new Map(lists.map((parts, i) => [`${i}`, { parts }]));
  const rules = { needsAll: true, allowsMissing: missing === 'allowed' };
  return collective(world, 'program files', (comm) =>
    verifyCopies([[...fileLists.keys()]], { rank: world.rank, comm, fileLists, ...rules }),
  );
}

/** Resolves to the difference that a comparison has found, if any. */
const findDifference = (comparing: Promise<unknown>): Promise<Message | undefined> =>
  comparing.then(
    () => undefined,
    (thrown: unknown) => {
      if (!(thrown instanceof SystemError) || thrown.code !== 'ERR_DATA') throw thrown;
      return splitLines(getMessage(thrown))[0];
    },
  );

/** For the modules of a built-in model, such as a custom objective. */
async function verifyModuleCopies(world: World, paths: readonly string[]): Promise<void> {
  const lists = await collective(world, 'modules', () =>
    Promise.all(
      paths.map(async (path) => {
        const { userKernels } = await loadModule(path, 'a module');
        return (await listProgramFiles({ path, userKernels }, {})).code;
      }),
    ),
  );
  await compareFiles(world, lists, 'allowed');
}

/**
 * All hosts call this. The files in `data` are compared only if the program reads them itself.
 * @throws ERR_DATA, on all hosts, for a file that differs
 */
export async function verifyProgramCopies(
  world: World,
  { model, data, options }: Pick<TrainJob, 'model' | 'data' | 'options'>,
  { onEvent }: JobHooks,
): Promise<void> {
  if (!isProgramPath(model)) return verifyModuleCopies(world, listCodeModules(options));
  const warn = (text: Message | undefined) =>
    text !== undefined && world.rank === 0 && onEvent({ kind: 'warning', text });
  const { program, code, named } = await collective(world, 'program', async () => {
    const opened = await openProgram(model);
    return { program: opened.program, ...(await listProgramFiles(opened.origin, options)) };
  });
  // An import that a host lacks is optional, or the program would not have loaded there.
  await compareFiles(world, [code], 'allowed');
  // These may just as well be files that the program writes.
  warn(await findDifference(compareFiles(world, [named], 'allowed')));
  if (!isShortForm(program) || !program.model.loads) return;
  const files = data.map((path) => [{ path }]);
  const comparing = compareFiles(world, files, 'refused');
  if (program.reader !== undefined) return void (await comparing);
  // With load(path, share), a host may have only the files of its own shares.
  const difference = await findDifference(comparing);
  if (difference !== undefined) await compareFiles(world, files, 'allowed');
  warn(difference);
}
