// Samples of a thread's stack from V8, merged into one tree and one sequence in time. Pure.
//
//   V8    profile ─┐   kernel frames are named, meter frames are dropped, garbage collection
//   V8    profile ─┼─▶ goes under the frame that it interrupted, a wait names what it waits for
//                      runs: node 3 for 1.0 ms, node 7 for 5.1 ms, …
import type { Profiler } from 'node:inspector';
import { limits } from '../../../base/limits.ts';
import { sumBy } from '../../../base/lists.ts';
import { addRun, halveRuns } from './runs.ts';
import { causeNames, type Frame, type Samples } from './thread-profile.ts';
import type { Pause, Wait } from './time-sheet.ts';

type CallFrame = Profiler.ProfileNode['callFrame'];

const none = -1;
const labelFrame = (name: string): Frame => [name, '', 0, 0];
const garbage = labelFrame('garbage collection');
const idle = labelFrame('idle');
const capturing = labelFrame(causeNames.capturing);

/** The kernel compiler prefixes a function's name with its file: `folder/file/f32_dot`. */
function kernelFrame(name: string): Frame {
  const slash = name.lastIndexOf('/');
  const file = slash < 0 ? 'WebAssembly' : `${name.slice(0, slash)}.ts`;
  return [name.slice(slash + 1), file, 0, 0];
}

/** V8's names for its calls into WebAssembly. */
const isEntry = (name: string) => /^(js-to-wasm|GenericJSToWasmWrapper)/.test(name);

export class Stacks {
  /** Files whose frames are left out. */
  readonly #hidden: (url: string) => boolean;
  readonly #frames: Frame[] = [labelFrame('all')];
  readonly #frameNumbers = new Map<string, number>();
  /** Parent and frame of each node, in pairs. */
  readonly #nodes: number[] = [none, 0];
  readonly #children = new Map<number, number>();
  #runs: number[] = [];
  #endUs: number;

  constructor(beganMs: number, hidden: (url: string) => boolean) {
    this.#endUs = beganMs * 1000;
    this.#hidden = hidden;
  }

  /** Appends a profile and returns the pauses in it. `gap` labels the time since the previous profile. */
  add(profile: Profiler.Profile, waits: readonly Wait[], gap: string): readonly Pause[] {
    const { samples = [], timeDeltas = [] } = profile;
    const nodeIds = this.#convert(profile);
    const pauses: Pause[] = [];
    const idleNode = this.#child(0, idle);
    let fromUs = profile.startTime;
    this.recordGap(fromUs / 1000, gap);
    let [next, below] = [0, 0];
    // Each sample lasts until the next one is taken.
    let takenUs = fromUs + (timeDeltas[0] ?? 0);
    samples.forEach((id, i) => {
      takenUs += timeDeltas[i + 1] ?? Infinity;
      const toUs = Math.max(fromUs, Math.min(takenUs, profile.endTime));
      const at = { atMs: fromUs / 1000, ms: (toUs - fromUs) / 1000 };
      let node = nodeIds.get(id) ?? 0;
      if (node === none) {
        node = this.#child(below, garbage);
        pauses.push({ cause: 'collecting', ...at });
      } else below = node;
      if (node === idleNode) pauses.push({ cause: 'idle', ...at });
      while (next < waits.length && waits[next]!.toMs * 1000 <= fromUs) next += 1;
      const wait = waits[next];
      if (wait !== undefined && wait.fromMs * 1000 <= fromUs) {
        node = this.#child(node, labelFrame(`waiting for ${wait.target}`));
      }
      this.#appendRun(node, toUs - fromUs);
      fromUs = toUs;
    });
    return pauses;
  }

  /** The runs cover all time up to this moment. */
  get endMs(): number {
    return this.#endUs / 1000;
  }

  /** Records the time until `toMs`, which has no profile, under the label `gap`. */
  recordGap(toMs: number, gap: string): void {
    this.#appendRun(this.#child(0, labelFrame(gap)), toMs * 1000 - this.#endUs);
  }

  /** Records timed kernels in a time without a profile. Their times are estimates, and shrink to end by `toMs`. */
  recordKernels(toMs: number, times: readonly (readonly [name: string, ms: number])[]): void {
    const scale = Math.min(1, (toMs - this.endMs) / sumBy(times, ([, ms]) => ms));
    for (const [name, ms] of times)
      if (ms > 0) this.#appendRun(this.#child(0, kernelFrame(name)), 1000 * ms * scale);
  }

  /** Halves the runs if they exceed the limit. Returns true if so: the sampler should then sample less often. */
  downsample(): boolean {
    if (this.#runs.length <= 2 * limits.profileRunsMax) return false;
    this.#runs = halveRuns(this.#runs);
    return true;
  }

  end(): Samples {
    const bytes = (numbers: readonly number[]) => new Uint8Array(Int32Array.from(numbers).buffer);
    return { frames: this.#frames, nodes: bytes(this.#nodes), runs: bytes(this.#runs) };
  }

  /** Adds the profile's nodes to the tree. Returns their numbers by V8's ids; `none` stands for garbage collection. */
  #convert({ nodes }: Profiler.Profile): ReadonlyMap<number, number> {
    const nodeIds = new Map<number, number>();
    const byId = new Map(nodes.map((node) => [node.id, node]));
    const visit = (id: number, parent: number) => {
      const node = byId.get(id);
      if (node === undefined) return;
      const at = this.#resolveNode(node.callFrame, parent);
      nodeIds.set(id, at);
      for (const child of node.children ?? []) visit(child, Math.max(at, 0));
    };
    const [root] = nodes;
    if (root) visit(root.id, 0);
    return nodeIds;
  }

  #resolveNode({ functionName: name, url, lineNumber, columnNumber }: CallFrame, parent: number) {
    // The copy of a kernel that makes a captured call has the kernel's name, but none of its time.
    if (this.#frames[this.#nodes[2 * parent + 1]!] === capturing) return parent;
    if (name === 'whileCapturing' && this.#hidden(url)) return this.#child(parent, capturing);
    if (name === '(root)' || isEntry(name) || this.#hidden(url)) return parent;
    if (name === '(garbage collector)') return none;
    if (name === '(program)') return this.#child(parent, labelFrame('native code'));
    if (name === '(idle)') return this.#child(parent, idle);
    if (url.startsWith('wasm://')) return this.#child(parent, kernelFrame(name));
    return this.#child(parent, [name, url, lineNumber + 1, columnNumber + 1]);
  }

  /** Finds or creates the child of `parent` for `frame`. Returns `parent` if the tree is full. */
  #child(parent: number, frame: Frame): number {
    const name = frame.join('\0');
    let number = this.#frameNumbers.get(name);
    if (number === undefined) {
      number = this.#frames.push(frame) - 1;
      this.#frameNumbers.set(name, number);
    }
    const key = parent * 2 ** 24 + number;
    const existing = this.#children.get(key);
    if (existing !== undefined) return existing;
    const created = this.#nodes.length / 2;
    if (created >= limits.profileNodesMax) return parent;
    this.#nodes.push(parent, number);
    this.#children.set(key, created);
    return created;
  }

  #appendRun(node: number, us: number): void {
    addRun(this.#runs, node, us);
    if (us > 0) this.#endUs += us;
  }
}
