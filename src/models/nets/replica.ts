// Combines the hosts' replicas of the weights through the parameter server, once in each round (rounds.ts). The outer
// optimizer is SGD with Nesterov momentum μ on the mean change of a round (DiLoCo: Douillard et al. 2023). It is linear,
// so each host applies it to its own change Δ, and the owner of a row only adds up what arrives.
//
//   send     Δ = replica − anchor     v ← μ v + Δ     tables += share · (Δ + μ v)       anchor ← replica
//   merge    replica += tables − anchor                                                 anchor ← tables
//
// `share` is the host's part of all rows. Steps between a send and the next merge are kept, and go out with the next
// send. Each member of a worker group handles its own rows of every layer.
//
// Replicated tables would send fewer bytes, but their merge rule learns less in an epoch of a network: on four to six
// hosts, test losses were 20 % or more higher, at about the same processor time.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { tableBytes, tableRows } from './network.ts';
import { outerMomentumAt } from './rounds.ts';
import { layerTableName, packWeights, type WorkerContext } from './state.ts';
import { memberTableRows } from './worker-group.ts';

/**
 * The member's rows of each layer, with their addresses. The running moments of batch normalization are a separate span:
 * they are only averaged, and only at the end of a pass, since momentum or a merge could make a variance negative.
 */
function listSpans({ ctx, workerGroup }: WorkerContext) {
  const { net } = ctx.options;
  return net.layers.flatMap((layer, l) => {
    const { first, last } = memberTableRows(workerGroup, layer);
    const split = Math.min(last, tableRows(layer) - (layer.normed ? 2 : 0));
    const ranges = [
      { first, count: split - first, isStatistic: false },
      { first: split, count: last - split, isStatistic: true },
    ];
    return ranges
      .filter(({ count }) => count > 0)
      .map((range) => {
        const table = ctx.table(layerTableName(l));
        const offset = tableBytes(net, l) + range.first * layer.rowBytes;
        return {
          ...range,
          table,
          offset,
          bytes: range.count * layer.rowBytes,
          combined: table.at + range.first * layer.rowBytes,
          replica: ctx.buffers.replica.byteOffset + offset,
          anchor: ctx.buffers.anchor.byteOffset + offset,
          velocity: ctx.buffers.velocity.byteOffset + offset,
        };
      });
  });
}

/** Replaces the replica by the tables. */
export function loadReplica(worker: WorkerContext): void {
  const { arena, state } = worker.ctx;
  for (const { bytes, combined, replica, anchor } of listSpans(worker)) {
    arena.copy(replica, combined, bytes);
    arena.copy(anchor, combined, bytes);
  }
  state.hasReplica = true;
  packWeights(worker);
}

/** Replaces the replica by the weights at `weights`, and forgets the momentum. */
export function restartReplica(worker: WorkerContext, weights: number): void {
  const { arena, options } = worker.ctx;
  for (const { offset, bytes, replica, anchor, velocity } of listSpans(worker)) {
    arena.copy(replica, weights + offset, bytes);
    arena.copy(anchor, weights + offset, bytes);
    if (options.localSteps!.momentum > 0) arena.wipe(velocity, bytes);
  }
}

export function mergeReplica(worker: WorkerContext): void {
  const { arena, kernels } = worker.ctx;
  for (const { isStatistic, bytes, combined, replica, anchor } of listSpans(worker)) {
    if (isStatistic) continue;
    kernels.f32_axpy(bytes / 4, -1, anchor, replica);
    kernels.f32_add(bytes / 4, combined, replica);
    arena.copy(anchor, combined, bytes);
  }
  packWeights(worker);
}

/** `progress`: the share of the training that is done. */
export function sendChanges(worker: WorkerContext, isLastRound: boolean, progress: number): void {
  const { arena, kernels, data, options } = worker.ctx;
  const { rows } = worker.workerGroup;
  const share = (rows.last - rows.first) / (data as Samples).rows;
  for (const span of listSpans(worker)) {
    const { isStatistic, table, first, count, bytes, replica, anchor, velocity } = span;
    if (isStatistic && !isLastRound) continue;
    const momentum = isStatistic ? 0 : outerMomentumAt(options.localSteps!, progress);
    const [cells, change] = [bytes / 4, table.incRange(first, count)];
    // anchor ← −Δ. Subtracting before scaling gives exact zeros for unchanged rows, which are not sent.
    kernels.f32_axpy(cells, -1, replica, anchor);
    kernels.f32_axpy(cells, -share, anchor, change);
    if (momentum > 0) {
      kernels.f32_scale(cells, momentum, velocity);
      kernels.f32_axpy(cells, -1, anchor, velocity);
      kernels.f32_axpy(cells, share * momentum, velocity, change);
    }
    arena.copy(anchor, replica, bytes);
  }
}
