// Names the code on the critical path of a replay, from the trace's stack samples and V8's map of its code.
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { SourceMap, type SourceMapPayload, type SourceMapping } from 'node:module';
import { basename, join, sep } from 'node:path';
import { samplePeriodUs } from './record.ts';
import { countUpTo, summarizeReplay, type Stretch } from './replay.ts';
import type { TraceEvent } from './trace.ts';

const sourceMaps = new Map<string, SourceMap | undefined>();

function loadSourceMap(file: string): SourceMap | undefined {
  if (!sourceMaps.has(file) && existsSync(`${file}.map`)) {
    const payload = JSON.parse(readFileSync(`${file}.map`, 'utf8')) as SourceMapPayload;
    sourceMaps.set(file, new SourceMap(payload));
  }
  return sourceMaps.get(file);
}

/** A kernel's name, or a function's place. Undefined for V8's own code. */
function describeCode(text: string): string | undefined {
  const [, name, file, line, column] =
    /^\w+:[~^*+]?(.*?) (?:file:\/\/)?(\S+):(\d+):(\d+)$/.exec(text) ?? [];
  if (file === undefined) {
    const kernel = /^\w+:(.*)-\d+-(turbofan|liftoff)$/.exec(text)?.[1];
    return kernel && `kernel ${basename(kernel)}`;
  }
  const entry: Partial<SourceMapping> =
    loadSourceMap(file)?.findEntry(Number(line) - 1, Number(column) - 1) ?? {};
  if (entry.originalSource === undefined) return `${name} ${basename(file)}`.trim();
  return `${entry.originalSource.replace(/^(\.\.\/)+/, '')}:${entry.originalLine! + 1}`;
}

/** Reads and deletes the map of a process. Returns a function that describes an address. */
function takeCodeMap(pid: number): (address: number) => string | undefined {
  // V8 ignores TMPDIR.
  const file = join(sep, 'tmp', `perf-${pid}.map`);
  const text = existsSync(file) ? readFileSync(file, 'utf8') : '';
  rmSync(file, { force: true });
  const rows = [...text.matchAll(/^(?:0x)?(\w+) (\w+) (.*)$/gm)]
    .map(([, at, size, name]) => ({ at: parseInt(at!, 16), size: parseInt(size!, 16), name }))
    .sort((a, b) => a.at - b.at);
  const starts = rows.map(({ at }) => at);
  return (address) => {
    const row = rows[countUpTo(starts, address) - 1];
    return row && address < row.at + row.size ? describeCode(row.name!) : undefined;
  };
}

/** Seconds of the critical path by thread and code, longest first. A stretch is narrow if at most a quarter of the cores are busy. */
export function nameCriticalPath(
  events: readonly TraceEvent[],
  stretches: readonly Stretch[],
  cores: number,
): (readonly [string, number])[] {
  const maps = new Map([...new Set(events.map(({ pid }) => pid))].map((p) => [p, takeCodeMap(p)]));
  const { countRunning } = summarizeReplay(stretches, cores);
  const path: Stretch[] = [];
  let last: Stretch | undefined = stretches.reduce((a, b) => (b.end > a.end ? b : a));
  for (; last; last = last.after) path.push(last);
  const starts = path.reverse().map(({ from }) => from);
  const seconds = new Map<string, number>();
  for (const { pid, tid, at, stack } of events) {
    const stretch = stack && path[countUpTo(starts, at) - 1];
    if (stretch?.tid !== tid || at > stretch.to) continue;
    const names = [...new Set(stack!.flatMap((address) => maps.get(pid)!(address) ?? []))];
    const own = names.filter((name) => /^(src|kernel)/.test(name));
    const code = (own.length > 0 ? own.slice(0, 3) : names.slice(-1)).join(' < ') || 'native code';
    const isNarrow = countRunning(stretch.start + at - stretch.from) <= Math.max(1, cores / 4);
    const label = `${isNarrow ? 'narrow' : 'wide'}, ${tid === pid ? 'main' : 'other'}: ${code}`;
    seconds.set(label, (seconds.get(label) ?? 0) + samplePeriodUs / 1e6);
  }
  return [...seconds].sort((a, b) => b[1] - a[1]);
}
