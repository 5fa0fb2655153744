import { verificationsJson } from '../../../../access/probes/verification.ts';
import type { Device } from '../../../../access/records/devices.ts';
import { synchronizePortal } from '../../../../access/records/synchronize.ts';
import { deviceStatus, hasStoppedRenewing, renewalHintOf } from '../../../../certificates/inventory/devices.ts';
import { openWorkspace } from '../../../../members/workspace.ts';
import { endCredentials } from '../../../../operations/credentials/end.ts';
import { WizardError } from '../../../../util/errors/errors.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { formatTimestamp, pluralize, quoteIfNeeded, quoteValue } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import { requireConfirmation } from '../confirm.ts';
import { readPlan } from '../plan-file.ts';
import { concludeRevocation } from '../revocation.ts';

const shortId = ({ id }: Device): string => id.slice(0, 8);
const title = (device: Device): string =>
  `${quoteIfNeeded(device.name ?? 'unnamed')} (${shortId(device)}) of ${device.user}`;

export async function deviceListCommand(context: Context, given: Options<'device list'>): Promise<CommandResult> {
  const { terminal, dirState } = context;
  const plan = await readPlan(context);
  const view = await synchronizePortal(plan, dirState, context.now());
  if (view.store === undefined && !view.journalRead)
    terminal.warn('neither the cluster nor the portal answers, so the list is incomplete');
  const devices = view.devices
    .filter(({ user }) => given.user === undefined || user === given.user)
    .map((device) => ({ ...device, overdue: hasStoppedRenewing(device, context.now()) }));
  return { json: () => ({ devices }), text: () => printDevices(context, devices) };
}

function printDevices({ terminal, now }: Context, devices: readonly (Device & { readonly overdue: boolean })[]): void {
  if (devices.length === 0) {
    terminal.say('no device has a certificate from the portal');
    return;
  }
  const time = (at: string | undefined): string => (at === undefined ? '-' : formatTimestamp(at));
  terminal.table(
    [
      ['USER', 'ID', 'NAME', 'STATE', 'ADDED (UTC)', 'RENEWED (UTC)', 'EXPIRES (UTC)'],
      ...devices.map((each) => [
        each.user,
        shortId(each),
        each.name ?? '-',
        deviceStatus(each, now()),
        time(each.added),
        time(each.renewed),
        time(each.validUntil),
      ]),
    ],
    ['ADDED (UTC)'],
  );
  const overdue = devices.filter((each) => each.overdue);
  if (overdue.length > 0) terminal.warn(`${pluralize(overdue.length, 'device')} stopped renewing`);
  for (const hint of new Set(overdue.map(renewalHintOf))) terminal.hint(hint);
}

/** Finds the device by id, device name or user name, in that order. Fails unless exactly one device matches. */
function chooseDevice(devices: readonly Device[], { device: wanted, user }: Options<'device revoke'>): Device {
  const id = wanted.replaceAll(' ', '').toLowerCase();
  const own = devices.filter((each) => user === undefined || each.user === user);
  // Users choose device names, so ids take precedence: a name must not shadow another device's id.
  const byId = own.filter((each) => id.length >= 4 && (each.id.startsWith(id) || each.keyId?.startsWith(id)));
  const byName = own.filter(({ name }) => name === wanted);
  const byUser = own.filter((each) => each.user === wanted);
  const matching = [byId, byName].find((found) => found.length > 0) ?? byUser;
  const active = matching.filter(({ state }) => state !== 'revoked');
  const [found, ...more] = active.length > 0 ? active : matching.slice(0, 1);
  if (found === undefined)
    throw new WizardError('no-such-certificate', `there is no device ${quoteValue(wanted)}`, {
      hint: `${command('device list')} shows them; to replace a kit that is not from the portal: ${command('user reset', user ?? wanted)}`,
    });
  if (more.length > 0)
    throw usageError(
      `${quoteValue(wanted)} matches ${active.slice(0, 10).map(title).join(', ')}${active.length > 10 ? ` and ${active.length - 10} more` : ''}`,
      matching === byUser ? 'name one by its id' : 'name one by its id, or its user with --user',
    );
  return found;
}

export async function deviceRevokeCommand(context: Context, given: Options<'device revoke'>): Promise<CommandResult> {
  const { terminal, dirState } = context;
  const plan = await readPlan(context);
  const device = chooseDevice((await synchronizePortal(plan, dirState, context.now())).devices, given);
  await requireConfirmation(
    context,
    given,
    `Revoke the device ${title(device)}? This can't be undone.`,
    'nothing was revoked',
  );
  terminal.holdMessages();
  const ended = await endCredentials(openWorkspace(context, plan), { kind: 'device', device, reason: given.reason });
  return concludeRevocation(context, given, plan, ended, async ({ stillWorks, verifications }) => ({
    json: () => ({
      user: device.user,
      device: device.id,
      revoked: ended.result,
      stillWorks,
      verifications: verificationsJson(verifications),
    }),
    summary: {
      headline: `revoked the device ${title(device)}, with ${pluralize(ended.result.length, 'valid certificate')}`,
    },
  }));
}
