import { join } from 'node:path';
import { type Verification, verificationsJson } from '../../../../access/probes/verification.ts';
import { synchronizePortal } from '../../../../access/records/synchronize.ts';
import { mayBeUnrecorded } from '../../../../certificates/user-certificates.ts';
import { currentAdoptedUsers } from '../../../../dir/adoption.ts';
import { kitFolder } from '../../../../dir/layout.ts';
import type { Workspace } from '../../../../members/workspace.ts';
import { planRevocation } from '../../../../operations/credentials/certificate-choice.ts';
import { type CertificateSelection, endCredentials } from '../../../../operations/credentials/end.ts';
import { ownersOutsidePlan } from '../../../../operations/credentials/name-owner.ts';
import { listRenewable, planRenewal, renewCertificates } from '../../../../operations/upkeep/renew.ts';
import { requireUser } from '../../../../operations/users/refusals.ts';
import { rootUserAndRole } from '../../../../plan/plan.ts';
import { WizardError } from '../../../../util/errors/errors.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { pluralize } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import { refusePendingKeyTypes } from '../cert/pending-edits.ts';
import { requireConfirmation } from '../confirm.ts';
import { readWorkspace } from '../plan-file.ts';
import { concludeRevocation } from '../revocation.ts';

/** How a user gets a new certificate. */
type Way = 'kit' | 'invitation' | 'sign-in' | 'request';

async function findWay({ plan, dirState, now }: Workspace, name: string): Promise<Way> {
  if (name === rootUserAndRole)
    throw usageError('Quorate signs in as root, so its new kit has to come first', [
      {
        text: 'for a new key; it then names the certificates to revoke',
        command: ['cert', 'renew', name, '--new-key'],
      },
    ]);
  const owner = ownersOutsidePlan(plan, await synchronizePortal(plan, dirState, now())).get(name);
  if (owner !== undefined) return owner === 'sign-in' ? 'sign-in' : 'invitation';
  const { key } = requireUser(plan, name);
  if (key === undefined) return 'kit';
  return key === 'portal' ? 'invitation' : 'request';
}

/**
 * Whether a user whom the ledger lacks has no certificate. An invited user may have none yet, and a rotation of the CA
 * replaces no revoked one. The certificates of an adopted client, or of a portal that is down, may only be unknown.
 */
async function mayHaveNone({ plan, dirState }: Workspace, name: string, way: Way): Promise<boolean> {
  if (way === 'invitation' || way === 'sign-in') return way === 'invitation';
  const { key = 'here' } = requireUser(plan, name);
  return !mayBeUnrecorded({ name, key }, new Set(await currentAdoptedUsers(dirState)));
}

/** Selects all of the user's certificates. */
async function selectCertificates(workspace: Workspace, name: string, way: Way): Promise<CertificateSelection> {
  const reason = 'key-compromise';
  try {
    return (await planRevocation(workspace, [name], reason)).selection;
  } catch (error) {
    const isMissing = error instanceof WizardError && error.code === 'no-such-certificate';
    if (!isMissing || !(await mayHaveNone(workspace, name, way))) throw error;
    return { kind: 'certificates', entries: [], reason };
  }
}

/** The user's new way in. */
interface Replacement {
  readonly json?: object;
  readonly verifications?: readonly Verification[];
  /** Tells the administrator what to send. */
  print(): void | Promise<void>;
}

type Replacer = (context: Context, workspace: Workspace, name: string) => Promise<Replacement>;

const replacers: Readonly<Record<Way, Replacer>> = {
  async kit({ terminal, dir }, workspace, name) {
    const planned = await planRenewal(workspace, await listRenewable(workspace), {
      names: [name],
      all: false,
      newKey: true,
    });
    const { verifications } = await renewCertificates(workspace, planned, undefined);
    const kit = join(dir, kitFolder(name));
    const print = (): void => {
      terminal.resultForScripts(kit);
      const hasRecipient = requireUser(workspace.plan, name).recipient !== undefined;
      if (hasRecipient) terminal.next('run the latest job again, or write the new kit', command('apply --kits FOLDER'));
      else terminal.next(`send the new kit to ${name}`, command('user export', name));
    };
    return { json: { kit }, verifications, print };
  },
  async invitation(context, _, name) {
    const { inviteCommand } = await import('../portal/invite.ts');
    const { json, text } = await inviteCommand(context, { name, yes: true });
    return { json: { invitation: await json?.() }, print: async () => text?.() };
  },
  'sign-in': async ({ terminal }, _, name) => ({
    print: () => terminal.next(`${name} gets a new kit by signing in at the portal`),
  }),
  request: async ({ terminal }, _, name) => ({
    print: () => terminal.next(`${name} has to send you a request for a new key`, `quorate user request ${name}`),
  }),
};

/** Runs `quorate user reset`. The revocation comes first, so that it holds even if no new kit can be issued. */
export async function userResetCommand(context: Context, given: Options<'user reset'>): Promise<CommandResult> {
  const { terminal } = context;
  const { name } = given;
  const workspace = await readWorkspace(context);
  const way = await findWay(workspace, name);
  if (way === 'kit') await refusePendingKeyTypes(workspace);
  const selection = { ...(await selectCertificates(workspace, name, way)), resetUser: name };
  const question = `Revoke all certificates and any password in the kits of ${name}? This can't be undone.`;
  await requireConfirmation(context, given, question, 'nothing was revoked');
  terminal.holdMessages();
  const ended = await endCredentials(workspace, selection);
  return concludeRevocation(context, given, workspace.plan, ended, async ({ stillWorks, verifications }) => {
    const replacement = await replacers[way](context, workspace, name);
    const all = [...verifications, ...(replacement.verifications ?? [])];
    return {
      json: () => ({
        name,
        revoked: ended.result,
        ...replacement.json,
        stillWorks,
        verifications: verificationsJson(all),
      }),
      text: replacement.print,
      summary: {
        headline: `reset ${name}; revoked ${pluralize(ended.result.length, 'certificate')}`,
        verifications: all,
      },
    };
  });
}
