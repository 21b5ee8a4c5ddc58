// PageRank (Page et al. 1999): the stationary distribution of a random walk that follows links, and sometimes
// jumps to a random node. Each partition has some of the nodes, and sends their rank along their links.
//
//   r_j ← (1 − d)/n + d ( Σ_{i links to j} r_i / links_i + Σ_{i without links} r_i / n )
//
// Uses a custom loader: line i has the name of node i, and the indices of the nodes that it links to. The nodes of
// imports.txt are files of this library, with links to the files that they import.
//
// Prints an objective of about 0.0236, the probability that two independent walks are at the same node:
//
//     perpetuum train build/examples/08-pagerank.js examples/data/imports.txt
import { readFileSync } from 'node:fs';
import { defineRows } from 'perpetuum';

export const program = defineRows({
  name: 'pagerank',
  maxIter: 200,
  options: { damping: { default: 0.85, help: 'chance to follow a link' } },
  *load(path) {
    for (const [node, line] of readFileSync(path, 'utf8').trimEnd().split('\n').entries()) {
      yield { node, links: line.split(' ').slice(1).map(Number) };
    }
  },
  tables: ({ data: { rows } }) => [
    {
      name: 'rank',
      rows: 1,
      columns: rows,
      initial: () => Array<number>(rows).fill(1 / rows),
      reducer: 'replace',
    },
  ],
  local: (_, { rows }) => ({ before: new Float32Array(rows) }),
  push(ctx) {
    const { damping } = ctx.options;
    const rank = ctx.table('rank').get(0);
    const next = new Float64Array(rank.length);
    let [change, loss, lost, i] = [0, 0, 0, 0];
    for (const { node, links } of ctx.rows()) {
      const score = rank[node]!;
      next[node]! += (1 - damping) / rank.length;
      for (const to of links) next[to]! += (damping * score) / links.length;
      if (links.length === 0) lost += (damping * score) / rank.length;
      change += Math.abs(score - ctx.local.before[i]!);
      loss += score ** 2;
      ctx.local.before[i++] = score;
    }
    next.forEach((_, j) => (next[j]! += lost));
    ctx.table('rank').inc(0, next);
    ctx.sum({ change, loss });
  },
  stop: ({ change }) => change! < 1e-6,
});
