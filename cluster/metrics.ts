import { formatHexId, type MemberId } from './numbers.ts';

// Counters and histograms of a member: plain numbers that are updated where things happen and read by /metrics.
// Updating them must cost almost nothing.

/** `count` bounds, starting with `first`, each `factor` times the previous one. */
const exponential = (first: number, factor: number, count: number): readonly number[] =>
  Array.from({ length: count }, (_, at) => first * factor ** at);

/** Counts values per bucket like Prometheus: a value equal to a bound belongs to the bucket below it. */
export class Histogram {
  readonly bounds: readonly number[];
  /** The counts by bucket. There is one bucket more than there are bounds, for the values above all of them. */
  readonly counts: number[];
  sum = 0;

  constructor(bounds: readonly number[]) {
    this.bounds = bounds;
    this.counts = new Array<number>(bounds.length + 1).fill(0);
  }

  get count(): number {
    return this.counts.reduce((sum, each) => sum + each, 0);
  }

  observe(value: number): void {
    const { bounds, counts } = this;
    let at = 0;
    while (at < bounds.length && value > (bounds[at] as number)) at++;
    counts[at] = (counts[at] as number) + 1;
    this.sum += value;
  }
}

const diskSeconds = exponential(0.001, 2, 14);
const snapshotSeconds = exponential(0.1, 2, 10);
const requestSeconds = exponential(0.0001, 2, 20);
const hashSeconds = exponential(0.01, 2, 15);

export class RequestDurations {
  readonly succeeded = new Histogram(requestSeconds);
  readonly failed = new Histogram(requestSeconds);
}

export class PeerMetrics {
  sentBytes = 0;
  receivedBytes = 0;
  /** Dropped messages and broken connections. */
  sendFailures = 0;
  receiveFailures = 0;
  disconnections = 0;
  connected = false;
  readonly roundTripSeconds = new Histogram(exponential(0.0001, 2, 16));
  readonly snapshotSendSeconds = new Histogram(snapshotSeconds);
  snapshotsSent = 0;
  snapshotSendFailures = 0;
  snapshotsBeingSent = 0;
  readonly snapshotReceiveSeconds = new Histogram(snapshotSeconds);
  snapshotsReceived = 0;
  snapshotReceiveFailures = 0;
  snapshotsBeingReceived = 0;
}

type MethodType = 'unary' | 'server_stream' | 'bidi_stream';

export class MethodMetrics {
  readonly type: MethodType;
  started = 0;
  /** Finished calls by gRPC status. */
  readonly handled = new Array<number>(17).fill(0);
  received = 0;
  sent = 0;
  receivedBytes = 0;
  sentBytes = 0;
  unreadable = 0;
  /** Only with --metrics=extensive. */
  readonly seconds: Histogram | undefined;

  constructor(type: MethodType, extensive: boolean) {
    this.type = type;
    // Prometheus's default buckets.
    const bounds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
    this.seconds = extensive ? new Histogram(bounds) : undefined;
  }

  callStarted(): void {
    this.started += 1;
  }

  messageReceived(bytes: number): void {
    this.received += 1;
    this.receivedBytes += bytes;
  }

  messageSent(bytes: number): void {
    this.sent += 1;
    this.sentBytes += bytes;
  }

  /** @param code - gRPC status code */
  callEnded(code: number, tookMs: number): void {
    this.handled[code] = (this.handled[code] ?? 0) + 1;
    this.seconds?.observe(tookMs / 1000);
  }
}

/** Limits the number and length of the versions counted, because clients may send anything. */
const maxVersions = 100;
const maxVersionLength = 64;

/** Requests by the API version that the client reports. */
export class VersionMetrics {
  readonly counts = new Map<string, number>();

  requested(version = 'unknown'): void {
    const { counts } = this;
    const isKept = counts.has(version) || (counts.size < maxVersions && version.length <= maxVersionLength);
    const name = isKept ? version : 'unknown';
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
}

/** Results of one check of /livez or /readyz. */
interface CheckMetrics {
  successes: number;
  failures: number;
  /** The latest result. */
  holds: boolean;
}

export class CompactionMetrics {
  /** Duration of each slice. Other work waits during a slice. */
  readonly sliceMs = new Histogram(exponential(1, 2, 13));
  /** Including the pauses between slices. */
  readonly totalMs = new Histogram(exponential(100, 2, 14));
  removed = 0;
  /** When the last compaction finished, in seconds since the Unix epoch; 0 when none has finished since the start. */
  lastSeconds = 0;
}

export class KeyMetrics {
  ranges = 0;
  puts = 0;
  deletes = 0;
  txns = 0;
  putBytes = 0;
  readonly compaction = new CompactionMetrics();
}

/** Lease changes applied by this member, including those replayed from the log at the start. */
export class LeaseMetrics {
  granted = 0;
  revoked = 0;
  /** Counted on the leader only, which renews and expires leases. */
  renewed = 0;
  expired = 0;
  readonly grantedSeconds = new Histogram(exponential(1, 2, 24));
}

export class Metrics {
  readonly logSyncSeconds = new Histogram(diskSeconds);
  readonly logWriteSeconds = new Histogram(diskSeconds);
  logWrittenBytes = 0;
  readonly commitSeconds = new Histogram(diskSeconds);
  readonly copySeconds = new Histogram(exponential(0.01, 2, 17));
  leaderChanges = 0;
  lateHeartbeats = 0;
  proposalsFailed = 0;
  slowApplies = 0;
  slowReadIndexes = 0;
  failedReadIndexes = 0;
  snapshotBeingInstalled = 0;
  healthSuccesses = 0;
  healthFailures = 0;
  defragmenting = 0;
  readonly defragmentSeconds = new Histogram(exponential(0.1, 2, 13));
  promotions = 0;
  /** By etcd's name for the reason. */
  readonly promotionFailures = new Map<string, number>();
  readonly unaryRequests = new VersionMetrics();
  readonly streamRequests = new VersionMetrics();
  /** By type and name, as in `readyz/data_corruption`. */
  readonly checks = new Map<string, CheckMetrics>();
  /** Applied entries, by etcd's name for the operation. */
  readonly applies = new Map<string, RequestDurations>();
  /** Range requests; reads in a txn count towards the txn. */
  readonly ranges = new RequestDurations();
  readonly hashSeconds = new Histogram(hashSeconds);
  readonly hashKeysSeconds = new Histogram(hashSeconds);
  events = 0;
  readonly keys = new KeyMetrics();
  readonly leases = new LeaseMetrics();
  /** By the member's id in hexadecimal. */
  readonly peers = new Map<string, PeerMetrics>();
  /** By gRPC path. */
  readonly methods = new Map<string, MethodMetrics>();
  readonly extensive: boolean;

  constructor(extensive = false) {
    this.extensive = extensive;
  }

  peer(id: MemberId): PeerMetrics {
    const known = this.peers.get(formatHexId(id));
    if (known !== undefined) return known;
    const made = new PeerMetrics();
    this.peers.set(formatHexId(id), made);
    return made;
  }

  checked(check: string, holds: boolean): void {
    const { successes, failures } = this.checks.get(check) ?? { successes: 0, failures: 0 };
    this.checks.set(check, { successes: successes + Number(holds), failures: failures + Number(!holds), holds });
  }

  promotionFailed(reason: string): void {
    this.promotionFailures.set(reason, (this.promotionFailures.get(reason) ?? 0) + 1);
  }

  applied(operation: string, succeeded: boolean, seconds: number): void {
    const durations = this.applies.getOrInsertComputed(operation, () => new RequestDurations());
    durations[succeeded ? 'succeeded' : 'failed'].observe(seconds);
  }

  method(path: string, type: MethodType): MethodMetrics {
    return this.methods.getOrInsertComputed(path, () => new MethodMetrics(type, this.extensive));
  }
}
