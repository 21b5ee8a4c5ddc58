// Maps a kernel's instructions to their source lines, by the source map, and to their loops. The instructions of one
// line in one loop form a site, which is the unit of measurement.
import { SourceMap, type SourceMapPayload } from 'node:module';
import type { Body, Instruction, Module } from './module.ts';

export type Site = {
  readonly source: string;
  /** Counted from 1; 0 if the compiler does not state it. */
  readonly line: number;
  /** File offset of the innermost loop; undefined outside loops. */
  readonly loop: number | undefined;
  readonly code: readonly Instruction[];
};

/** An instruction with its site. */
export type Step = {
  readonly instruction: Instruction;
  /** Number of its site. */
  readonly site: number;
  /** True if the instruction starts a basic block. */
  readonly startsBlock: boolean;
};

export type SiteMap = {
  readonly sites: readonly Site[];
  readonly steps: ReadonlyMap<Body, readonly Step[]>;
  /** The enclosing loop of each loop. */
  readonly parentLoops: ReadonlyMap<number, number | undefined>;
};

const breaks = /^(loop|if|else|end|br_if|block)$/;

const noLines = { version: 3, file: '', sources: [], sourcesContent: [], names: [], mappings: '' };

/** Groups the instructions of `bodies` by line and loop. */
export function mapSites(
  bodies: Iterable<Body>,
  map: SourceMapPayload = { ...noLines, sourceRoot: '' },
): SiteMap {
  const sourceMap = new SourceMap(map);
  const sites: (Site & { code: Instruction[] })[] = [];
  const numbers = new Map<string, number>();
  const parentLoops = new Map<number, number | undefined>();
  const steps = new Map<Body, readonly Step[]>();
  for (const body of bodies) {
    const blocks: (number | undefined)[] = [];
    let startsBlock = true;
    let [source, line] = ['', 0];
    const bodySteps = body.code.map((instruction): Step => {
      const { at, opcode } = instruction;
      const mapping = sourceMap.findEntry(0, at);
      // Generated code has no source line: it inherits the line of the preceding code.
      if ('originalLine' in mapping && typeof mapping.originalLine === 'number') {
        [source, line] = [mapping.originalSource, mapping.originalLine + 1];
      }
      if (opcode.name === 'end') blocks.pop();
      const loop = blocks.at(-1);
      if (/^(loop|block|if)$/.test(opcode.name)) {
        if (opcode.name === 'loop') parentLoops.set(at, loop);
        blocks.push(opcode.name === 'loop' ? at : loop);
      }
      const key = `${source}:${line}:${loop}`;
      const site = numbers.get(key) ?? sites.push({ source, line, loop, code: [] }) - 1;
      numbers.set(key, site);
      sites[site]!.code.push(instruction);
      const step = { instruction, site, startsBlock };
      startsBlock = breaks.test(opcode.name);
      return step;
    });
    steps.set(body, bodySteps);
  }
  return { sites, steps, parentLoops };
}

export function findReachable(
  { bodies }: Module,
  body: Body,
  reachable = new Set<Body>(),
): Set<Body> {
  if (reachable.has(body)) return reachable;
  reachable.add(body);
  for (const { opcode, numbers } of body.code) {
    if (opcode.name === 'call')
      findReachable({ bodies } as Module, bodies[numbers[0]!]!, reachable);
  }
  return reachable;
}
