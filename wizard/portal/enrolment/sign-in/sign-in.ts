import { isDeepStrictEqual } from 'node:util';
import { dayMs } from '#pki';
import { afterFailedCheck } from '../../../access/desired/sign-in.ts';
import {
  accountKey,
  isFromAccessRequest,
  isSameIssuer,
  type PortalUser,
  rolesOfGroups,
} from '../../../access/records/people.ts';
import { timeAfterRemoval } from '../../../access/records/revocations.ts';
import type { SignInSettings } from '../../../plan/plan.ts';
import { defaultCheckMinutes } from '../../../plan/values.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { formatTimestamp } from '../../../util/format.ts';
import { generateInvitationCode, hashCode } from '../../codes.ts';
import type { PortalContext } from '../../context.ts';
import { endedError } from '../../errors.ts';
import { type Admission, admit, type EnrolmentMethod } from '../method.ts';
import {
  callbackPath,
  explainMissingRoles,
  groupsFromClaims,
  noAccessError,
  type OidcAccount,
  signedOutError,
} from './account.ts';
import { type AdmissionCode, SignInFlows, signInLifetimeMs } from './flows.ts';
import { OidcProvider } from './provider.ts';
import { applyRoles, resolveAccountUser } from './users.ts';

/** Limits a round, so that the checks that are due after a start are spread over some minutes. */
const maxChecksPerRound = 200;
/** Ends a round during an outage, in which each check may wait for its timeout. */
const maxFailuresInARow = 5;

/** The error for a user whom the portal can't check with the provider. They keep the roles that they have. */
function uncheckedError({ roles }: PortalUser, reason: string): WizardError {
  if (roles.length === 0) return signedOutError(reason);
  const what =
    'your sign-in provider allows no renewal: this kit works until it expires, and then you have to sign in again';
  return new WizardError('signed-out', what, { reason });
}

/** Admits users of an OIDC provider with the roles that their groups give, and keeps these up to date. */
export class SignInMethod implements EnrolmentMethod<OidcAccount> {
  readonly flows: SignInFlows;
  readonly provider: OidcProvider;
  readonly #context: PortalContext;
  readonly #settings: SignInSettings;
  /** Everything that the sign-ins in progress depend on. */
  readonly #client: object;
  /** Shared with the earlier instances whose sign-ins this one has taken over. */
  readonly #latest: { method: SignInMethod };
  /** The latest pending refresh of each user. */
  readonly #refreshes = new Map<string, Promise<void>>();
  readonly #checkedAt = new Map<string, number>();
  #successes = 0;
  /** The value of `#successes` at each user's last failed check. */
  readonly #successesAtFailure = new Map<string, number>();

  /**
   * Create a new instance whenever the settings change.
   * @param earlier - Its sign-ins in progress continue under the new settings if only the access rules have changed.
   *   Otherwise they are ended.
   */
  constructor(context: PortalContext, settings: SignInSettings, earlier?: SignInMethod) {
    const { contact, signInSecret: secret, providerCas } = context.files;
    this.#context = context;
    this.#settings = settings;
    const options = { secret, ca: providerCas.get(settings.caFile ?? ''), callback: contact.url + callbackPath };
    this.#client = { ...settings, roles: undefined, blocked: undefined, ...options };
    this.provider = new OidcProvider({ settings, ...options });
    if (earlier !== undefined && isDeepStrictEqual(earlier.#client, this.#client)) {
      this.flows = earlier.flows;
      this.#latest = earlier.#latest;
      this.#latest.method = this;
      return;
    }
    earlier?.flows.close();
    this.#latest = { method: this };
    this.flows = new SignInFlows(context, this.provider, (account) => this.#latest.method.#admit(account));
  }

  async #admit(account: OidcAccount): Promise<AdmissionCode> {
    const { id, secret: code } = await this.authorize(account);
    return { id, code };
  }

  /** @returns the admission, and its code */
  async authorize(account: OidcAccount): Promise<Admission & { readonly secret: string }> {
    const context = this.#context;
    const settings = this.#settings;
    const { subject, refreshToken } = account;
    const name = await resolveAccountUser(context, settings, account);
    const known = await context.accounts.find(name);
    const told = groupsFromClaims(account, settings, known?.groupsFrom);
    if ('unknown' in told) throw noAccessError(`the groups of ${name} are unknown: ${told.unknown}`);
    const { groups, from: groupsFrom } = told;
    const roles = rolesOfGroups(name, groups, settings);
    const at = timeAfterRemoval(name, await context.register.revocations(), context.now());
    const person = {
      name,
      issuer: settings.issuer,
      subject,
      at,
      roles,
      groups: [...groups],
      groupsFrom,
      refreshToken,
      version: known?.version,
    };
    // Record a user without roles only if a record already exists.
    if (roles.length > 0 || known !== undefined) await applyRoles(context, person);
    if (roles.length === 0) {
      const reason = explainMissingRoles(name, groups, settings);
      if (!settings.blocked?.includes(name)) throw endedError('sign-in', 'rejected', reason);
      throw known === undefined ? noAccessError(reason) : endedError('sign-in', 'removed', reason);
    }
    const secret = generateInvitationCode();
    const renewable = refreshToken !== undefined;
    const terms = {
      name,
      account: accountKey(person),
      by: 'sign-in',
      method: 'sign-in',
      code: hashCode(secret),
      renewable,
    };
    context.log('signed in', { name, roles, ...(!renewable && { warning: 'no refresh token, so no renewal' }) });
    return { ...(await admit(context, { ...terms, lifeMs: signInLifetimeMs })), secret };
  }

  /**
   * Refreshes a user's claims from the provider, and updates their roles. Serialized per user, because a refresh token
   * may work only once.
   * @throws {@link WizardError} `signed-out`, `not-running`
   */
  refresh(name: string): Promise<void> {
    return this.#inTurn(name, () => this.#refresh(name));
  }

  async #inTurn(name: string, work: () => Promise<void>): Promise<void> {
    const last = this.#refreshes.get(name) ?? Promise.resolve();
    const turn = last.catch(() => {}).then(work);
    this.#refreshes.set(name, turn);
    await turn.finally(() => {
      if (this.#refreshes.get(name) === turn) this.#refreshes.delete(name);
    });
  }

  get #checkMinutes(): number {
    return this.#settings.checkMinutes ?? defaultCheckMinutes;
  }

  /**
   * Finds the users who have left, without waiting for them to renew.
   * @throws {@link ClusterError}
   */
  async checkUsers(): Promise<void> {
    const now = this.#context.now().getTime();
    const lastOf = ({ name, at, isStale }: PortalUser): number =>
      isStale === true ? 0 : Math.max(Date.parse(at), this.#checkedAt.get(name) ?? 0);
    const due = (await this.#context.accounts.list())
      .filter((person) => !isFromAccessRequest(person) && person.roles.length > 0)
      .filter((person) => lastOf(person) + this.#checkMinutes * 60_000 <= now)
      .sort((a, b) => lastOf(a) - lastOf(b));
    let failures = 0;
    for (const { name } of due.slice(0, maxChecksPerRound)) {
      // Record the time even if the check fails, so that one account can't hold up the others.
      this.#checkedAt.set(name, now);
      failures = (await this.#check(name)) ? 0 : failures + 1;
      if (failures === maxFailuresInARow) return;
    }
  }

  /** @returns false if the provider has failed */
  async #check(name: string): Promise<boolean> {
    try {
      await this.refresh(name);
    } catch (error) {
      if (!(error instanceof WizardError)) throw error;
      if (error.code === 'signed-out') return true;
      this.#context.log('check failed', { name, reason: error.details.reason ?? error.message });
      if (error.code !== 'not-running') return true;
      await this.#inTurn(name, () => this.#countFailure(name));
      return false;
    }
    return true;
  }

  async #countFailure(name: string): Promise<void> {
    const { accounts, now } = this.#context;
    const person = await accounts.find(name);
    if (person === undefined) return;
    const hasOtherSucceeded = this.#successes > (this.#successesAtFailure.get(name) ?? this.#successes);
    this.#successesAtFailure.set(name, this.#successes);
    const { failing, isSuspended } = afterFailedCheck(person, {
      hasOtherSucceeded,
      checkMinutes: this.#checkMinutes,
      now: now(),
    });
    if (!isSuspended) return accounts.save({ ...person, isStale: undefined, failing });
    await this.#revokeRoles(
      person,
      `suspended: the checks of ${name} have failed since ${formatTimestamp(failing.since)} UTC, while those of others succeed`,
    );
  }

  async #refresh(name: string): Promise<void> {
    const context = this.#context;
    const settings = this.#settings;
    const { accounts } = context;
    const found = await accounts.find(name);
    if (found === undefined) throw signedOutError(`${name} was removed`);
    const { isStale, ...person } = found;
    const { maxDays = Number.POSITIVE_INFINITY } = settings;
    if (Date.parse(person.at) + maxDays * dayMs < context.now().getTime())
      return this.#end(person, `${name} has not signed in for ${maxDays} days`);
    if (person.refreshToken === undefined || !isSameIssuer(person.issuer, settings.issuer)) {
      // Without the journal, nothing tells whether the user left after the snapshot.
      if (isStale === true) return this.#end(person, `${name} can't be checked after a restore`);
      if (person.refreshToken === undefined) throw uncheckedError(person, `there is no refresh token of ${name}`);
      throw signedOutError(`${name} signed in at ${person.issuer}`);
    }
    // The user may be removed, or sign in again, while the provider is asked.
    let current: PortalUser = person;
    const isUnchanged = async (): Promise<boolean> =>
      (await accounts.find(name))?.refreshToken === current.refreshToken;
    const account = await this.provider.refresh(person.subject, person.refreshToken, async (refreshToken) => {
      if (!(await isUnchanged())) return;
      current = { ...person, refreshToken };
      await accounts.save(current);
    });
    if (!(await isUnchanged())) return this.#refresh(name);
    if (account === undefined) return this.#end(current, `${name} was disabled or signed out`);
    const told = groupsFromClaims(account, settings, person.groupsFrom);
    if ('unknown' in told) {
      const reason = `the groups of ${name} are unknown: ${told.unknown}`;
      if (account.userInfoFailure !== undefined && person.groupsFrom !== 'idToken')
        throw new WizardError('not-running', 'the sign-in provider is unavailable or sent an invalid response', {
          reason,
          hint: 'try again in a moment',
        });
      // Without a limit, a user who has left their groups would renew for good.
      if (person.roles.length === 0 || settings.maxDays === undefined) throw uncheckedError(person, reason);
      await accounts.save({ ...current, failing: undefined });
      return context.log('kept roles', { name, reason });
    }
    this.#successes += 1;
    const roles = rolesOfGroups(name, told.groups, settings);
    const next = {
      ...current,
      failing: undefined,
      groups: [...told.groups],
      groupsFrom: told.from ?? person.groupsFrom,
    };
    if (roles.length === 0) return this.#end(next, explainMissingRoles(name, told.groups, settings), next.groups);
    await applyRoles(context, { ...next, roles });
  }

  async #end(person: PortalUser, reason: string, groups?: string[]): Promise<never> {
    await this.#revokeRoles(person, reason, groups);
    throw signedOutError(reason);
  }

  /**
   * Revokes a user's roles, but keeps the refresh token. A retry then has the same result, and a suspended user can
   * renew once the provider accepts the token again.
   */
  async #revokeRoles(person: PortalUser, reason: string, groups: string[] = []): Promise<void> {
    await applyRoles(this.#context, { ...person, roles: [], groups, failing: undefined, isStale: undefined }, reason);
    if (person.roles.length > 0) this.#context.log('lost access', { name: person.name, had: person.roles, reason });
  }
}
