// Serves the library to client.py: one JSON request per line on stdin, one answer per line on stdout.
import { resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { pathToFileURL } from 'node:url';

const library = await import(pathToFileURL(resolve(process.argv[2], 'build/dist/index.js')).href);
const models = new Map();
/** The estimator behind each model of `partialFit`. */
const estimators = new WeakMap();
process.removeAllListeners('warning');

function decode(_, value) {
  if (value?.$model !== undefined) return models.get(value.$model);
  if (value?.$number !== undefined) return Number(value.$number);
  if (value?.$floats === undefined) return value;
  const data = new Float64Array(Uint8Array.from(Buffer.from(value.$floats, 'base64')).buffer);
  if (value.shape.length === 1) return Array.from(data);
  const [length, width] = value.shape;
  return Array.from({ length }, (_, i) => Array.from(data.subarray(i * width, (i + 1) * width)));
}

function encode(_, value) {
  if (ArrayBuffer.isView(value) || value?.next) return Array.from(value);
  return typeof value === 'number' && !Number.isFinite(value) ? { $number: String(value) } : value;
}

const operations = {
  async fit({ id, name, options, method, args, previous }) {
    const warmStart = models.get(previous);
    const estimator =
      estimators.get(warmStart) ??
      new library[name]({ ...(warmStart && { warmStart }), ...options });
    models.set(id, await estimator[method](...args));
    if (method === 'partialFit') estimators.set(models.get(id), estimator);
  },
  async save({ id }) {
    const isMulti = models.get(id) instanceof library.MultiOutputModel;
    return { isMulti, text: Buffer.from(await library.toBytes(models.get(id))).toString('base64') };
  },
  async load({ id, name, bytes: { isMulti, text } }) {
    const type = library[isMulti ? 'MultiOutputModel' : name];
    models.set(id, await library.load(Buffer.from(text, 'base64'), type));
  },
  part({ id, whole, index }) {
    models.set(id, models.get(whole).estimators[index]);
  },
  async member({ id, name, args, output }) {
    const whole = models.get(id);
    const model = (whole instanceof library.MultiOutputModel && whole.estimators[output]) || whole;
    if (!(name in model)) throw Object.assign(new Error(name), { code: 'MISSING' });
    const value = await (args ? model[name](...args) : model[name]);
    return name === 'estimators' ? value.length : value;
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line, decode);
  const answer = {};
  try {
    answer.value = await operations[request.op](request);
  } catch (error) {
    answer.error = { code: error.code ?? error.name, message: error.message };
  }
  for (const id of request.free) models.delete(id);
  await new Promise(setImmediate);
  process.stdout.write(`${JSON.stringify(answer, encode)}\n`);
}
await library.close();
