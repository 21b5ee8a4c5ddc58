// Captures some calls of a program's own kernels in a profiled run, for `perpetuum profile kernel` to replay.
//
// Calls are captured at growing intervals, so their cost grows only with the logarithm of the run's length. The latest
// are kept: the first calls of a training have small batches and untrained parameters.
import { attempt } from '../../../base/attempt.ts';
import { limits } from '../../../base/limits.ts';
import { once } from '../../../base/once.ts';
import { createMemory } from '../../memory/arena.ts';
import type { KernelTimes, SampleListener } from '../../memory/kernel-meter.ts';
import { userConstants } from '../../memory/layout.ts';
import { createCallCapturer, type CapturedCall } from '../../wasm/capture.ts';
import { readEmbeddedCode } from '../../wasm/embedded-code.ts';
import { readModule } from '../../wasm/module.ts';
import type { KernelCapture } from './thread-profile.ts';

/** After call n, call `growth` × n + 1 is due. With an odd factor, calls that alternate between two uses get both. */
const growth = 5;

type WatchedModule = {
  readonly module: WebAssembly.Module;
  readonly url: string | undefined;
  readonly memory: WebAssembly.Memory;
  /** Runs `capture`, and keeps its time apart from that of the program. */
  readonly whileCapturing: (capture: () => void) => void;
};

const sumBytes = (calls: readonly CapturedCall[]) =>
  calls.reduce((sum, { bytes }) => sum + bytes.length, 0);

/** The latest calls that fit into `bytesMax`. */
function keepLatest(calls: readonly CapturedCall[], bytesMax: number): readonly CapturedCall[] {
  const latest = calls.slice(-limits.capturedCallsMax);
  return latest.filter((_, i) => sumBytes(latest.slice(i)) <= bytesMax);
}

/** Shares `bytesMax` among kernels, in their order: each gets its latest call first, then its earlier ones. */
export function fitCaptures(kernels: readonly KernelCapture[], bytesMax: number): KernelCapture[] {
  let freeBytes = bytesMax;
  const take = (calls: readonly CapturedCall[]) => {
    const taken = keepLatest(calls, freeBytes);
    freeBytes -= sumBytes(taken);
    return taken;
  };
  const latest = kernels.map(({ calls }) => take(calls.slice(-1)));
  return kernels.map((kernel, i) => {
    if (latest[i]!.length === 0) return { problem: 'too large', ...kernel, calls: [] };
    return { ...kernel, calls: [...take(kernel.calls.slice(0, -1)), ...latest[i]!] };
  });
}

export class Captures {
  readonly #kernels = new Map<string, KernelCapture>();
  /** Number of each kernel's next call to capture. */
  readonly #due = new Map<string, number>();
  #privateMemory: WebAssembly.Memory | undefined;

  /** Returns the listener for the calls of a module's kernels. */
  watch({ module, url, memory, whileCapturing }: WatchedModule): SampleListener {
    const parse = once(() => readModule(readEmbeddedCode(module)!));
    const getCapturer = once(() =>
      createCallCapturer(parse(), {
        shared: memory,
        private: (this.#privateMemory ??= createMemory(memory.buffer.byteLength)),
        from: userConstants.to,
        bytesMax: limits.captureBytesMax,
        touchesMax: limits.captureTouchesMax,
      }),
    );
    const capture = (name: string, args: readonly number[], number: number) => {
      // Without address space for the private memory, the run continues without captures.
      const call = attempt(getCapturer)?.(name, args) ?? 'failed';
      const { bodies, exports } = parse();
      const types = bodies[exports.get(name)!]!.type.takes.join('');
      const kernel = { name, types, ...(url?.startsWith('file:') && { moduleUrl: url }) };
      const calls = this.#kernels.get(name)?.calls ?? [];
      const outcome =
        typeof call === 'string'
          ? { calls, problem: call }
          : { calls: keepLatest([...calls, { ...call, number }], limits.captureBytesMax) };
      this.#kernels.set(name, { ...kernel, ...outcome });
      // Reaching a limit takes long, and later calls would reach it too.
      const isOver = call === 'too large' || call === 'too long';
      this.#due.set(name, isOver ? Infinity : growth * number + 1);
    };
    return (name, args, number) => {
      if (number >= (this.#due.get(name) ?? 1)) whileCapturing(() => capture(name, args, number));
      return this.#due.get(name)!;
    };
  }

  /** The captures that fit into the limit. The kernels with the most time in `times` have priority. */
  end(times: readonly KernelTimes[]): readonly KernelCapture[] {
    const hottest = times.filter(({ isCustom }) => isCustom).sort((a, b) => b.ms - a.ms);
    const kernels = hottest.flatMap(({ name }) => this.#kernels.get(name) ?? []);
    return fitCaptures(kernels, limits.captureBytesMax);
  }
}
