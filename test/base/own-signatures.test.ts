// The results of released versions count as ours, and similar files of other programs do not.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { isOwnResult } from '../../src/base/files/own-signatures.ts';
import { withFolder } from '../helpers/command.ts';

const head = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
`;
const page = `${head}<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'sha256-LE0mcN9Ku67o+dEOEcK6sxdL070OpkAQs3P3TQir1Po='; script-src 'sha256-4h27zzwT8o+3u7FWvmdjT/Eqr+KQb6SI3scumQ5qBNk='; img-src data:; connect-src 'none'; base-uri 'none'">`;
const frame = (name: string) =>
  `"callFrame":{"functionName":"${name}","scriptId":"0","url":"","lineNumber":-1,"columnNumber":-1}`;
const cpuProfile = (second: string) =>
  `{"nodes":[{"id":1,${frame('(root)')},"hitCount":0,"children":[2,188]},{"id":2,${frame(second)}`;
const speedscope = (exporter: string) =>
  `{"$schema":"https://www.speedscope.app/file-format-schema.json","name":"logistic","exporter":"${exporter}"`;
const wasm = (limits: string) => `\0asm\x01\0\0\0\x02\x12\x01\x03env\x06memory\x02${limits}`;

/** The beginnings of files of version 1.2.0, each with one of another program. */
const pairs = {
  page: [page, `${head}<title>Our own page</title>`],
  'page with a policy': [page, page.replace(/style-src '[^']+'/, "style-src 'self'")],
  'CPU profile': [cpuProfile('worker 0'), cpuProfile('(program)')],
  speedscope: [speedscope('perpetuum 1.2.0'), speedscope('py-spy@0.4.0')],
  capture: ['perpetuum capture 1.2.0 ', ''],
  kernel: [wasm('\x03\x10'), wasm('\0\x10')],
};

for (const [name, texts] of Object.entries(pairs)) {
  test(`own results: a ${name} of ours is told from a foreign one`, () =>
    withFolder((folder) => {
      const path = join(folder, 'file');
      const found = texts.map((text) => (writeFileSync(path, text), isOwnResult(path)));
      assert.equal(found, [true, false]);
    }));
}

test.run();
