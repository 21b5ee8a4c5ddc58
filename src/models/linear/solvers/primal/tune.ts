import { writeSync } from 'node:fs';
import type { Run } from './state.ts';
const given = JSON.parse(process.env['TUNE'] ?? '{}') as Record<string, number>;
export const TUNE = (name: string, value: number): number => given[name] ?? value;
export function TRACE({ state, point, ctx }: Run, c: { gap: number; squares: number }): void {
  if (!given['trace']) return;
  const p = state.progress, u = process.cpuUsage();
  writeSync(1, `${state.passes} pr ${state.products} clk ${ctx.clock} t ${((u.user + u.system) / 1e6).toFixed(2)} obj ${point.objective.toPrecision(7)} gap ${(c.gap / point.objective).toExponential(0)} g2 ${c.squares.toExponential(0)} rg ${(point.rowGaps / point.objective).toExponential(0)} step ${p.step.toPrecision(2)} act ${point.active} ${p.preconditioner[0]} sp ${p.spent} fl ${p.floor.toExponential(0)} s ${p.sigma.toPrecision(2)}\n`);
}
