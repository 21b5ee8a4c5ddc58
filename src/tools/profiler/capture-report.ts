// Saves the kernel calls that a run has captured, and tells the user how to replay them.
import { existsSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { attempt } from '../../base/attempt.ts';
import { quoteForShell } from '../../base/format.ts';
import { limits } from '../../base/limits.ts';
import type { KernelCapture } from '../../engine/runtime/meter/thread-profile.ts';
import type { CaptureProblem } from '../../engine/wasm/capture.ts';
import { parseDeclarations } from './custom/annotations.ts';
import { captureFileName, encodeCaptures } from './custom/capture-file.ts';
import { formatDataSize } from './format.ts';

export type CaptureReport = {
  /** For the user: the command to type next, and the kernels that it leaves out. */
  readonly text: string;
  /** Undefined if no call was captured. */
  readonly saved?: { readonly file: string; readonly command: string; readonly bytes: Uint8Array };
};

const smallerCalls = 'pass it fewer rows at a time';
const problemTexts: Readonly<Record<CaptureProblem, string>> = {
  'too large': `its data exceeds the capture's ${formatDataSize(limits.captureBytesMax)}; ${smallerCalls}`,
  'too long': `a call has too many memory accesses; ${smallerCalls}`,
  failed: 'its call could not be repeated in a private memory',
};

/** The source beside a kernel module, or else the module; undefined if this machine has neither. */
function findKernelFile(moduleUrl: string | undefined): string | undefined {
  const module = attempt(() => relative(process.cwd(), fileURLToPath(moduleUrl!)));
  return module && [module.replace(/\.wasm$/, '.ts'), module].find((path) => existsSync(path));
}

/** `captures`: those of all threads. Of each kernel, the first with calls is used. */
export function reportCaptures(captures: readonly KernelCapture[], folder: string): CaptureReport {
  const withCallsFirst = captures.toSorted((a, b) => b.calls.length - a.calls.length);
  const kernels = withCallsFirst.filter(
    ({ name }, i) => withCallsFirst.findIndex((other) => other.name === name) === i,
  );
  const problems = kernels.flatMap(({ name, calls, problem }) => {
    if (problem === undefined) return [];
    const what = calls.length === 0 ? 'No call' : 'Only the start of the run';
    return [`${what} was captured for ${name}: ${problemTexts[problem]}.\n`];
  });
  const captured = kernels.filter(({ calls }) => calls.length > 0);
  if (captured.length === 0) return { text: problems.join('') };
  const source = findKernelFile(captured[0]!.moduleUrl);
  const declarations = source?.endsWith('.ts')
    ? parseDeclarations(readFileSync(source, 'utf8'))
    : [];
  const bytes = encodeCaptures(
    captured.map(({ name, types, calls }) => {
      const declared = declarations.find((declaration) => declaration.name === name);
      return { name, types, calls, parameterNames: declared?.parameters.map((one) => one.name) };
    }),
  );
  const command = `perpetuum profile kernel ${quoteForShell(source ?? 'FILE')} --capture ${quoteForShell(folder)}`;
  const names = captured.map(({ name }) => name).join(', ');
  return {
    text: `${problems.join('')}To profile ${names} line by line, on calls of this run:\n  ${command}\n`,
    saved: { file: join(folder, captureFileName), command, bytes },
  };
}
