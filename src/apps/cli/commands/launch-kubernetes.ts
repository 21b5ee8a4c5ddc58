// perpetuum launch --kubernetes: turns its request into a manifest.
import { isAddress, redactAddress } from '../../../base/files/address.ts';
import { isProgramPath } from '../../../base/program-path.ts';
import { estimateOverheadBytes } from '../../../base/threads.ts';
import {
  backoffMaxMs,
  createManifests,
  formatYaml,
  listSecretAddresses,
  nameAddressSecret,
} from '../../../jobs/launcher/kubernetes.ts';
import { checkName, deriveName, parseLabels } from '../../../jobs/launcher/kubernetes-names.ts';
import { generateSecret } from '../../../jobs/launcher/secret.ts';
import { listJobPaths } from '../../../jobs/read/job-files.ts';
import type { DistributedRequest, Launch } from '../arguments/request.ts';
import { looksLikePath } from '../arguments/train.ts';

export type KubernetesLaunch = Launch & { readonly hosts: { readonly kind: 'kubernetes' } };

/** False if everything that the job reads and writes is at a URL. */
function usesLocalFiles({ job, watch }: DistributedRequest, line: readonly string[]): boolean {
  const folders =
    job.command === 'train'
      ? [
          job.out,
          job.fallbackOut,
          job.checkpoint?.directory,
          job.spill,
          job.record,
          job.warmStart,
          job.settings,
          watch?.log,
          watch?.profile,
          watch?.tokenFile,
        ]
      : [job.modelDirectory, job.command === 'evaluate' ? job.page?.file : job.out];
  // Custom algorithms and some options of models name files, too.
  const files = line.map((word) => word.replace(/^--[\w-]+=/, '')).filter(looksLikePath);
  return [...listJobPaths(job), ...folders, ...files].some((path) => path && !isAddress(path));
}

/** Warnings about settings that work badly in Kubernetes. */
export function listPodWarnings({ hosts }: KubernetesLaunch, { join }: DistributedRequest) {
  if (hosts.size === 1 || (join?.joinTimeoutMs ?? Infinity) > backoffMaxMs) return [];
  const risk = `Kubernetes waits up to ${backoffMaxMs / 1000} s before it replaces a pod`;
  return [`${risk}: with this --join-timeout, the other hosts may time out first`];
}

/** Says how to create the Secret with the URLs that the manifest omits; empty if there are none. */
function formatSecretSteps(name: string, line: readonly string[]): string {
  const addresses = [...listSecretAddresses(line)];
  if (addresses.length === 0) return '';
  const sources = addresses.map(([, key]) => `--from-literal=${key}=URL`);
  const steps = [
    `kubectl create secret generic ${nameAddressSecret(name)} ${sources.join(' ')}`,
    ...addresses.map(([address, key]) => `# ${key} is the whole URL of ${redactAddress(address)}`),
  ];
  return `The pods start once you have created the Secret with their URLs:\n  ${steps.join('\n  ')}\n`;
}

/** The manifest, and what the user has to do besides applying it. @throws ERR_CONFIG for an invalid name or label */
export function formatManifest(
  { hosts, line, port, maxRestarts }: KubernetesLaunch,
  request: DistributedRequest,
  secret = generateSecret(),
) {
  const { job, threads, join } = request;
  const settings = {
    ...hosts,
    hosts: hosts.size,
    labels: parseLabels(hosts.labels),
    claim: hosts.claim ?? (usesLocalFiles(request, line) ? 'data' : undefined),
    line,
    port,
    restartsMax: maxRestarts,
    threads,
    // The job has what --memory leaves for data and model.
    memory: job.memory && job.memory + estimateOverheadBytes(job.threads),
    joinTimeoutMs: join?.joinTimeoutMs,
  };
  const model = job.command === 'train' ? job.model : job.command;
  const name =
    hosts.name === undefined
      ? deriveName(isProgramPath(model) ? 'custom' : model, settings)
      : checkName(hosts.name);
  const manifest = formatYaml(createManifests({ ...settings, name, secret }));
  return { manifest, steps: formatSecretSteps(name, line) };
}
