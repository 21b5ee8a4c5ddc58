// One thread's share of linking a batch of new nodes, in the two phases of assembly/hnsw/insert.ts. The graph does not
// depend on the number of shares.
import { runToCompletion, type Steps } from '../../base/steps.ts';
import { choiceBytes } from '../../engine/memory/bindings/hnsw/insert.ts';
import { instantiateKernels, type KernelModule } from '../../engine/memory/kernels.ts';
import type { Kernels } from '../../engine/memory/signatures.ts';

/** Plain data, so that a worker can get it. `count`: the new nodes. Addresses are those of `Storage`. */
export type LinkTask = Readonly<Record<'count' | 'm' | 'part' | 'parts', number>> &
  Readonly<Record<'batch' | 'choices' | 'claimed' | 'search', number>> & {
    readonly phase: 'choose' | 'link back';
    readonly memory: WebAssembly.Memory;
  };

export function* linkNodes(kernels: Kernels, task: LinkTask): Steps {
  const { count, m, part, parts, batch, choices, claimed, search } = task;
  const cells = new Int32Array(task.memory.buffer);
  if (task.phase === 'choose') {
    for (let i; (i = Atomics.add(cells, claimed / 4, 1)) < count; yield)
      kernels.hnsw_link(i, batch, choices, search);
    return;
  }
  for (let i = 0; i < count; i++, yield) {
    const node = cells[batch / 4 + i]!;
    kernels.hnsw_link_back(node, part, parts, choices + i * choiceBytes(m), search);
  }
}

/** On a worker, with its module of kernels. No sum of the graph's kernels is fused, so any variant will do. */
export const runLinkTask = (task: LinkTask, module: KernelModule): void =>
  runToCompletion(linkNodes(instantiateKernels(module, task.memory), task));
