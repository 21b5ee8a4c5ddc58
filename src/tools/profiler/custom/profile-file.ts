// perpetuum profile kernel: compiles a source, profiles its kernels, and compares each with its plain form, the
// export NAME_plain, or with its version at the start of this command.
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { didYouMean } from '../../../base/suggest.ts';
import { readModule } from '../../../engine/wasm/module.ts';
import { runInProfiler } from '../process.ts';
import { captureCommand, readCaptures } from './capture-file.ts';
import { attachCapture } from './captured-kernel.ts';
import { loadKernelFile, type CompiledKernels } from './compiler.ts';
import { listDeclarations } from './declarations.ts';
import { loadMachineCode } from './machine-code.ts';
import { resolveArguments, type CustomKernel, type KernelDeclaration } from './annotations.ts';
import { toKernelEvent, formatKernelReport, formatUncapturedKernels } from './report.ts';
import type { KernelReport } from './kernel-report.ts';

const plainSuffix = '_plain';

export type ProfileRequest = {
  readonly file: string;
  /** Names of kernels; empty for all. */
  readonly names: readonly string[];
  /** Annotations that override those in the source: see annotations.ts. */
  readonly annotations: ReadonlyMap<string, string>;
  /** The folder of a profiled run, whose captured calls replace generated data. */
  readonly capture?: string | undefined;
  readonly columns: number;
};

/** The first version of a kernel, for comparison. */
export type FirstVersion = { readonly bytes: Uint8Array; readonly kernel: CustomKernel };

export type FileProfile = {
  readonly text: string;
  /** The results in `text` as objects, one for each kernel. */
  readonly events: readonly object[];
  /** Nanoseconds per call on the input of the line timings, by kernel. */
  readonly ns: ReadonlyMap<string, number>;
  readonly compiled: CompiledKernels;
  readonly kernels: readonly CustomKernel[];
};

/** `uncaptured`: the kernels that are left out, because the capture has no calls of them. */
type Selection = {
  readonly kernels: readonly CustomKernel[];
  readonly uncaptured: readonly string[];
};

/** The kernels that have calls in `folder`. @throws ERR_CONFIG if none has, or one that the user has named */
function selectCaptured(
  { bytes }: CompiledKernels,
  chosen: readonly KernelDeclaration[],
  { folder, isNamed }: { readonly folder: string; readonly isNamed: boolean },
): Selection {
  const captures = new Map(readCaptures(folder).map((capture) => [capture.name, capture]));
  const uncaptured = chosen.map(({ name }) => name).filter((name) => !captures.has(name));
  if (uncaptured.length >= (isNamed ? 1 : chosen.length)) {
    const problem = `--capture ${folder} has no calls of ${uncaptured.join(', ')}, only of ${[...captures.keys()].join(', ')}`;
    const next = `profile a program that calls it: ${captureCommand}; without --capture, input is generated`;
    throw new SystemError('ERR_CONFIG', `${problem}\n${next}`);
  }
  const { bodies, exports } = readModule(bytes);
  const kernels = chosen.flatMap((kernel) => {
    const capture = captures.get(kernel.name);
    return capture ? [attachCapture(kernel, bodies[exports.get(kernel.name)!]!.type, capture)] : [];
  });
  return { kernels, uncaptured };
}

/** The kernels of a file, with their inputs. @throws ERR_CONFIG for names that it does not export. */
export function selectKernels(
  compiled: CompiledKernels,
  { file, names, annotations, capture }: Omit<ProfileRequest, 'columns'>,
): Selection {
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
  if (capture !== undefined)
    return selectCaptured(compiled, chosen, { folder: capture, isNamed: names.length > 0 });
  return { kernels: chosen.map((kernel) => resolveArguments(kernel, annotations)), uncaptured: [] };
}

/** A new capture may have other parameters than the one that the first version ran on. */
const formatArguments = ({ args, replay }: CustomKernel) =>
  JSON.stringify(replay?.parameters ?? args);
const sameArguments = (a: CustomKernel, b: CustomKernel) =>
  formatArguments(a) === formatArguments(b);

/** Profiles the kernels of a file. @throws ERR_CONFIG when it does not compile. */
export async function profileFile(
  request: ProfileRequest,
  first: ReadonlyMap<string, FirstVersion>,
): Promise<FileProfile> {
  const compiled = await loadKernelFile(request.file);
  const { kernels, uncaptured } = selectKernels(compiled, request);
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
    ns.set(kernel.name, profile!.main.ns);
    const sources = new Map(
      map.sources.map((name, i) => {
        return [name ?? '', (map.sourcesContent?.[i] ?? '').split('\n')];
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
  const text = reports.map(formatKernelReport).join('') + formatUncapturedKernels(uncaptured);
  return { text, events: reports.map(toKernelEvent), ns, compiled, kernels };
}
