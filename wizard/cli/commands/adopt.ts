import { join } from 'node:path';
import { ClusterError } from '#cluster';
import {
  authorityPublicKey,
  emptyCrlNote,
  ensureFolder,
  isTokenUri,
  parseCertificate,
  privateMode,
  publicMode,
  readClientFiles,
  validateAuthorityChain,
  writeNewFile,
} from '#pki';
import { recordDeclaredAccess } from '../../access/ever-declared.js';
import { needsCaImport } from '../../artifacts/missing-ca.js';
import { importCa } from '../../certificates/ca.js';
import { importCaHistory } from '../../certificates/earlier.js';
import { examineUnmanagedCluster } from '../../doctor/examine.js';
import { dedupeAndSortFindings, findingJson } from '../../doctor/finding.js';
import { type ExitCode, exitCodes, WizardError } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import { usageError } from '../../errors/usage.js';
import { buildAdoptionPlan, toPlanMembers } from '../../operations/adopt/adopted-plan.js';
import { discoverClientCertificates } from '../../operations/adopt/clients.js';
import { enableAuthHint, expiredCertificatesHint } from '../../operations/adopt/hints.js';
import { inspectRunningCluster, inspectRunningMembers, openPeerPortFindings } from '../../operations/adopt/look.js';
import { detectExternalManager } from '../../operations/adopt/owner.js';
import { refreshAdoptedMembers, requireOneCluster } from '../../operations/adopt/refresh.js';
import { withTemporaryClient } from '../../operations/adopt/temporary-client.js';
import { applyPlanFiles } from '../../operations/apply/files.js';
import { parsePlanText } from '../../plan/parse.js';
import { type Plan, rootUserAndRole } from '../../plan/plan.js';
import { printPlan } from '../../plan/print.js';
import { runtimeFor } from '../../runtime/runtimes.js';
import { pluralize } from '../../text/shown.js';
import { adoptedFiles } from '../../workspace/admin-files.js';
import { requireSameCa } from '../../workspace/adopted-ca.js';
import { adoptedHeader, recordAdoptedMembers, recordClients } from '../../workspace/adoption.js';
import { protectFromGit } from '../../workspace/gitignore.js';
import { kitFiles, planFile, runFolder } from '../../workspace/layout.js';
import { withLock } from '../../workspace/lock.js';
import { reopenWorkspace } from '../../workspace/workspace.js';
import { printPlanFinding } from '../report.js';
import { confirmWarnings, type OpenedCa, readSuppliedCa } from './cert/supplied-ca.js';
import type { Context } from './command.js';
import { printDoctorFindings, withAllEndpoints } from './doctor.js';
import { type Options, resolveOptionalPath } from './options.js';
import { findPlan } from './plan-file.js';
import { parseEndpointsOption, type StoreHandle, withClient } from './store-connection.js';

/** `quorate adopt`: writes to DIR only. Exit code 2 if something there is unsafe. */
export async function adoptCommand(context: Context, given: Options<'adopt'>): Promise<ExitCode> {
  const existing = await findPlan(context);
  return adopt(context, given, existing).catch((cause: unknown) => {
    if (!(cause instanceof ClusterError) || !cause.message.includes('certificate has expired')) throw cause;
    throw new ClusterError(cause.code, cause.message, { cause, hint: expiredCertificatesHint(existing) });
  });
}

async function adopt(context: Context, given: Options<'adopt'>, existing: Plan | undefined): Promise<ExitCode> {
  const { dir } = context;
  if (existing !== undefined && given.caKey !== undefined)
    throw usageError(`${dir} already has a plan`, [
      { command: ['cert', 'ca-import', given.cacert ?? 'CA-CERTIFICATE', given.caKey] },
    ]);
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

/** Checks the CA, and asks for its passphrase, before anything is written. */
async function readCa(context: Context, { cacert, caKey }: Options<'adopt'>): Promise<OpenedCa | undefined> {
  if (caKey === undefined) return undefined;
  if (cacert === undefined) throw usageError('--ca-key needs --cacert', "add --cacert with the CA's certificate");
  const ca = await readSuppliedCa(context, cacert, { key: caKey });
  validateAuthorityChain({ ...ca, key: authorityPublicKey(ca.key), now: context.now() });
  return { ...ca, passphrase: isTokenUri(caKey) ? undefined : (ca.passphrase ?? (await context.passphrases.forNew())) };
}

async function adoptStore(
  context: Context,
  given: Options<'adopt'>,
  store: StoreHandle,
  ca: OpenedCa | undefined,
): Promise<ExitCode> {
  const { dir, terminal, signal } = context;
  const running = { name: given.name ?? 'etcd', ...(await inspectRunningCluster(store.client, store.tls, signal)) };
  if (store.tls.ca !== undefined) await requireSameCa(dir, Buffer.from(store.tls.ca), '--cacert');
  const external = (await detectExternalManager(running, given.cacert)) ?? (given.external === true ? {} : undefined);
  const { plan, leftOut, lostNames } = buildAdoptionPlan({ ...running, external });
  const path = await writePlan(context, plan, store);
  await ensureFolder(join(dir, runFolder));
  const names = plan.members.map((member) => member.name);
  const runtime = runtimeFor(plan);
  if (!(await runtime.driver.isManaged(dir))) await recordAdoptedMembers(dir, names);
  await recordDeclaredAccess(dir, plan.access);
  await protectFromGit(dir, plan);
  const files = [given.cert, given.cacert].filter((file) => typeof file === 'string');
  const clients = await discoverClientCertificates(files, store.tls.ca ?? '');
  await recordClients(dir, clients);
  const hasKit = ca === undefined && (await keepCredentials(dir, store));
  const unsafe = dedupeAndSortFindings([
    ...(await examineUnmanagedCluster(store, context)),
    ...(await openPeerPortFindings(running.members, signal)),
  ]).map((found) => (found.code === 'auth-off' ? { ...found, hint: enableAuthHint(clients) } : found));
  if (given.json === true) terminal.json({ plan: path, leftOut, found: unsafe.map(findingJson) });
  else {
    terminal.result(terminal.path(path));
    printDoctorFindings(terminal, unsafe);
  }
  sayWritten(context, plan, leftOut);
  await withLock(dir, context, () => importAndApply(context, given, plan, ca));
  if (lostNames.length > 0)
    terminal.say(
      `new certificates will not include ${lostNames.join(', ')}: if clients use these names, add them to the members' addresses in the plan`,
    );
  if (await needsCaImport(plan, dir)) sayNext(context, given, hasKit);
  else terminal.say(`next: ${command(ca === undefined ? 'apply' : 'user add NAME --role ROLE')}`);
  for (const line of runtime.texts.adoption(dir)) terminal.say(line);
  return unsafe.some(({ severity }) => severity !== 'info') ? exitCodes.pending : exitCodes.done;
}

async function importAndApply(
  context: Context,
  given: Options<'adopt'>,
  plan: Plan,
  ca: OpenedCa | undefined,
): Promise<void> {
  const { dir, terminal } = context;
  if (ca !== undefined && (await needsCaImport(plan, dir))) {
    const notes = await importCa(context, ca, { plan, confirmWarnings: confirmWarnings(context, given) });
    terminal.done(`imported the CA ${ca.certificates[0].commonName}`);
    for (const note of notes) if (note !== emptyCrlNote) terminal.say(`note: ${note}`);
  }
  const caFile = given.caKey ?? given.cacert;
  if (caFile !== undefined) for (const line of await importCaHistory(context, plan, caFile)) terminal.say(line);
  if (ca !== undefined) await applyPlanFiles(context, (await reopenWorkspace(context)).plan);
}

/** Follows the membership changes that another tool has made. */
async function refresh(context: Context, given: Options<'adopt'>, plan: Plan): Promise<ExitCode> {
  const { dir, terminal, signal } = context;
  const members = await withClient(context, given, async (client) => {
    await requireOneCluster(client, signal);
    return toPlanMembers(await inspectRunningMembers(client, signal));
  });
  const { ca } = await readClientFiles({ ca: resolveOptionalPath(given.cacert) });
  const { added, removed } = await refreshAdoptedMembers(plan, dir, members, ca);
  const path = join(dir, planFile);
  if (given.json === true) terminal.json({ plan: path, added, removed });
  else terminal.result(terminal.path(path));
  if (removed.length > 0) terminal.say(`removed from the plan: ${removed.join(', ')}`);
  if (added.length > 0) terminal.say(`added to the plan: ${added.join(', ')}`);
  terminal.say(
    `the plan has the ${pluralize(members.length, 'member')} of the cluster; nothing was changed on the cluster`,
  );
  return exitCodes.done;
}

async function writePlan({ dir, terminal }: Context, plan: Plan, { client }: StoreHandle): Promise<string> {
  const path = join(dir, planFile);
  const origin = `${adoptedHeader}, from ${client.endpoints.join(', ')}. Users keep the passwords that they have in the store.\n`;
  const text = origin + printPlan(plan);
  for (const warning of parsePlanText(text, path).warnings) printPlanFinding(terminal, warning);
  await ensureFolder(dir);
  await writeNewFile(path, text, publicMode);
  return path;
}

/** Saves the client certificate used for adoption, so that DIR is usable before it has the CA key. */
async function keepCredentials(dir: string, { tls: { ca, cert, key } }: StoreHandle): Promise<boolean> {
  if (ca === undefined) return false;
  // The key of another client must not become root's.
  const files =
    cert !== undefined && parseCertificate(cert, '--cert').commonName === rootUserAndRole
      ? kitFiles(rootUserAndRole)
      : adoptedFiles;
  await ensureFolder(join(dir, files.ca, '..'));
  await writeNewFile(join(dir, files.ca), ca, publicMode);
  if (cert === undefined || key === undefined) return false;
  await writeNewFile(join(dir, files.key), key, privateMode);
  await writeNewFile(join(dir, files.certificate), cert, publicMode);
  return true;
}

function sayWritten({ terminal }: Context, { members, access }: Plan, leftOut: readonly string[]): void {
  const parts = [
    pluralize(members.length, 'member'),
    pluralize(access.roles.length, 'role'),
    pluralize(access.users.length, 'user'),
  ];
  terminal.done(`wrote a plan with ${parts.join(', ')}; nothing was changed on the cluster`);
  if (leftOut.length > 0)
    terminal.say(`kept in the cluster, but omitted from the plan, which can't express them: ${leftOut.join(', ')}`);
}

function sayNext({ terminal }: Context, { cacert }: Options<'adopt'>, hasKit: boolean): void {
  const ca = typeof cacert === 'string' ? cacert : 'CA-CERTIFICATE';
  terminal.say(`next, with the key of its CA: ${command('cert ca-import', ca, 'CA-KEY')} && ${command('apply')}`);
  if (hasKit) terminal.say(`commands that issue no certificates work without the CA key: ${command('status')}`);
}
