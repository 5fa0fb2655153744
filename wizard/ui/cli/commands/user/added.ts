// What `user add` and `user approve` print about the users whom they have added.

import { basename, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { readCertificate } from '#pki';
import { describeDifference, warnOfNewEndDates } from '../../../../access/difference.ts';
import type { Verification } from '../../../../access/probes/verification.ts';
import { describeRole, resultingAccess, type UserAccess } from '../../../../access/resulting.ts';
import { applicationFiles } from '../../../../artifacts/application-kit.ts';
import { isLimited } from '../../../../artifacts/withheld-kits.ts';
import { kitFiles, kitFolder } from '../../../../dir/layout.ts';
import { describeCertificatesOutsideKit } from '../../../../operations/credentials/certificates.ts';
import { type AddedUser, type AddedUsers, notInStoreHint } from '../../../../operations/users/add.ts';
import { hasApplication, programName } from '../../../../plan/applications.ts';
import type { User } from '../../../../plan/plan.ts';
import { command } from '../../../../util/errors/hints.ts';
import { formatNames } from '../../../../util/format.ts';
import type { Context } from '../../command.ts';
import type { Fact } from '../../layout.ts';
import type { Summary } from '../../result.ts';
import { accessFact, changesOfExistingUsers, hasChanged } from '../resulting-access.ts';
import { formatGrantExpiry } from '../until.ts';

/** Returns an added user's resulting access, or undefined if the store did not respond. */
const accessOf = ({ after }: AddedUsers, name: string): UserAccess | undefined =>
  after.unreachable === undefined ? resultingAccess(after.facts, name) : undefined;

export function addedJson(result: AddedUsers, { user, others, isWithheld }: AddedUser): object {
  const { dir } = result.workspace;
  const access = accessOf(result, user.name);
  return {
    name: user.name,
    roles: user.roles,
    access: access?.roles,
    kit: isWithheld ? undefined : join(dir, kitFolder(user.name)),
    settings: hasApplication(user) && !isWithheld ? join(dir, applicationFiles(user).settings) : undefined,
    store: access === undefined ? 'not reached' : 'done',
    authIsOn: access && result.after.authIsOn,
    otherCertificates: others.map(({ serial }) => serial),
  };
}

function headlineOf(result: AddedUsers): Pick<Summary, 'headline' | 'isDone'> {
  const { added, before, after, workspace } = result;
  const names = formatNames(added.map(({ user }) => user.name));
  if (after.unreachable !== undefined)
    return {
      headline: added.some(({ isWithheld }) => isWithheld)
        ? `added ${names} to the plan`
        : `created the client kit of ${names}`,
    };
  const created = added.map(({ user }) => user.name).filter((name) => !before.facts.store.users.has(name));
  if (created.length > 0) return { headline: `added ${formatNames(created)}` };
  if (hasChanged(result) || !isDeepStrictEqual(before.plan.access, workspace.plan.access))
    return { headline: `updated ${names}` };
  return { headline: `${names} ${added.length === 1 ? 'has' : 'have'} this access already`, isDone: false };
}

async function describeKit({ terminal, dir }: Context, { name, password }: User): Promise<string> {
  const files = kitFiles(name);
  const certificate = await readCertificate(join(dir, files.certificate)).catch(() => undefined);
  return [
    terminal.path(join(dir, kitFolder(name))),
    ...(certificate === undefined ? [] : [`valid until ${certificate.notAfter.toISOString().slice(0, 10)}`]),
    ...(password ? [`with the password in ${basename(files.password)}`] : []),
  ].join(', ');
}

/** The maximum number of kits printed, and of roles that only some of the users have. */
const maxShown = 10;

const restOf = (count: number): readonly string[] =>
  count > maxShown ? [`and ${count - maxShown} more: --json shows all`] : [];

/** Lists the roles of the added users. If these differ, each line begins with the users who have its role. */
function accessOfAdded(result: AddedUsers): Fact {
  const held = result.added.flatMap(({ user: { name } }) =>
    (accessOf(result, name)?.roles ?? []).map((role) => ({ name, role })),
  );
  const holders = [...Map.groupBy(held, ({ role }) => describeRole(role))];
  if (holders.every(([, users]) => users.length === result.added.length))
    return accessFact(held.map(({ role }) => role));
  const lines = holders.map(([role, users]) => `for ${formatNames(users.map(({ name }) => name))}, ${role}`);
  return ['Access', ...lines.slice(0, maxShown), ...restOf(lines.length)];
}

async function factsOf(context: Context, result: AddedUsers): Promise<readonly Fact[]> {
  const users = result.added.map(({ user }) => user);
  const withKits = result.added.flatMap(({ user, isWithheld }) => (isWithheld ? [] : user));
  const settings = withKits
    .filter(hasApplication)
    .map((user) => `${basename(applicationFiles(user).settings)}, for ${programName(user.application)}`);
  const kits = await Promise.all(withKits.slice(0, maxShown).map((user) => describeKit(context, user)));
  kits.push(...restOf(withKits.length));
  if (withKits.length < users.length) kits.push('none until auth is enabled, because it would have all permissions');
  const facts: Fact[] = [['Kit', ...kits]];
  if (result.after.unreachable === undefined) facts.unshift(accessOfAdded(result));
  if (settings.length > 0) facts.push(['Settings', ...new Set(settings)]);
  return facts;
}

function notesOn(
  { workspace: { plan }, after }: AddedUsers,
  { user, others, isWithheld }: AddedUser,
): readonly string[] {
  const notes: string[] = [];
  const [until] = Object.values(user.until ?? {});
  if (after.unreachable !== undefined) {
    if (until !== undefined) notes.push(`the access lasts ${formatGrantExpiry(until)}`);
    // The step that writes a withheld kit also adds the user to the store.
    if (!isWithheld || after.isRunning === true) notes.push(notInStoreHint(user.name, plan, after));
  }
  if (user.password && user.application === undefined && plan.cluster.engine === 'etcd')
    notes.push(`over HTTP, etcd needs another certificate: ${command('user add', user.name, '--for', 'http')}`);
  return [...notes, ...describeCertificatesOutsideKit(user.name, others)];
}

/** Reports the warnings about the added users, and returns the command's summary. */
export async function summarizeAdded(
  context: Context,
  result: AddedUsers,
  verifications: readonly Verification[],
  headline = headlineOf(result),
): Promise<Summary> {
  const { terminal } = context;
  const { added, steps } = result;
  const changes = changesOfExistingUsers(result);
  steps.forEach(terminal.detail);
  warnOfNewEndDates(terminal, changes);
  const exposed = added.flatMap(({ user, isWithheld }) =>
    isWithheld || !isLimited(result.workspace.plan, user) ? [] : user.name,
  );
  if (exposed.length > 0 && result.after.unreachable === undefined && !result.after.authIsOn)
    terminal.warn(
      `auth is disabled, so the kit of ${formatNames(exposed)} has all permissions until ${command('bootstrap')}`,
    );
  const notes = [...describeDifference(changes), ...new Set(added.flatMap((each) => notesOn(result, each)))];
  return { ...headline, facts: await factsOf(context, result), notes, verifications };
}
