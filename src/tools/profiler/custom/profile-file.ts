// perpetuum profile kernel: compiles a source, profiles its kernels, and compares each with its plain form, the
// export NAME_plain, or with its version at the start of this command.
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { didYouMean } from '../../../base/suggest.ts';
import { readModule } from '../../../engine/wasm/module.ts';
import { runInProfiler } from '../process.ts';
import { pickL2Measurement } from '../sizes.ts';
import { loadKernelFile, type CompiledKernels } from './compiler.ts';
import { listDeclarations } from './declarations.ts';
import { loadMachineCode } from './machine-code.ts';
import { resolveArguments, type CustomKernel } from './annotations.ts';
import { toKernelEvent, formatKernelReport } from './report.ts';
import type { KernelReport } from './kernel-report.ts';

const plainSuffix = '_plain';

export type ProfileRequest = {
  readonly file: string;
  /** Names of kernels; empty for all. */
  readonly names: readonly string[];
  /** Annotations that override those in the source: see annotations.ts. */
  readonly annotations: ReadonlyMap<string, string>;
  readonly columns: number;
};

/** The first version of a kernel, for comparison. */
export type FirstVersion = { readonly bytes: Uint8Array; readonly kernel: CustomKernel };

export type FileProfile = {
  readonly text: string;
  /** The results in `text` as objects, one for each kernel. */
  readonly events: readonly object[];
  /** Nanoseconds per call at the L2 data size, by kernel. */
  readonly ns: ReadonlyMap<string, number>;
  readonly compiled: CompiledKernels;
  readonly kernels: readonly CustomKernel[];
};

/** The kernels of a file. @throws ERR_CONFIG for names that it does not export. */
export function selectKernels(
  compiled: CompiledKernels,
  { file, names, annotations }: Omit<ProfileRequest, 'columns'>,
): CustomKernel[] {
  const declared = listDeclarations(compiled);
  const all = declared.filter(({ name }) => !name.endsWith(plainSuffix));
  if (all.length === 0) {
    throw new SystemError('ERR_CONFIG', `${file} exports no function\nwrite export function …`);
  }
  for (const name of names) {
    if (all.some((kernel) => kernel.name === name)) continue;
    const exported = all.map((kernel) => kernel.name);
    const rule = `${file} does not export ${name}${didYouMean(name, exported)}`;
    throw new SystemError('ERR_CONFIG', `${rule}\nit exports ${exported.join(', ')}`);
  }
  const chosen = all.filter(({ name }) => names.length === 0 || names.includes(name));
  return chosen.map((kernel) => resolveArguments(kernel, annotations));
}

const sameArguments = (a: CustomKernel, b: CustomKernel) =>
  JSON.stringify(a.args) === JSON.stringify(b.args);

/** Profiles the kernels of a file. @throws ERR_CONFIG when it does not compile. */
export async function profileFile(
  request: ProfileRequest,
  first: ReadonlyMap<string, FirstVersion>,
): Promise<FileProfile> {
  const compiled = await loadKernelFile(request.file);
  const kernels = selectKernels(compiled, request);
  const { bytes, map } = compiled;
  const exported = readModule(bytes).exports;
  const getMachineCode = await loadMachineCode(compiled);
  const reports: KernelReport[] = [];
  const ns = new Map<string, number>();
  for (const kernel of kernels) {
    const before = first.get(kernel.name);
    const plainName = `${kernel.name}${plainSuffix}`;
    const reference = exported.has(plainName)
      ? { bytes, name: plainName, called: plainName }
      : before && sameArguments(before.kernel, kernel)
        ? { bytes: before.bytes, name: kernel.name, called: 'the first version' }
        : undefined;
    const task = {
      kind: 'own',
      kernel,
      compiled: { bytes, map },
      ...(reference && { reference: { bytes: reference.bytes, name: reference.name } }),
    } as const;
    const [profile] = await runInProfiler(task, limits.kernelTimesMs);
    ns.set(kernel.name, pickL2Measurement(profile!.sizes).ns);
    const sources = new Map(
      map.sources.map((name, i) => {
        return [name, (map.sourcesContent?.[i] ?? '').split('\n')];
      }),
    );
    const { columns } = request;
    const machineCode = getMachineCode?.(kernel.name);
    const called = reference?.called;
    reports.push({
      kernel,
      profile: profile!,
      sources,
      reference: called,
      machineCode,
      columns,
    });
  }
  const text = reports.map(formatKernelReport).join('');
  return { text, events: reports.map(toKernelEvent), ns, compiled, kernels };
}
