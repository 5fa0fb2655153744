// The certificates in use: when each expires, where that was observed, and what renews it.

import { needsCaImport } from '../../artifacts/missing-ca.js';
import type { Plan } from '../../plan/plan.js';
import { runtimeFor } from '../../runtime/runtimes.js';
import { type InventoryContext, type InventoryEntry, type Observation, toEntry } from '../due.js';
import type { ManagedCertificate } from '../managed.js';
import { observeDevices } from './devices.js';
import { observeAdoptedClient, observeCas, observePortalFiles, readFileEntries } from './files.js';
import { observeControlPlane, observeForeignMember } from './foreign.js';
import { observeUnrecorded } from './found.js';
import { observeLedger } from './ledger.js';
import { markRevokedServers } from './revoked.js';
import { observeOwnMembers, observePortal } from './served.js';

export interface InventoryOptions {
  /** All files of DIR, if the caller has read them with their keys. */
  readonly managed?: readonly ManagedCertificate[];
  /** `dir` opens no connection; `live` skips the ledger. By default both. */
  readonly only?: 'dir' | 'live';
  /** Whether ssh and sudo may prompt. */
  readonly mayAsk?: boolean;
}

async function observeLive(
  plan: Plan,
  context: InventoryContext,
  files: readonly InventoryEntry[],
  mayAsk: boolean,
): Promise<readonly Observation[]> {
  const { driver } = runtimeFor(plan);
  const foreign = await driver.foreignMembers(context.dir);
  const stopped = await driver.stoppedMembers(context.dir);
  const others = plan.members.filter(({ name }) => foreign.includes(name));
  const own = plan.members.filter(({ name }) => !foreign.includes(name) && !stopped.includes(name));
  const servers = await Promise.all([
    observeOwnMembers(plan, context, own, files),
    ...others.map((member) => observeForeignMember(plan, context, member, mayAsk)),
    observePortal(plan, context, files),
  ]).then((found) => found.flat());
  const isStoreDown = [...own, ...others].every((member) =>
    servers.some(({ name, certificate }) => name.startsWith(`${member.name}/server`) && certificate === undefined),
  );
  return [...servers, ...(await observeDevices(plan, context, isStoreDown))];
}

/** The CA with which this certificate expires, so that renewing it would not help. */
const findLimitingCa = (cas: readonly InventoryEntry[], { kind, certificate }: InventoryEntry) =>
  kind === 'ca' || certificate === undefined
    ? undefined
    : cas.find((ca) => ca.certificate?.notAfter.getTime() === certificate.notAfter.getTime());

/** The signing CA comes first. A source that can't be read yields an entry with the standing `unknown`. */
export async function collectInventory(
  plan: Plan,
  context: InventoryContext,
  { managed, only, mayAsk = false }: InventoryOptions = {},
): Promise<readonly InventoryEntry[]> {
  const { dir, now, signal } = context;
  const toEntries = (found: readonly Observation[]) => found.map((each) => toEntry(each, now()));
  const lacksCa = await needsCaImport(plan, dir);
  const cas = toEntries(await observeCas(plan, context));
  const files = [
    ...cas,
    ...toEntries(await observePortalFiles(plan, context)),
    ...(lacksCa ? toEntries(await observeAdoptedClient(dir)) : await readFileEntries(plan, context, managed)),
  ];
  // Not concurrently: reading a large ledger would use up the timeouts of the handshakes.
  const live = only === 'dir' ? [] : await observeLive(plan, context, files, mayAsk);
  const observeOthers = lacksCa ? observeUnrecorded : observeLedger;
  const recorded = only === 'live' ? [] : await observeOthers(plan, context, files);
  signal.throwIfAborted();
  const foreign = await runtimeFor(plan).driver.foreignMembers(dir);
  return [
    // Members that Quorate has not taken over do not use their files in DIR.
    ...files.filter(({ member }) => member === undefined || !foreign.includes(member.name)),
    ...(await markRevokedServers(toEntries(live), context)),
    ...toEntries([...(await observeControlPlane(plan, context)), ...recorded]),
  ].map((entry) => {
    const ca = findLimitingCa(cas, entry);
    return ca === undefined ? entry : { ...entry, renewedBy: ca.renewedBy, next: ca.next };
  });
}
