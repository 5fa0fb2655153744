// A newcomer withdraws their own request, for example to correct it.
//
// An administrator approves a request by its id or by the fingerprint of its key, and the sender chooses both. If they
// could be used again, a sender could swap a reviewed request for one with another role. A withdrawn request therefore
// stays in the store, as an expired one does. It is not recorded in the history, which anonymous clients must not fill.

import { WizardError } from '../../util/errors/errors.ts';
import type { PortalContext } from '../context.ts';
import { EnrolmentError } from '../errors.ts';
import { requireInvitation } from './invitation.ts';
import type { Admission } from './method.ts';

const maxRetractedRequests = 100;

const notWaitingError = (name: string): EnrolmentError =>
  new EnrolmentError(
    `${name} has no waiting request to withdraw`,
    'this is not a request that waits for approval',
    "if you don't need the access, tell the administrator",
  );

async function readRetracted(context: PortalContext): Promise<readonly Admission[]> {
  const { records } = await context.connection();
  return (await records.invitations()).filter(({ retracted }) => retracted);
}

/** @throws {@link WizardError} `not-invited` unless the request still waits, `busy` */
export async function retractRequest(context: PortalContext, { id, name, request, state }: Admission): Promise<void> {
  if (request === undefined || state !== 'waiting') throw notWaitingError(name);
  if ((await readRetracted(context)).length >= maxRetractedRequests)
    throw new WizardError('busy', 'too many requests were withdrawn recently', {
      hint: 'ask the administrator to reject yours',
    });
  const { records } = await context.connection();
  await records.change(id, async (stored) => {
    const known = requireInvitation(stored);
    if (known.state !== 'waiting') throw notWaitingError(name);
    return { next: { ...known, retracted: true, ends: context.now().toISOString() } };
  });
  context.log('request withdrawn', { name, role: request.role });
}

/**
 * @param key - A public key in PEM.
 * @throws {@link WizardError} `not-invited` if a withdrawn request had this key
 */
export async function refuseRetractedKey(context: PortalContext, name: string, key: string): Promise<void> {
  if ((await readRetracted(context)).some((each) => each.key === key))
    throw new EnrolmentError(
      `${name} has sent the key of a withdrawn request`,
      'a request with this key was withdrawn',
      'send the request with a new key',
    );
}
