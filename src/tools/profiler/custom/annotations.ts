// The arguments of a user's kernel, as described in its source, and the data for each.
//
//   /** … @profile columns=100 x=f32[rows*columns] target=i32[rows]<2 */
//   export function hinge(rows: i32, columns: i32, x: usize, target: usize, w: usize): f64
//
// An annotation gives a number, or an array's type and length. After an array, `<N` means random integers below N, and `+N`
// means 0, N, 2N … Lengths are sums of products of numbers, other arguments and constants: annotated names that are not
// arguments. Without an annotation, the name decides: a pointer named like a field of a program's row blocks has that
// field's meaning, and any other pointer is f32.
import { throwConfigError, SystemError } from '../../../base/errors.ts';
import type { CapturedCall } from '../../../engine/wasm/capture.ts';
import { captureCommand } from './capture-file.ts';

export type Element = 'f32' | 'f64' | 'i32' | 'u16' | 'u8';

/** Sums of products, such as `rows*stride+1`. */
type Amount = string;

export type KernelArgument = { readonly name: string } & (
  | { readonly kind: 'number'; readonly value: Amount }
  /** The number that grows with the data. */
  | { readonly kind: 'size' }
  | {
      readonly kind: 'array';
      readonly element: Element;
      readonly length: Amount;
      readonly below?: Amount;
      readonly step?: Amount;
    }
);

/** Calls of a real run. There is at least one. */
export type Replay = {
  readonly parameters: readonly Parameter[];
  readonly calls: readonly CapturedCall[];
};

/** A kernel and its input: `args` describes data to generate, and is empty if there are calls to `replay`. */
export type CustomKernel = {
  readonly name: string;
  readonly args: readonly KernelArgument[];
  readonly replay?: Replay;
};

export type Parameter = {
  readonly name: string;
  /** An AssemblyScript type name, or `word` for a 32-bit value that may be a number or an address. */
  readonly type: string;
  /** For a pointer, its element type, if known. */
  readonly element?: Element;
};
export type KernelDeclaration = {
  readonly name: string;
  readonly parameters: readonly Parameter[];
  readonly notes: ReadonlyMap<string, string>;
};

const functions =
  /((?:\/\*\*(?:(?!\*\/)[^])*\*\/|(?:[ \t]*\/\/.*\n)+)\s*)?export function (\w+)\s*\(([^)]*)\)/g;

/** Words after `@profile`, up to the next tag or the end of the comment. */
export function parseAnnotations(comment: string): ReadonlyMap<string, string> {
  const text = comment.replaceAll(/^[ \t]*(?:\/\/|\/\*\*|\*\/?)/gm, '').replace(/\*\/\s*$/, '');
  const annotationText = [...text.matchAll(/@profile\s([^@]*)/g)]
    .map(([, words = '']) => words)
    .join(' ');
  return new Map(
    [...annotationText.matchAll(/(\w+)=(\S+)/g)].map(([, name = '', value = '']) => [name, value]),
  );
}

/** Exported functions of a source. */
export function parseDeclarations(source: string): readonly KernelDeclaration[] {
  return [...source.matchAll(functions)].map(([, comment = '', name = '', list = '']) => {
    const parameters = [...list.matchAll(/(\w+)\s*:\s*(\w+)/g)].map(
      ([, parameter = '', type = '']) => {
        return { name: parameter, type };
      },
    );
    return { name, parameters, notes: parseAnnotations(comment) };
  });
}

const isPointer = ({ type }: Parameter) => type === 'usize';
const isInteger = ({ type }: Parameter) => /^[iu](8|16|32|64)$|^[iu]size$|^bool$|^word$/.test(type);
const widthNames = ['columns', 'stride', 'd', 'K', 'k', 'rank', 'width'];
const entriesPerRow = 32;

/** Dimensions for arrays that are named like the fields of a program's row blocks (docs/distributed/custom-algorithms.md). */
type Blocks = {
  readonly rows: Amount;
  /** Stride of dense rows, in elements. */
  readonly stride: Amount;
  readonly columns: Amount;
  readonly sparse: boolean;
};

/** Converts a name to camel case: Rust writes row_start for rowStart. */
const toCamelCase = (name: string) =>
  name.replaceAll(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());

function blockArray(name: string, { rows, stride, columns, sparse }: Blocks): string | undefined {
  const entries = sparse ? `${rows}*${entriesPerRow}` : rows;
  switch (toCamelCase(name)) {
    case 'rowStart':
      return `i32[${rows}+1]+${entriesPerRow}`;
    case 'index':
      return `i32[${entries}]<${columns}`;
    case 'value':
      return `f32[${entries}]`;
    case 'target':
      return `i32[${rows}]<2`;
    default:
      return name === 'x' && stride !== rows ? `f32[${rows}*${stride}]` : undefined;
  }
}

const isNumber = (text: string) => text !== '' && !Number.isNaN(Number(text));
const arrays = /^(f32|f64|i32|u32|u16|u8)\[([\w*+]+)\](?:([<+])([\w*+]+))?$/;

function parseAnnotation(kernel: string, { name, type }: Parameter, text: string): KernelArgument {
  if (type !== 'usize' && (isNumber(text) || /^[\w*+.]+$/.test(text))) {
    return { name, kind: 'number', value: text };
  }
  if (type === 'usize' || type === 'word') {
    const [, element, length = '', operator, amount] = arrays.exec(text) ?? [];
    const elementType = element === 'u32' ? 'i32' : (element as Element | undefined);
    if (elementType !== undefined) {
      const values =
        operator === '<' ? { below: amount! } : operator === '+' ? { step: amount! } : {};
      return { name, kind: 'array', element: elementType, length, ...values };
    }
  }
  const rule = type === 'usize' ? 'an array such as f32[rows] or i32[rows]<10' : 'a number';
  const message = `@profile ${name} of ${kernel} must be ${rule}, got "${text}"`;
  throw new SystemError('ERR_CONFIG', message);
}

/** Replaces the element type in an array's annotation. Drops a `<N` or `+N` suffix, which is meant for the original type. */
function replaceElementType(text: string, element: Element | undefined): string {
  if (element === undefined || text.startsWith(element)) return text;
  return text.replace(/^\w+(\[.*\]).*$/, `${element}$1`);
}

/** The annotated numbers that are not arguments of the kernel. */
function listConstants(annotations: ReadonlyMap<string, string>, parameters: readonly Parameter[]) {
  const names = new Set(parameters.map(({ name }) => name));
  const constants = [...annotations].filter(([name, text]) => !names.has(name) && isNumber(text));
  return new Map(constants.map(([name, text]) => [name, String(Number(text))]));
}

/**
 * The arguments of a kernel. `overrides`: annotations from the command line, which take precedence. @throws ERR_CONFIG
 * for an invalid annotation, and for a number without a value
 */
export function resolveArguments(
  { name: kernel, parameters, notes }: KernelDeclaration,
  overrides: ReadonlyMap<string, string> = new Map(),
): CustomKernel {
  const merged = new Map([...notes, ...overrides]);
  const constants = listConstants(merged, parameters);
  const isUnannotated = (parameter: Parameter) => !merged.has(parameter.name);
  const size = parameters.find((parameter) => {
    return (
      !isPointer(parameter) &&
      isInteger(parameter) &&
      isUnannotated(parameter) &&
      !widthNames.includes(parameter.name)
    );
  });
  const widths = parameters.filter(({ name }) => widthNames.includes(name));
  const first = parameters.find((parameter) => !isPointer(parameter) && isInteger(parameter));
  const rows = (size ?? first)?.name ?? '1024';
  const sparse = parameters.some(({ name }) => toCamelCase(name) === 'rowStart');
  // --set applies to all kernels of a file, including those that have no columns.
  const fixedColumns = sparse || notes.has('columns') ? constants.get('columns') : undefined;
  const columns = fixedColumns ?? widths[0]?.name ?? rows;
  const stride = widths.find(({ name }) => name === 'stride')?.name ?? columns;
  const args = parameters.map((parameter): KernelArgument => {
    const { name, type } = parameter;
    const annotation = merged.get(name)?.replaceAll(/\w+/g, (word) => constants.get(word) ?? word);
    if (annotation !== undefined) return parseAnnotation(kernel, parameter, annotation);
    if (parameter === size) return { name, kind: 'size' };
    if (isPointer(parameter)) {
      const defaultText = blockArray(name, { rows, stride, columns, sparse }) ?? `f32[${columns}]`;
      return parseAnnotation(kernel, parameter, replaceElementType(defaultText, parameter.element));
    }
    if (name === 'stride' && columns !== 'stride') return { name, kind: 'number', value: columns };
    if (widthNames.includes(name)) return { name, kind: 'number', value: '64' };
    if (/^f(32|64)$/.test(type)) return { name, kind: 'number', value: '0.5' };
    const example = type === 'word' ? `1, or an array such as ${name}=f32[${rows}]` : '1';
    const next = `add @profile ${name}=1 above it, or pass --set ${name}=${example}\nor capture the arguments of a real run: ${captureCommand}`;
    throw new SystemError(
      'ERR_CONFIG',
      `no value is specified for argument ${name} of ${kernel}\n${next}`,
    );
  });
  return { name: kernel, args };
}

/** The value of an amount, given the scalar arguments. @throws ERR_CONFIG for other names */
export function evaluateAmount(amount: Amount, numbers: ReadonlyMap<string, number>): number {
  // Checked first, so that 1e+3 is not split at the `+`.
  if (isNumber(amount)) return Number(amount);
  const factor = (word: string): number => {
    const value = numbers.get(word) ?? (isNumber(word) ? Number(word) : undefined);
    if (value !== undefined) return value;
    const names = [...numbers.keys()].join(', ');
    throwConfigError(`"${word}" in "${amount}" is not a number; arguments are ${names}`);
  };
  return amount
    .split('+')
    .map((term) =>
      term
        .split('*')
        .map(factor)
        .reduce((a, b) => a * b, 1),
    )
    .reduce((a, b) => a + b, 0);
}
