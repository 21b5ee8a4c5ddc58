// A bucket, a token service (STS), single sign-on and a container agent, all in one server on loopback. The home folder
// and the AWS files are the test's own, and instance metadata is off.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fetchText } from '../../src/data/remote/folder.ts';
import { isolatedAwsVariables } from './aws-variables.ts';
import { withFolder } from './command.ts';
import {
  createBucketVariables,
  serveFiles,
  withVariables,
  type FileServer,
  type Request,
} from './file-server.ts';

export type Variables = Readonly<Record<string, string>>;

export type AwsMock = {
  readonly server: FileServer;
  readonly home: string;
  /** Of each request: its service, and the key that signed it or the token that it carried. */
  readonly log: string[];
  /** The forms that the token service got. */
  readonly forms: URLSearchParams[];
  /** By service: error responses for its next requests, as status and code. They quote a secret. */
  readonly errors: Record<string, string[]>;
  readonly expiredKeys: Set<string>;
  lifetimeMs: number;
  isPublic: boolean;
  /** Writes a file of the home folder, and returns its path. */
  write(name: string, text: string): string;
  /** Reads an object that holds "rows". Returns its text, or the error's code and message. */
  read(variables?: Variables): Promise<string>;
};

/** Every secret of the mock contains it. */
export const secret = 'HUSH';

const paths: Variables = {
  '/': 'sts',
  '/federation/credentials': 'sso',
  '/token': 'oidc',
  '/agent': 'agent',
};

function formatCredentials(
  service: string,
  id: string,
  expiry: Date,
  action: string | null,
): string {
  const keys = { AccessKeyId: id, SecretAccessKey: secret, Expiration: expiry.toISOString() };
  if (service === 'agent') return JSON.stringify({ ...keys, Token: secret });
  if (service === 'oidc') return JSON.stringify({ accessToken: 'renewed', expiresIn: 3600 });
  const role = {
    accessKeyId: id,
    secretAccessKey: secret,
    sessionToken: secret,
    expiration: +expiry,
  };
  if (service === 'sso') return JSON.stringify({ roleCredentials: role });
  const fields = Object.entries({ ...keys, SessionToken: secret }).map(
    ([name, value]) => `<${name}>${value}</${name}>`,
  );
  return `<${action}Response><${action}Result><Credentials>${fields.join('')}</Credentials></${action}Result></${action}Response>`;
}

function findCaller({ headers }: Request): string | undefined {
  const { authorization, 'x-amz-sso_bearer_token': bearer } = headers;
  return /Credential=(\w+)/.exec(authorization ?? '')?.[1] ?? authorization ?? bearer?.toString();
}

function serveServices(mock: AwsMock): void {
  let issued = 0;
  mock.server.fault = (request, response) => {
    const [service, caller] = [paths[request.path] ?? 's3', findCaller(request)];
    mock.log.push(`${service} ${caller ?? '-'}`);
    const refusal = caller
      ? mock.expiredKeys.has(caller) && '400 ExpiredToken'
      : !mock.isPublic && '403 AccessDenied';
    const error = mock.errors[service]?.shift() ?? (service === 's3' && refusal);
    if (error) {
      const [status, code = ''] = error.split(' ');
      const xml = `<ErrorResponse><Error><Code>${code}</Code><Message>${secret}</Message></Error></ErrorResponse>`;
      const body = ['s3', 'sts'].includes(service)
        ? xml
        : code
          ? `{"message":"${secret}"}`
          : secret;
      response.writeHead(Number(status), { 'x-amzn-errortype': code }).end(body);
    } else if (service !== 's3')
      void text(response.req).then((body) => {
        const form = new URLSearchParams(body);
        if (service === 'sts') mock.forms.push(form);
        const expiry = new Date(Date.now() + mock.lifetimeMs);
        response.end(formatCredentials(service, `KEY${++issued}`, expiry, form.get('Action')));
      });
    return Boolean(error) || service !== 's3';
  };
}

export const withAwsMock = (body: (mock: AwsMock) => Promise<void>) =>
  withFolder(async (home) => {
    const server = await serveFiles({ 'lake/a.csv': 'rows' });
    const mock: AwsMock = {
      server,
      home,
      log: [],
      forms: [],
      errors: {},
      expiredKeys: new Set(),
      lifetimeMs: 3_600_000,
      isPublic: false,
      write(name, content) {
        mkdirSync(dirname(join(home, name)), { recursive: true });
        writeFileSync(join(home, name), content);
        return join(home, name);
      },
      read: (variables = {}) =>
        withVariables(variables, () => fetchText('s3://lake', 'a.csv')).then(
          String,
          (error: NodeJS.ErrnoException) => `${error.code} ${error.message}`,
        ),
    };
    serveServices(mock);
    const variables = {
      ...createBucketVariables(server.url),
      AWS_ACCESS_KEY_ID: '',
      AWS_SECRET_ACCESS_KEY: '',
      AWS_ENDPOINT_URL: server.url,
      HOME: home,
      AWS_CONFIG_FILE: join(home, 'config'),
      AWS_SHARED_CREDENTIALS_FILE: join(home, 'credentials'),
    };
    await withVariables(variables, () => body(mock)).finally(() => server.close());
  });

/** Calls `body` with this config file and only these AWS variables. It must send no request. */
export const withAwsSettings = <T>(config: string, variables: Variables, body: () => Promise<T>) =>
  withFolder((home) => {
    const AWS_CONFIG_FILE = join(home, 'config');
    writeFileSync(AWS_CONFIG_FILE, config);
    return withVariables(
      { ...isolatedAwsVariables, HOME: home, AWS_CONFIG_FILE, ...variables },
      body,
    );
  });
