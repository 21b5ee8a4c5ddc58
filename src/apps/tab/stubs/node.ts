// What `#node/*` resolves to in browsers: functions that read or write files, or talk to other hosts.
import { stubModule } from './create.ts';

export * from './checkpoints.ts';
export * from './single-host.ts';

// Browsers do without the kernels of synchronous calls, as `perpetuum/anywhere` does.
export const scanDensePoints = undefined;
export const openGraph = undefined;
export const sumOuterProducts = undefined;

export const { makeFolder, openAtomicFile, writeFileAtomic } =
  stubModule<typeof import('../../../base/files/atomic-file.ts')>();
export const { withSaveQueue } = stubModule<typeof import('../../../base/files/save-queue.ts')>();
export const { replaceFiles } = stubModule<typeof import('../../../base/files/staged-folder.ts')>();
export const { writeUnfinishedFile } =
  stubModule<typeof import('../../../base/files/unfinished-path.ts')>();
export const { mapToSource } = stubModule<typeof import('../../../base/files/source-map.ts')>();
export const { decodeFile, readDocument, readFileBytes } =
  stubModule<typeof import('../../../data/convert/document.ts')>();
export const { copyPipe, isPipe } = stubModule<typeof import('../../../data/convert/pipe.ts')>();
export const { readImageList } = stubModule<typeof import('../../../data/images/table.ts')>();
export const { decodeImages, measureImages } =
  stubModule<typeof import('../../../data/images/thread.ts')>();
export const { allReduceCounts, allReduceValues, internValues } =
  stubModule<typeof import('../../../data/load/distinct-values.ts')>();
export const { arrangeColumns, listStoredNeeds } =
  stubModule<typeof import('../../../data/parse/part-fields.ts')>();
export const { markUnusedColumns } =
  stubModule<typeof import('../../../data/table/unused-columns.ts')>();
export const { openSearchCheckpoint } =
  stubModule<typeof import('../../../jobs/search/checkpoint.ts')>();
export const { startLaneHost } = stubModule<typeof import('../../../jobs/search/lane-host.ts')>();
export const { loadReplica, mergeReplica, restartReplica, sendChanges } =
  stubModule<typeof import('../../../models/nets/replica.ts')>();
export const { withReservedFolder } =
  stubModule<typeof import('../../../models/store/model-folder.ts')>();
export const { loadModel, saveModel } =
  stubModule<typeof import('../../../models/store/saved.ts')>();
export const { writeContributions } =
  stubModule<typeof import('../../../models/explain/contributions.ts')>();
export const { copyRows, getTensorReader } =
  stubModule<typeof import('../../../models/store/on-disk-rows.ts')>();
export const { toTempFileError, toWriteError } =
  stubModule<typeof import('../../../base/files/failure.ts')>();
export const { closeSpill, openSpill, withSpill } =
  stubModule<typeof import('../../../engine/dataset/spill/file.ts')>();
export const { loadWindow, shuffleWindow, spilledEvaluationBatches } =
  stubModule<typeof import('../../../models/nets/spill.ts')>();
export const { reduceScatter } =
  stubModule<typeof import('../../../models/core/parallel/reduce-scatter.ts')>();
export const { buildPageData } =
  stubModule<typeof import('../../../models/topics/shared/report/page-data.ts')>();
export const { copyDeclared, createCopyPass, packSlabs } =
  stubModule<typeof import('../../../data/parse/copy.ts')>();
export const { routeRatings, updateRatings } =
  stubModule<typeof import('../../../data/parse/route-ratings.ts')>();
export const { makeTempFolder } = stubModule<typeof import('../../../base/temp-folders.ts')>();
export const { removeStaleFolders } = stubModule<typeof import('../../../base/stale-folders.ts')>();
export const { sortBySamples } =
  stubModule<typeof import('../../../models/metrics/sample-sort.ts')>();
export const { gatherTopValues } = stubModule<typeof import('../../../data/load/top-values.ts')>();
export const { exchangeValues, fetchBlocks, numberSharedNames } =
  stubModule<typeof import('../../../data/load/shared-tasks.ts')>();
export const { createFileBlockSource, createBlockCopier } =
  stubModule<typeof import('../../../engine/dataset/rows/file-blocks.ts')>();
export const { readListedColumns, readColumnRange, writeToSpill } =
  stubModule<typeof import('../../../models/linear/shared/column-file.ts')>();
export const { createRangeFetcher, fetchTaskBytes } =
  stubModule<typeof import('../../../data/load/fetch-ranges.ts')>();
export const { runOnSparseFile } =
  stubModule<typeof import('../../../data/load/sparse-probes.ts')>();
export const { exchangeKnownSizes } =
  stubModule<typeof import('../../../engine/collectives/compression.ts')>();
export const { exchangePairwise } =
  stubModule<typeof import('../../../engine/collectives/relay.ts')>();
export const { packOrders, unpackReports } =
  stubModule<typeof import('../../../engine/runtime/scheduled/batches.ts')>();
export const { replicateScheduler, shouldReplicateSchedule } =
  stubModule<typeof import('../../../engine/runtime/scheduled/replicated.ts')>();
export const { encodeReport, openReport } =
  stubModule<typeof import('../../../engine/runtime/scheduled/attachments.ts')>();
export const { gatherSamples } =
  stubModule<typeof import('../../../models/trees/forest/gather-samples.ts')>();
export const { createRowCache } =
  stubModule<typeof import('../../../engine/parameter-server/row-cache.ts')>();
export const { markRecordRows } =
  stubModule<typeof import('../../../engine/parameter-server/wire/deltas.ts')>();
export const { claimSlots, foldSlots } =
  stubModule<typeof import('../../../engine/parameter-server/wire/slots.ts')>();
export const { createExchangeHelper } =
  stubModule<typeof import('../../../engine/runtime/exchange-helper.ts')>();
export const { planReplication } =
  stubModule<typeof import('../../../engine/parameter-server/replicas/plan.ts')>();
export const { poolLanes } = stubModule<typeof import('../../../jobs/search/lane-pool.ts')>();
export const { openSample, planSample } =
  stubModule<typeof import('../../../models/clusters/spilled-sample.ts')>();
export const { runGatherTask } = stubModule<typeof import('../../../data/parse/gather-rows.ts')>();
export const { trainOnForks } =
  stubModule<typeof import('../../../models/core/train/fork-lanes.ts')>();
