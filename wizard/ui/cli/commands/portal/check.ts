import { resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { readText, readTextIfPresent } from '#pki';
import { rolesOfGroups } from '../../../../access/records/people.ts';
import { portalFiles, portalFolder, providerCaFile } from '../../../../dir/layout.ts';
import type { Plan, SignInSettings } from '../../../../plan/plan.ts';
import { portalUrl } from '../../../../plan/plan.ts';
import {
  callbackPath,
  checkStatePrefix,
  claimsOf,
  explainMissingRoles,
  groupsFromClaims,
  noAccessError,
  type OidcAccount,
  userNameFromClaims,
} from '../../../../portal/enrolment/sign-in/account.ts';
import { OidcProvider } from '../../../../portal/enrolment/sign-in/provider.ts';
import { WizardError } from '../../../../util/errors/errors.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { quoteIfNeeded } from '../../../../util/format.ts';
import { manualPath } from '../../../../version.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import { readPlan, withEditedPlan } from '../plan-file.ts';

const waitMs = 10 * 60_000;

/**
 * Runs `quorate portal check`, which signs in with the plan's SSO settings even if they are not applied yet. It changes
 * nothing.
 */
export async function checkSsoCommand(context: Context, given: Options<'portal check'>): Promise<CommandResult> {
  const plan = await readPlan(await withEditedPlan(context));
  const settings = plan.portal?.signIn;
  if (plan.portal === undefined || settings === undefined)
    throw usageError(
      'the plan has no portal.signIn',
      `${manualPath('how-to/single-sign-on')} has recipes for the usual providers`,
    );
  const callback = portalUrl(plan.portal) + callbackPath;
  // Falls back to the copy in the portal's folder, because the original may have been deleted after it was copied.
  const read = async (path: string | undefined, copy: string): Promise<string | undefined> => {
    if (path === undefined) return undefined;
    const original = resolve(context.dir, path);
    const copied = resolve(context.dir, portalFolder(plan.portal?.member), copy);
    return (
      (await readTextIfPresent(original)) ??
      (await readTextIfPresent(copied)) ??
      (await readText(original))
    ).trim();
  };
  const secret = await read(settings.secretFile, portalFiles.signInSecret);
  const provider = new OidcProvider({
    settings,
    secret,
    ca: await read(settings.caFile, providerCaFile(settings.caFile ?? '')),
    callback,
  });
  const input = createInterface({
    input: process.stdin,
    signal: AbortSignal.any([context.signal, AbortSignal.timeout(waitMs)]),
  });
  const lines = input[Symbol.asyncIterator]();
  let hint = `check portal.signIn.issuer (${settings.issuer}); a provider with a private CA needs portal.signIn.caFile`;
  try {
    context.terminal.say(`found the provider; scopes: ${(await provider.discover()).scope}`);
    hint = `${manualPath('how-to/single-sign-on')} lists the settings`;
    context.terminal.say(`this redirect URI has to be registered there: ${callback}`);
    const account = await signIn(context, provider, lines, false);
    const result = await describeAccount(
      context,
      given,
      plan,
      settings,
      provider,
      account.needsConsent ? await signIn(context, provider, lines, true) : account,
    );
    return { ...result, failure: withReason(result.failure, hint) };
  } catch (error) {
    throw withReason(error, hint);
  } finally {
    input.close();
    process.stdin.destroy();
  }
}

/** Shows an error's detailed reason, which the portal itself would only log. */
function withReason(error: unknown, hint: string): unknown {
  if (!(error instanceof WizardError) || error.details.reason === undefined) return error;
  return new WizardError(error.code, String(error.details.reason), { hint, cause: error });
}

async function signIn(
  { terminal, signal }: Context,
  provider: OidcProvider,
  lines: AsyncIterator<string>,
  consent: boolean,
): Promise<OidcAccount> {
  const { address, checks } = await provider.start(consent, checkStatePrefix);
  if (consent) terminal.say('the provider gave no refresh token; the portal would now ask once more, for consent');
  terminal.say(
    `open this address and sign in:\n${address}\nthen paste the URL that the browser is redirected to, even if that page does not load:`,
  );
  const pasted = String((await lines.next()).value ?? '').trim();
  signal.throwIfAborted();
  if (!URL.canParse(pasted))
    throw usageError('no address was pasted', 'run the command again, and copy it from the address bar');
  const { search, searchParams } = new URL(pasted);
  if (!searchParams.has('code') && !searchParams.has('error'))
    throw noAccessError(
      'that address has no authorization code; if the provider showed an error, check the redirect URI that is registered there, and portal.signIn.clientId',
    );
  return provider.finish(search, checks);
}

async function describeAccount(
  { terminal }: Context,
  given: Options<'portal check'>,
  plan: Plan,
  settings: SignInSettings,
  provider: OidcProvider,
  account: OidcAccount,
): Promise<CommandResult> {
  const claims = claimsOf(account);
  // Print the claims first, because they explain the errors that may follow.
  if (given.json !== true)
    for (const [name, value] of Object.entries(claims))
      terminal.result(`claim ${quoteIfNeeded(name)}: ${JSON.stringify(value)}`);
  const user = userNameFromClaims(account, {
    signIn: settings,
    ...(plan.pki.nameConstraints && { nameConstraints: true }),
  });
  const told = groupsFromClaims(account, settings);
  if ('unknown' in told) throw noAccessError(`the groups of ${user} are unknown: ${told.unknown}`);
  const roles = rolesOfGroups(user, told.groups, settings);
  const { subject, refreshToken } = account;
  const refreshed =
    refreshToken === undefined ? undefined : await provider.refresh(subject, refreshToken, async () => {});
  const again = refreshed && groupsFromClaims(refreshed, settings, told.from);
  return {
    json: () => ({ claims, user, groups: told.groups, roles, renews: refreshed !== undefined }),
    text() {
      terminal.result(`user: ${user}`);
      terminal.result(`groups: ${told.groups.map(quoteIfNeeded).join(', ') || '(none)'}`);
      terminal.result(`roles: ${roles.map(quoteIfNeeded).join(', ') || '(none)'}`);
      terminal.result(`renewal: ${refreshed === undefined ? 'not possible' : 'works'}`);
    },
    afterwards() {
      if (refreshed === undefined)
        terminal.warn(
          'without a working refresh token, users have to sign in again for each certificate; check portal.signIn.scopes and parameters',
        );
      if (again !== undefined && 'unknown' in again)
        terminal.warn(
          `the portal can't check groups again (${again.unknown}), so users have to sign in for each certificate, or as often as portal.signIn.maxDays says`,
        );
    },
    failure: roles.length === 0 ? noAccessError(explainMissingRoles(user, told.groups, settings)) : undefined,
  };
}
