// Parses the function signatures in a kernel's source: AssemblyScript, C, Rust or Zig.
//
//   float hinge(int rows, const float *x, const int *target)
//   pub extern "C" fn hinge(rows: i32, x: *const f32, target: *const i32) -> f32
//   export fn hinge(rows: i32, x: [*]const f32, target: [*]const i32) f32
import { readModule } from '../../../engine/wasm/module.ts';
import type { CompiledKernels } from './compiler.ts';
import {
  parseDeclarations,
  parseAnnotations,
  type KernelDeclaration,
  type Element,
  type Parameter,
} from './annotations.ts';

/** Maps the type names of these languages to element types. */
const elements: readonly (readonly [RegExp, Element])[] = [
  [/\b(double|f64)\b/, 'f64'],
  [/\b(float|f32)\b/, 'f32'],
  [/\b(short|u?int16_t|[iu]16)\b/, 'u16'],
  [/\b(char|u?int8_t|[iu]8)\b/, 'u8'],
  [/\b(int|long|unsigned|u?int32_t|[iu]32|size_t|[iu]size)\b/, 'i32'],
];

function parseParameter(text: string): Parameter[] {
  const [, before, after] = /^\s*(?:(\w+)\s*:\s*(.+)|.*)$/s.exec(text) ?? [];
  const [, type = '', name = ''] = before
    ? ['', after, before]
    : (/^(.*?)(\w+)\s*(?:\[\w*\]\s*)?$/s.exec(text) ?? []);
  if (name === '' || type.trim() === '') return [];
  const element = elements.find(([names]) => names.test(type))?.[1];
  const isPointer = /[*&[]/.test(type) || text.trimEnd().endsWith(']');
  if (isPointer) return [{ name, type: 'usize', ...(element && { element }) }];
  return [{ name, type: element ?? 'i32' }];
}

/** Finds function `name` in a C, Rust or Zig source, with the `@profile` annotations above it. */
function findForeignFunction(source: string, name: string): KernelDeclaration | undefined {
  const match = new RegExp(`\\b${name}\\s*\\(([^)]*)\\)[^;{}()]*\\{`).exec(source);
  if (match === null) return undefined;
  const above = source.slice(0, match.index);
  // The function's comment starts after the last blank line, or after the end of the previous function.
  const from = Math.max(above.lastIndexOf('\n\n'), above.lastIndexOf('\n}'), 0);
  const parameters = match[1]!.split(',').flatMap(parseParameter);
  return { name, parameters, notes: parseAnnotations(above.slice(from)) };
}

const types = { i: 'word', I: 'i64', f: 'f32', F: 'f64', v: 'v128' } as const;

/** The exported functions of a module. If no source declares a function, its parameters are named p0, p1 … */
export function listDeclarations({
  bytes,
  map,
}: Pick<CompiledKernels, 'bytes' | 'map'>): readonly KernelDeclaration[] {
  const { exports, bodies } = readModule(bytes);
  const sources = (map.sourcesContent ?? []).map((text) => text ?? '');
  const declarations = sources.flatMap(parseDeclarations);
  // Skip the functions that linkers add, whose names begin with `__`.
  const names = [...exports].filter(([name]) => !name.startsWith('__'));
  return names.map(([name, index]) => {
    const { takes } = bodies[index]!.type;
    const declared = [
      declarations.find((candidate) => candidate.name === name),
      ...sources.map((source) => findForeignFunction(source, name)),
    ].find((candidate) => candidate?.parameters.length === takes.length);
    const parameters = takes.map((letter, i) => ({ name: `p${i}`, type: types[letter] }));
    return declared ?? { name, parameters, notes: new Map() };
  });
}
