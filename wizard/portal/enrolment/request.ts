import { dayMs, looksLikeHost } from '#pki';
import { WizardError } from '../../errors.js';
import { userNameRule } from '../../plan/rules.js';
import { quoteValue } from '../../shown.js';
import { hashTicket, newTicket } from '../codes.js';
import type { PortalContext } from '../context.js';
import { applyDecisions, isAwaitingApproval } from '../records/decisions.js';
import { checkNameIsFree, nameTakenError } from '../records/names.js';
import { EnrolmentError } from '../refused.js';
import { deviceNameOf, type NewDevice, publicKeyPem, readPublicKey, sanitizeText } from './enrolment.js';
import { type Admission, admit, type EnrolmentMethod } from './method.js';
import type { SerialQueue } from './turns.js';

export const maxReasonLength = 500;
const maxOpenRequests = 100;
const requestLifeMs = 7 * dayMs;

export interface AccessRequest extends NewDevice {
  readonly name: string;
  readonly role: string;
  readonly reason: string;
  /** The address of the client. */
  readonly from: string;
}

export const requestsDisabledError = (): EnrolmentError =>
  new EnrolmentError(
    'requests are disabled',
    'this portal does not accept access requests',
    'ask the administrator for an invitation',
  );

/** Rejects a name that is not available to a new user. @throws WizardError `not-invited` */
function checkNewName(name: string, { files: { settings } }: PortalContext): void {
  const finding = userNameRule(name);
  if (finding !== undefined)
    throw new EnrolmentError(finding.what, finding.what, finding.hint ?? 'choose another name');
  if (settings.nameConstraints === true && looksLikeHost(name)) {
    const what = `${quoteValue(name)} looks like a host name, which pki.nameConstraints does not allow`;
    throw new EnrolmentError(what, what, 'choose a name without dots');
  }
  if (settings.jobs?.some(({ user }) => user === name)) throw nameTakenError(name, `${name} is reserved for a CI job`);
}

/** Admits a new user once an administrator has approved their request. */
export class AccessRequestMethod implements EnrolmentMethod<AccessRequest> {
  readonly #context: PortalContext;
  readonly #turns: SerialQueue;

  constructor(context: PortalContext, turns: SerialQueue) {
    this.#context = context;
    this.#turns = turns;
  }

  /** @returns an admission that waits for approval, and the ticket with which to poll for it */
  async authorize(request: AccessRequest): Promise<Admission & { readonly secret: string }> {
    const context = this.#context;
    const { requests } = context.files.settings;
    const [name, { role, from }] = [request.name.trim(), request];
    if (requests === undefined) throw requestsDisabledError();
    if (!requests.roles.includes(role))
      throw new EnrolmentError(
        `${quoteValue(name)} requested the role ${quoteValue(role)}, which is not offered`,
        "this role can't be requested",
        `choose one of ${requests.roles.join(', ')}`,
      );
    checkNewName(name, context);
    const reason = sanitizeText(request.reason, maxReasonLength);
    if (reason === '')
      throw new WizardError('usage', 'the reason is missing', { hint: 'say what you need the access for' });
    const key = readPublicKey(request.key);
    context.files.authority.checkKey(key);
    const secret = newTicket();
    const admission = await this.#turns.take(async () => {
      await this.#checkRoom(name);
      const terms = {
        name,
        by: name,
        method: 'request',
        approve: true,
        state: 'waiting',
        lifeMs: requestLifeMs,
      } as const;
      const device = { key: publicKeyPem(key), deviceName: deviceNameOf(request), ticket: hashTicket(secret) };
      return admit(context, { ...terms, ...device, request: { role, reason, from } });
    });
    context.log('requested', { name, role, from });
    return { ...admission, secret };
  }

  async #checkRoom(name: string): Promise<void> {
    const { register, history } = this.#context;
    const { store, records } = await this.#context.connection();
    await checkNameIsFree(store, name);
    // After a restore the store may have forgotten the user to whom they were issued.
    if ((await register.validOf(name)).length > 0)
      throw nameTakenError(name, `another user named ${name} has valid certificates`);
    const now = this.#context.now();
    const open = applyDecisions(await records.invitations(), history.events).filter(
      (each) => each.request && isAwaitingApproval(each, now),
    );
    // With two requests for a name, an administrator could approve the wrong one.
    if (open.some((each) => each.name === name))
      throw new EnrolmentError(
        `a second request for ${name}`,
        `a request for ${name} is already waiting`,
        "if you can't open its page, ask the administrator to reject it",
      );
    if (open.length >= maxOpenRequests)
      throw new WizardError('busy', 'too many requests are waiting', { hint: 'ask the administrator to answer them' });
  }
}
