import type { PortalAccess } from './access.ts';
import type { SignInAccounts } from './accounts.ts';
import type { PortalBase } from './base.ts';

/** What the parts of a running portal share. */
export interface PortalContext extends PortalBase {
  readonly access: PortalAccess;
  readonly accounts: SignInAccounts;
}
