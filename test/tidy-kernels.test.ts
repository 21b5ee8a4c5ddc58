// The boundary to the kernels is generated: src neither counts out long argument lists nor copies their numbers.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { kernelArguments } from '../src/engine/memory/kernel-arguments.ts';
import { readTree, type SourceFile } from './helpers/source-tree.ts';

const files = readTree().filter(
  ({ path }) =>
    /^(src|assembly)\/.*\.ts$/.test(path) && !path.startsWith('src/engine/memory/bindings/'),
);

const longKernels = Object.entries(kernelArguments)
  .filter(([, parameters]) => parameters.length >= 8)
  .map(([name]) => name);

/** The long kernels that the code takes from `kernels`, as a property or by destructuring. */
function findPositionalKernels({ code }: Pick<SourceFile, 'code'>): string[] {
  const uses = code.matchAll(
    /[kK]ernels\s*\.(\w+)|\{([^{}]*)\}(?:: Kernels\b| = [\w.]*kernels\b)/g,
  );
  const names = [...uses].flatMap(([, name, list = '']) => name ?? list.match(/\w+/g) ?? []);
  return names.filter((name) => longKernels.includes(name));
}

const otherFile = String.raw`(src|assembly)/[\w/.-]+\.ts`;
const copiedNumber = new RegExp(
  [
    `must (match|equal) ${otherFile}`,
    `${otherFile} has the same (numbers?|bits|codes|sizes?|formula)`,
    `(numbered as|[Aa]s [A-Z_]+) in ${otherFile}`,
    `${otherFile} (writes|fills) [^.]* in this order`,
  ].join('|'),
);

/** Joins the lines of comments. */
const findCopiedNumber = ({ text }: Pick<SourceFile, 'text'>) =>
  copiedNumber.exec(text.replace(/\n\s*(\/\/|\*) /g, ' '))?.[0];

test('kernel boundary: the rules find what they forbid', () => {
  const uses = ['ctx.kernels.gemm(', 'const { gemm } = ctx.kernels;', '({ gemm }: Kernels)'];
  for (const code of uses) assert.equal(findPositionalKernels({ code }), ['gemm'], code);
  assert.equal(findPositionalKernels({ code: 'kernels.gemm_pack(gemm(kernels, layout.gemm' }), []);
  assert.ok(findCopiedNumber({ text: '// These sizes must\n// match assembly/math.ts.' }));
});

test('kernel boundary: kernels with eight or more arguments are called by name', () => {
  const paths = files
    .filter((file) => findPositionalKernels(file).length > 0)
    .map(({ path }) => path);
  assert.equal(paths, [], 'use callKernel, or mark the kernel with @binding');
});

test('kernel boundary: no comment ties a number to its copy in another file', () => {
  const problems = files.flatMap((file) => {
    const found = findCopiedNumber(file);
    return found === undefined ? [] : [`${file.path}: ${found}`];
  });
  assert.equal(problems, [], 'mark the declaration with @binding, and import it');
});

test.run();
