// node build/kernels/generate.mjs: writes the TypeScript that derives from assembly/, without compiling the kernels.
import { writeKernelArguments } from './arguments.mjs';
import { writeBindings } from './bindings.mjs';

writeKernelArguments();
await writeBindings();
