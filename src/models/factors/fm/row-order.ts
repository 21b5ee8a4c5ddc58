// Decides whether large data can skip the shuffle, which sends most rows to another host and back.
import { sumBy } from '../../../base/lists.ts';
import { splitRange } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { allocateCleared } from '../../../engine/memory/arena.ts';
import type { Session } from '../../core/model.ts';
import { sumOverHosts } from '../../core/parallel/host-sums.ts';
import { readLabels } from '../../core/prepare/read-labels.ts';

const blocks = 256;

/**
 * A χ² test: the mean labels of blocks of rows vary as much as chance predicts. In sorted or drifting data they vary
 * more, and in stratified data less. False for blocks that are too short to tell. All hosts must call this.
 */
export async function hasRandomOrder(session: Session, data: Samples): Promise<boolean> {
  const { rows } = data;
  if (rows < blocks ** 2) return false;
  const { arena } = session.host;
  const labels = readLabels(arena, data);
  const at = allocateCleared(arena, 16 * blocks) / 8;
  const cells = arena.f64.subarray(at, at + 2 * blocks);
  const ranges = Array.from({ length: blocks }, (_, block) => splitRange(rows, blocks, block));
  ranges.forEach(({ first, last }, block) => {
    const end = Math.min(labels.length, last - data.first);
    for (let row = Math.max(0, first - data.first); row < end; row++) {
      cells[block]! += labels[row]!;
      cells[blocks + block]! += labels[row]! ** 2;
    }
  });
  await sumOverHosts(session, data, cells);
  const average = (sums: Float64Array) => sums.reduce((a, b) => a + b) / rows;
  const mean = average(cells.subarray(0, blocks));
  const variance = average(cells.subarray(blocks)) - mean ** 2;
  const terms = ranges.map(
    ({ first, last }, block) => (cells[block]! - (last - first) * mean) ** 2 / (last - first),
  );
  return Math.abs(sumBy(terms, Number) / variance - (blocks - 1)) < 3 * Math.sqrt(2 * blocks);
}
