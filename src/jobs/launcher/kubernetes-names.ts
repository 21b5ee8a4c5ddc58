// Names and labels of Kubernetes objects. They are checked here, since `kubectl apply` would create some objects of a
// manifest before it refuses another.
import { createHash } from 'node:crypto';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';

/** A pod's name has at most 63 characters, and a JobSet appends up to `-hosts-0-255-abcde`. */
const nameLengthMax = 45;

const namePattern = /^[a-z](?:[a-z\d-]*[a-z\d])?$/;
const labelWordPattern = /^[a-z\d](?:[\w.-]{0,61}[a-z\d])?$/i;
const domainPattern =
  /^(?=.{1,253}$)[a-z\d](?:[a-z\d-]*[a-z\d])?(?:\.[a-z\d](?:[a-z\d-]*[a-z\d])?)*$/;
/** Labels by which the controllers and the Service find their pods. */
const reservedPattern =
  /^(?:job-name$|controller-uid$|batch\.kubernetes\.io\/|jobset\.sigs\.k8s\.io\/)/;

/** @throws ERR_CONFIG if Kubernetes would refuse the name */
export function checkName(name: string): string {
  if (namePattern.test(name) && name.length <= nameLengthMax) return name;
  const rule = msg`--name must be up to ${nameLengthMax} lowercase letters, digits and inner hyphens, beginning with a letter`;
  throw new SystemError('ERR_CONFIG', msg`${rule}, got "${name}"\nfor example --name churn-2`);
}

/** A name that is the same for the same `settings`, and differs for others. `subject`: the model or command. */
export function deriveName(subject: string, settings: object): string {
  const hash = createHash('sha256').update(JSON.stringify(settings)).digest('hex');
  return `perpetuum-${subject}-${hash.slice(0, 8)}`;
}

function findLabelProblem(key: string, value: string | undefined): string | undefined {
  const [, domain, word = ''] = /^(?:([^/]*)\/)?(.*)$/.exec(key) ?? [];
  if (value === undefined) return 'must be KEY=VALUE';
  if (domain !== undefined && !domainPattern.test(domain))
    return 'must have a lowercase domain before a slash';
  if (!labelWordPattern.test(word) || (value !== '' && !labelWordPattern.test(value)))
    return 'must have a key and a value of up to 63 letters, digits and inner "-", "_" or "."';
  return reservedPattern.test(key) ? 'cannot set a label of the Job controller' : undefined;
}

/** Parses labels of the form KEY=VALUE. @throws ERR_CONFIG */
export function parseLabels(texts: readonly string[]): Readonly<Record<string, string>> {
  const labels = new Map<string, string>();
  for (const text of texts) {
    const [, key = text, value] = /^([^=]*)=(.*)$/.exec(text) ?? [];
    const problem = labels.has(key) ? 'must set a key once' : findLabelProblem(key, value);
    if (problem !== undefined) {
      const example = msg`for example --label kueue.x-k8s.io/queue-name=training; the label column is an option of train`;
      throw new SystemError('ERR_CONFIG', msg`--label ${problem}, got "${text}"\n${example}`);
    }
    labels.set(key, value!);
  }
  return Object.fromEntries(labels);
}
