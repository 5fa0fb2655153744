// The certificates in use: when each expires, where that was observed, and what renews it.

import { needsCaImport } from '../../artifacts/missing-ca.ts';
import { stoppedMembers } from '../../members/runtime/runtime.ts';
import type { Workspace } from '../../members/workspace.ts';
import { type InventoryEntry, type Observation, toEntry } from '../due.ts';
import type { ManagedCertificate } from '../managed.ts';
import { observeDevices } from './devices.ts';
import { observeAdoptedClient, observeCas, observePortalFiles, readFileEntries } from './files.ts';
import { observeControlPlane, observeForeignMember } from './foreign.ts';
import { observeUnrecorded } from './found.ts';
import { observeLedger } from './ledger.ts';
import { markRevokedServers } from './revoked.ts';
import { observeOwnMembers, observePortal } from './served.ts';

export interface InventoryOptions {
  /** All files of DIR, if the caller has read them with their keys. */
  readonly managed?: readonly ManagedCertificate[];
  /** `dir` opens no connection; `live` skips the ledger. By default both. */
  readonly only?: 'dir' | 'live';
  /** Whether ssh and sudo may prompt. */
  readonly mayAsk?: boolean;
}

async function observeLive(
  workspace: Workspace,
  files: readonly InventoryEntry[],
  mayAsk: boolean,
): Promise<readonly Observation[]> {
  const { plan, dirState } = workspace;
  const { driver } = workspace.runtime;
  const foreign = await driver.foreignMembers(dirState);
  const stopped = await stoppedMembers(workspace);
  const others = plan.members.filter(({ name }) => foreign.includes(name));
  const own = plan.members.filter(({ name }) => !foreign.includes(name) && !stopped.includes(name));
  const servers = await Promise.all([
    observeOwnMembers(workspace, own, files),
    ...others.map((member) => observeForeignMember(workspace, member, mayAsk)),
    observePortal(workspace, files),
  ]).then((found) => found.flat());
  const isStoreDown = [...own, ...others].every((member) =>
    servers.some(({ name, certificate }) => name.startsWith(`${member.name}/server`) && certificate === undefined),
  );
  return [...servers, ...(await observeDevices(workspace, isStoreDown))];
}

/** The CA with which this certificate expires, so that renewing it would not help. */
const findLimitingCa = (cas: readonly InventoryEntry[], { kind, certificate }: InventoryEntry) =>
  kind === 'ca' || certificate === undefined
    ? undefined
    : cas.find((ca) => ca.certificate?.notAfter.getTime() === certificate.notAfter.getTime());

/** The signing CA comes first. A source that can't be read yields an entry with the standing `unknown`. */
export async function collectInventory(
  workspace: Workspace,
  { managed, only, mayAsk = false }: InventoryOptions = {},
): Promise<readonly InventoryEntry[]> {
  const { plan, dir, dirState, now, signal, runtime } = workspace;
  const toEntries = (found: readonly Observation[]) => found.map((each) => toEntry(each, now()));
  const lacksCa = await needsCaImport(plan, dirState);
  const cas = toEntries(await observeCas(workspace));
  const files = [
    ...cas,
    ...toEntries(await observePortalFiles(workspace)),
    ...(lacksCa ? toEntries(await observeAdoptedClient(dir)) : await readFileEntries(workspace, managed)),
  ];
  // Not concurrently: reading a large ledger would use up the timeouts of the handshakes.
  const live = only === 'dir' ? [] : await observeLive(workspace, files, mayAsk);
  const observeOthers = lacksCa ? observeUnrecorded : observeLedger;
  const recorded = only === 'live' ? [] : await observeOthers(workspace, files);
  signal.throwIfAborted();
  const foreign = await runtime.driver.foreignMembers(dirState);
  return [
    // Members that Quorate has not taken over do not use their files in DIR.
    ...files.filter(({ member }) => member === undefined || !foreign.includes(member.name)),
    ...(await markRevokedServers(toEntries(live), workspace)),
    ...toEntries([...(await observeControlPlane(workspace)), ...recorded]),
  ].map((entry) => {
    const ca = findLimitingCa(cas, entry);
    return ca === undefined ? entry : { ...entry, renewedBy: ca.renewedBy, next: ca.next };
  });
}
