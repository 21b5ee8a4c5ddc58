// The machine code that V8 makes of a kernel, by line of its source. Node.js prints it on request:
//
//   0x1846a8243808   1a9  c4a17a102437   vmovss xmm4,[rdi+r12*1]        Source positions:  1a9 → 248
//
// V8 records source positions only for loads, stores and calls. Other instructions inherit the preceding position.
import { execFile } from 'node:child_process';
import type { SourceMapPayload } from 'node:module';
import { minBy } from '../../../base/lists.ts';
import { listRevectorizerFlags } from '../../../base/revectorizer.ts';
import { hostFlags } from '../../../jobs/launcher/fork-host.ts';
import { readModule } from '../../../engine/wasm/module.ts';
import { mapSites, findReachable } from '../../../engine/wasm/sites.ts';

/** Instructions of a line, and how many of them the compiler has added. */
export type MachineCode = {
  readonly instructions: readonly string[];
  /** Moves between registers and the stack. */
  readonly spills: number;
  /** Bounds checks and division checks: jumps to a trap. */
  readonly checks: number;
};

type Instruction = { readonly at: number; readonly text: string };

/** A function as V8 prints it. */
type Printed = {
  readonly instructions: readonly Instruction[];
  /** V8's source positions: pairs of a machine code offset and a byte offset in the WebAssembly function. */
  readonly positions: readonly (readonly [at: number, wasm: number])[];
  /** Offset where the cold code begins, such as traps. */
  readonly end: number;
};

const flags = ['--no-liftoff', '--no-wasm-lazy-compilation', '--print-wasm-code'];
const script = 'new WebAssembly.Module(require("fs").readFileSync(0))';
const timeoutMs = 20_000;

/** On Windows, V8 ends its lines with CR LF, and prints addresses without 0x. */
const normalizePrinted = (text: string) =>
  text.replaceAll('\r\n', '\n').replace(/(?<=^| )[\dA-F]{16}(?= +(<|\w+ +[\da-f]))/gm, '0x$&');

/** Output of a process that compiles the module; empty if this Node.js cannot print code. */
function compilePrinting(bytes: Uint8Array): Promise<string> {
  return new Promise((resolve) => {
    const options = { maxBuffer: 2 ** 28, timeout: timeoutMs };
    const args = [...hostFlags, ...listRevectorizerFlags(), ...flags, '--eval', script];
    const child = execFile(process.execPath, args, options, (error, out) =>
      resolve(error ? '' : normalizePrinted(out)),
    );
    child.stdin?.on('error', () => undefined).end(bytes);
  });
}

const hex = (text: string) => Number.parseInt(text, 16);

/** Matches padding and the function's epilogue. */
const isFrame = /^(nop|ret|pop|movq rsp|mov sp)/;
/** V8 checks for interrupts in every loop iteration, by comparing the stack pointer with a limit and jumping. */
const isStackCheck = (before: string | undefined) => /^cmp.* rsp|^cmp sp/.test(before ?? '');
/** Target offset of a jump; 0 for other instructions. */
const jumpTarget = ({ text }: Instruction): number => hex(/<\+0x(\w+)>/.exec(text)?.[1] ?? '0');

function parsePrintedCode(text: string): Printed {
  const instructions = [...text.matchAll(/^0x\w+ +(\w+) +[\da-f]+ +(?:REX\.W )?(\S.*?)\s*$/gm)].map(
    ([, at = '', assembly = '']) => ({ at: hex(at), text: assembly }),
  );
  const [, traps = ''] = /^Protected instructions:.*\n.*\n((?: .*\n)+)/m.exec(text) ?? [];
  const landings = [...traps.matchAll(/([\da-f]+)$/gm)].map(([, at = '']) => hex(at));
  const breaks = instructions.filter((_, i) => isStackCheck(instructions[i - 1]?.text));
  const end = Math.min(minBy(landings), minBy(breaks.map(jumpTarget)));
  const [, table = ''] = /^Source positions:.*\n.*\n((?: .*\n)+)/m.exec(text) ?? [];
  const positions = [...table.matchAll(/([\da-f]+) +(\d+)/g)].map(
    ([, at = '', wasm = '']) => [hex(at), Number(wasm)] as const,
  );
  const isUsed = ({ at, text: assembly }: Instruction) => at < end && !isFrame.test(assembly);
  return { instructions: instructions.filter(isUsed), positions, end };
}

const isSpill = (text: string) =>
  /^v?mov.*\[(rbp|rsp)|^(ldr|str|ldp|stp|ldur|stur).*\[(fp|sp)/.test(text);

type LineCode = { readonly instructions: string[]; spills: number; checks: number };

/** Adds a function's instructions to `lines`, grouped by source line. */
function addLines(
  lines: Map<string, LineCode>,
  { instructions, positions, end }: Printed,
  lineAt: (wasm: number) => string | undefined,
): void {
  instructions.forEach((instruction, i) => {
    const { at, text } = instruction;
    const position = positions.findLast(([offset]) => offset <= at);
    const line = position && lineAt(position[1]);
    if (line === undefined) return;
    const lineCode = lines.get(line) ?? { instructions: [], spills: 0, checks: 0 };
    lines.set(line, lineCode);
    if (isStackCheck(text) || isStackCheck(instructions[i - 1]?.text)) return;
    lineCode.instructions.push(text.replace(/ 0x\w+ +<(.*)>/, ' $1').replace('*1]', ']'));
    if (isSpill(text)) lineCode.spills += 1;
    if (jumpTarget(instruction) >= end) lineCode.checks += 1;
  });
}

/**
 * Compiles a module, and returns a function that gives a kernel's machine code by `source:line`. Returns undefined if
 * this Node.js does not print machine code.
 */
export async function loadMachineCode({
  bytes,
  map,
}: {
  readonly bytes: Uint8Array;
  readonly map: SourceMapPayload;
}): Promise<((kernel: string) => ReadonlyMap<string, MachineCode>) | undefined> {
  const [, ...functions] = (await compilePrinting(bytes)).split('--- WebAssembly code ---');
  if (functions.length === 0) return undefined;
  const module = readModule(bytes);
  const printed = new Map(
    functions.map((text) => [Number(/^index: (\d+)/m.exec(text)?.[1]), parsePrintedCode(text)]),
  );
  return (kernel) => {
    const bodies = findReachable(module, module.bodies[module.exports.get(kernel)!]!);
    const { steps, sites } = mapSites(bodies, map);
    const lines = new Map<string, LineCode>();
    for (const [body, bodySteps] of steps) {
      const code = printed.get(body.index);
      if (code === undefined) continue;
      addLines(lines, code, (wasm) => {
        const step = bodySteps.findLast(({ instruction }) => instruction.at <= body.from + wasm);
        const site = step && sites[step.site];
        return site && site.line > 0 ? `${site.source}:${site.line}` : undefined;
      });
    }
    return lines;
  };
}
