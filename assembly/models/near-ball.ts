// Radius searches. A ball takes the place of a row's list of BALL_ENTRIES neighbours. Its radius stands where
// the list has its largest distance, so every search prunes by it. A point within it is used at once.

@binding export const BALL_ENTRIES: i32 = 4;
/** Stands where a list has the index of its last point. */
export const BALL_MARKER: i32 = -2;
/** The `row` of a ball that lists its points (i32) at `parents`. */
@binding export const LISTS_POINTS: i32 = -1;

@binding
@unmanaged
export class Ball {
  /** The weight that the row still lacks to be a core point. */
  missing: f64;
  /** The weights of the points (f64), or 0. */
  weights: usize;
  /** A union-find forest of the points (i32), in which the row joins those that it meets. 0: it counts them instead. */
  parents: usize;
  /** The row's own point, and a point of its set that was last seen as the root. */
  row: i32;
  root: i32;
  /** In the unit of the lists. */
  radius: f32;
  marker: i32;
}

/** Writes the balls of `count` rows, which are the points from `first` on. */
export function near_open_balls(count: i32, first: i32, radius: f32, minWeight: f64, weights: usize, parents: usize, balls: usize): void {
  for (let row = first; row < first + count; row++, balls += offsetof<Ball>()) {
    const ball = changetype<Ball>(balls);
    ball.missing = minWeight;
    ball.weights = weights;
    ball.parents = parents;
    ball.row = row;
    ball.root = row;
    ball.radius = radius;
    ball.marker = BALL_MARKER;
  }
}

/** Follows the parents, and halves the path. Another thread may do the same: it too writes an ancestor. */
function findRoot(parents: usize, point: i32): i32 {
  for (;;) {
    const at = parents + (<usize>point << 2), parent = atomic.load<i32>(at);
    point = atomic.load<i32>(parents + (<usize>parent << 2));
    if (point == parent) break;
    store<i32>(at, point);
  }
  return point;
}

/** Joins two sets without a lock, and returns the root. It is the lowest point, in whatever order sets are joined. */
function joinSets(parents: usize, a: i32, b: i32): i32 {
  for (;;) {
    a = findRoot(parents, a);
    b = findRoot(parents, b);
    const high = max(a, b);
    if (a == b || atomic.cmpxchg<i32>(parents + (<usize>high << 2), high, min(a, b)) == high) break;
  }
  return min(a, b);
}

/** Takes note of a point within the radius. Returns false if the ball needs no more. */
export function visitBall(ball: Ball, point: i32): bool {
  const parents = ball.parents;
  if (ball.row == LISTS_POINTS) {
    store<i32>(parents, point);
    ball.parents += 4;
    return true;
  }
  if (parents) {
    if (point < ball.row && load<i32>(parents + (<usize>point << 2)) != ball.root) ball.root = joinSets(parents, ball.root, point);
    return true;
  }
  ball.missing -= ball.weights ? load<f64>(ball.weights + (<usize>point << 3)) : 1;
  if (ball.missing > 0) return true;
  ball.radius = -1;
  return false;
}
