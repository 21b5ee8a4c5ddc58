// node build/kernels/generate.mjs: writes the files that derive from assembly/, without compiling the kernels.
import { writeKernelArguments } from './arguments.mjs';
import { writeBindings } from './bindings.mjs';
import { writeKernelEntry } from './entry.mjs';

writeKernelEntry();
writeKernelArguments();
await writeBindings();
