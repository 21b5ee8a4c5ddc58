// The content of a saved model. Each model declares its facts, its tensors and their rules once. That declaration
// lists the tensors to save. It also validates models from older versions, whose cards have no checksum.
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import { downgradeFactName } from '../../base/stored-names/facts.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { Tensor, TrainedModel } from '../core/model.ts';
import type { StateRules } from './stored-rules.ts';

function refuse(directory: string, rule: string): never {
  const text = `${directory}: model.json and weights.safetensors do not match: ${rule}`;
  throw new SystemError('ERR_CHECKPOINT', `${text}\ntrain and save the model again`);
}

type Validation = {
  readonly arena: Pick<Arena, 'f32' | 'i32'>;
  readonly rules: (stored: StateRules) => void;
};

/** Checks a model in `directory` by its own rules. A tensor that the rules do not state is an error. */
export function validateSavedModel(
  directory: string,
  { model, facts, tensors }: TrainedModel,
  { arena, rules }: Validation,
): void {
  const quote = (name: string) => `"${downgradeFactName(model, name)}"`;
  const used = new Set<string>();
  const check = (holds: boolean, rule: string) => (holds ? undefined : refuse(directory, rule));
  const find = (name: string) => tensors.find((tensor) => tensor.name === name);
  /** Checks a tensor's type and shape, and returns its start and end as indices of 4-byte cells. */
  const locateTensor = (name: string, shape: readonly number[], expected: 'F32' | 'I32') => {
    const { type = expected, shape: actual, at = 0 } = find(name) ?? {};
    const right = type === expected && String(actual) === String(shape);
    const has = actual === undefined ? 'there is none' : `it is ${type} ${actual.join(' × ')}`;
    check(right, `the tensor "${name}" must be ${expected} ${shape.join(' × ')}, ${has}`);
    used.add(name);
    return [at / 4, at / 4 + shape.reduce((product, size) => product * size, 1)] as const;
  };
  const readList = <T>(name: string, isValid: (value: unknown) => boolean, words: string) => {
    const list: readonly unknown[] = Array.isArray(facts[name]) ? facts[name] : [undefined];
    check(list.every(isValid), `${quote(name)} must be a list of ${words}`);
    return list as readonly T[];
  };
  const cells = (name: string, shape: readonly number[]) =>
    arena.i32.subarray(...locateTensor(name, shape, 'I32'));
  rules({
    check,
    number(name) {
      check(Number.isFinite(facts[name]), `${quote(name)} must be a number`);
      return Number(facts[name]);
    },
    count(name, min) {
      const holds = Number.isSafeInteger(facts[name]) && Number(facts[name]) >= min;
      check(holds, `${quote(name)} must be an integer of at least ${min}`);
      return Number(facts[name]);
    },
    flag(name) {
      check(typeof facts[name] === 'boolean', `${quote(name)} must be true or false`);
      return facts[name] === true;
    },
    fact: (name) => facts[name],
    choice(name, choices) {
      const holds = choices.some((choice) => choice === facts[name]);
      check(holds, `${quote(name)} must be one of ${choices.join(', ')}`);
    },
    texts: (name) => readList(name, (value) => typeof value === 'string', 'texts'),
    numbers: (name) => readList(name, (value) => Number.isFinite(value), 'numbers'),
    floats(name, shape) {
      const values = arena.f32.subarray(...locateTensor(name, shape, 'F32'));
      const bad = values.findIndex((value) => !Number.isFinite(value));
      check(bad < 0, `value ${bad} of the tensor "${name}" is not finite`);
    },
    integers(name, length, [min, end]) {
      const bad = cells(name, [length]).findIndex((value) => value < min || value >= end);
      check(bad < 0, `value ${bad} of the tensor "${name}" must be from ${min} to ${end - 1}`);
    },
    cells,
    starts(name, count) {
      const all = cells(name, [count + 1]);
      const holds = all[0] === 0 && all.every((value, i) => i === 0 || value >= all[i - 1]!);
      check(holds, `the tensor "${name}" must ascend from 0`);
      return all[count] ?? 0;
    },
    length: (name) => find(name)?.shape[0] ?? 0,
  });
  const other = tensors.find(({ name }) => !used.has(name));
  check(other === undefined, `"${other?.name}" is not a tensor of this model type`);
}

const needsShapes = (name: string) => {
  assert(false, `a model gives the shape of "${name}" itself, for values decide it`);
};

/** The tensors that `state` declares, at the given `addresses`. Their values come from a run and are not checked. */
export function listDeclaredTensors(
  state: (stored: StateRules) => void,
  facts: Readonly<Record<string, unknown>>,
  addresses: Readonly<Record<string, number>>,
): readonly Tensor[] {
  const tensors: Tensor[] = [];
  const add = (name: string, shape: readonly number[], type?: 'I32') =>
    tensors.push({ name, shape, at: addresses[name] ?? 0, ...(type && { type }) });
  const fact = <T>(name: string) => facts[name] as T;
  state({
    check: () => undefined,
    choice: () => undefined,
    number: fact<number>,
    count: fact<number>,
    flag: fact<boolean>,
    fact,
    texts: fact<readonly string[]>,
    numbers: fact<readonly number[]>,
    floats: add,
    integers: (name, length) => add(name, [length], 'I32'),
    // Only `check` uses what it returns.
    starts: (name, count) => add(name, [count + 1], 'I32'),
    cells: needsShapes,
    length: () => 0,
  });
  return tensors;
}
