import { createPublicKey } from 'node:crypto';
import { EtcdClient } from '#cluster';
import { dayMs, generateKey, keyToPem } from '#pki';
import { PortalRecords } from '../access/records/invitations.ts';
import { EncryptedStore } from '../access/records/sealed.ts';
import type { TlsCredentials } from '../members/client/pages.ts';
import { rootUserAndRole } from '../plan/plan.ts';
import type { PortalFiles } from './files.ts';

/** The portal's own certificate is replaced after half of this time. */
const ownDays = 1;
/** Requests that still use a replaced connection end within seconds. */
const lingerMs = 60_000;

export interface ConnectedStore {
  readonly store: EncryptedStore;
  readonly records: PortalRecords;
  /** Root's certificate and key. */
  readonly tls: TlsCredentials;
}

/** Signs in as root, with a certificate that the portal issues to itself. Reconnects when members or CAs change. */
export class StoreConnection {
  #present: { readonly connected: Promise<ConnectedStore>; readonly to: string; readonly until: number } | undefined;

  get(files: PortalFiles, now: Date): Promise<ConnectedStore> {
    const to = [files.authority.certificate.serial, ...files.trusts, ...files.settings.endpoints].join();
    const old = this.#present;
    if (old?.to === to && now.getTime() < old.until) return old.connected;
    if (old !== undefined) setTimeout(() => void close(old.connected), lingerMs).unref();
    const connected = connect(files, now);
    this.#present = { connected, to, until: now.getTime() + (ownDays * dayMs) / 2 };
    connected.catch(() => {
      if (this.#present?.connected === connected) this.#present = undefined;
    });
    return connected;
  }

  async close(): Promise<void> {
    if (this.#present !== undefined) await close(this.#present.connected);
  }
}

const close = (connected: Promise<ConnectedStore>): Promise<void> =>
  connected.then(
    ({ store }) => store.client.close(),
    () => {},
  );

async function connect({ authority, trust, seal, settings }: PortalFiles, now: Date): Promise<ConnectedStore> {
  const key = await generateKey(authority.keyType);
  const request = {
    commonName: rootUserAndRole,
    organization: 'quorate portal',
    days: ownDays,
    now,
    key: createPublicKey(key),
  };
  const tls = { ca: trust, cert: (await authority.issue(request)).chainPem, key: keyToPem(key) };
  const store = new EncryptedStore(EtcdClient.connect({ endpoints: settings.endpoints, tls }), seal);
  return { store, records: new PortalRecords(store), tls };
}
