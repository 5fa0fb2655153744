import type { Address } from '../address.ts';
import { DeniedRequests } from '../api/denied.ts';
import { transferLeadershipFrom } from '../api/services/cluster.ts';
import type { ApiState, ReconfigurationPolicy } from '../api/state.ts';
import { etcdVersion } from '../api/version.ts';
import { PermissionChecker } from '../apply/permissions.ts';
import { Authenticator } from '../auth/authenticator.ts';
import type { SignedTokenProvider } from '../auth/jwt-options.ts';
import { PasswordHasher } from '../auth/passwords.ts';
import { SimpleTokenStore } from '../auth/tokens.ts';
import { systemClock } from '../clock.ts';
import { implementedFeatureGates, type MemberConfig } from '../config/index.ts';
import { ClusterError } from '../errors.ts';
import type { ListenerOptions } from '../listener/listener.ts';
import { instrumentDisk, nodeDisk } from '../log/node-disk.ts';
import type { Logger } from '../logger.ts';
import { AutoCompactor } from '../maintenance/index.ts';
import { Metrics } from '../metrics.ts';
import type { AccessDeclaration } from '../operations/action.ts';
import { type PeerNetworkOptions, TcpPeerNetwork } from '../peers/peer-network.ts';
import { TlsMaterial } from '../tls/material.ts';
import type { TlsFiles } from '../tls/pair.ts';
import type { TlsProtocol } from '../tls/protocol.ts';
import { serveClients, serveProbes } from './client-ports.ts';
import { CleanupStack } from './closing.ts';
import { CorruptionMonitor } from './corruption-checks.ts';
import { checkForEtcdData, createDataDir, dataDir, type MemberIdentity } from './data/folder.ts';
import { FolderLock } from './data/lock.ts';
import { markData, requireMarkedData } from './data/marker.ts';
import { resolveMemberIdentity } from './identity.ts';
import { AuditLog } from './logs/audit-log.ts';
import { proposeUntilApplied } from './own-proposals.ts';
import { fetchLeader, fetchMembersFromAnyPeer, type PeerHttpState, peerHandler } from './peer-pages.ts';
import { createReconfigurationPolicy } from './reconfiguration.ts';
import { withReplaceHint } from './replace-hint.ts';
import { Replica } from './replica.ts';
import { startupLogFields } from './start-fields.ts';

export interface MemberOptions {
  readonly config: MemberConfig;
  readonly logger: Logger;
  /** Quorate's own version, reported to clients. */
  readonly version: string;
  /** The flags that `config` was read from, which a user with the role root can request. */
  readonly flags?: ApiState['flags'];
  /** A folder on another disk than the data, in which the member records that it has data. */
  readonly markerFolder?: string | undefined;
}

/** A running member of a cluster. Opens all parts, and closes them in reverse order. */
export class Member implements AsyncDisposable {
  /** Resolves with the reason when the member cannot continue; it must then be closed. */
  readonly failed: Promise<ClusterError>;
  readonly #options: MemberOptions;
  readonly #closing = new CleanupStack();
  readonly #metrics: Metrics;
  #fail: (error: ClusterError) => void = () => {};
  #failure: ClusterError | undefined;

  /**
   * Starts a member. Resolves once clients are served, which is after the cluster's initial users and roles are in
   * force. If it rejects, for example because `signal` is aborted, everything has been closed again.
   * @throws {@link ClusterError} `flag-refused`, `certificate-refused`, `address-in-use`, `data-dir-refused`,
   *   `log-damaged`, `store-damaged`, `disk-full`, `stopped`
   */
  static async start(options: MemberOptions, signal: AbortSignal): Promise<Member> {
    const member = new Member(options);
    try {
      await member.#start(signal);
      return member;
    } catch (error) {
      await member
        .close()
        .catch((cause: unknown) => options.logger.warn('failed to close all resources', { error: cause }));
      throw withReplaceHint(error, options.config);
    }
  }

  private constructor(options: MemberOptions) {
    this.#options = options;
    this.#metrics = new Metrics(options.config.metrics === 'extensive');
    this.failed = new Promise((resolve) => {
      this.#fail = (error) => {
        this.#failure ??= error;
        resolve(error);
      };
    });
  }

  close(): Promise<void> {
    return this.#closing.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #start(signal: AbortSignal): Promise<void> {
    const { config, logger, markerFolder } = this.#options;
    const dir = dataDir(config.dataDir, config.walDir);
    const access = await this.#initialAccess();
    logger.info('starting a member', { ...startupLogFields(config), 'server-version': this.#options.version });
    checkForEtcdData(dir, config, logger);
    if (markerFolder !== undefined) requireMarkedData(markerFolder, dir);
    await createDataDir(dir);
    const lock = await FolderLock.take(dir.root);
    this.#closing.add(() => lock.release());

    const peerTls = this.#peerTls();
    const peerMaterial = peerTls.dialMaterial ?? peerTls.material;
    const disk = instrumentDisk(nodeDisk, this.#metrics, (tookMs) => this.#warnOfSlowSync(tookMs));
    const { identity, members, isJoining } = await resolveMemberIdentity(
      config,
      dir,
      disk,
      peerMaterial,
      systemClock,
      signal,
    );
    const urls = config.advertisePeerUrls.map(({ text }) => text);
    let replica: Replica | undefined;
    const network = await TcpPeerNetwork.open({
      clusterId: identity.clusterId,
      self: { id: identity.memberId, name: identity.name, urls },
      listen: config.listenPeerUrls,
      ...peerTls,
      snapshotFolder: dir.snapshots,
      logger,
      metrics: this.#metrics,
      serveHttp1: peerHandler(() => replica && pagesOf(replica, identity)),
    });
    this.#closing.add(() => network.close());

    const jwt = await this.#jwtTokens();
    const tokens = new SimpleTokenStore({ now: systemClock.now, ttlMs: config.authTokenSeconds * 1000 });
    const opened = await Replica.open({
      dir,
      identity,
      initialMembers: members,
      isJoining,
      lookUpMembers: (known) => fetchMembersFromAnyPeer(known, identity.clusterId, peerMaterial),
      lookUpAnyCluster: (known) => fetchMembersFromAnyPeer(known, 'any', peerMaterial),
      findLeader: (others) => fetchLeader(others, identity.clusterId, peerMaterial),
      forceNewCluster: config.forceNewCluster,
      access,
      heartbeatMs: config.heartbeatMs,
      electionMs: config.electionMs,
      snapshotEntries: config.snapshotEntries,
      catchUpEntries: config.catchUpEntries,
      compaction: { changes: config.compactionBatch, pauseMs: config.compactionPauseMs },
      disk,
      network,
      clock: systemClock,
      random: Math.random,
      tokens,
      logger,
      metrics: this.#metrics,
      slowApplyMs: config.slowApplyMs,
      onFailure: (error) => this.#fail(withReplaceHint(error, config)),
    });
    replica = opened;
    this.#closing.add(() => opened.close());
    // A full or read-only system disk must not stop a member that has its data.
    if (markerFolder !== undefined)
      await markData(markerFolder, dir).catch((error: unknown) =>
        logger.warn('failed to record that the member has data', { error }),
      );
    const changes = createReconfigurationPolicy({
      replica: opened,
      logger,
      material: peerMaterial,
      strict: config.strictReconfigCheck,
      maxLearners: config.maxLearners,
      connectedMs: (id) => network.connectedMs(id),
    });
    const state = this.#apiState(opened, tokens, jwt, changes);
    this.#closing.add(() => transferLeadershipFrom(state, identity.memberId, config.electionMs));
    opened.start();
    logger.info('member started', {
      'local-member-id': identity.memberId,
      'cluster-id': identity.clusterId,
      name: identity.name,
    });

    const checks = new CorruptionMonitor({
      replica: opened,
      network,
      self: identity.memberId,
      config,
      clock: systemClock,
      logger,
    });
    this.#closing.add(() => checks.close());
    await this.#defragmentAtStart(opened);
    await this.#unlessEnded(checks.atStart(), signal);
    await this.#unlessEnded(opened.bootstrapped, signal);
    // A removed member keeps running only because the others may need its vote.
    if (opened.isRemoved) throw await this.failed;
    const ports = { config, logger, state, ...this.#clientTls(), closing: this.#closing };
    await serveProbes(ports);
    await this.#unlessEnded(this.#publish(opened, identity), signal);
    if (opened.isRemoved) throw await this.failed;
    const serving = await serveClients(ports);
    if (this.#failure !== undefined) throw this.#failure;
    this.#announce(identity, serving);
    checks.afterStart();
    this.#compactByItself(opened);
  }

  /**
   * Proposes the member's name and client URLs. When this is applied, so is everything acknowledged before the member
   * started; only then may clients be served.
   */
  async #publish({ consensus }: Replica, { memberId: id, name }: MemberIdentity): Promise<void> {
    const { config, logger } = this.#options;
    const clientUrls = config.advertiseClientUrls.map(({ text }) => text);
    const attributes = { kind: 'member-attributes', id, name, clientUrls } as const;
    await proposeUntilApplied({ consensus, clock: systemClock, logger }, attributes);
  }

  /**
   * Logs that the member is ready. Call it only once clients are served: scripts connect as soon as they read these
   * lines.
   */
  #announce({ memberId: id, name }: MemberIdentity, serving: readonly Address[]): void {
    const { config, logger } = this.#options;
    const clientUrls = config.advertiseClientUrls.map(({ text }) => text);
    logger.info('enabled capabilities for version', { 'cluster-version': etcdVersion });
    logger.info('published local member to cluster through raft', { 'local-member-id': id, name, clientUrls });
    logger.info('ready to serve client requests');
    for (const { secure, text } of serving)
      logger.info(`serving client traffic ${secure ? 'securely' : 'insecurely'}`, { address: text });
  }

  #warnOfSlowSync(tookMs: number): void {
    const fields = { took: `${tookMs.toFixed(3)}ms`, 'expected-duration': '1s' };
    this.#options.logger.warn('slow fdatasync', fields);
  }

  async #unlessEnded(event: Promise<void>, signal: AbortSignal): Promise<void> {
    const ended = new Promise<never>((_, reject) => {
      const stopped = () => reject(new ClusterError('stopped', 'stopped before the cluster was available'));
      if (signal.aborted) stopped();
      else signal.addEventListener('abort', stopped, { once: true });
    });
    await Promise.race([event, ended, this.failed.then((error) => Promise.reject(error))]);
    // `event` also resolves when the member fails.
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Reads the initial access file. Its parser is imported on demand, because zod takes time and memory to load. */
  async #initialAccess(): Promise<AccessDeclaration | undefined> {
    const { initialAccessFile } = this.#options.config;
    if (initialAccessFile === undefined) return undefined;
    const { readInitialAccess } = await import('./initial-access.ts');
    return readInitialAccess(initialAccessFile);
  }

  /** Sets up JSON Web Tokens. Their code is imported on demand, because jose takes time to load. */
  async #jwtTokens(): Promise<SignedTokenProvider | undefined> {
    const { authToken } = this.#options.config;
    if (authToken.kind === 'simple') return undefined;
    const { JwtTokens } = await import('../auth/jwt.ts');
    return JwtTokens.open(authToken, Date.now);
  }

  /** Opens the audit log. It is closed after everything that writes to it. */
  #auditLog(): AuditLog | undefined {
    const { auditLog } = this.#options.config;
    if (auditLog === undefined) return undefined;
    const { path, level, maxMegabytes, maxFiles } = auditLog;
    const rotation = { maxBytes: maxMegabytes * 2 ** 20, maxFiles, maxDays: 0, localTime: false, compress: false };
    const opened = new AuditLog({ path, level, rotation, logger: this.#options.logger });
    this.#closing.add(() => opened.close());
    return opened;
  }

  #apiState(
    replica: Replica,
    tokens: SimpleTokenStore,
    jwt: SignedTokenProvider | undefined,
    changes: ReconfigurationPolicy,
  ): ApiState {
    const { config, version, flags } = this.#options;
    const { state, consensus, leaseKeeper } = replica;
    const passwords = new PasswordHasher(config.bcryptCost);
    const authenticator = new Authenticator({
      auth: state.auth,
      tokens,
      jwt,
      passwords,
      clientCertAuth: config.clientCertAuth,
      appliedIndex: () => state.appliedIndex,
      linearize: (signal) => consensus.linearize(signal),
    });
    return {
      consensus,
      kv: state.keys,
      compactionDone: (signal) => replica.compactor.done(signal),
      auth: state.auth,
      authenticator,
      passwords,
      permissions: new PermissionChecker(state.auth, state.keys),
      leases: state.leases,
      leaseKeeper,
      leaseSecondsMin: Math.ceil((1.5 * config.electionMs) / 1000),
      members: state.members,
      reconfiguration: changes,
      isLearner: () => replica.isLearner,
      alarms: state.alarms,
      downgrade: state.downgrade,
      maintenance: replica.maintenance,
      storage: {
        size: () => state.size,
        sizeInUse: () => state.sizeInUse,
        defragment: () => replica.defragment(),
        quota: config.quotaBytes,
        openReads: () => state.openReads,
      },
      watches: state.watches,
      metrics: this.#metrics,
      audit: this.#auditLog(),
      denied: new DeniedRequests(),
      pendingProposals: () => replica.pendingProposals,
      watchProgressMs: config.watchProgressMs,
      maxTxnOps: config.maxTxnOps,
      features: implementedFeatureGates(config.featureGates),
      version,
      flags,
    };
  }

  /** Implements --bootstrap-defrag-threshold-megabytes. */
  async #defragmentAtStart(replica: Replica): Promise<void> {
    const { config, logger } = this.#options;
    const { bootstrapDefragMegabytes: threshold } = config;
    const { size, sizeInUse } = replica.state;
    if (threshold === 0) return;
    if (size - sizeInUse >= threshold * 1024 ** 2) await replica.defragment();
    else logger.info('Skipping defragmentation', { 'current-db-size-bytes': size, 'db-size-in-use-bytes': sizeInUse });
  }

  #compactByItself(replica: Replica): void {
    const { config, logger } = this.#options;
    if (config.autoCompaction.kind === 'off') return;
    const compaction = new AutoCompactor(config.autoCompaction, {
      clock: systemClock,
      logger,
      revision: () => replica.state.keys.revision,
      leads: () => replica.leadership.role === 'leader',
      compact: (revision) => replica.consensus.propose({ kind: 'compact', revision, own: true }, undefined),
    });
    compaction.start();
    this.#closing.add(async () => compaction.stop());
  }

  #clientTls(): Pick<ListenerOptions, 'tls'> {
    const { clientTls } = this.#options.config;
    if (clientTls === undefined) return {};
    const { files, protocol, requireClientCertificate, rules } = clientTls;
    return { tls: { material: this.#material(files, protocol), requireClientCertificate, rules } };
  }

  #peerTls(): Pick<PeerNetworkOptions, 'material' | 'dialMaterial' | 'rules'> {
    const { peerTls } = this.#options.config;
    if (peerTls === undefined) return {};
    const { files, dialFiles, protocol, rules } = peerTls;
    const dialMaterial = dialFiles === undefined ? {} : { dialMaterial: this.#material(dialFiles, protocol) };
    return { material: this.#material(files, protocol), ...dialMaterial, rules };
  }

  #material(files: TlsFiles, protocol: TlsProtocol): TlsMaterial {
    const material = new TlsMaterial(files, { logger: this.#options.logger, protocol });
    this.#closing.add(() => material.close());
    return material;
  }
}

const pagesOf = (replica: Replica, { clusterId }: MemberIdentity): PeerHttpState => ({
  clusterId,
  members: () => replica.state.members.list(),
  learner: (id) => replica.learner(id),
});
