import { join } from 'node:path';
import { ClusterError } from '#cluster';
import { emptyCrlNote, ensureFolder, publicMode, readClientFiles, writeNewFile } from '#pki';
import { recordDeclaredAccess } from '../../../access/ever-declared.ts';
import { needsCaImport } from '../../../artifacts/missing-ca.ts';
import { importCa } from '../../../certificates/ca.ts';
import { importCaHistory } from '../../../certificates/ca-history.ts';
import { requireSameCa } from '../../../dir/adopted-ca.ts';
import { adoptedHeader, type KnownClient, recordAdoptedMembers, recordAdoptedUsers } from '../../../dir/adoption.ts';
import { recordAuth } from '../../../dir/auth-state.ts';
import type { DirState } from '../../../dir/dir-state.ts';
import { protectFromGit } from '../../../dir/gitignore.ts';
import { kitFiles, kitsFolder, planFile, runFolder } from '../../../dir/layout.ts';
import { replaceRecord } from '../../../dir/record-write.ts';
import { undoOnFailure } from '../../../dir/undo.ts';
import { type DoctorFinding, dedupeAndSortFindings, findingJson } from '../../../doctor/finding.ts';
import { toDoctorReport } from '../../../doctor/skipped.ts';
import { examineUnmanagedCluster } from '../../../doctor/unmanaged.ts';
import { runtimeFor } from '../../../members/runtime/runtimes.ts';
import { openWorkspace, reopenWorkspace } from '../../../members/workspace.ts';
import { buildAdoptionPlan, toPlanMembers } from '../../../operations/adopt/adopted-plan.ts';
import type { CertificateLogin } from '../../../operations/adopt/behaviour.ts';
import { describeLimits } from '../../../operations/adopt/behaviour.ts';
import { tryImportedRevocations } from '../../../operations/adopt/client-ca.ts';
import { recordAdoptionClient, recordClientsNear } from '../../../operations/adopt/clients.ts';
import { enableAuthHint } from '../../../operations/adopt/hints.ts';
import {
  inspectRunningCluster,
  inspectRunningMembers,
  openPeerPortFindings,
} from '../../../operations/adopt/inspect.ts';
import { detectExternalManager } from '../../../operations/adopt/owner.ts';
import { refreshAdoptedMembers, requireOneCluster } from '../../../operations/adopt/refresh.ts';
import { withTemporaryClient } from '../../../operations/adopt/temporary-client.ts';
import { updateDirFiles } from '../../../operations/dir-files.ts';
import { parsePlanText } from '../../../plan/parse.ts';
import type { Plan } from '../../../plan/plan.ts';
import { usersOf } from '../../../plan/plan.ts';
import { printPlan } from '../../../plan/print.ts';
import { exitCodes, WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { usageError } from '../../../util/errors/usage.ts';
import { formatNames, pluralize } from '../../../util/format.ts';
import { type Options, resolveOptionalPath } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import { printPlanFinding } from '../report.ts';
import { type CommandResult, type SetJson, withEarlyJson } from '../result.ts';
import {
  keepCredentials,
  keepLogin,
  readCa,
  replaceLogin,
  requireAcceptedCa,
  tryCertificate,
  updateAdminKit,
} from './adopt-credentials.ts';
import { connectionHint, sayNext, sayWritten } from './adopt-messages.ts';
import { confirmWarnings, type OpenedCa } from './cert/supplied-ca.ts';
import { printDoctorFindings, withAllEndpoints } from './doctor.ts';
import { findPlan } from './plan-file.ts';
import { parseEndpointsOption, type StoreHandle, withClient } from './store-connection.ts';

/** Runs `quorate adopt`, which writes only to DIR. Exits with 2 if it finds security problems in the cluster. */
export async function adoptCommand(context: Context, given: Options<'adopt'>): Promise<CommandResult> {
  const existing = await findPlan(context);
  const result = await adopt(context, given, existing).catch((failure: unknown): CommandResult => ({ failure }));
  const cause = result.failure;
  if (!(cause instanceof ClusterError)) return result;
  const hint = await connectionHint(context, cause, given, existing);
  return hint === undefined
    ? result
    : { ...result, failure: new ClusterError(cause.code, cause.message, { cause, hint }) };
}

/** A second run updates only the members. The same options as in the first are accepted, so that it can be repeated. */
function refuseOtherSettings({ name, external }: Options<'adopt'>, { cluster }: Plan): void {
  const hint = 'omit it, or adopt the cluster into another folder with --dir';
  if (name !== undefined && name !== cluster.name)
    throw usageError(`--name has no effect: DIR already has the plan of ${cluster.name}`, hint);
  if (external === true && cluster.run !== 'external')
    throw usageError(`--external has no effect: DIR already has a plan, with run: ${cluster.run}`, hint);
}

async function adopt(context: Context, given: Options<'adopt'>, existing: Plan | undefined): Promise<CommandResult> {
  const { dir } = context;
  if (existing !== undefined && given.caKey !== undefined)
    throw usageError(`${dir} already has a plan`, [
      { command: ['cert', 'ca-import', given.cacert ?? 'CA-CERTIFICATE', given.caKey] },
    ]);
  if (existing !== undefined) refuseOtherSettings(given, existing);
  if (existing !== undefined && given.user !== undefined && given.endpoints === undefined) {
    await replaceLogin(context, given, existing);
    return {};
  }
  if (existing !== undefined && !runtimeFor(existing).layout.hasMemberFiles) return refresh(context, given, existing);
  if (parseEndpointsOption(given).length === 0) throw usageError('which cluster?', 'add --endpoints https://HOST:2379');
  if (existing !== undefined) {
    const hint = 'choose another folder with --dir';
    throw new WizardError('plan-differs', `${join(dir, planFile)} already exists`, { hint });
  }
  const ca = await readCa(context, given);
  if (ca === undefined || given.cert !== undefined)
    return withAllEndpoints(context, given, (store) => adoptStore(context, given, store, ca));
  return withTemporaryClient(ca, context.now(), (files) =>
    withAllEndpoints(context, { ...given, ...files }, (store) =>
      adoptStore(context, given, { ...store, paths: { ca: store.paths.ca } }, ca),
    ),
  );
}

async function adoptStore(
  context: Context,
  given: Options<'adopt'>,
  store: StoreHandle,
  ca: OpenedCa | undefined,
): Promise<CommandResult> {
  const { dir, signal } = context;
  const running = { name: given.name ?? 'etcd', ...(await inspectRunningCluster(store.client, store.tls, signal)) };
  if (store.tls.ca !== undefined) await requireSameCa(dir, Buffer.from(store.tls.ca), '--cacert');
  const external = (await detectExternalManager(running, given.cacert)) ?? (given.external === true ? {} : undefined);
  const login = await tryCertificate(context, store);
  const ignoresCertificateNames = login === 'ignored';
  const adopted = buildAdoptionPlan({ ...running, external, ignoresCertificateNames });
  if (ca !== undefined && given.cert !== undefined) await requireAcceptedCa(context, store, ca);
  const adoption = { ...adopted, store, ca, running, login };
  return withEarlyJson((setJson) => undoOnFailure(context, () => writeAdoption(context, given, adoption, setJson)));
}

interface Adoption extends ReturnType<typeof buildAdoptionPlan> {
  readonly store: StoreHandle;
  readonly ca: OpenedCa | undefined;
  readonly running: Awaited<ReturnType<typeof inspectRunningCluster>>;
  readonly login: CertificateLogin;
}

async function writeAdoption(
  context: Context,
  given: Options<'adopt'>,
  adoption: Adoption,
  setJson: SetJson,
): Promise<CommandResult> {
  const { dir, dirState, terminal, signal } = context;
  const { plan, leftOut, lostNames, store, ca, running, login } = adoption;
  const path = await writePlan(context, plan, store);
  await recordCluster(dirState, plan);
  const files = [given.cert, given.cacert].filter((file) => typeof file === 'string');
  if (given.cert !== undefined && given.key !== undefined) await recordAdoptionClient(dirState, given.cert, given.key);
  const clients = await recordClientsNear(dirState, files, store.tls);
  await recordAdoptedUsers(dirState, [...running.access.users.keys()]);
  await keepSignIn(context, given, store, { login, hasCaKey: ca !== undefined });

  const findings = dedupeAndSortFindings([
    ...(await examineUnmanagedCluster(store, context)),
    ...(await openPeerPortFindings(running.members, signal)),
  ]);
  if (login !== 'auth-off') await recordAuth(plan, dirState, true);
  const unsafe = withAuthHint(findings, plan, clients);
  const { found, skipped } = toDoctorReport(unsafe);
  setJson({ plan: path, leftOut, found: found.map(findingJson), skipped });
  // The findings come before the question about the CA.
  if (given.json !== true) {
    terminal.result(terminal.resultPath(path));
    printDoctorFindings(terminal, unsafe);
  }
  sayWritten(context, plan, leftOut);

  await importAndApply(context, given, plan, ca);
  await updateAdminKit(context);
  sayLostNames(context, lostNames);
  for (const limit of await describeLimits(openWorkspace(context, plan), login)) terminal.say(`note: ${limit}`);
  if (await needsCaImport(plan, dirState)) sayNext(context, given, store);
  else terminal.say(`next: ${command(ca === undefined ? 'apply' : 'user add NAME --role ROLE')}`);
  for (const line of runtimeFor(plan).texts.adoption(dir)) terminal.say(line);
  return { exitCode: unsafe.some(({ severity }) => severity !== 'info') ? exitCodes.pending : exitCodes.done };
}

/** Records which members, users and roles existed before Quorate. */
async function recordCluster(dirState: DirState, plan: Plan): Promise<void> {
  const { dir } = dirState;
  await ensureFolder(join(dir, runFolder));
  const names = plan.members.map(({ name }) => name);
  if ((await runtimeFor(plan).driver.manager(dirState)) === 'user') await recordAdoptedMembers(dirState, names);
  await recordDeclaredAccess(dirState, plan.access);
  await protectFromGit(dir, plan);
}

/**
 * Saves the credentials that later commands sign in with. With the CA key, root gets its own certificate, so the
 * password is then saved only if the cluster does not authenticate users by certificate.
 */
async function keepSignIn(
  context: Context,
  given: Options<'adopt'>,
  { tls }: StoreHandle,
  { login, hasCaKey }: { readonly login: CertificateLogin; readonly hasCaKey: boolean },
): Promise<void> {
  await keepCredentials(context.dir, hasCaKey ? { ca: tls.ca } : tls);
  if (login === 'ignored' || (login === 'user' && !hasCaKey)) await keepLogin(context, given);
}

/** Extends the finding that auth is disabled with the clients that need a user before it is enabled. */
function withAuthHint(
  findings: readonly DoctorFinding[],
  { members }: Plan,
  clients: readonly KnownClient[],
): DoctorFinding[] {
  const others = clients.filter(({ name }) => !members.some((member) => member.name === name));
  return findings.map((found) => (found.code === 'auth-off' ? { ...found, hint: enableAuthHint(others) } : found));
}

function sayLostNames({ terminal }: Context, names: readonly string[]): void {
  if (names.length === 0) return;
  terminal.say(
    `new certificates will not include ${names.join(', ')}: if clients use these names, add them to the members' addresses in the plan`,
  );
}

async function importAndApply(
  context: Context,
  given: Options<'adopt'>,
  plan: Plan,
  ca: OpenedCa | undefined,
): Promise<void> {
  const { dir, dirState, terminal } = context;
  if (ca !== undefined && (await needsCaImport(plan, dirState))) {
    const notes = await importCa(context, ca, { plan, confirmWarnings: confirmWarnings(context, given) });
    terminal.done(`imported the CA ${ca.certificates[0].commonName}`);
    for (const note of notes) if (note !== emptyCrlNote) terminal.say(`note: ${note}`);
  }
  const caFile = given.caKey ?? given.cacert;
  if (caFile !== undefined) for (const line of await importCaHistory(context, plan, caFile)) terminal.say(line);
  if (ca === undefined) return;
  const steps = await updateDirFiles(await reopenWorkspace(context));
  const written = new Set(steps.map(({ artifact }) => artifact.path));
  const withKits = usersOf(plan)
    .map(({ name }) => name)
    .filter((name) => written.has(kitFiles(name).certificate));
  if (withKits.length > 0)
    terminal.say(
      `issued a key and a certificate for ${formatNames(withKits)}, in ${terminal.path(join(dir, kitsFolder))}`,
    );
  await tryImportedRevocations(openWorkspace(context, plan));
}

/** Updates the plan with the membership changes that another tool, such as kubeadm, has made. */
async function refresh(context: Context, given: Options<'adopt'>, plan: Plan): Promise<CommandResult> {
  const { dir, dirState, terminal, signal } = context;
  const members = await withClient(context, given, async (client) => {
    await requireOneCluster(client, signal);
    return toPlanMembers(await inspectRunningMembers(client, signal));
  });
  const { ca } = await readClientFiles({ ca: resolveOptionalPath(given.cacert) });
  const { added, removed } = await refreshAdoptedMembers(plan, dirState, members, ca);
  const path = join(dir, planFile);
  return {
    json: () => ({ plan: path, added, removed }),
    text: () => terminal.result(terminal.resultPath(path)),
    footer: [
      ...(removed.length > 0 ? [`removed from the plan: ${removed.join(', ')}`] : []),
      ...(added.length > 0 ? [`added to the plan: ${added.join(', ')}`] : []),
      `the plan has the ${pluralize(members.length, 'member')} of the cluster; nothing was changed on the cluster`,
    ],
  };
}

async function writePlan(context: Context, plan: Plan, { client }: StoreHandle): Promise<string> {
  const { dir, terminal } = context;
  const path = join(dir, planFile);
  const origin = `${adoptedHeader}, from ${client.endpoints.join(', ')}. Users keep the passwords that they have in the store.\n`;
  const text = origin + printPlan(plan);
  for (const warning of parsePlanText(text, path).warnings) printPlanFinding(terminal, warning);
  await ensureFolder(dir);
  await writeNewFile(path, text, publicMode);
  await replaceRecord(context, text);
  return path;
}
