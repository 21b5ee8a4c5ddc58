// The result of a model's training function. `defineModel` (define.ts) turns it into the outcome of a job.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { RunResult } from '../../../engine/supervisor/host.ts';
import { listDeclaredTensors } from '../../store/stored.ts';
import type { StateRules } from '../../store/stored-rules.ts';
import type {
  Session,
  Tensor,
  TrainOutcome,
  TrainRequest,
  SharedFacts,
  AnyFacts,
} from '../model.ts';

/** Metrics of a model, and metadata that depends on them. */
export type FitMetrics = Pick<TrainOutcome, 'objective'> &
  Partial<Pick<TrainOutcome, 'metrics' | 'topics'>> & {
    readonly facts?: AnyFacts;
  };

/** Fields that the run itself reports. */
type RunField = 'clocks' | 'stalenessHistogram' | 'policy' | 'workers';

/** Result of a training without its metrics. */
type FitOutput<Facts> = Pick<TrainOutcome, 'nIter'> &
  Partial<Omit<TrainOutcome, 'trained' | 'objective' | 'metrics' | 'topics' | RunField>> & {
    readonly run: RunResult;
    /** Metadata that predictions need besides tensors. `defineModel` adds the metadata of the columns of samples. */
    readonly facts: SharedFacts & Facts;
    /** Either the addresses of the tensors that `state` declares, by name, or complete tensors with shapes. */
    readonly tensors: Readonly<Record<string, number>> | readonly Tensor[];
  };

/** Metrics that are computed during the training. */
type EagerMetrics = Omit<FitMetrics, 'facts'> & { readonly evaluate?: undefined };

/** Slow metrics: `evaluate` computes them after the model has been handed over for saving. */
type DeferredMetrics = { evaluate(): FitMetrics | Promise<FitMetrics> };

export type FitResult<Facts = AnyFacts> = FitOutput<Facts> & (EagerMetrics | DeferredMetrics);

/** The tensors of a result, with the shapes that `state` declares. */
export const listFittedTensors = (
  state: (stored: StateRules) => void,
  facts: Readonly<Record<string, unknown>>,
  tensors: FitResult['tensors'],
): readonly Tensor[] =>
  Array.isArray(tensors)
    ? tensors
    : listDeclaredTensors(state, facts, tensors as Readonly<Record<string, number>>);

/** A training function for samples. `Saved`: the facts of a warm start. */
export type Train<Values, Facts = AnyFacts, Saved extends AnyFacts = AnyFacts> = (
  session: Session,
  request: TrainRequest<Samples, Values, Saved>,
) => Promise<FitResult<Facts>>;
