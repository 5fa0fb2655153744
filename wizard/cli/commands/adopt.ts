import { join } from 'node:path';
import { makeFolder, parseCertificate, privateMode, publicMode, writeNew } from '#pki';
import { shellArgument } from '#templates';
import { recordAccess } from '../../access/ever-declared.js';
import { examineForeign } from '../../doctor/examine.js';
import { findingJson, sorted } from '../../doctor/finding.js';
import { type ExitCode, exitCodes, WizardError } from '../../errors.js';
import { adoptedPlan } from '../../operations/adopt/adopted-plan.js';
import { clientsNear } from '../../operations/adopt/clients.js';
import { lookAt, openPeerPorts } from '../../operations/adopt/look.js';
import { externalOwner } from '../../operations/adopt/owner.js';
import { parsePlanText } from '../../plan/parse.js';
import { type Plan, root } from '../../plan/plan.js';
import { printPlan } from '../../plan/print.js';
import { runtimeFor } from '../../runtime/runtimes.js';
import { counted } from '../../shown.js';
import { usage } from '../../usage.js';
import { adoptedFiles } from '../../workspace/admin-files.js';
import { adoptedHeader, recordAdopted, recordClients } from '../../workspace/adoption.js';
import { protectFromGit } from '../../workspace/gitignore.js';
import { kitFiles, planFile, runFolder } from '../../workspace/layout.js';
import { sayFinding } from '../report.js';
import type { Context } from './command.js';
import { sayFound, withWholeStore } from './doctor.js';
import type { Options } from './options.js';
import { findPlan } from './plan-file.js';
import { endpointsOf, type OpenStore } from './store-connection.js';

/** `quorate adopt`: writes to DIR only. Exit code 2 if something there is unsafe. */
export async function adopt(context: Context, given: Options): Promise<ExitCode> {
  const { dir, terminal, signal } = context;
  if (endpointsOf(given).length === 0) throw usage('which cluster?', 'add --endpoints https://HOST:2379');
  if ((await findPlan(context)) !== undefined) {
    const hint = 'choose another folder with --dir';
    throw new WizardError('plan-differs', `${join(dir, planFile)} already exists`, { hint });
  }
  return withWholeStore(context, given, async (store) => {
    const running = { name: given.name ?? 'etcd', ...(await lookAt(store.client, store.tls, signal)) };
    const external = (await externalOwner(running, given.cacert)) ?? (given.external === true ? {} : undefined);
    const { plan, leftOut, lostNames } = adoptedPlan({ ...running, external });
    const path = await writePlan(context, plan, store);
    await makeFolder(join(dir, runFolder));
    const names = plan.members.map((member) => member.name);
    const runtime = runtimeFor(plan);
    if (!(await runtime.isManaged(dir))) await recordAdopted(dir, names);
    await recordAccess(dir, plan.access);
    await protectFromGit(dir, plan);
    const files = [given.cert, given.cacert].filter((file) => typeof file === 'string');
    await recordClients(dir, await clientsNear(files, store.tls.ca ?? ''));
    const hasKit = await keepCredentials(dir, store);
    const unsafe = sorted([
      ...(await examineForeign(store, { ...context, note: terminal.say })),
      ...(await openPeerPorts(running.members, signal)),
    ]);
    if (given.json === true) terminal.json({ plan: path, leftOut, found: unsafe.map(findingJson) });
    else {
      terminal.result(path);
      sayFound(terminal, unsafe);
    }
    sayWritten(context, plan, leftOut);
    if (lostNames.length > 0)
      terminal.say(
        `certificates of a plan have no names like ${lostNames.join(', ')}: add those that clients use to the members' addresses in it`,
      );
    sayNext(context, given, hasKit);
    for (const line of runtime.texts.adoption(dir)) terminal.say(line);
    return unsafe.some(({ severity }) => severity !== 'info') ? exitCodes.pending : exitCodes.done;
  });
}

async function writePlan({ dir, terminal }: Context, plan: Plan, { client }: OpenStore): Promise<string> {
  const path = join(dir, planFile);
  const origin = `${adoptedHeader}, from ${client.endpoints.join(', ')}. Users keep the passwords that they have in the store.\n`;
  const text = origin + printPlan(plan);
  for (const warning of parsePlanText(text, path).warnings) sayFinding(terminal, warning);
  await makeFolder(dir);
  await writeNew(path, text, publicMode);
  return path;
}

/** With the certificate that has worked, DIR can be used before it has the CA's key. */
async function keepCredentials(dir: string, { tls: { ca, cert, key } }: OpenStore): Promise<boolean> {
  if (ca === undefined || cert === undefined || key === undefined) return false;
  // The key of another client must not become root's.
  const files = parseCertificate(cert, '--cert').commonName === root ? kitFiles(root) : adoptedFiles;
  await makeFolder(join(dir, files.ca, '..'));
  await writeNew(join(dir, files.ca), ca, publicMode);
  await writeNew(join(dir, files.key), key, privateMode);
  await writeNew(join(dir, files.certificate), cert, publicMode);
  return true;
}

function sayWritten({ terminal }: Context, { members, access }: Plan, leftOut: readonly string[]): void {
  const parts = [
    counted(members.length, 'member'),
    counted(access.roles.length, 'role'),
    counted(access.users.length, 'user'),
  ];
  terminal.say(`wrote a plan with ${parts.join(', ')}; nothing was changed on the cluster`);
  if (leftOut.length > 0)
    terminal.say(`not in the plan, because it can't express them; the cluster keeps them: ${leftOut.join(', ')}`);
}

function sayNext({ terminal, flag }: Context, { cacert }: Options, hasKit: boolean): void {
  const ca = typeof cacert === 'string' ? shellArgument(cacert) : 'CA-CERTIFICATE';
  terminal.say(`next, with the key of its CA: quorate cert ca-import ${ca} CA-KEY${flag} && quorate apply${flag}`);
  if (hasKit) terminal.say(`commands that issue no certificates work without the CA key: quorate status${flag}`);
}
