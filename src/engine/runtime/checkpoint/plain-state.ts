// Checks that the state of a user's schedule comes back from a checkpoint as it was saved.
import { isMap, isSet, readArrayTag } from '../../../base/built-ins.ts';
import { SystemError } from '../../../base/errors.ts';

type NamedArray = { readonly path: string; readonly array: ArrayBufferView };

function refuse(problem: string, remedy: string): never {
  throw new SystemError('ERR_PROGRAM', `a checkpoint cannot save ${problem}\n${remedy}`);
}

const usePlainData =
  'keep numbers, strings, arrays, typed arrays, Map, Set and plain objects in the state';

function listChildren(value: object, path: string): Iterable<readonly [unknown, unknown]> {
  if (Array.isArray(value) || isMap(value) || isSet(value)) return value.entries();
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (prototype !== null && Object.getPrototypeOf(prototype) !== null)
    refuse(`${path}, an instance of ${prototype.constructor.name}`, usePlainData);
  if (typeof Reflect.get(value, 'restore') === 'function')
    refuse(
      `${path} as part of the state`,
      'create the schedule and its correlations before walkPasses: they are saved from there',
    );
  return Object.entries(value);
}

/** Each array is restored into memory of its own. */
function checkDisjoint(arrays: readonly NamedArray[]): void {
  const lastByBuffer = new Map<ArrayBufferLike, NamedArray>();
  for (const named of arrays.toSorted((a, b) => a.array.byteOffset - b.array.byteOffset)) {
    const { buffer, byteOffset } = named.array;
    const last = lastByBuffer.get(buffer);
    if (last !== undefined && last.array.byteOffset + last.array.byteLength > byteOffset)
      refuse(
        `${last.path} and ${named.path}, which overlap`,
        'keep only the whole array in the state',
      );
    lastByBuffer.set(buffer, named);
  }
}

/** `memory`: that of the kernels. @throws ERR_PROGRAM with the path of the first value that cannot be saved */
export function checkPlainState(state: unknown, memory: ArrayBufferLike): void {
  const seen = new Set<unknown>();
  const arrays: NamedArray[] = [];
  const visit = (value: unknown, path: string): void => {
    if (typeof value === 'function' || typeof value === 'symbol')
      refuse(`${path}, a ${typeof value}`, usePlainData);
    if (typeof value !== 'object' || value === null || seen.has(value)) return;
    seen.add(value);
    if (readArrayTag(value) === undefined) {
      for (const [key, child] of listChildren(value, path)) {
        if (typeof key === 'object') visit(key, `a key of ${path}`);
        if (typeof child !== 'number') visit(child, `${path}.${String(key)}`);
      }
      return;
    }
    const array = value as ArrayBufferView;
    if (array.buffer === memory)
      refuse(
        `${path}, which is in the kernels' memory`,
        'keep a copy from slice(), or declare a buffer and name it in checkpoint',
      );
    if (array.byteLength > 0) arrays.push({ path, array });
  };
  visit(state, 'state');
  checkDisjoint(arrays);
}
