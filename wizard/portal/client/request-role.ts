// Requests another role with a client kit, on the machine of the user.

import { readPrivateKey, readText } from '#pki';
import type { PortalAddress } from '../../operations/portal/contact.ts';
import { findKit } from '../../operations/users/kit-folder.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { noncePath, type RoleRequest, roleRequestPath, roleRequestText, signText } from '../signed-renewal.ts';
import { parseResponse, requestPortalJson, sendPortalRequest } from './http.ts';

export interface SentRoleRequest {
  readonly name: string;
  readonly role: string;
  readonly until?: string;
  readonly contact?: string;
}

/** @throws {@link WizardError} `not-invited`, `not-running`, `busy`, `usage` */
export async function requestRole(
  folder: string,
  target: PortalAddress,
  request: RoleRequest,
  signal: AbortSignal,
): Promise<SentRoleRequest> {
  const kit = await findKit(folder);
  const first = await sendPortalRequest(target, { path: noncePath, signal });
  if (first.status !== 200)
    throw new WizardError(
      'not-running',
      parseResponse(target, first).error ?? `the portal answered with ${first.status}`,
    );
  const nonce = first.body.trim();
  const signature = signText(roleRequestText(nonce, request), await readPrivateKey(kit.key));
  const certificate = await readText(kit.certificate);
  return requestPortalJson(target, roleRequestPath, { ...request, certificate, nonce, signature }, signal);
}
