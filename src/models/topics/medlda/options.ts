// The options of medlda, and the program's options that follow from them.
import type { Corpus } from '../../../engine/dataset/dataset.ts';
import { integer, number, type OptionValues } from '../../core/options/options.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import type { Resolved, Resolver } from '../../core/settings/resolver.ts';
import { priorOptions } from '../lda/options.ts';
import { pageOptions } from '../shared/report/report.ts';
import type { MedldaOptions } from './layout.ts';
import type { TopicFacts } from '../lda/saved.ts';

export const defaultMaxIter = 40;
/** Σ α if --doc-topic-prior is not given. */
const defaultAlphaSum = 6.4;
/** Limited because the time per token grows with the number of topics. */
const maxTopics = 512;

export const options = {
  nComponents: integer('number of topics', { default: 40, min: 2, max: maxTopics }),
  ...priorOptions(defaultAlphaSum),
  cost: number('weight c of the hinge loss', {
    default: 1.6,
    above: 0,
    max: 1e6,
  }),
  margin: number(
    'margin ℓ: documents of a class should score above it, others below its negative',
    {
      default: 64,
      above: 0,
      max: 1e6,
    },
  ),
  samples: integer('number of final iterations over which weights and topics are averaged', {
    default: 10,
    min: 1,
    max: 1e9,
  }),
  ...pageOptions,
};

export type MedldaFacts = TopicFacts & {
  /** Number of passes whose counts were added up. */
  readonly samples: number;
  /** Documents have several labels: see sets.ts. */
  readonly sets?: true;
};

type Values = OptionValues<typeof options>;
type Chosen = { readonly docTopicPrior: number };
export type MedldaRequest<Options = Resolved<Values, Chosen>> = TrainRequest<
  Corpus,
  Options,
  MedldaFacts
>;

export const resolvePrior = (
  _: Session,
  request: MedldaRequest<Values>,
  resolver: Resolver<Chosen>,
) =>
  resolver.applyRule('topic-prior', {
    docTopicPrior: defaultAlphaSum / request.options.nComponents,
  });

export function resolveMedldaOptions(request: MedldaRequest): Omit<MedldaOptions, 'sets'> {
  const { maxIter = defaultMaxIter } = request;
  const {
    nComponents,
    docTopicPrior: alpha,
    topicWordPrior: beta,
    cost,
    margin,
    samples,
  } = request.options;
  return { nComponents, alpha, beta, cost, margin, maxIter, samples: Math.min(maxIter, samples) };
}
