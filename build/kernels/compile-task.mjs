// Runs in the compiler threads of modules.mjs. Loading the compiler takes longer than compiling a small module.
import asc from 'assemblyscript/asc';
import { root } from '../setup.mjs';
import { checkModule } from './compile.mjs';

/** Returns the module as `wasm`, and its text as `wat`. An unoptimized module keeps unused state, so it is not checked. */
export async function compileModule({ source, flags }) {
  const isChecked = !flags.includes('-O0');
  const files = { wat: '' };
  const outputs = ['-o', 'wasm', ...(isChecked ? ['-t', 'wat'] : [])];
  const stderr = asc.createMemoryStream();
  const { error } = await asc.main([source, '--baseDir', root, ...outputs, ...flags], {
    stderr,
    writeFile: (name, contents) => void (files[name] = contents),
  });
  if (error) throw new Error(`${source}: the kernel compiler failed\n${stderr.toString()}`);
  process.stderr.write(stderr.toString());
  if (isChecked) checkModule(files.wat, source);
  return files;
}
