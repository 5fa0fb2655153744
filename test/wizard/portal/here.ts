import { mkdirSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { journalFolderIn } from '../../../wizard/access/records/journal.ts';
import { Portal } from '../../../wizard/portal/server/portal.ts';
import { servePortal } from '../../../wizard/portal/server/server.ts';
import { appliedCluster, type ClusterOptions } from '../../support/local-cluster.ts';
import { freePort } from '../../support/ports.ts';
import { runOk } from './kits.ts';
import type { TestPortal } from './portal.ts';

export interface PortalHere extends Pick<TestPortal, 'cluster' | 'home' | 'url' | 'events'> {
  readonly portal: Portal;
  /** How far the portal's clock is ahead. */
  readonly clock: { aheadMs: number };
  /**
   * Replaces the plan's settings of the portal, besides host and port, and applies them.
   * @returns the messages
   */
  configure(settings: object): Promise<string>;
}

/** A running cluster with a portal in this process, whose clock and periodic work a test controls. */
export async function portalHere(
  t: ExecutionContext,
  settings: object = {},
  options: ClusterOptions = {},
): Promise<PortalHere> {
  const cluster = await appliedCluster(t, options);
  const port = await freePort();
  const configure = (next: object, flags: readonly string[] = ['--yes']): Promise<string> => {
    const line = `portal: ${JSON.stringify({ host: 'localhost', port, ...next })}\n`;
    cluster.writePlan((text) => text.replace(/^portal: .*\n/m, '') + line);
    return runOk(t, cluster, 'apply', ...flags);
  };
  // With --yes, apply would start the members, and a portal of its own at this port.
  await configure(settings, []);
  await runOk(t, cluster, 'up', '--detach');
  const [clock, events] = [{ aheadMs: 0 }, [] as TestPortal['events'][number][]];
  const portal = await Portal.open({
    folder: cluster.at('portal'),
    journalFolder: journalFolderIn(cluster.dir),
    now: () => new Date(Date.now() + clock.aheadMs),
    log: (event, details) => events.push({ event, ...details }),
  });
  const stop = await servePortal(portal);
  t.teardown(() => {
    stop();
    return portal.close();
  });
  const home = cluster.at('../home');
  mkdirSync(home);
  return { portal, cluster, home, url: `https://localhost:${port}`, clock, events, configure };
}
