import { looksLikeHost } from '#pki';
import { roleRequestObstacle } from '../../access/desired/role-request.ts';
import { readWaitingRequests } from '../../access/records/decisions.ts';
import { type AccessRequestTerms, requestLifeMs } from '../../access/records/invitations.ts';
import { checkNameIsFree, nameTakenError } from '../../access/records/names.ts';
import { readAccessFacts } from '../../access/sync.ts';
import { userNameRule } from '../../plan/rules.ts';
import { hasPassed, parseExpiry, toHistoryExpiry } from '../../plan/until.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { quoteValue } from '../../util/format.ts';
import { hashTicket, newTicket, requestIdOf } from '../codes.ts';
import type { PortalContext } from '../context.ts';
import { requestEvent } from '../decisions.ts';
import { EnrolmentError } from '../errors.ts';
import { refuseRevokedKey } from '../issuing.ts';
import type { RoleRequest } from '../signed-renewal.ts';
import { deviceNameOf, type NewDevice, publicKeyPem, readPublicKey, sanitizeText } from './enrolment.ts';
import { decisionError } from './invitation.ts';
import { type Admission, admit, type EnrolmentMethod } from './method.ts';
import { refuseRetractedKey } from './retraction.ts';
import type { SerialQueue } from './serial-queue.ts';

export const maxReasonLength = 500;
const maxOpenRequests = 100;

export interface AccessRequest extends NewDevice {
  readonly name: string;
  readonly role: string;
  readonly reason: string;
  /** The address of the client. */
  readonly from: string;
  /** A secret that the client has chosen as its ticket. With it, the request can be repeated. */
  readonly ticket?: string | undefined;
}

export const requestsDisabledError = (): EnrolmentError =>
  new EnrolmentError(
    'requests are disabled',
    'this portal does not accept access requests',
    'ask the administrator, who can invite you or grant you a role',
  );

/**
 * Rejects a name that is not available to a new user.
 * @throws {@link WizardError} `not-invited`
 */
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

function checkOffered({ files: { settings } }: PortalContext, name: string, role: string): void {
  const { requests } = settings;
  if (requests === undefined) throw requestsDisabledError();
  if (!requests.roles.includes(role))
    throw new EnrolmentError(
      `${quoteValue(name)} requested the role ${quoteValue(role)}, which is not offered`,
      "this role can't be requested",
      `choose one of ${requests.roles.join(', ')}, or ask the administrator to grant or extend it`,
    );
}

function reasonOf(request: { readonly reason: string }): string {
  const reason = sanitizeText(request.reason, maxReasonLength);
  if (reason === '')
    throw new WizardError('usage', 'the reason is missing', { hint: 'say what you need the access for' });
  return reason;
}

/**
 * Parses the end date in a form, which is a day or a time. Returns undefined if the field is empty.
 * @throws {@link WizardError} `usage`
 */
export function parseEndDate(text: string, now: Date): string | undefined {
  if (text === '') return undefined;
  const end = parseExpiry(text);
  if (end === undefined)
    throw new WizardError('usage', `the last day of access, ${quoteValue(text)}, is not a valid date`, {
      hint: 'write it like 2030-01-31; nothing was changed',
    });
  if (!hasPassed(end, now)) return toHistoryExpiry(end);
  throw new WizardError('usage', 'the last day of access has to be today or later', { hint: 'nothing was changed' });
}

/** A user who has proven who they are. */
export interface Requester extends Required<Pick<AccessRequestTerms, 'proof' | 'from'>> {
  readonly name: string;
  readonly deviceName?: string | undefined;
}

function checkRoom(open: readonly Admission[], name: string): void {
  // With two requests for a name, an administrator could approve the wrong one.
  if (open.some((each) => each.name === name))
    throw new EnrolmentError(
      `a second request for ${name}`,
      `a request for ${name} is already waiting`,
      'to send another one, ask the administrator to reject it',
    );
  if (open.length >= maxOpenRequests)
    throw new WizardError('busy', 'too many requests are waiting', { hint: 'ask the administrator to answer them' });
}

const waitingTerms = { method: 'request', approve: true, state: 'waiting', lifeMs: requestLifeMs } as const;

/**
 * Records requests that an administrator has to approve: a newcomer's request for access, or a user's request for
 * another role.
 */
export class AccessRequestMethod implements EnrolmentMethod<AccessRequest> {
  readonly #context: PortalContext;
  readonly #turns: SerialQueue;

  constructor(context: PortalContext, turns: SerialQueue) {
    this.#context = context;
    this.#turns = turns;
  }

  /**
   * Records a newcomer's request. If a request with its ticket has arrived before, that one is returned unchanged, or
   * its rejection is thrown.
   * @returns The admission, and the ticket with which to poll for the decision.
   * @throws {@link WizardError} `not-invited`, `usage`, `busy`
   */
  async authorize(request: AccessRequest): Promise<Admission & { readonly secret: string }> {
    const { ticket: secret = newTicket() } = request;
    const id = requestIdOf(secret);
    return this.#turns.take(async () => {
      const { history } = this.#context;
      const stored = await (await this.#context.connection()).records.find(id);
      if (stored !== undefined) return { ...stored, id, secret };
      const rejection = decisionError(history.events, id);
      if (rejection !== undefined) throw rejection;
      return { ...(await this.#record(request, id, secret)), secret };
    });
  }

  async #record(request: AccessRequest, id: string, secret: string): Promise<Admission> {
    const context = this.#context;
    const name = request.name.trim();
    const { role, from } = request;
    checkOffered(context, name, role);
    checkNewName(name, context);
    const terms = { role, reason: reasonOf(request), from };
    const key = readPublicKey(request.key);
    context.files.authority.checkKey(key);
    await refuseRevokedKey(context, name, key);
    await refuseRetractedKey(context, name, publicKeyPem(key));
    await this.#checkName(name);
    checkRoom(await this.#openRequests(), name);
    const device = { key: publicKeyPem(key), deviceName: deviceNameOf(request), ticket: hashTicket(secret) };
    const admission = await admit(context, { ...waitingTerms, id, name, by: name, ...device, request: terms });
    context.log('requested', { name, role, from });
    return admission;
  }

  /**
   * Records an existing user's request for another role.
   * @returns The requested end date, if any.
   * @throws {@link WizardError} `not-invited`, `usage`, `busy`
   */
  async requestRole({ name, deviceName, ...origin }: Requester, request: RoleRequest): Promise<string | undefined> {
    const context = this.#context;
    const { role } = request;
    checkOffered(context, name, role);
    const reason = reasonOf(request);
    const until = parseEndDate(request.until, context.now());
    await this.#turns.take(async () => {
      const facts = await readAccessFacts(await context.access.site(true), { users: [name], roles: [] });
      const obstacle = roleRequestObstacle(facts, name, role);
      if (obstacle !== undefined)
        throw new EnrolmentError(
          obstacle,
          `nothing was requested, because ${obstacle}`,
          'an administrator can change roles and end dates with quorate user grant',
        );
      const open = await this.#openRequests();
      const isRepeated = ({ request: sent, ...each }: Admission): boolean =>
        sent !== undefined &&
        each.name === name &&
        each.deviceName === deviceName &&
        sent.proof === origin.proof &&
        sent.role === role &&
        sent.reason === reason &&
        sent.until === until;
      if (open.some(isRepeated)) return;
      checkRoom(open, name);
      const terms = { role, reason, until, ...origin };
      const admission = await admit(context, { ...waitingTerms, name, by: name, deviceName, request: terms });
      await context.history.record([requestEvent(admission, terms)], new Date(admission.at));
      context.log('requested', { name, role, from: origin.from });
    });
    return until;
  }

  async #checkName(name: string): Promise<void> {
    const { register, access } = this.#context;
    await checkNameIsFree((await this.#context.connection()).store, await register.revocations(), name);
    // After a restore the store may have forgotten a user.
    if ((await register.validOf(name)).length > 0)
      throw nameTakenError(name, `another user named ${name} has valid certificates`);
    if ((await access.claimTo(name)) !== undefined) throw nameTakenError(name, `${name} is a user already`);
  }

  async #openRequests(): Promise<readonly Admission[]> {
    const { history } = this.#context;
    const { records } = await this.#context.connection();
    return (await readWaitingRequests(records, history.events, this.#context.now())).filter((each) => each.request);
  }
}
