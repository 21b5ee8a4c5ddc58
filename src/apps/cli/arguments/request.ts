// The request of a command line, as data.
import type { PortRange } from '../../../base/ports.ts';
import type { Dataset } from '../../../engine/dataset/dataset.ts';
import type { DistributedJob, Job, TrainJob } from '../../../jobs/job.ts';
import type { JoinOptions } from '../../../jobs/launcher/join.ts';
import type { launchOptions } from '../../../jobs/options/train-options.ts';
import type { Model } from '../../../models/core/model.ts';
import type { LineListener } from '../../../tools/dashboard/run-lines.ts';
import type { OptionValues } from './option.ts';

/** The properties of a model that the command line uses. */
export type ModelInfo = Pick<Model<Dataset>, 'name' | 'summary' | 'options' | 'defaultMaxIter'> &
  Partial<
    Pick<
      Model<Dataset>,
      'formula' | 'purpose' | 'everyday' | 'input' | 'labels' | 'tol' | 'otherNames' | 'noWeights'
    >
  >;

export type OutputFlags = {
  readonly json: boolean;
  /** Shows details of the training, in addition to the model's quality. */
  readonly details: boolean;
  readonly quiet: boolean;
  readonly verbose: boolean;
  readonly noColor: boolean;
};

/** Where a training's progress goes besides the terminal: log, dashboard and profile. */
export type WatchRequest = {
  /** Folder for the log of the run. */
  readonly log?: string;
  /** Port of the dashboard; 0: a free one. */
  readonly dashboard?: number;
  /** File that stores the token in the dashboard's URL. */
  readonly tokenFile?: string;
  /** An extra listener, set by the calling command. */
  readonly extraListener?: LineListener;
  /** Folder for the files of a profile. */
  readonly profile?: string;
  /** With `profile`: folder for calls of custom kernels, which contain data. */
  readonly capture?: string;
};

export type JobRequest = {
  readonly kind: 'job';
  readonly job: Job;
  /** How the job joins other hosts. `threads` is the value of --threads, if it was given. */
  readonly join?: JoinOptions;
  readonly threads: number | undefined;
  readonly watch?: WatchRequest;
  readonly deadlineMs: number | undefined;
  readonly view: OutputFlags;
  /** Warnings about options that have no effect. */
  readonly warnings?: readonly string[];
};

export type TrainingRequest = JobRequest & { readonly job: TrainJob };
export type DistributedRequest = JobRequest & { readonly job: DistributedJob };

/** The hosts of perpetuum launch, and how they are started. */
export type Launch = Omit<
  Partial<OptionValues<typeof launchOptions>>,
  'portRange' | 'joinTimeout'
> & {
  /** Where the hosts come from: this machine, a list, a file, or a Kubernetes cluster. */
  readonly hosts:
    | { readonly kind: 'local'; readonly size: number }
    | { readonly kind: 'list'; readonly text: string }
    | { readonly kind: 'file'; readonly path: string }
    | {
        readonly kind: 'kubernetes';
        readonly size: number;
        readonly name: string | undefined;
        /** Each as KEY=VALUE. */
        readonly labels: readonly string[];
        /** Options of `launch` that the pods carry out, as arguments. */
        readonly podOptions: readonly string[];
        readonly image: string;
        readonly claim: string | undefined;
        readonly envSecret: string | undefined;
        readonly serviceAccount: string | undefined;
        readonly isPlainJob: boolean;
      };
  readonly portRange?: PortRange | undefined;
  readonly insecure: boolean;
  readonly ssh: string;
  readonly dryRun: boolean;
  /** The unchanged arguments of the command after `--`. */
  readonly line: readonly string[];
};

export type LaunchRequest = {
  readonly kind: 'launch';
  readonly launch: Launch;
  readonly wrapped: DistributedRequest;
};
