// Ends a kit that a new one replaces, on the machine of the user. The kit's scripts do the same.

import { join } from 'node:path';
import { PkiError, readPrivateKey, readText } from '#pki';
import type { PortalAddress } from '../../operations/portal/contact.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { noncePath, retirementPath, retirementText, signText } from '../signed-renewal.ts';
import { sendPortalRequest } from './http.ts';

/** @returns Whether the portal has revoked the kit's device. */
export async function retireKit(folder: string, name: string, target: PortalAddress): Promise<boolean> {
  try {
    const nonce = (await sendPortalRequest(target, { path: noncePath })).body.trim();
    const signature = signText(retirementText(nonce), await readPrivateKey(join(folder, `${name}.key`)));
    const body = { certificate: await readText(join(folder, `${name}.crt`)), nonce, signature };
    return (await sendPortalRequest(target, { path: retirementPath, body })).status === 200;
  } catch (error) {
    if (error instanceof PkiError || error instanceof WizardError) return false;
    throw error;
  }
}
