// Multi-target forests. Each tree is grown for all targets together (assembly/trees/multi-target.ts), and is then converted
// to one tree per target.
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import type { Samples, Target } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { asFloats } from '../one-row.ts';
import { nodeFlags, treeTensors } from '../stored.ts';
import type { Session, Tensor } from '../../core/model.ts';
import { scanHosts } from '../../core/parallel/host-scan.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import { replicateRowValues } from '#node/models/trees/forest/replicate';

/** Targets as kernels read them. */
export type MultiTarget = Awaited<ReturnType<typeof writeTargets>>;

const quoteName = ({ name }: Target) => `"${name}"`;

/** The task of all targets. @throws ERR_CONFIG if some are classes and others numbers */
export function inferCommonTask(targets: readonly Target[]): 'classification' | 'regression' {
  const numbers = targets.filter(({ labels }) => labels === 'number');
  const classes = targets.filter(({ labels }) => labels === 'class');
  if (numbers.length === 0) return 'classification';
  if (classes.length === 0) return 'regression';
  const rule = 'the targets must be all categorical or all numeric';
  const detail = `categorical: ${classes.map(quoteName).join(', ')}; numeric: ${numbers.map(quoteName).join(', ')}`;
  const remedy = msg`train one model per type, or set --task`;
  throw new SystemError('ERR_CONFIG', msg`${rule}: ${detail}\n${remedy}`);
}

/** The mean of each target. Targets are centred, so that f32 has enough precision to compare splits. */
async function computeMeans({ host, world }: Session, data: Samples, targets: readonly Target[]) {
  const { total } = await scanHosts(world, targets.length, (sums) =>
    targets.forEach(({ place }, t) => {
      const values = host.arena.f32.subarray(place / 4, place / 4 + countLocalRows(data));
      sums[t] = values.reduce((sum, value) => sum + value, sums[t]!);
    }),
  );
  return Array.from(total, (sum) => sum / data.rows);
}

/** Writes the targets of all hosts' rows, interleaved by row. Numbers are scaled, so that units do not decide splits. */
export async function writeTargets(session: Session, data: Samples, isScaled = true) {
  const [{ arena }, { targets = [] }] = [session.host, data];
  const rows = countLocalRows(data);
  const scales = targets.map(({ scaling }) => (isScaled ? (scaling?.labelScale ?? 1) : 1));
  const areNumbers = inferCommonTask(targets) === 'regression';
  const T = targets.length;
  const address = arena.allocate(rows * T * 4 + 16);
  const firsts: number[] = [];
  let outputs = 0;
  const means = areNumbers ? await computeMeans(session, data, targets) : targets.map(() => 0);
  targets.forEach((target, t) => {
    const first = outputs;
    firsts.push(first);
    outputs += areNumbers ? 1 : target.classes.length;
    const [from, to] = [target.place / 4, address / 4 + t];
    if (!areNumbers) {
      for (let i = 0; i < rows; i++) arena.i32[to + i * T] = first + arena.i32[from + i]!;
      return;
    }
    for (let i = 0; i < rows; i++)
      arena.f32[to + i * T] = (arena.f32[from + i]! - means[t]!) / scales[t]!;
  });
  return {
    place: await replicateRowValues(session, data, { at: address, rowBytes: 4 * T }),
    count: T,
    /** Values per leaf: one per target for regression, one per class of each target for classification. */
    outputs,
    areNumbers,
    /** Per target: the index of its first output, and its values' transform (y − mean) / scale. */
    firsts,
    means,
    scales,
  };
}

/** Trees whose leaves have values for all targets. */
export type JointTrees = Readonly<Record<'nodes' | 'words' | 'starts', Int32Array>>;

const setWords = 8;
/** A leaf counts as pure if one class has a larger share than this. The margin allows for rounding. */
const pureShare = 1 - 1e-6;

/** The trees with only the leaf values of target t. */
function extractTargetTrees(joint: JointTrees, multiTarget: MultiTarget, t: number): JointTrees {
  const { firsts, means, scales, areNumbers, outputs } = multiTarget;
  const [first, end] = [firsts[t]!, firsts[t + 1] ?? outputs];
  const [nodes, starts] = [joint.nodes.slice(), joint.starts.slice()];
  const values = new Float32Array(nodes.buffer);
  const shares = new Float32Array(joint.words.buffer, joint.words.byteOffset, joint.words.length);
  const words = new Int32Array(joint.words.length);
  const targetShares = new Float32Array(words.buffer);
  let length = 0;
  for (let tree = 0; tree + 1 < starts.length / 2; tree++) {
    const from = joint.starts[2 * tree + 1]!;
    const begin = length;
    starts[2 * tree + 1] = begin;
    for (let node = starts[2 * tree]!; node < starts[2 * tree + 2]!; node++) {
      const at = 4 * node;
      const list = from + nodes[at + 1]!;
      if (nodes[at]! >= 0) {
        if ((nodes[at + 3]! & nodeFlags.category) === 0) continue;
        words.set(joint.words.subarray(list, list + setWords), length);
        nodes[at + 1] = length - begin;
        length += setWords;
        continue;
      }
      if (areNumbers) {
        values[at + 1] = shares[list + 2 + 2 * t]! * scales[t]! + means[t]!;
        nodes[at + 3] = 0;
        continue;
      }
      let count = 0;
      for (let i = 0; i < joint.words[list]!; i++) {
        const output = joint.words[list + 1 + 2 * i]!;
        if (output < first || output >= end) continue;
        words[length + 1 + 2 * count] = output - first;
        targetShares[length + 2 + 2 * count] = shares[list + 2 + 2 * i]!;
        count += 1;
      }
      if (count === 1 && targetShares[length + 2]! > pureShare) {
        nodes[at + 1] = words[length + 1]!;
        nodes[at + 3] = nodeFlags.class;
        continue;
      }
      words[length] = count;
      nodes[at + 1] = length - begin;
      length += 1 + 2 * count;
    }
  }
  starts[starts.length - 1] = length;
  return { nodes, starts, words: words.subarray(0, length) };
}

/** Replaces the gain of each split, which is that of all targets, by the decrease of target t's squared error or Gini impurity. */
function computeTargetNotes(
  joint: JointTrees & { notes: Int32Array },
  own: MultiTarget,
  t: number,
) {
  const { nodes, starts, words } = joint;
  const [notes, shares] = [asFloats(joint.notes.slice()), asFloats(words)];
  const [first, end] = [own.firsts[t]!, own.firsts[t + 1] ?? own.outputs];
  const [width, unit] = [end - first, own.areNumbers ? own.scales[t]! ** 2 : 1];
  for (let tree = 0; 2 * tree + 2 < starts.length; tree++) {
    const [root = 0, list = 0, last = 0] = starts.subarray(2 * tree, 2 * tree + 3);
    const means = new Float64Array((last - root) * width);
    // A node comes before its children.
    for (let node = last - 1; node >= root; node--) {
      const [to, child] = [(node - root) * width, nodes[4 * node + 2]!];
      if (nodes[4 * node]! < 0) {
        const from = list + nodes[4 * node + 1]!;
        for (let at = from + 1; at < from + 1 + 2 * words[from]!; at += 2)
          if (words[at]! >= first && words[at]! < end)
            means[to + words[at]! - first] = shares[at + 1]!;
        continue;
      }
      const [left, right] = [notes[2 * (root + child) + 1]!, notes[2 * (root + child) + 3]!];
      let squares = 0;
      for (let k = 0; k < width; k++) {
        const [a, b] = [means[child * width + k]!, means[(child + 1) * width + k]!];
        means[to + k] = (left * a + right * b) / (left + right);
        squares += (a - b) ** 2;
      }
      notes[2 * node] = (unit * squares * left * right) / (left + right);
    }
  }
  return new Int32Array(notes.buffer);
}

/** Tensors of the trees for each target. */
export function separateTrees(
  arena: Arena,
  tensors: readonly Tensor[],
  multiTarget: MultiTarget,
): readonly (readonly Tensor[])[] {
  const find = (name: string) => tensors.find((tensor) => tensor.name === name)!;
  const cells = (name: string) => {
    const { at, shape } = find(name);
    return arena.i32.slice(at / 4, at / 4 + shape.reduce((all, size) => all * size, 1));
  };
  const joint = {
    nodes: cells('nodes'),
    words: cells('words'),
    starts: cells('starts'),
    notes: cells('notes'),
  };
  return multiTarget.firsts.map((_, t) => {
    const trees = extractTargetTrees(joint, multiTarget, t);
    const put = (values: Int32Array) => {
      const at = arena.allocate(values.byteLength + 16);
      arena.i32.set(values, at / 4);
      return at;
    };
    const addresses: Readonly<Record<string, number>> = {
      nodes: put(trees.nodes),
      words: put(trees.words),
      starts: put(trees.starts),
      notes: put(computeTargetNotes(joint, multiTarget, t)),
    };
    const counts = {
      trees: trees.starts.length / 2 - 1,
      nodes: trees.nodes.length / 4,
      words: trees.words.length,
    };
    return treeTensors(counts, (name) => addresses[name]!);
  });
}
