// Uses of a trained model whose counts are sharded over the hosts: copies them where needed, and reports its topics.
import { collective } from '../../../base/collective.ts';
import type { Corpus } from '../../../engine/dataset/dataset.ts';
import { arenaEnd } from '../../../engine/memory/layout.ts';
import type { Session, TrainedModel } from '../../core/model.ts';
import type { PageRequest } from '../../core/predict/listings.ts';
import { tensorBytes } from '../../store/tensors.ts';
import { isShardedModel, isShardedTensor } from '../../store/windows.ts';
import { reportTopics } from '../shared/report/report.ts';
import { getDocumentTopics, loadModelTopics, type TopicFacts } from './saved.ts';

/** Copies a model that is sharded over the hosts to every host. `isRead` selects the tensors to copy. */
export async function gatherModel<Facts extends TopicFacts>(
  session: Session,
  trained: TrainedModel<Facts>,
  isRead: (name: string) => boolean = () => true,
): Promise<TrainedModel<Facts>> {
  if (session.world.size === 1 || !isShardedModel(trained)) return trained;
  const { replicateTensors } = await import('../../core/save/exchange.ts');
  return replicateTensors(session, trained, isRead);
}

/** Share of a host's free memory that a copy of the topics may take. */
const maxCopyShare = 0.8;

/** True if every host has room for all rows of the tensors that `isRead` names. */
export async function fitsOnAllHosts(
  { host: { arena, loaders }, world }: Session,
  { tensors }: TrainedModel<TopicFacts>,
  isRead: (name: string) => boolean = () => true,
): Promise<boolean> {
  const copied = tensors.filter((tensor) => isShardedTensor(tensor) && isRead(tensor.name));
  const bytes = copied.reduce((sum, tensor) => sum + tensorBytes(tensor), 0);
  const freeBytes = arenaEnd(arena.layout, loaders) - arena.mark();
  const fits = bytes === 0 || bytes <= maxCopyShare * freeBytes;
  return !(await collective(world, 'room', (comm) => comm.allGather(fits))).includes(false);
}

type ReportInput = { readonly data: Corpus; readonly page: PageRequest | undefined };

/**
 * The model to show in the report. The table of topics works with a model that is sharded over the hosts. The page and
 * the topics over time need all counts, so the model is then copied to each host.
 */
async function prepareReport(
  session: Session,
  trained: TrainedModel<TopicFacts>,
  { data, page }: ReportInput,
): Promise<ReportInput & { readonly shown: TrainedModel<TopicFacts> }> {
  const dated = await collective(session.world, 'dated', (comm) =>
    comm.allGather(data.dates !== undefined),
  );
  if (page === undefined && !dated.includes(true)) return { shown: trained, data, page };
  if (await fitsOnAllHosts(session, trained)) {
    return { shown: await gatherModel(session, trained), data, page };
  }
  const reason = 'the whole model does not fit on each host';
  const omitted = page === undefined ? 'the table has no dates' : 'there is no page';
  session.warn(`${omitted}: ${reason}; use perpetuum topics`);
  const { dates: _, ...undated } = data;
  return { shown: trained, data: undated, page: undefined };
}

/** The table of topics after a training, and the page if one is requested. Undefined on all hosts but rank 0. */
export async function reportTrainedTopics(
  session: Session,
  trained: TrainedModel<TopicFacts>,
  input: ReportInput,
) {
  const { shown, data, page } = await prepareReport(session, trained, input);
  const [placed, documents] = [loadModelTopics(session, shown), getDocumentTopics(session, shown)];
  return reportTopics(session, { placed, documents, data }, page);
}
