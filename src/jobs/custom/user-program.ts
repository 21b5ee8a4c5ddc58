// Loads a user's program to train it as a model: `perpetuum train ./my-program.js DATA`.
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Model } from '../../models/core/model.ts';
import { getDeclaration } from '../../models/custom/declared.ts';
import { loadModule } from '../../models/custom/load-module.ts';
import { parseProgramModule } from '../../engine/program/module.ts';
import type { ProgramModule } from '../../engine/program/program.ts';
import { createProgramModel, type LoadedProgram } from './custom-model.ts';

/** Loads the module at `path`. @throws ERR_CONFIG if it is not a program */
export async function openProgram(path: string): Promise<LoadedProgram> {
  const { url, loaded, userKernels } = await loadModule(path, 'a custom algorithm');
  const { input = 'samples' } = loaded as Pick<ProgramModule, 'input'>;
  const text = await readFile(path);
  const origin = {
    source: { url },
    path,
    hash: createHash('sha256').update(text).digest('hex'),
    userKernels,
  };
  const opened = parseProgramModule(loaded, path);
  const { program } = opened;
  return { ...opened, origin, input: getDeclaration(program).input ?? input };
}

export async function loadUserModel(path: string): Promise<Model<Samples>> {
  return createProgramModel(await openProgram(path)) as Model<Samples>;
}
