import type { PortalAccess } from './access.js';
import type { SignInAccounts } from './accounts.js';
import type { PortalBase } from './base.js';

/** What the parts of a running portal share. */
export interface PortalContext extends PortalBase {
  readonly access: PortalAccess;
  readonly accounts: SignInAccounts;
}
