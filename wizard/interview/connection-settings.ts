// Tells the user how to connect their application.

import { join } from 'node:path';
import { pathExists, readCertificate } from '#pki';
import { corednsSettings, patroniSettings, traefikSettings } from '#templates';
import { issueAdHocCertificate } from '../certificates/issue-one.js';
import { parseIssueArguments } from '../certificates/single-request.js';
import type { Context } from '../cli/command.js';
import { exampleCommandLines, exampleUser } from '../cli/commands/next-lines.js';
import { runsLocally } from '../cli/prompts/offers.js';
import { currentTransport } from '../client/transport.js';
import { command } from '../errors/hints.js';
import { controlPlaneConfiguration } from '../operations/kubernetes/control-plane.js';
import { type ApplicationName, applicationOf, applications } from '../plan/applications.js';
import { clientUrl, type Plan } from '../plan/plan.js';
import { manualPath } from '../version.js';
import { openDirAuthority } from '../workspace/authority.js';
import { issuedFolder, kitFiles, kitFolder } from '../workspace/layout.js';
import { withDirOwnership } from '../workspace/ownership.js';

const gatewayProfile = 'proxy-client';
const gatewayName = (user: string): string => `${user}-gateway`;
const gatewayFile = (user: string, extension: string): string =>
  join(issuedFolder(gatewayProfile), gatewayName(user) + extension);

/** Issues the certificate without a common name that etcd's JSON gateway requires, if the plan's application uses it. */
export async function issueGatewayCertificate(context: Context, plan: Plan): Promise<void> {
  const { dir, now } = context;
  const name = applicationOf(plan);
  if (name === undefined || !applications[name].usesGateway) return;
  const request = parseIssueArguments({ profile: gatewayProfile, name: gatewayName(applications[name].user) }, plan);
  const authority = await openDirAuthority(context);
  const folder = join(dir, issuedFolder(gatewayProfile));
  await withDirOwnership(dir, () =>
    issueAdHocCertificate({ authority, request, folder, now: now() }).finally(() => authority.close()),
  );
}

function settingsOf(name: ApplicationName, plan: Plan, dir: string): { readonly file: string; readonly text: string } {
  const { user, usesGateway } = applications[name];
  const kit = kitFiles(user);
  const connection = {
    endpoints: plan.members.map(clientUrl),
    ca: join(dir, kit.ca),
    certificate: join(dir, usesGateway ? gatewayFile(user, '.crt') : kit.certificate),
    key: join(dir, usesGateway ? gatewayFile(user, '.key') : kit.key),
  };
  switch (name) {
    case 'kubernetes':
      return { file: 'kubeadm.yaml', text: controlPlaneConfiguration(plan) };
    case 'patroni':
      return { file: 'patroni.yml', text: patroniSettings(connection, user) };
    case 'coredns':
      return { file: 'the Corefile', text: corednsSettings(connection) };
    case 'traefik':
      return { file: 'traefik.yml', text: traefikSettings(connection) };
  }
}

async function printApplicationSettings({ terminal, dir }: Context, plan: Plan, name: ApplicationName): Promise<void> {
  const { title, user, usesGateway } = applications[name];
  const { file, text } = settingsOf(name, plan, dir);
  terminal.heading(`Connect ${title}, in ${file}`);
  terminal.snippet(text.trimEnd().split('\n'));
  if (name === 'kubernetes')
    terminal.next('save these settings, and see how to copy the certificates', `${command('kubeadm')} > kubeadm.yaml`);
  if (!usesGateway) return;
  terminal.say(`PASSWORD is in ${join(dir, kitFiles(user).password)}`);
  if (name === 'patroni')
    terminal.warn(
      `these settings need Patroni 3.3.9, 4.0.8, 4.1.1 or a later release of each series. For an older one, as in Debian 12 and 13, add "use_proxies: true"; it then starts only while the first host is up (see ${manualPath('how-to/applications')})`,
    );
  if (!(await pathExists(join(dir, gatewayFile(user, '.crt')))))
    terminal.next('create that certificate', command('cert issue', gatewayProfile, gatewayName(user)));
}

export async function printConnectionSettings(context: Context, plan: Plan): Promise<void> {
  const { terminal, dir } = context;
  const name = applicationOf(plan);
  const user = name === undefined ? exampleUser(plan).name : applications[name].user;
  const sockets = await Promise.all(
    plan.members.map(({ host, clientPort }) => currentTransport().socketFor(host, clientPort)),
  );
  const isDirect = sockets.every((socket) => socket === undefined);
  if (name !== undefined) await printApplicationSettings(context, plan, name);
  else {
    terminal.heading('Connect');
    terminal.snippet(await exampleCommandLines(plan, context, isDirect));
  }
  if (runsLocally(plan)) return;
  if (name === undefined)
    terminal.facts([
      ['Endpoints', ...plan.members.map(clientUrl)],
      ['Client kit', join(dir, kitFolder(user))],
    ]);
  const usesGateway = name !== undefined && applications[name].usesGateway;
  const certificate = await readCertificate(
    join(dir, usesGateway ? gatewayFile(user, '.crt') : kitFiles(user).certificate),
  ).catch(() => undefined);
  if (certificate !== undefined)
    terminal.say(
      `Copy these files to the application's machines. Copies are not renewed: replace them before ${certificate.notAfter.toISOString().slice(0, 10)}.`,
    );
  if (!isDirect)
    terminal.say(
      "This machine can't reach the endpoints, so only quorate's commands work from here, through a tunnel.",
    );
}
