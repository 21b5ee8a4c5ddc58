// Matches a kernel of a source with its captured calls.
import { SystemError } from '../../../base/errors.ts';
import { userConstants } from '../../../engine/memory/layout.ts';
import { blockBytes, type CapturedCall } from '../../../engine/wasm/capture.ts';
import type { Type } from '../../../engine/wasm/module.ts';
import type { CustomKernel, KernelDeclaration, Parameter, Replay } from './annotations.ts';
import { captureCommand, type SavedCapture } from './capture-file.ts';

const typeNames: Readonly<Record<string, string>> = { i: 'i32', I: 'i64', f: 'f32', F: 'f64' };

const formatSignature = (types: string, names: readonly string[] | undefined) =>
  [...types]
    .map(
      (letter, i) => `${names?.length === types.length ? `${names[i]}: ` : ''}${typeNames[letter]}`,
    )
    .join(', ');

/** @throws ERR_CONFIG if the kernel's parameters have changed their types or their order. They may be renamed. */
export function attachCapture(
  { name, parameters }: KernelDeclaration,
  { takes }: Type,
  { types, parameterNames, calls }: SavedCapture,
): CustomKernel {
  const names = parameters.map((parameter) => parameter.name);
  const isMoved = parameterNames?.some((old, i) => names.includes(old) && names[i] !== old);
  if (takes.join('') === types && !isMoved)
    return { name, args: [], replay: { parameters, calls } };
  const now = `${name} takes (${formatSignature(takes.join(''), names)})`;
  const then = `its captured calls have (${formatSignature(types, parameterNames)})`;
  const next = `build the kernel, and capture its calls again: ${captureCommand}`;
  throw new SystemError('ERR_CONFIG', `${now}, but ${then}\n${next}`);
}

/** The call for line timings and hints: the one with the most data, and the latest of those. */
export const pickMainCall = ({ calls }: Replay): CapturedCall =>
  calls.reduce((main, call) => (call.blocks.length >= main.blocks.length ? call : main));

/** The address in an argument. Undefined for a number; without a declared pointer, the captured memory decides. */
export function toAddress(
  { type }: Parameter,
  value: number | bigint,
  { blocks }: CapturedCall,
): number | undefined {
  if (typeof value === 'bigint' || type.startsWith('f')) return undefined;
  const at = value >>> 0;
  const isAddress =
    type === 'usize' ? at >= userConstants.to : blocks.includes(at - (at % blockBytes));
  return isAddress ? at : undefined;
}

/** The numbers that the main call has as arguments, each after its name. */
export function formatCapturedScalars(replay: Replay): string[] {
  const call = pickMainCall(replay);
  return replay.parameters.flatMap((parameter, i) => {
    const value = call.values[i]!;
    if (toAddress(parameter, value, call) !== undefined) return [];
    const isRounded = typeof value === 'number' && !Number.isInteger(value);
    return [`${parameter.name} ${isRounded ? Number(value.toPrecision(4)) : value}`];
  });
}
