// Grows boosted trees, on one worker or on many. The workers of a host share one copy of the trees and their histograms.
//
//   ┌▶ PARTITION ─▶ FILL ─▶ (TERMS ─▶ reduce-scatter) ─▶ SEARCH ─▶ (all-gather ─▶ PLAN) ─┐     in parentheses: only on
//   └────────────────────────────────────────────────────────────────────────────────────┤     several hosts
//            SCORE ◀─ to refit leaves, in turns: COUNT ─▶ SUM ─▶ (all-reduce ─▶ REFINE) ◀─┘
//
// If every host searches all columns, an all-reduce replaces the reduce-scatter, and there is no all-gather.
//
// A phase is a list of independent tasks. Each worker has a queue with its share of them, and then takes from the others'
// queues (work stealing). The last worker to finish does the serial work, and sets up the next phase. All sums are of
// integers, so the trees do not depend on who does what. The kernel never waits: barriers are the caller's job.
import { initLeaves, refineLeaves, sumCounters, visitLeaves, writeTree } from './leaves';
import { planFills, planRoots } from './plan';
import { fillChunk, fillListsRows, listRows, preferFewerRows } from './rows';
import { acceptCandidates, countSearchParts, pickHostCandidates, searchPart, writeTerms } from './search';
import { Grower, Worker, fillAt, nodeAt, partStart, workerAt } from './state';

const PARTITION = 0, FILL = 1, TERMS = 2, SEARCH = 3, PLAN = 4, COUNT = 5, SUM = 6, REFINE = 7, SCORE = 8;

/** What the caller of grower_run must do before it calls again. Every collective is also a barrier. */
@binding const DONE = 0, CONTINUE = 1, BARRIER = 2, REDUCE_HISTOGRAMS = 3, GATHER_CANDIDATES = 4, REDUCE_RESIDUALS = 5;

function beginPhase(g: Grower, phase: i32, tasks: i32): void {
  g.phase = phase;
  g.taskCount = tasks;
  g.arrivals = 0;
}

function beginFills(g: Grower, hasRows: bool): void {
  if (hasRows || fillListsRows(g)) beginPhase(g, FILL, g.copies * g.slices * g.fillCount);
  else beginPhase(g, PARTITION, g.shards * g.fillCount);
}

function beginLeaves(g: Grower): void {
  beginPhase(g, g.refinement < g.refinements ? COUNT : SCORE, g.shards * g.nodeCount);
}

/** Does the serial work after a phase, and begins the next one. */
function endPhase(g: Grower): void {
  const phase = g.phase, isAlone = !g.isDistributed;
  if (phase == PARTITION) {
    if (isAlone) preferFewerRows(g);
    beginFills(g, true);
  } else if (phase == FILL && !isAlone) beginPhase(g, TERMS, g.fillCount * g.hosts);
  else if (phase == FILL || phase == TERMS) beginPhase(g, SEARCH, g.fillCount * countSearchParts(g));
  else if (phase == SEARCH) {
    pickHostCandidates(g);
    beginPhase(g, PLAN, 0);
    if (g.hosts == 1) endPhase(g);
  } else if (phase == PLAN) {
    acceptCandidates(g);
    planFills(g);
    if (g.fillCount > 0) return beginFills(g, false);
    initLeaves(g);
    beginLeaves(g);
  } else if (phase == COUNT) beginPhase(g, SUM, g.leafCount);
  else if (phase == SUM && !isAlone) beginPhase(g, REFINE, 0);
  else if (phase == SUM || phase == REFINE) {
    refineLeaves(g);
    beginLeaves(g);
  } else for (let tree = 0; tree < g.treeCount; tree++) writeTree(g, tree);
}

function selectRequest(g: Grower, phase: i32): i32 {
  if (phase == SCORE) return DONE;
  if (phase == TERMS) return REDUCE_HISTOGRAMS;
  if (phase == SEARCH && g.hosts > 1) return GATHER_CANDIDATES;
  if (phase == SUM && g.isDistributed) return REDUCE_RESIDUALS;
  return g.workers > 1 ? BARRIER : CONTINUE;
}

/** Gives a worker its next task of the phase, if there is one. A queue is empty until its own worker has begun the phase. */
function takeTask(g: Grower, index: i32): bool {
  const worker = workerAt(g, index), tasks = g.taskCount, workers = g.workers;
  if (worker.visited == 0) {
    atomic.store<i32>(locateQueue(worker), partStart(tasks, workers, index + 1) - partStart(tasks, workers, index));
    worker.visited = 1;
  }
  for (; worker.visited <= workers; worker.visited++) {
    const owner = (index + worker.visited - 1) % workers, queue = locateQueue(workerAt(g, owner));
    const left = atomic.load<i32>(queue) > 0 ? atomic.sub<i32>(queue, 1) : 0;
    if (left <= 0) continue;
    worker.task = partStart(tasks, workers, owner + 1) - left;
    return true;
  }
  worker.visited = 0;
  return false;
}

@inline
function locateQueue(worker: Worker): usize {
  return changetype<usize>(worker) + offsetof<Worker>('queued');
}

/** Returns the number of values visited. Tasks are in the order of their rows, so a worker's rows stay in its cache. */
function runTask(g: Grower, worker: Worker): f64 {
  const phase = g.phase, task = worker.task;
  if (phase == PARTITION) return listRows(g, worker, task / g.fillCount, fillAt(g, task % g.fillCount));
  if (phase == FILL) return fillChunk(g, worker);
  if (phase == TERMS) return writeTerms(g, task);
  if (phase == SEARCH) return searchPart(g, worker, task);
  if (phase == SUM) return sumCounters(g, task);
  return visitLeaves(g, worker, task / g.nodeCount, nodeAt(g, task % g.nodeCount));
}

/** Begins the trees of the outputs [first, last). One worker of each host calls it, while no other is in grower_run. */
export function grower_begin(first: i32, last: i32, state: usize): void {
  const g = changetype<Grower>(state);
  g.firstOutput = first;
  g.treeCount = last - first;
  planRoots(g);
  beginFills(g, false);
}

/**
 * Works as worker `index` of its host, until it must wait for others or has visited about `budget` values. Returns a
 * request. The trees are written and added to the scores when all workers have got DONE.
 */
export function grower_run(index: i32, budget: f64, state: usize): i32 {
  const g = changetype<Grower>(state), worker = workerAt(g, index);
  while (budget > 0) {
    if (worker.isFilling || takeTask(g, index)) {
      budget -= runTask(g, worker);
      continue;
    }
    const request = selectRequest(g, g.phase);
    if (atomic.add<i32>(state + offsetof<Grower>('arrivals'), 1) == g.workers - 1) endPhase(g);
    if (request != CONTINUE) return request;
  }
  return CONTINUE;
}
