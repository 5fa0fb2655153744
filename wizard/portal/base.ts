import type { PortalFiles } from './files.ts';
import type { PortalHistory } from './history.ts';
import type { CertificateRegistry } from './register.ts';
import type { ConnectedStore } from './store-connection.ts';

/** Writes an event to the portal's log. */
export type Log = (event: string, details: Readonly<Record<string, unknown>>) => void;

/** The files, records and connection of a running portal. */
export interface PortalBase {
  /** The portal's files, as last loaded. */
  readonly files: PortalFiles;
  readonly register: CertificateRegistry;
  readonly history: PortalHistory;
  /** The connection to the store, authenticated as root. */
  connection(): Promise<ConnectedStore>;
  now(): Date;
  readonly log: Log;
}
