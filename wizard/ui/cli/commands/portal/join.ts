import { hostname } from 'node:os';
import { join, resolve } from 'node:path';
import { pathExists } from '#pki';
import { type PortalAddress, parseInvitationLink, parsePortalAddress } from '../../../../operations/portal/contact.ts';
import { maxTypedCodes } from '../../../../operations/portal/script.ts';
import { findKit, installKitKey } from '../../../../operations/users/kit-folder.ts';
import {
  chooseKitFolder,
  confirmJoinedKit,
  hasPendingKey,
  joinAsJob,
  joinCluster,
  submitInvitationCode,
} from '../../../../portal/client/join.ts';
import { signIn } from '../../../../portal/client/sign-in.ts';
import type { EnrolmentOffer } from '../../../../portal/enrolment/enrolment.ts';
import { WizardError } from '../../../../util/errors/errors.ts';
import { command, withoutCaller } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { pluralize, quoteIfNeeded, quoteValue } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import { readSecret } from '../../secret-input.ts';
import {
  explainMissingClient,
  explainRenewal,
  firstCommands,
  offerRenewal,
  testConnection,
  warnOfMissingTools,
} from './joined.ts';

/** The clock skew at which `join` warns. Certificates are backdated by this much to tolerate smaller differences. */
const maxClockMinutes = 5;

const isWindows = process.platform === 'win32';

type OpenedInvitation = EnrolmentOffer & { readonly id: string };

export async function joinCommand(context: Context, given: Options<'join'>): Promise<CommandResult> {
  const { terminal, signal } = context;
  const target = parseLink(given.link);
  if ((given.tokenEnv ?? given.tokenFd) !== undefined) return joinWithToken(context, given, target);

  if (!('id' in target) && (given.codeEnv ?? given.codeFd) !== undefined)
    throw usageError("a code requires an invitation link, not the portal's address", 'for single sign-on, omit it');
  const isGuided = isRunByPerson(context, given);
  await warnOfMissingTools(terminal);
  const offer = await openInvitation(context, given, target);
  const { id, ticket, name, cluster, access } = offer;
  const folder = resolve(given.out ?? (isGuided ? await chooseKitFolder(cluster, name, target) : name));
  const isRepeated = offer.used === true && !(await hasPendingKey(folder, name));
  const installed = isRepeated
    ? await confirmJoinedKit({ target, id, proof: { ticket }, name, folder, signal })
    : undefined;
  printOffer(context, offer);
  warnOfWrongClock(context, offer);
  const kit = installed ?? (await fetchKit(context, given, target, offer, folder));
  await settle(folder);
  // The kit is complete, whatever happens to the question and the test that follow.
  if (given.json !== true) terminal.result(folder);

  const validity = pluralize(offer.days, 'day');
  const isRenewable = offer.renewable !== false;
  const scheduling = isGuided && isRenewable ? await offerRenewal(context, folder, validity) : 'not-tried';
  const connected = await testConnection(context, folder, cluster);
  return {
    json: () => ({ name, cluster, folder, access, connected }),
    async afterwards() {
      terminal.done(`${scheduling === 'scheduled' ? 'it renews automatically' : `valid for ${validity}`}; next:`);
      terminal.sayCommands(await firstCommands(kit, folder));
      await explainMissingClient(terminal);
      if (isRenewable) explainRenewal(terminal, folder, scheduling);
      else terminal.warn('your provider allows no renewal: sign in again when the certificate has expired');
    },
  };
}

function parseLink(link: string): PortalAddress {
  const target = parseInvitationLink(link) ?? parsePortalAddress(link);
  if (target !== undefined) return target;
  throw usageError(
    `${quoteValue(link)} is not the link of an invitation`,
    'put it in quotes, and copy the whole link, including the part after #',
  );
}

function printOffer({ terminal }: Context, { name, cluster, access, lastRequest }: EnrolmentOffer): void {
  terminal.say(`you get access to ${cluster} as ${name}:`);
  for (const line of access) terminal.say(`  ${line}`);
  if (lastRequest !== undefined) terminal.say(lastRequest);
}

function warnOfWrongClock({ terminal, now }: Context, { at }: EnrolmentOffer): void {
  const minutes = Math.round((now().getTime() - Date.parse(at)) / 60_000);
  const direction = minutes > 0 ? 'ahead' : 'behind';
  if (Math.abs(minutes) >= maxClockMinutes)
    terminal.warn(
      `the clock of this machine is ${Math.abs(minutes)} minutes ${direction}; correct it, or the certificate may not work`,
    );
}

/**
 * Fetches the kit into `folder`. If it replaces an earlier kit, reports that.
 */
async function fetchKit(
  { terminal, signal }: Context,
  { device = hostname() }: Options<'join'>,
  target: PortalAddress,
  { id, name, ticket }: OpenedInvitation,
  folder: string,
): ReturnType<typeof joinCluster> {
  const waiting = (fingerprint: string): void =>
    terminal.say(`waiting for an administrator; tell them the fingerprint of your key: ${fingerprint}`);
  const replaces = await pathExists(join(folder, `${name}.crt`));
  const notRetired = (earlier: string): void => {
    terminal.warn('copies of the earlier kit keep working and renewing, unless its device is revoked');
    terminal.hint(`ask an administrator to run: ${withoutCaller(() => command('device revoke', earlier))}`);
  };
  const kit = await joinCluster({ target, id, proof: { ticket }, name, device, folder, signal, waiting, notRetired });
  if (replaces) terminal.say('replaced your earlier kit');
  return kit;
}

/**
 * Whether `join` may ask questions and choose a folder name. Options such as `--code-env` indicate a script, which
 * expects the folder ./NAME and no questions even at a terminal.
 */
const isRunByPerson = ({ terminal }: Context, { yes, json, codeEnv, codeFd }: Options<'join'>): boolean =>
  terminal.interactive && terminal.isOnScreen && (yes ?? json ?? codeEnv ?? codeFd) === undefined;

/** Rewrites the paths in the kit's shell settings. Not needed on Windows: PowerShell's settings are relative. */
async function settle(folder: string): Promise<void> {
  if (!isWindows) await installKitKey(await findKit(folder), undefined);
}

const secretInput = (what: string, flag: string, descriptor: string | undefined, variable: string | undefined) => ({
  what,
  flag,
  descriptor,
  variable,
  generate: false,
  known: true,
  check: (text: string) => (text.trim() === '' ? { what: `the ${what} is empty` } : undefined),
});

async function joinWithToken(
  { terminal, signal }: Context,
  given: Options<'join'>,
  target: PortalAddress,
): Promise<CommandResult> {
  if ('id' in target) throw usageError("a token requires the portal's address, not an invitation link");
  const token = await readSecret(secretInput('OIDC token', '--token', given.tokenFd, given.tokenEnv), terminal);
  const folderOf = (name: string): string => resolve(given.out ?? name);
  const kit = await joinAsJob(target, token, folderOf, signal);
  const folder = folderOf(kit.name);
  await settle(folder);
  return {
    json: () => ({ name: kit.name, folder }),
    text: () => terminal.result(folder),
    async afterwards() {
      terminal.done(`signed in as ${kit.name}; next:`);
      terminal.sayCommands(await firstCommands(kit, folder));
    },
  };
}

/** Submits the invitation's code, and returns the portal's offer. Asks again if the code was mistyped at the prompt. */
async function openInvitation(
  context: Context,
  given: Options<'join'>,
  target: PortalAddress,
): Promise<OpenedInvitation> {
  const isTyped = 'id' in target && context.terminal.interactive && (given.codeFd ?? given.codeEnv) === undefined;
  for (let attempt = 1; ; attempt += 1) {
    const { id, code } = await invitationOf(context, given, target);
    try {
      return { ...(await submitInvitationCode(target, id, code)), id };
    } catch (error) {
      const mayBeTypo =
        error instanceof WizardError && error.code === 'not-invited' && error.details.refusal !== 'ended';
      if (!mayBeTypo || !isTyped || attempt === maxTypedCodes) throw error;
      context.terminal.warn(error.message);
    }
  }
}

/** Returns an invitation's id and code. For an invitation link it reads the code; otherwise it uses single sign-on. */
async function invitationOf(
  { terminal, signal }: Context,
  given: Options<'join'>,
  target: PortalAddress & { readonly id?: string },
): Promise<{ id: string; code: string }> {
  const { id } = target;
  if (id !== undefined)
    return {
      id,
      code: await readSecret(secretInput('code of the invitation', '--code', given.codeFd, given.codeEnv), terminal),
    };
  const show = ({ address, code }: { readonly address: string; readonly code: string }): void =>
    terminal.say(`sign in with your account at ${quoteIfNeeded(address)}, with the code ${quoteIfNeeded(code)}`);
  return signIn(target, show, signal);
}
