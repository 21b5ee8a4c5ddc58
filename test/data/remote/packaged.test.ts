// The package loads the AWS SDK only for a bucket, and finds it from every entry point.
import { join } from 'node:path';
import { readFileSync } from 'node:fs';
import { build } from 'esbuild';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { secret, withAwsMock } from '../../helpers/aws-mock.ts';
import { packageFolder, startScript } from '../../helpers/command.ts';
import { withVariables } from '../../helpers/file-server.ts';

const locate = (name: string) => join(packageFolder, 'build/dist', name);

test('no script that every job loads contains the SDK', () => {
  const hasSdk = (name: string) => readFileSync(locate(name), 'latin1').includes('AssumeRole');
  assert.ok(hasSdk('aws-packages.js'));
  assert.equal(
    ['index.js', 'index.cjs', 'program.cjs', 'threads.cjs', 'tab.js'].filter(hasSdk),
    [],
  );
});

test('the library assumes a role as CommonJS, in a thread, and in a bundle', () =>
  withAwsMock(async (mock) => {
    mock.server.files.set('/lake/b.csv', Buffer.from('x,y\n1,2\n3,4\n'));
    const read = `readTable('s3://lake/b.csv').then((table) => console.log(table.length));`;
    const imports = `import { readTable } from ${JSON.stringify(locate('index.js'))};`;
    const bundle = join(mock.home, 'bundle.mjs');
    const stdin = { contents: imports + read, resolveDir: mock.home };
    await build({ stdin, outfile: bundle, format: 'esm', bundle: true, platform: 'node' });
    const common = mock.write(
      'common.cjs',
      `require(${JSON.stringify(locate('index.cjs'))}).${read}`,
    );
    const threaded = mock.write(
      'threaded.cjs',
      `new (require('worker_threads').Worker)(${JSON.stringify(common)});`,
    );
    const role = { AWS_ROLE_ARN: 'pod', AWS_WEB_IDENTITY_TOKEN_FILE: mock.write('token', secret) };
    for (const script of [threaded, bundle]) {
      const { code, out, err } = await withVariables(
        role,
        () => startScript(script, [], mock.home).ended,
      );
      assert.equal([code, out, err], [0, '2\n', ''], `${script}: ${err}`);
    }
  }));

test.run();
