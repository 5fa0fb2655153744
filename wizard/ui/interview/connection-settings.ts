// Tells the user how to connect their application.

import { join } from 'node:path';
import { readCertificate } from '#pki';
import { applicationFiles, applicationSettings, installFolder } from '../../artifacts/application-kit.ts';
import { kitFiles, kitFolder } from '../../dir/layout.ts';
import { currentTransport } from '../../members/client/transport.ts';
import {
  type ApplicationUser,
  applications,
  applicationUsersOf,
  isGatewayUser,
  programName,
} from '../../plan/applications.ts';
import { clientUrl, type Plan } from '../../plan/plan.ts';
import type { Context } from '../cli/command.ts';
import { exampleCommandLines, exampleUser, kitExampleLines } from '../cli/commands/next-lines.ts';
import type { Fact } from '../cli/layout.ts';
import { runsLocally } from '../cli/prompts/offers.ts';

function pointToKit({ terminal, dir }: Context, user: ApplicationUser): void {
  const path = terminal.path(join(dir, applicationFiles(user).settings));
  terminal.say(`The settings for ${programName(user.application)} are in ${path}; see README.md beside them.`);
}

/** Prints where each application's settings are, without printing the settings themselves. */
export function pointToApplicationKits(context: Context, plan: Plan): void {
  for (const user of applicationUsersOf(plan)) if (user.key !== 'existing') pointToKit(context, user);
}

/**
 * Prints the settings from the application's client kit, without the password. With a local cluster, the paths point
 * into DIR, because the application can use the kit where it is.
 */
async function printApplicationSettings(context: Context, plan: Plan, user: ApplicationUser): Promise<void> {
  const { terminal, dir } = context;
  const { target, note } = applications[user.application];
  const folder = runsLocally(plan) ? join(dir, kitFolder(user.name)) : installFolder(plan, user);
  terminal.heading(`Connect ${programName(user.application)}, in ${target}`);
  const settings = await applicationSettings(plan, dir, user, folder);
  terminal.snippet(settings.trimEnd().split('\n'));
  if (isGatewayUser(user)) terminal.say(`PASSWORD is in ${terminal.path(join(dir, kitFiles(user.name).password))}`);
  if (note !== undefined) terminal.say(note);
  pointToApplicationKits(context, plan);
}

/** Says where the settings are. On a small screen, the settings themselves would push the wizard's result away. */
function referToSettings(context: Context, plan: Plan, user: ApplicationUser): void {
  const { terminal } = context;
  terminal.heading(`Connect ${programName(user.application)}, in ${applications[user.application].target}`);
  pointToApplicationKits(context, plan);
  if (runsLocally(plan)) terminal.say(`For the paths on this machine, choose "show how to connect" in the menu.`);
}

/** The members' client URLs, unless they run on this machine. */
export const endpointFacts = (plan: Plan): readonly Fact[] =>
  runsLocally(plan) ? [] : [['Endpoints', plan.members.map(clientUrl).join(', ')]];

export interface ConnectionOptions {
  /** The name of a user to connect as. By default, it is the plan's application. */
  readonly firstAdded?: string | undefined;
  /** Whether this follows the result of a set-up, which has listed the endpoints and has to stay on the screen. */
  readonly followsResult?: boolean;
}

export async function printConnectionSettings(
  context: Context,
  plan: Plan,
  { firstAdded, followsResult = false }: ConnectionOptions = {},
): Promise<void> {
  const { terminal, dir } = context;
  const [application] = applicationUsersOf(plan);
  const added = plan.access.users.find(({ name }) => name === firstAdded);
  const user = (application ?? added ?? exampleUser(plan)).name;
  const sockets = await Promise.all(
    plan.members.map(({ host, clientPort }) => currentTransport().socketFor(host, clientPort)),
  );
  const isDirect = sockets.every((socket) => socket === undefined);
  const printSettings = followsResult && terminal.isBrief ? referToSettings : printApplicationSettings;
  if (application !== undefined) await printSettings(context, plan, application);
  if (added !== undefined)
    terminal.snippet(await kitExampleLines(plan, context, added, isDirect), `Connect as ${added.name}`);
  else if (application === undefined)
    terminal.snippet(await exampleCommandLines(plan, context, isDirect), `Connect as ${user}`);
  if (runsLocally(plan)) return;
  if (application === undefined && !followsResult) terminal.facts(endpointFacts(plan));
  const certificate = await readCertificate(join(dir, kitFiles(user).certificate)).catch(() => undefined);
  if (certificate !== undefined) {
    const kit = terminal.path(join(dir, kitFolder(user)));
    const day = certificate.notAfter.toISOString().slice(0, 10);
    terminal.say(`Copy ${kit} to the machines that use it. Copies are not renewed: replace them before ${day}.`);
  }
  if (!isDirect)
    terminal.say(
      "This machine can't reach the endpoints, so only quorate's commands work from here, through a tunnel.",
    );
}
