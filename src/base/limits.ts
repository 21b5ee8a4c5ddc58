// All limits of the system, and assertions of the relations between them.
import { assert } from './assert.ts';

const KiB = 1024;
const MiB = 1024 * KiB;

export const limits = {
  /** Workers of one host. */
  workersMax: 64,
  /** Memory that a host process takes without data, and that each of its workers adds. */
  processBytes: 96 * MiB,
  threadBytes: 16 * MiB,
  /** Workers that start before a job knows its work. All others start when they get some. */
  earlyWorkers: 2,
  /** A job that fills the memory within this time starts over on fewer threads. Later, too much work would be repeated. */
  fewerThreadsMs: 300_000,
  /** Files of at least this size may not fit into memory, so their rows are counted before loading. */
  rowCountThresholdBytes: 256 * MiB,
  /** Boosting sums the gradients of up to this many rows in 32 bits, which leaves 7 for each. More rows get 64 bits. */
  packedHistogramRowsMax: 2 ** 23,
  /** Maximum size of one file of a saved model. A larger model is split into several. */
  partBytes: 1024 * MiB,
  /** If the sharded state is larger than this, each host saves its shard in separate files. */
  shardedCheckpointBytes: 64 * MiB,
  /** Tables of a saved program up to this size are read into memory; rows of larger ones are read when they are used. */
  residentBytes: 64 * MiB,
  /** While a host updates its own model rows, it holds about this many bytes of other hosts' rows at a time. */
  remoteRowCacheBytes: 64 * MiB,
  /** Partitions of a run: one for each worker of the largest cluster. */
  partitionsMax: 16_384,
  /** Threads that read files: more would leave less than 3.5 GiB for the data. */
  loadersMax: 12,
  /** Threads that format output: one writer cannot keep more of them busy. */
  formattersMax: 4,
  /** Cells of a Parquet row group or an Arrow record batch that a job writes. Each is encoded in memory. */
  rowGroupCells: 2 ** 22,
  /** Bytes of strings and lists in such a batch, and in the kept columns that a job holds. Its last row may exceed them. */
  outputBatchBytes: 16 * MiB,
  /** Likewise for a task that formats text. Each formatter has four under way. */
  formatTaskBytes: 1 * MiB,
  /** A prediction lists the errors of this many invalid rows. It counts the others. */
  rowErrorsListed: 20,
  /** A prediction runs on the caller's thread up to this many rows, and this number of reads of model parameters. */
  inlineRowsMax: 128,
  inlineWorkMax: 2 ** 22,
  /** The rounded copy that k-means and PCA keep of the rows of all hosts. With more rows, they do without one. */
  roundedBytesMax: 512 * MiB,
  /** Neighbours that a radius query finds for all rows of a call. As lists of numbers they take about 1 GiB of the heap. */
  radiusNeighboursMax: 50_000_000,
  /** Slots of a `VectorIndex`. A `Map` holds twice as many entries, and counts deleted ones until half of it are such. */
  indexedVectorsMax: 2 ** 23,
  /** The share of the JavaScript heap that the results of one batch may take. Near a full heap, V8 ends the process. */
  resultHeapShare: 0.75,
  /** Rows of a batch whose results show how large all will be. With `classesMax` probabilities each, they take 256 MiB. */
  firstPartRows: 8192,
  /** Warnings that a process does not repeat. A service that retrains would collect them for ever. */
  rememberedWarningsMax: 1000,
  /** Levels of lists and records in an option that a call copies. No option has more; an object with a cycle would. */
  optionDepthMax: 5,
  /** Phases of a scheduled program that may be in flight before the oldest is pulled. */
  pipelineMax: 64,
  /** Time limits of the whole report, which takes some minutes, and of one of its runs, which takes seconds. */
  reportMs: 1_200_000,
  reportRunMs: 240_000,
  /** Largest lag, in clocks, in the histogram of reads. Larger lags are clamped to it. */
  lagsMax: 65_536,
  /** Maximum number and total size of the model snapshots that are kept to evaluate a simulated run. */
  observationsMax: 40,
  observationBytes: 256 * MiB,
  /** Minimum interval between two `schedule` events. */
  scheduleEventMs: 100,
  /** Maximum numbers of picked and of rejected variables that a `schedule` event lists. */
  schedulePickedShown: 64,
  scheduleRejectedShown: 16,
  /** Tables of one run. */
  tablesMax: 32,
  /** Size up to which a push's delta log grows. */
  deltaBytesMax: 1024 * MiB,
  /** Prefetch hints of one worker that are under way, and clocks that an exact prefetch looks ahead. */
  prefetchesMax: 16,
  /** Bytes of the description of a table that is created during a run. */
  createdTableBytes: 2048,
  /** Maximum size of a user's kernel module, which is stored in the model.json of a saved network. */
  customKernelsBytes: 256 * KiB,
  /** Bytes of one wasm32 memory: the most a host process can address. */
  memoryBytes: 4096 * MiB,
  /** Bytes of text per parse task. Data blocks follow the chunks, so this also determines the number of blocks. */
  chunkBytes: 1 * MiB,
  /** Cells of 8 bytes in a batch of a program's table. Like a chunk, a batch is one task of a thread. */
  batchCells: 128 * KiB,
  /** Rows of numbers that a batch has room for, however wide they are. */
  batchRowsMin: 64,
  /** Bytes of a stream's batches that stay in memory until they are loaded. The rest go to a temporary file. */
  streamMemoryBytes: 64 * MiB,
  /** Default for the size of a table that `readTable` returns. A fit needs about twice as much again. */
  tableBytesMax: 2048 * MiB,
  /** Characters of a row's text in the page of a map, and of all texts together. With more rows, each gets fewer. */
  mapTextCharactersMax: 400,
  mapPageCharactersMax: 40_000_000,
  /** A call converts this many cells of a table, or numbers of a matrix, without a pause; the rest in time slices. */
  capturedCells: 32 * KiB,
  capturedNumbers: 2 * MiB,
  /** A stream must have the column to predict within this many rows. */
  targetSearchRows: 100_000,
  /** Columns of a two-dimensional `y`. Most models train once for each. */
  outputsMax: 10_000,
  /** Time that a failed or aborted call waits for its stream to close. */
  streamCloseMs: 2000,
  /** Maximum size of a zip file's directory: enough for about a million files. */
  zipDirectoryBytes: 128 * MiB,
  /** Maximum size of the parts of a workbook that are read whole: its shared strings, and its list of sheets. */
  workbookTextBytes: 512 * MiB,
  /** A compressed file may unpack to `unpackedBytes`, or to `unpackedRatio` times its size if that is more. */
  unpackedBytes: 512 * MiB,
  unpackedRatio: 200,
  /** Maximum size of an array in a NumPy archive. */
  arrayBytes: 1024 * MiB,
  /** Depth of nested objects and lists in a record of JSON or a column of Parquet. */
  nestingMax: 64,
  /** One JSON object, such as an export with all its rows. It is parsed whole, and takes about five times as much heap. */
  jsonRecordBytes: 256 * MiB,
  /** Each key of a table's records is a column. The table may have this many cells, or so many for each of its values. */
  sparseCellsMax: 2 ** 24,
  cellsPerValueMax: 500,
  /** Distinct keys of a file's records, and numbers of a list. Each is a column. */
  keysMax: 100_000,
  /** Characters of a table that is transposed, which happens in memory. */
  transposedCharactersMax: 2 ** 28,
  /** Interval at which a temporary folder is touched, and the silence after which another machine removes it. */
  tempHeartbeatMs: 60_000,
  tempSilenceMs: 3_600_000,
  /** Timeouts of a pipe: for its other end to be opened, and then for each chunk of data. */
  pipeOpenMs: 3_000,
  pipeSilenceMs: 60_000,
  /** Files or folders that are examined at a time while the input is listed and compared. */
  concurrentFiles: 8,
  /** Hosts compare their copies of the input by this many bytes and files. Larger input is sampled, in blocks. */
  comparedBytes: 128 * MiB,
  comparedFiles: 8192,
  comparedBlockBytes: 8 * KiB,
  /** Size of one range request for a remote file, and the number of such parts that are prefetched. */
  remotePartBytes: 4 * MiB,
  remotePartsAhead: 6,
  /** Maximum connections per server, and maximum redirects per request. */
  remoteConnections: 8,
  remoteRedirects: 5,
  /** Pages of a bucket's listing. S3 puts 1,000 files on each. */
  remoteListingPages: 1000,
  /** Silence after which a connection counts as broken. */
  remoteSilenceMs: 30_000,
  /**
   * Initial and maximum backoff before a request is retried. A request is given up if fewer than `remoteProgressBytes`
   * have arrived within `remoteStallMs`.
   */
  remotePauseMinMs: 200,
  remotePauseMaxMs: 10_000,
  remoteStallMs: 60_000,
  remoteProgressBytes: 64 * KiB,
  /** A request is tried at least this often, however long its attempts take. */
  remoteAttemptsMin: 3,
  /** `remoteStallMs` for an S3 server that refuses connections and has never answered: its address may be wrong. */
  remoteFirstContactMs: 10_000,
  /** Size of an uploaded output file: the most that S3 takes in one request. */
  uploadBytesMax: 5 * 1024 * MiB,
  /** Bytes per thread, and files, that `predict --out FOLDER/` reads at a time. A larger file is read whole. */
  predictBatchBytes: 8 * MiB,
  predictBatchFiles: 256,
  /** Tasks of small files that a loader thread gets in one message. Together they read at most `chunkBytes`. */
  loaderBatchTasks: 16,
  /** Readings of a table to count values that do not fit into memory at once. In 4 GiB they cover a billion values. */
  countingPassesMax: 128,
  /** Parts that it tries in search of one with rows and all columns. */
  completePartTries: 16,
  /** Times that a load starts over because a save has replaced the model meanwhile. */
  reloadsMax: 100,
  /** Timeout of one request for temporary credentials. */
  credentialsRequestMs: 5000,
  /** Longest wait for credentials. A program that gives them may ask its user to sign in. */
  credentialsWaitMs: 180_000,
  /** Pause after a search that found no instance role. */
  instanceRoleRetryMs: 60_000,
  /** Bytes that are read of an error response. */
  remoteErrorBodyBytes: 16 * KiB,
  /** Maximum images per data set, pixels per image, and length of an image's longer side. Phones take 200 megapixels. */
  imagesMax: 10_000_000,
  imagePixelsMax: 210_000_000,
  imageSideMax: 65_535,
  /** Longest line of a text file. */
  lineBytesMax: 8 * MiB,
  /** Largest text file whose totals are added up, which one thread does. Spreadsheets export less. */
  totalsBytesMax: 256 * MiB,
  /** Cells of possible totals, and sums of groups, that are held for a file. Further totals stay rows. */
  totalsMax: 2_000_000,
  /** Private scratch memory of a thread while it reads files. It holds text and parsed output. */
  scratchBytes: 40 * MiB,
  /**
   * Private scratch memory of a thread in a run, reserved on first use. The program gets this much, unless it declares
   * another size. A second buffer of this size is for rows that are merged, packed or unpacked.
   */
  runScratchBytes: 20 * MiB,
  /** Size of the ring buffer for one direction of a shared-memory mailbox. */
  ringBytes: 128 * KiB,
  /** Largest single message in a mailbox. */
  messageBytesMax: 32 * KiB,
  /** Size of the buffer in which a recorded run logs a host's turns at the table lock. Unused pages take no memory. */
  recordBytes: 64 * MiB,
  /** Table rows are sent in payloads of up to this size. A row of a sparse table is never split, even if larger. */
  wireBytes: 1 * MiB,
  /** Payloads for one host are joined up to this size: copying them costs less than another message. */
  wireJoinBytes: 64 * 1024,
  /** Largest payload of table rows: one row of a sparse table with all its entries. */
  wireBytesMax: 4 * MiB,
  /** A round of the replicated tables is split into chunks within these sizes. A row is never split. */
  replicaChunkBytesMin: 32 * 1024,
  replicaChunkBytesMax: 256 * 1024,
  /** The rows of a table that are due after a clock cost little more than an empty round, up to this size. */
  replicaCheapBytes: 32 * 1024,
  /** Chunks of a round that are under way. Two hosts then send 8 MiB each in a round trip: 64 ms at 1 Gbit/s. */
  replicaChunksMax: 32,
  /** A host sums a chunk of at most so many others. Up to 9 hosts merge in one level, and up to 73 in two. */
  replicaFanIn: 8,
  /** A thread's copy of a replicated table's most used rows: about a core's own cache. */
  threadCopyBytes: 1 * MiB,
  /** Batch size for saving a model: this many bytes of rows are gathered from all hosts at a time. */
  saveBatchBytes: 4 * MiB,
  /** A worker hashes larger weights. Without SHA instructions, these take longer than its start. */
  workerHashBytes: 32 * MiB,
  /** A longer field of model.json is written on one line: nobody reads it, and indenting it would triple the time. */
  indentedCardBytes: 1 * MiB,
  /** A host sends and receives about this many bytes in one round of a shuffle. */
  shuffleRoundBytes: 8 * MiB,
  /** On many hosts, a message up to this size is bundled and relayed: copying it again costs less than sending it alone. */
  relayedBytesMax: 8 * KiB,
  /** The scheduler's bytes that may wait at a host for its children in the control tree. */
  relayWindowBytes: 16 * MiB,
  /** Workers in one message of work or of reports. Each takes up to 16 bytes of the header. */
  batchWorkersMax: 512,
  /** Bytes of a program's `summedBuffer`. One frame holds them, and a batch of reports. */
  summedBytesMax: 16 * MiB,
  /** Maximum columns of a table with a reducer. A reducer needs whole rows, so a row must fit into one payload. */
  reducedColumnsMax: 65_536,
  /** Candidates of a hyperparameter search. */
  searchCandidatesMax: 100_000,
  /**
   * Trials that a host runs at once, and bytes of all their copies of the data. Each trial has its own 4 GiB of address
   * space, and needs a few times its copy.
   */
  searchLanesMax: 32,
  searchCopyBytes: 2 ** 29,
  /** Bytes of the folds' rows that a search keeps for all its candidates, beyond the first ten folds. */
  keptFoldBytes: 16 * MiB,
  /** Out-of-fold numbers or probabilities of a candidate, to which `auto --ensemble` fits its few weights. More are sampled. */
  blendValuesMax: 100_000,
  /**
   * Held-out evaluation needs at least `holdoutRowsMin` rows. It runs by default only if the data has at most
   * `holdoutCellsMax` cells and trains within `holdoutMs`. Below `crossValidationRows` rows, cross-validation is used.
   */
  holdoutRowsMin: 20,
  holdoutCellsMax: 10_000_000,
  holdoutMs: 30_000,
  crossValidationRows: 1_000,
  /** The counts of an aggregated table are divided into slices only if the result has at most this many rows and cells. */
  dividedRowsMax: 1_000_000,
  dividedCellsMax: 20_000_000,
  /** Classes of `confusionMatrix`, whose cells then take 200 MB. More are probably numbers of a regression. */
  confusionClasses: 5000,
  /** Columns of a saved scaler, whose file has a square matrix: 64 MiB. */
  savedScalerColumns: 4096,
  /** Columns that `PolynomialFeatures` makes, and numbers that it or a generator of data returns from one call. */
  polynomialTermsMax: 2 ** 20,
  generatedCellsMax: 2 ** 28,
  /** Columns of a PCA's covariance or precision matrix, which is on the JavaScript heap: 128 MiB. */
  covarianceColumns: 4096,
  /** Limits for explaining a model by its predictions: rows, cells and columns. */
  explainedRowsMax: 4_000,
  explainedCellsMax: 2_000_000,
  explainedColumnsMax: 100,
  /** Most clusters that are described. */
  clustersShown: 100,
  /** Feature values that a decision tree keeps beside their bins. */
  exactTreeValues: 2 ** 24,
  /** Classes of a classification problem. */
  classesMax: 4096,
  /** Categories of a column, and distinct texts that a table's profile keeps of one that needs no parsing in TypeScript. */
  categoriesMax: 65_536,
  /** Longest label text. */
  labelBytesMax: 256,
  /** Maximum count of a word in a document: 2^24, up to which f32 represents every integer exactly. */
  countMax: 16_777_216,
  /** Maximum `document word count` entries of one document, if the corpus is kept on disk. */
  documentEntriesMax: 2_097_152,
  /** Distinct words of texts, before rare ones are left out. */
  wordsMax: 2_097_152,
  /** New words that each occur in one row of a batch. A batch with more is large enough to tell that they are rare. */
  batchRareWordsMax: 10_000,
  /** Words of a text column from which a warm start adds only those that recur in its batch, up to `wordsMax`. */
  openVocabularyMax: 131_072,
  /** Rows, ratings or documents of a data set, over all hosts: kernels and stored models number them as i32. */
  rowsMax: 2 ** 31 - 1,
  /** Columns of a data set: indices are i32 and tables address rows × columns in 4 GiB. */
  columnsMax: 100_000_000,
  /** Columns of a Parquet or NumPy file that is read as typed columns. A wider one is converted to text first. */
  typedColumnsMax: 50_000,
  /** The same for a row-major matrix of floats, whose columns need no decoders. `scratchBytes` holds some rows of this width. */
  matrixColumnsMax: 100_000,
  /** Memory that a loader thread reuses for the decoded pages of Parquet files. */
  decodingBufferBytes: 32 * MiB,
  /** If the range of integer user or item ids is at most this wide, every id in it gets a model row, used or not. */
  idSpan: 524_288,
  /** Most items recommended to a user. */
  recommendedMax: 10_000,
  /** Recommendations that are computed and held at a time. Each batch prepares the items anew, so it has at least 64 users. */
  recommendedBatch: 81_920,
  /** The size line of a sparse matrix file may declare at most this many rows plus 16 per entry. */
  emptyRowsMax: 1_048_576,
  /** A push that neither returns nor polls for this long is taken for an endless loop. */
  pushTimeoutMs: 30_000,
  /** A worker that waits this long for another worker's signal is taken for deadlocked. */
  signalMs: 1_800_000,
  /** Time from a stop request until threads that do not answer are terminated. */
  stopGraceMs: 100,
  /** Time from a stop request until the host process exits with its job unfinished. */
  hostExitMs: 150,
  /** A SIGTERM or SIGHUP that repeats within this time counts as the same request. */
  signalEchoMs: 1_000,
  /** Maximum chunks of output, 64 kB each, queued for a slow reader. The job pauses while the queue is full. */
  outputChunksMax: 32,
  /** Categories that all splits of an exported XGBoost model list together. Its JSON must fit into one string. */
  exportedCategoriesMax: 50_000_000,
  /** Nodes that an export to XGBoost adds for the codes of missing values, each about 80 characters of that string. */
  exportedCopiesMax: 1_000_000,
  /** Time from a stop request until the process monitor kills the host process. */
  killGraceMs: 1_500,
  /** If a job is asked to end before it has a model, its next run may train this long, and then finishes its pass. */
  lastRunMs: 10_000,
  /** Time that a training has after its deadline to finish its pass and save its model. */
  lastPassMs: 30_000,
  /** Delay before a failed save of a model is retried. */
  saveRetryMs: 2_000,
  /** Grace period for computing metrics, after a run that was asked to end has saved its model. */
  lastScoresMs: 10_000,
  /** A host without threads yields to the event loop after computing for this long. */
  timeSliceMs: 10,
  /**
   * A job whose files total at most this size runs in the command's own process: starting another would take longer
   * than threads save. Such a job uses no threads unless it asks for several.
   */
  smallJobBytes: 256 * 1024,
  /** `smallJobBytes` for models that compute for long on little data. */
  slowJobBytes: 64 * 1024,
  /** `smallJobBytes` for jobs that need few passes over the rows. */
  quickJobBytes: 8 * 1024 * 1024,
  /** Up to this total file size, the requested workers share one thread: threads would only wait for each other. */
  singleThreadBytes: 1024,
  smallJobFiles: 32,
  /** Time that the library keeps threads and their memory after the last job that needed them. */
  idleThreadsMs: 10_000,
  /** Time that a small job waits for cores, before it runs beside the jobs that have them. */
  overtakeAfterMs: 100,
  /** Data of a job that may do so. */
  overtakerBytesMax: 4 * 2 ** 20,
  /** Time after which such a job counts as long, and lets another one start. */
  longJobMs: 500,
  /** Such jobs at once, in each queue. */
  overtakersMax: 4,
  /** Turns of the event loop for which a refused memory is asked for again, when no host is left to end. */
  reservationRetries: 2,
  /** Growth of the process for which `close` collects garbage. */
  returnedBytesMin: 64 * 2 ** 20,
  /** In a browser: time without a job after which `close` stops waiting for calls. */
  tabIdleMs: 1000,
  /** Garbage of an ended host that is reported to V8. It starts an incremental collection for 64 MiB. */
  reportedGarbageBytes: 256 * MiB,
  /** Interval of the heartbeat that a host process sends to its process monitor or launcher. */
  aliveMs: 1_000,
  /** Interval at which the lock on a model's folder is renewed, and the silence after which its owner counts as dead. */
  lockHeartbeatMs: 1_000,
  lockSilenceMs: 5_000,
  /** Time that `save` waits for a folder that another run has locked. Enough for a save, but not for a training. */
  saveWaitMs: 60_000,
  /** Limits of `perpetuum status`: ended runs that stay listed, bytes per run record, and waiting workers listed. */
  endedRunsListed: 20,
  runRecordBytes: 64 * KiB,
  waitsListed: 20,
  /** Interval at which a watched host reports its state. */
  statusMs: 250,
  /** Interval at which up to 16 hosts compare their speeds, and the comparisons that they remember: a multiple of 4. */
  speedSampleMs: 200,
  speedSamplesMax: 4096,
  /** A host must be slow for at least this long before work moves away from it. The time doubles with each move. */
  slowHostMs: 1500,
  /** Moves of partitions in one job. */
  rebalancesMax: 8,
  /** Sharded state that rank 0 collects for a move. */
  movedStateBytes: 512 * MiB,
  /**
   * The first 1,000 lines of each kind and host are all logged. Later ones are throttled: the minimum interval is
   * 1/1000 of the elapsed time.
   */
  logLinesDense: 1_000,
  /** Characters of messages and program output in the log of a run. */
  logTextMax: 16 * MiB,
  /** Maximum connections to a run's dashboard, and a client's timeout for sending a request or reading a response. */
  pageConnectionsMax: 32,
  pageRequestMs: 5_000,
  /** Interval at which the connections to a page are checked for these limits. */
  pageCheckMs: 500,
  /** Interval between updates of the dashboard, and the page's delay before it reconnects. */
  pageUpdateMs: 250,
  pageRetryMs: 1_000,
  /** Size of the backlog kept for dashboards that are opened late, and the maximum unread data per dashboard. */
  pageBacklogBytes: 4 * MiB,
  pagePendingBytes: 8 * MiB,
  /** Time that pages have at the end of a run to get its last lines. */
  pageCloseMs: 500,
  /** A host process that is silent for this long is taken for frozen, and killed. */
  hostSilenceMs: 30_000,
  /** A remote host has ended this long after its launcher's last heartbeat: the silence, and the time to kill it. */
  hostLeaseMs: 32_000,
  /** Time that a host which stands by has to check its files. */
  hostCheckMs: 120_000,
  /** Times that the wait of a host that is set aside doubles. */
  setAsideDoublingsMax: 4,
  /** Different reasons that are shown for the absence of one host. */
  hostReasonsMax: 16,
  /** The compressed list of a launch's files, which must fit into one message to a host. */
  listingBytesMax: 8 * MiB,
  /** SSH logins that are under way at once. A default sshd drops connections from the eleventh on. */
  loginsMax: 8,
  /** A login without an answer holds up the next one for this long. */
  loginSlotMs: 5_000,
  /** Times that a login is repeated if sshd drops it. The pauses double from one second. */
  loginRetriesMax: 4,
  /** Hosts of one run. */
  hostsMax: 256,
  /** Time to wait for further reports of lost hosts, before deciding what caused a run to end. */
  causeGraceMs: 1_000,
  /** Default number of restarts for a launch with checkpoints. */
  restartsDefault: 3,
  /** Default number of counted failures of one rank that a Kubernetes Job survives. */
  podRestartsDefault: 20,
  /** Time that a host waits for all others to join. */
  joinTimeoutMs: 60_000,
  /** Time that an elastic run, once started, waits for its minimum of hosts. Enough for a cloud to replace a machine. */
  rejoinTimeoutMs: 1_800_000,
  /** Once enough hosts are up, those that are still starting get this long. A later host costs another load of the data. */
  lastCallMs: 3_000,
  /** Interval at which an elastic run tries to reach an absent host. */
  hostRetryMs: 3_000,
  /** A host that is still up this long after its notice is used again. Clouds give notice up to two minutes ahead. */
  noticeMs: 150_000,
  /** Longest single futex wait for a condition that may change without a wake-up. */
  gateWaitMs: 20,
  /** The same for a worker that waits for work or for its mailbox. Both wake it, as a stop request does. */
  idleWaitMs: 1_000,
  /** Two workers share a step from `sharedStepNs` on, and more once they save as much. In a long run, two `workerStepNs` suffice for several. */
  sharedStepNs: 3_000_000,
  workerStepNs: 400_000,
  /** Time that each further worker adds to a job: the main thread starts it, sends it every run, and ends it. */
  workerSpawnNs: 15_000_000,
  /**
   * A run of short steps gets extra workers only if they save at least this much time in total, since each worker must
   * first start and compile its code.
   */
  workerStartNs: 1_000_000_000,
  /** Spin iterations of about 5 ns before a thread with a core of its own waits on a futex: the most, and the fewest. */
  gateSpins: 20_000,
  gateSpinsMin: 2_500,
  /** Header of one frame between hosts, MessagePack. */
  frameHeaderBytesMax: 32 * KiB,
  /** Payload of one frame between hosts: larger data is sent in chunks. */
  framePayloadBytesMax: 32 * MiB,
  /** Probes with which a host measures its link, one each millisecond. */
  pingsMax: 20,
  /** Data that a host accepts from one peer before its listener has consumed it. */
  windowBytes: 64 * MiB,
  /**
   * Length of a send queue at which bulk senders must pause; they may go on at half of it. A host divides it among its
   * TCP links, and each gets at least `sendSoftBytesMin`.
   */
  sendSoftBytes: 16 * MiB,
  sendSoftBytesMin: 4 * MiB,
  /** A send queue never grows longer than this: offering more is a bug of the sender. */
  sendHardBytes: 256 * MiB,
  /** Buffers of acknowledged packets that a host keeps for later ones. */
  spareBytes: 64 * MiB,
  /** Heartbeat interval of an idle session. */
  heartbeatMs: 1_000,
  /** A connection that was silent for this long is replaced: it may be half open. */
  silenceMs: 5_000,
  /** A peer without any sign of life for this long is lost. */
  peerTimeoutMs: 12_000,
  /** A peer is lost when its port was closed for `refusedMs`. Hosts that wait for a peer check the port every `portProbeMs`. */
  refusedMs: 1_000,
  portProbeMs: 250,
  /** Initial and maximum backoff before reconnecting. It doubles with each attempt, and ends at a tick of the session. */
  reconnectMinMs: 20,
  reconnectMaxMs: 1_000,
  /** On links that lose frames, a packet is sent again if it was not acknowledged for this long. */
  resendMs: 200,
  /** Shortest interval at which sessions check their timers. A mesh checks ten times for each heartbeat. */
  sessionTickMs: 20,
  /** Time from accepting a connection until the other end has authenticated. */
  handshakeMs: 5_000,
  /** Maximum connections that have not authenticated yet. At the limit, a new connection evicts the oldest. */
  handshakesMax: 64,
  /** Time that a host's mailbox has to shut down when the host leaves a run. Then it is terminated. */
  leaveMs: 6_000,
  /** `leaveMs` after a failure. It can be short: peers that get no notice soon detect the lost host anyway. */
  leaveFailedMs: 500,
  /** Time from closing a mesh until unacknowledged packets are dropped. */
  closeMs: 5_000,
  /** Time limit for measuring the machine, which takes a quarter of a second unless it is very busy. */
  machineLimitsMs: 20_000,
  /**
   * Initial sampling interval of a profiled thread. It doubles whenever the profile grows too long (`profileRunsMax`).
   * A sample takes about 35 µs of processor time.
   */
  profileEveryUs: 5_000,
  /** Sampling of a thread starts when the thread first waits, or after this time at the latest. */
  profileDelayMs: 150,
  /**
   * A thread is sampled only after it has worked this long, since starting the profiler takes about 40 ms. The first
   * worker is sampled at once: it is representative of the others.
   */
  profileMinWorkMs: 3_000,
  /** Initial interval at which samples are collected and the profiler restarts. A restart takes about 50 ms. */
  profileSegmentMs: 60_000,
  /** Time that threads have to assemble their profiles. */
  profileAnswerMs: 5_000,
  /** Limits of one thread's profile: runs of consecutive equal stacks, and distinct stacks. */
  profileRunsMax: 65_536,
  profileNodesMax: 65_536,
  /** Memory of the custom kernels' calls that a profiled thread captures. Its profile must fit into a frame of 16 MiB. */
  captureBytesMax: 12 * MiB,
  /** Captured calls of one kernel. */
  capturedCallsMax: 3,
  /** Times that the accesses of a captured call move to another block of memory. It bounds the time of a capture. */
  captureTouchesMax: 2 ** 23,
  /** Approximate size of a core's private cache. Kernel data up to this size counts as cached. */
  cacheBytes: 1 * MiB,
  /** Number of custom kernels that the live view times separately. */
  customKernelSlots: 256,
  /** Timeout for benchmarking a kernel. All its sizes together normally take a second or two. */
  kernelTimesMs: 120_000,
} as const;

// A parse task holds its chunk and the rest of its last line, and its output is at most 4 times
// the text (an entry " 1:1" of 4 bytes becomes 8 bytes, an empty line of 2 bytes 16).
assert(
  limits.scratchBytes >= 4 * (limits.chunkBytes + limits.lineBytesMax),
  'scratch holds one parse task',
);
// A block of entries: the entries of a chunk and the rest of its last document, 12 bytes each.
assert(
  limits.scratchBytes >= 12 * (limits.documentEntriesMax + limits.chunkBytes / 4) + 4 * MiB,
  'scratch holds a block of entries',
);
// Scratch holds a payload beside its decoded values, row lists, and rows being merged.
assert(limits.runScratchBytes >= 5 * limits.wireBytesMax, 'scratch holds a payload being applied');
// The kernels keep a bit for a host and for each of its children.
assert(limits.replicaFanIn < 32, 'the sources of a chunk fit a word');
// A reducer needs whole rows, however they are sent.
assert(limits.reducedColumnsMax * 8 < limits.wireBytes, 'a payload holds a reduced row');
assert(limits.batchWorkersMax * 16 < limits.frameHeaderBytesMax / 2, 'a header lists a batch');
// A ring drops nothing, so it has room for several of the largest messages.
assert(limits.ringBytes >= 4 * limits.messageBytesMax, 'a ring holds several messages');
// A waiting thread must notice a stop request well within its grace period.
assert(limits.gateWaitMs * 4 <= limits.stopGraceMs, 'a waiter wakes inside the grace');
// A stop escalates if a step fails: threads are terminated, then the host exits, then the monitor kills it.
assert(limits.stopGraceMs < limits.hostExitMs, 'the host waits for its threads');
assert(limits.hostExitMs < limits.killGraceMs, 'the guardian waits for its host');
// A frame must fit into the receiver's window and the sender's queue, or it is never sent.
const frameBytesMax = limits.framePayloadBytesMax + limits.frameHeaderBytesMax + KiB;
assert(limits.windowBytes >= frameBytesMax, 'the window takes the largest frame');
assert(limits.sendHardBytes >= limits.sendSoftBytes + frameBytesMax, 'who asked for room may send');
// A connection's timeout spans several heartbeats, and a peer's timeout spans several connection timeouts.
assert(limits.heartbeatMs * 3 <= limits.silenceMs, 'one late heartbeat breaks no connection');
assert(limits.silenceMs * 2 < limits.peerTimeoutMs, 'a half-open connection costs no peer');
assert(limits.reconnectMaxMs + limits.handshakeMs < limits.peerTimeoutMs, 'there is a second try');
assert(limits.lockHeartbeatMs * 4 <= limits.lockSilenceMs, 'one late beat frees no lock');
assert(limits.hostSilenceMs + limits.killGraceMs <= limits.hostLeaseMs, 'a lease covers the kill');
assert(limits.aliveMs * 4 <= limits.hostSilenceMs, 'one lost beat is not silence');
