// perpetuum profile kernel: compiles a source, profiles its kernels, and compares each with its plain form, the
// export NAME_plain, or with its version at the start of this command.
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { didYouMean } from '../../../base/suggest.ts';
import { readModule } from '../../../engine/wasm/module.ts';
import { inProfiler } from '../process.ts';
import { inSecondCache } from '../sizes.ts';
import { openKernels, type Compiled } from './compiler.ts';
import { declaredBy } from './declared.ts';
import { openMachineCode } from './machine-code.ts';
import { argumentsOf, type OwnKernel } from './notes.ts';
import { ownEvent, ownText } from './report.ts';
import type { Shown } from './shown.ts';

const plainSuffix = '_plain';

export type Asked = {
  readonly file: string;
  /** Names of kernels; empty for all. */
  readonly names: readonly string[];
  /** Notes that override the notes in the source: see notes.ts. */
  readonly notes: ReadonlyMap<string, string>;
  readonly columns: number;
};

/** The first version of a kernel, for comparison. */
export type First = { readonly bytes: Uint8Array; readonly kernel: OwnKernel };

export type Profiled = {
  readonly text: string;
  /** The results in `text` as objects, one for each kernel. */
  readonly events: readonly object[];
  /** Nanoseconds per call at the L2 data size, by kernel. */
  readonly ns: ReadonlyMap<string, number>;
  readonly compiled: Compiled;
  readonly kernels: readonly OwnKernel[];
};

/** The kernels of a file. @throws ERR_CONFIG for names that it does not export. */
export function kernelsOf(
  compiled: Compiled,
  { file, names, notes }: Omit<Asked, 'columns'>,
): OwnKernel[] {
  const declared = declaredBy(compiled);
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
  return chosen.map((kernel) => argumentsOf(kernel, notes));
}

const sameArguments = (a: OwnKernel, b: OwnKernel) =>
  JSON.stringify(a.args) === JSON.stringify(b.args);

/** Profiles the kernels of a file. @throws ERR_CONFIG when it does not compile. */
export async function profileFile(
  asked: Asked,
  first: ReadonlyMap<string, First>,
): Promise<Profiled> {
  const compiled = await openKernels(asked.file);
  const kernels = kernelsOf(compiled, asked);
  const { bytes, map } = compiled;
  const exported = readModule(bytes).exports;
  const machineOf = await openMachineCode(compiled);
  const shown: Shown[] = [];
  const ns = new Map<string, number>();
  for (const kernel of kernels) {
    const before = first.get(kernel.name);
    const own = `${kernel.name}${plainSuffix}`;
    const reference = exported.has(own)
      ? { bytes, name: own, called: own }
      : before && sameArguments(before.kernel, kernel)
        ? { bytes: before.bytes, name: kernel.name, called: 'at first' }
        : undefined;
    const task = {
      kind: 'own',
      kernel,
      compiled: { bytes, map },
      ...(reference && { reference: { bytes: reference.bytes, name: reference.name } }),
    } as const;
    const [profile] = await inProfiler(task, limits.kernelTimesMs);
    ns.set(kernel.name, inSecondCache(profile!.sizes).ns);
    const sources = new Map(
      map.sources.map((name, i) => {
        return [name, (map.sourcesContent?.[i] ?? '').split('\n')];
      }),
    );
    const { columns } = asked;
    const machine = machineOf?.(kernel.name);
    const called = reference?.called;
    shown.push({
      kernel,
      profile: profile!,
      sources,
      reference: called,
      machine,
      columns,
    });
  }
  const text = shown.map(ownText).join('');
  return { text, events: shown.map(ownEvent), ns, compiled, kernels };
}
